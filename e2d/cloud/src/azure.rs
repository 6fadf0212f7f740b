//! The requests of [Azure Blob Storage](https://learn.microsoft.com/rest/api/storageservices/blob-service-rest-api).

mod listing;
mod settings;
mod upload;

use crate::failure::{Failure, Kind, Rejection};
use crate::http::{self, Draft, Http, Payload, escape};
use crate::service::{Convert, ListQuery, Listing, ObjectRef, Service};
use crate::variables::Variables;
use bytes::Bytes;
use e2d_backup::store::{BoxFuture, Condition, StoreError, Version};
use e2d_backup::transfer::{Parts, RangeResponse, range_header};
use jiff::Timestamp;
use object_store::azure::{AzureAuthorizer, AzureCredential};
use object_store::client::{HttpRequest, HttpRequestBody};
use reqwest::{Method, Request, Response};
use serde::Deserialize;
use settings::Account;
use std::ops::Range;
use std::sync::Arc;

/// The first version of the API with `startFrom`.
const LISTING_VERSION: &str = "2026-02-06";
const VERSION_HEADER: &str = "x-ms-version";

pub(crate) struct Azure {
    http: Http,
    account: Account,
    container_url: String,
}

impl Azure {
    pub(crate) fn new(container: &str, variables: &Variables, http: Http) -> Result<Self, Failure> {
        let account = Account::read(variables, &http)?;
        Ok(Self { http, container_url: format!("{}/{container}", account.endpoint), account })
    }

    fn blob(&self, method: Method, name: &str) -> Draft {
        let path: Vec<String> = name.split('/').map(escape).collect();
        Draft::new(method, format!("{}/{}", self.container_url, path.join("/")))
    }

    fn blob_version(&self, method: Method, ObjectRef { name, version }: ObjectRef<'_>) -> Draft {
        match version {
            Some(id) => self.blob(method, name).query("versionid", id).header(VERSION_HEADER, LISTING_VERSION),
            None => self.blob(method, name),
        }
    }

    /// Returns only a successful response.
    async fn send(&self, draft: Draft) -> Result<Response, Failure> {
        let request = self.sign(draft.head()?).await?;
        let response = self.http.send(request, draft.body).await?;

        if response.status().is_success() { Ok(response) } else { Err(rejection(response).await) }
    }

    async fn sign(&self, mut request: Request) -> Result<Request, Failure> {
        let failed = |error: object_store::Error| Failure::of_credentials(self.account.origin, &error);
        let credential = self.account.credentials.get_credential().await.map_err(failed)?;

        // With a SAS token, Azure ignores the header, and would use the token's version.
        if matches!(*credential, AzureCredential::SASToken(_)) && request.headers().contains_key(VERSION_HEADER) {
            request.url_mut().query_pairs_mut().append_pair("api-version", LISTING_VERSION);
        }

        let mut signed = HttpRequest::new(HttpRequestBody::empty());
        *signed.method_mut() = request.method().clone();
        *signed.uri_mut() = request.url().as_str().parse().map_err(|_| Failure::Settings("invalid endpoint".into()))?;
        *signed.headers_mut() = request.headers().clone();

        let authorizer = AzureAuthorizer::new(&credential, &self.account.name);
        authorizer.try_authorize(&mut signed).map_err(failed)?;

        // A SAS token is in the URL.
        *request.url_mut() =
            signed.uri().to_string().parse().map_err(|_| Failure::Settings("invalid SAS token".into()))?;
        *request.headers_mut() = std::mem::take(signed.headers_mut());
        Ok(request)
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct ErrorBody {
    message: String,
    /// Says, for example, that a token has expired.
    authentication_error_detail: Option<String>,
}

async fn rejection(response: Response) -> Failure {
    let status = response.status().as_u16();
    let code = http::header(&response, "x-ms-error-code").unwrap_or_default();

    let body = http::document(response).await.unwrap_or_default();
    let body: ErrorBody = quick_xml::de::from_reader(body.as_slice()).unwrap_or_default();
    let message = body.authentication_error_detail.unwrap_or(body.message);

    Failure::Rejected(Rejection { kind: kind(status, &code), status, code, message })
}

/// See the [error codes](https://learn.microsoft.com/rest/api/storageservices/blob-service-error-codes). A 404 without
/// one comes from something else, such as a proxy, and says nothing about the blob.
fn kind(status: u16, code: &str) -> Kind {
    match (status, code) {
        (404, "BlobNotFound") => Kind::MissingObject,
        (404, "ContainerNotFound") | (409, "ContainerBeingDeleted") => Kind::MissingBucket,
        (412, "ConditionNotMet") | (409, "BlobAlreadyExists") => Kind::ConditionFailed,
        (403, "AuthorizationPermissionMismatch") => Kind::Forbidden,
        (409, "BlobImmutableDueToPolicy" | "BlobImmutableDueToLegalHold") => Kind::Immutable,
        (409, "BlobArchived" | "BlobBeingRehydrated") => Kind::Archived,
        (503, "ServerBusy") => Kind::Throttled,
        _ => Kind::of_status(status),
    }
}

impl Service for Azure {
    fn get<'a>(
        &'a self,
        object: ObjectRef<'a>,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<RangeResponse, Failure>> {
        Box::pin(async move {
            let mut draft = self.blob_version(Method::GET, object);
            if let Some(range) = range {
                draft = draft.header("x-ms-range", range_header(&range));
            }
            http::range_response(self.send(draft).await?, "etag")
        })
    }

    fn size_bytes<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<u64, Failure>> {
        Box::pin(async move {
            let response = self.send(self.blob(Method::HEAD, name)).await?;

            let length = http::header(&response, "content-length").and_then(|length| length.parse().ok());
            length.ok_or_else(|| Failure::invalid("the response has no length"))
        })
    }

    fn put<'a>(
        &'a self,
        name: &'a str,
        bytes: Bytes,
        condition: &'a Condition,
    ) -> BoxFuture<'a, Result<Version, Failure>> {
        Box::pin(async move {
            let draft = self.blob(Method::PUT, name).header("x-ms-blob-type", "BlockBlob").body(Payload::Small(bytes));
            let draft = match condition {
                Condition::Absent => draft.header("if-none-match", "*"),
                Condition::Matches(Version(etag)) => draft.header("if-match", etag),
            };

            let etag = http::header(&self.send(draft).await?, "etag");
            etag.map(Version).ok_or_else(|| Failure::invalid("the response has no ETag"))
        })
    }

    fn list<'a>(&'a self, query: ListQuery<'a>) -> BoxFuture<'a, Result<Listing, Failure>> {
        Box::pin(async move {
            let draft = Draft::new(Method::GET, self.container_url.clone())
                .header(VERSION_HEADER, LISTING_VERSION)
                .query("restype", "container")
                .query("comp", "list")
                .query("prefix", Some(query.prefix).filter(|prefix| !prefix.is_empty()))
                .query("startFrom", query.start.filter(|_| query.page_token.is_none()))
                .query("marker", query.page_token)
                .query("include", query.has_versions.then_some("versions"))
                .query("maxresults", query.limit.to_string().as_str());

            listing::parse(&http::document(self.send(draft).await?).await?)
        })
    }

    fn delete<'a>(&'a self, object: ObjectRef<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move { self.send(self.blob_version(Method::DELETE, object)).await.map(drop) })
    }

    fn credentials_expire_at(&self) -> Option<Timestamp> {
        self.account.expires_at
    }

    fn part_bytes(&self) -> Option<usize> {
        None
    }

    fn upload<'a>(
        self: Arc<Self>,
        name: &'a str,
        first: Bytes,
        parts: Parts<'a>,
        convert: Convert,
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        Box::pin(upload::upload(self, name, first, parts, convert))
    }
}
