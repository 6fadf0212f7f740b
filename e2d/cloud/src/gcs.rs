//! The requests of Google Cloud Storage's [JSON API](https://cloud.google.com/storage/docs/json_api/v1).
//!
//! An object's version is its generation.

mod credentials;
mod errors;
mod external_account;
mod upload;

use crate::failure::{Failure, Kind};
use crate::http::{self, Draft, Http, Payload, escape};
use crate::service::{Convert, ListQuery, Listed, Listing, Service};
use crate::variables::Variables;
use bytes::Bytes;
use credentials::Credentials;
use e2d_backup::store::{BoxFuture, Condition, StoreError, Version};
use e2d_backup::transfer::{Parts, RangeResponse, range_header};
use reqwest::{Method, Response};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::num::NonZeroU64;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

const DEFAULT_ENDPOINT: &str = "https://storage.googleapis.com";
const EMULATOR_HOST: &str = "STORAGE_EMULATOR_HOST";
/// Another endpoint that needs credentials, such as one of Private Service Connect.
const ENDPOINT: &str = "GOOGLE_STORAGE_ENDPOINT";

/// How long a listing proves that the bucket exists. Only an empty bucket can be deleted, so an object that is missing
/// within that time was missing in the bucket too.
const BUCKET_PROOF_TIME: Duration = Duration::from_mins(1);

pub(crate) struct Gcs {
    http: Http,
    endpoint: String,
    bucket: String,
    /// An emulator gets none.
    credentials: Option<Credentials>,
    last_listing: Mutex<Option<Instant>>,
}

#[derive(Deserialize)]
struct Metadata {
    name: String,
    /// The API sends 64-bit integers as strings.
    #[serde(default)]
    size: Option<String>,
    generation: String,
}

/// `kind` is required, so that another document does not pass for an empty listing.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Objects {
    #[serde(rename = "kind")]
    _kind: String,
    #[serde(default)]
    items: Vec<Metadata>,
    next_page_token: Option<String>,
}

impl Metadata {
    fn into_listed(self) -> Result<Listed, Failure> {
        let size_bytes = self.size.map_or(Ok(0), |size| size.parse()).map_err(Failure::invalid)?;
        Ok(Listed { name: self.name, size_bytes, version: self.generation })
    }
}

impl Gcs {
    pub(crate) fn new(bucket: &str, variables: &Variables, http: Http) -> Result<Self, Failure> {
        let (endpoint, credentials) = match variables.get(EMULATOR_HOST) {
            Some(host) if host.contains("://") => (http::endpoint(EMULATOR_HOST, host)?, None),
            Some(host) => (http::endpoint(EMULATOR_HOST, &format!("http://{host}"))?, None),
            None => {
                let endpoint = http::endpoint(ENDPOINT, variables.get(ENDPOINT).unwrap_or(DEFAULT_ENDPOINT))?;
                (endpoint, Some(Credentials::find(variables, &http)?))
            }
        };

        Ok(Self { http, endpoint, bucket: bucket.to_owned(), credentials, last_listing: Mutex::default() })
    }

    fn objects_url(&self) -> String {
        format!("{}/storage/v1/b/{}/o", self.endpoint, self.bucket)
    }

    fn object(&self, method: Method, name: &str) -> Draft {
        Draft::new(method, format!("{}/{}", self.objects_url(), escape(name)))
    }

    fn upload_request(&self, method: Method, upload_type: &str, name: &str) -> Draft {
        let url = format!("{}/upload/storage/v1/b/{}/o", self.endpoint, self.bucket);
        Draft::new(method, url).query("uploadType", upload_type).query("name", name)
    }

    /// Returns only a successful response, or the 308 with which an upload asks for more. `not_found` is what a 404
    /// means for this request.
    async fn send(&self, mut draft: Draft, not_found: Kind) -> Result<Response, Failure> {
        if let Some(credentials) = &self.credentials {
            draft = draft.header("authorization", format!("Bearer {}", credentials.token().await?));
        }
        let response = self.http.send(draft.head()?, draft.body).await?;

        let is_accepted = response.status().is_success() || upload::is_incomplete(&response);
        if is_accepted { Ok(response) } else { Err(rejection(response, not_found).await) }
    }

    /// Sends a request about one object. A missing bucket gives the same 404 as a missing object.
    async fn send_to_object(&self, draft: Draft) -> Result<Response, Failure> {
        let result = self.send(draft, Kind::MissingObject).await;

        let last_listing = *self.last_listing.lock().unwrap_or_else(PoisonError::into_inner);
        let has_bucket = last_listing.is_some_and(|time| time.elapsed() < BUCKET_PROOF_TIME);
        match result {
            Err(failure) if failure.is(Kind::MissingObject) && !has_bucket => {
                self.list(ListQuery { limit: 1, ..ListQuery::default() }).await?;
                Err(failure)
            }
            Ok(response) if !response.status().is_success() => Err(rejection(response, Kind::Other).await),
            other => other,
        }
    }
}

async fn parse<T: DeserializeOwned>(response: Response) -> Result<T, Failure> {
    let json = http::document(response).await?;
    serde_json::from_slice(&json).map_err(|error| Failure::invalid(format_args!("cannot parse the response: {error}")))
}

async fn rejection(response: Response, not_found: Kind) -> Failure {
    let status = response.status();
    let body = http::document(response).await.unwrap_or_default();
    Failure::Rejected(errors::classify(status, &body, not_found))
}

impl Service for Gcs {
    fn get<'a>(&'a self, name: &'a str, range: Option<Range<u64>>) -> BoxFuture<'a, Result<RangeResponse, Failure>> {
        Box::pin(async move {
            let mut draft = self.object(Method::GET, name).query("alt", "media");
            if let Some(range) = range {
                draft = draft.header("range", range_header(&range));
            }
            http::range_response(self.send_to_object(draft).await?, "x-goog-generation")
        })
    }

    fn size_bytes<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<u64, Failure>> {
        Box::pin(async move {
            let metadata: Metadata = parse(self.send_to_object(self.object(Method::GET, name)).await?).await?;
            Ok(metadata.into_listed()?.size_bytes)
        })
    }

    fn put<'a>(
        &'a self,
        name: &'a str,
        bytes: Bytes,
        condition: &'a Condition,
    ) -> BoxFuture<'a, Result<Version, Failure>> {
        Box::pin(async move {
            let generation = match condition {
                Condition::Absent => "0",
                Condition::Matches(Version(generation)) if generation.parse::<NonZeroU64>().is_ok() => generation,
                Condition::Matches(_) => return Err(Failure::ConditionFailed),
            };
            let draft = self.upload_request(Method::POST, "media", name).query("ifGenerationMatch", generation);
            let draft = draft.header("content-type", "application/octet-stream").body(Payload::Small(bytes));

            let metadata: Metadata = parse(self.send(draft, Kind::MissingBucket).await?).await?;
            Ok(Version(metadata.generation))
        })
    }

    fn list<'a>(&'a self, query: ListQuery<'a>) -> BoxFuture<'a, Result<Listing, Failure>> {
        Box::pin(async move {
            let started = Instant::now();
            let draft = Draft::new(Method::GET, self.objects_url())
                .query("fields", "kind,items(name,size,generation),nextPageToken")
                .query("prefix", query.prefix)
                .query("startOffset", query.start)
                .query("pageToken", query.page_token)
                .query("maxResults", query.limit.to_string().as_str());

            let listing: Objects = parse(self.send(draft, Kind::MissingBucket).await?).await?;
            *self.last_listing.lock().unwrap_or_else(PoisonError::into_inner) = Some(started);

            let objects = listing.items.into_iter().map(Metadata::into_listed).collect::<Result<_, _>>()?;
            Ok(Listing { objects, next_page_token: listing.next_page_token.filter(|token| !token.is_empty()) })
        })
    }

    fn delete<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move { self.send_to_object(self.object(Method::DELETE, name)).await.map(drop) })
    }

    fn part_bytes(&self) -> Option<usize> {
        Some(upload::CHUNK_BYTES)
    }

    fn upload<'a>(
        self: Arc<Self>,
        name: &'a str,
        first: Bytes,
        parts: Parts<'a>,
        convert: Convert,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        Box::pin(async move { upload::upload(&self, name, first, parts, &convert).await })
    }
}
