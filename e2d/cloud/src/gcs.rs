//! The requests of Google Cloud Storage's [JSON API](https://cloud.google.com/storage/docs/json_api/v1).
//!
//! An object's version is its generation.

mod credentials;
mod errors;
mod external_account;
mod upload;

use crate::failure::{Failure, Kind};
use crate::http::{self, Draft, Http, Payload, escape};
use crate::service::{Convert, Dated, ListQuery, Listed, Listing, ObjectRef, Service};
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
#[serde(rename_all = "camelCase")]
struct Metadata {
    name: String,
    /// The API sends 64-bit integers as strings.
    #[serde(default)]
    size: Option<String>,
    generation: String,
    time_created: Option<String>,
    /// When the generation stopped being current.
    time_deleted: Option<String>,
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
        let dated = self.dated();
        let size_bytes = self.size.map_or(Ok(0), |size| size.parse()).map_err(Failure::invalid)?;
        Ok(Listed { name: self.name, size_bytes, version: self.generation, is_archived: false, dated })
    }

    fn dated(&self) -> Option<Dated> {
        let created_at = self.time_created.as_ref()?.parse().ok()?;
        // An emulator sends the year 1 for a generation that is current.
        let ended_at = self.time_deleted.as_ref().and_then(|time| time.parse().ok()).filter(|time| *time >= created_at);
        Some(Dated { id: Some(self.generation.clone()), created_at, is_current: ended_at.is_none(), ended_at })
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

    fn object(&self, method: Method, ObjectRef { name, version }: ObjectRef<'_>) -> Draft {
        Draft::new(method, format!("{}/{}", self.objects_url(), escape(name))).query("generation", version)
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
    async fn send_to_object(&self, name: &str, draft: Draft) -> Result<Response, Failure> {
        let result = self.send(draft, Kind::MissingObject).await;

        let last_listing = *self.last_listing.lock().unwrap_or_else(PoisonError::into_inner);
        let has_bucket = last_listing.is_some_and(|time| time.elapsed() < BUCKET_PROOF_TIME);
        match result {
            Err(failure) if failure.is(Kind::MissingObject) && !has_bucket => {
                // A role on a managed folder may list only inside that folder.
                self.list(ListQuery { prefix: name, limit: 1, ..ListQuery::default() }).await?;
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
    fn get<'a>(
        &'a self,
        object: ObjectRef<'a>,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<RangeResponse, Failure>> {
        Box::pin(async move {
            let mut draft = self.object(Method::GET, object).query("alt", "media");
            if let Some(range) = range {
                draft = draft.header("range", range_header(&range));
            }
            http::range_response(self.send_to_object(object.name, draft).await?, "x-goog-generation")
        })
    }

    fn size_bytes<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<u64, Failure>> {
        Box::pin(async move {
            let draft = self.object(Method::GET, ObjectRef { name, version: None });
            let metadata: Metadata = parse(self.send_to_object(name, draft).await?).await?;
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
            let times = if query.has_versions { ",timeCreated,timeDeleted" } else { "" };
            let draft = Draft::new(Method::GET, self.objects_url())
                .query("fields", format!("kind,items(name,size,generation{times}),nextPageToken").as_str())
                .query("versions", query.has_versions.then_some("true"))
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

    fn delete<'a>(&'a self, object: ObjectRef<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move { self.send_to_object(object.name, self.object(Method::DELETE, object)).await.map(drop) })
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
