//! Sets up the client on the first request, and again after a denial, so that a renewed key file is read.

use crate::azure::Azure;
use crate::failure::Failure;
use crate::gcs::Gcs;
use crate::http::Http;
use crate::service::Service;
use crate::url::{CloudUrl, Provider};
use crate::variables::Variables;
use e2d_backup::store::BoxFuture;
use e2d_backup::transfer::Link;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// A denial does not replace a younger client.
const MIN_AGE: Duration = Duration::from_secs(5);

pub(crate) struct Connection {
    pub(crate) url: CloudUrl,
    pub(crate) link: Link,
    variables: Variables,
    client: Mutex<Option<Client>>,
}

struct Client {
    service: Arc<dyn Service>,
    created: Instant,
}

impl Connection {
    pub(crate) fn new(url: CloudUrl, variables: Variables, link: Link) -> Self {
        Self { url, link, variables, client: Mutex::default() }
    }

    /// Returns the object's name in the bucket.
    pub(crate) fn name(&self, key: &str) -> String {
        format!("{}{key}", self.url.prefix)
    }

    /// Makes one attempt.
    pub(crate) async fn call<'a, T>(
        &self,
        request: impl FnOnce(Arc<dyn Service>) -> BoxFuture<'a, Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let result = request(self.service()?).await;

        if result.as_ref().is_err_and(Failure::is_denial) {
            let mut client = self.client.lock().unwrap_or_else(PoisonError::into_inner);
            client.take_if(|client| client.created.elapsed() >= MIN_AGE);
        }
        result
    }

    pub(crate) fn service(&self) -> Result<Arc<dyn Service>, Failure> {
        let mut client = self.client.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(client) = &*client {
            return Ok(client.service.clone());
        }

        let http = Http::new(&self.variables, self.link.clone())?;
        let service: Arc<dyn Service> = match self.url.provider {
            Provider::Azure => Arc::new(Azure::new(&self.url.bucket, &self.variables, http)?),
            Provider::Google => Arc::new(Gcs::new(&self.url.bucket, &self.variables, http)?),
        };

        *client = Some(Client { service: service.clone(), created: Instant::now() });
        Ok(service)
    }
}
