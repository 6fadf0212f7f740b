//! Test fixture: an S3 server behind a proxy that injects faults.

use crate::store;
use anyhow::Result;
use aws_sdk_s3::Client;
use aws_sdk_s3::config::{BehaviorVersion, Builder, Credentials, Region};
use e2d_backup::store::Store;
use e2d_testkit::{LogGate, Proxy, S3Server, Scratch};
use std::sync::Arc;

/// A server with one bucket. The proxy passes every request until a test sets its handler.
pub(crate) struct Fixture {
    pub(crate) proxy: Proxy,
    pub(crate) server: S3Server,
    scratch: Scratch,
}

impl Fixture {
    pub(crate) fn moto(name: &str) -> Result<Self> {
        let scratch = Scratch::new(name)?;
        let server = S3Server::moto(&scratch)?;
        Ok(Self { proxy: Proxy::start(server.address(), None)?, server, scratch })
    }

    pub(crate) fn versitygw(name: &str) -> Result<Self> {
        let scratch = Scratch::new(name)?;
        let server = S3Server::versitygw(&scratch, &scratch.path().join("s3"), None)?;
        Ok(Self { proxy: Proxy::start(server.address(), None)?, server, scratch })
    }

    /// Returns a store that reaches the server through the proxy.
    pub(crate) fn store(&self, prefix: &str) -> Result<Arc<dyn Store>> {
        store(self.proxy.endpoint(), prefix)
    }

    /// Returns an SDK client that bypasses the proxy.
    pub(crate) fn client(&self) -> Client {
        let credentials = Credentials::new(S3Server::KEY, S3Server::SECRET, None, None, "test");
        let http = e2d_aws_http::direct();
        let config = Builder::new().behavior_version(BehaviorVersion::latest()).region(Region::new("us-east-1"));
        let config = config.http_client(http).credentials_provider(credentials);
        Client::from_conf(config.endpoint_url(self.server.endpoint()).force_path_style(true).build())
    }

    pub(crate) fn passed(self) -> Result<()> {
        drop(self.server);
        self.scratch.passed(&LogGate::new())
    }
}
