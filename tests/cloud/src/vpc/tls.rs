//! The hub's HTTPS listener, for the clients that accept only real host names: STS, `CloudFront` and image registries.

use super::{STS_HOSTS, registry, sts};
use crate::cloudfront;
use crate::gateway::Gateway;
use crate::query::{ApiError, Query};
use anyhow::{Context as _, Result};
use camino::Utf8Path;
use e2d_pki::{Ca, Host, KeyType, Leaf, Name, Usage};
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use jiff::Timestamp;
use rustls::ServerConfig;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// Issues a server certificate. Creates the CA in `ca_file`, unless that exists with its key in a `.key` file.
pub(super) fn acceptor(ca_file: &Utf8Path) -> Result<TlsAcceptor> {
    let now = Timestamp::now();
    let ca = match fs_err::read(ca_file.with_extension("key")) {
        Ok(key) => Ca::from_pem(&fs_err::read(ca_file)?, &key)?,
        Err(_) => Ca::create(&Name::new("Test cloud"), KeyType::EcdsaP256, now)?,
    };
    fs_err::write(ca_file, ca.certificate_pem())?;
    let hosts = STS_HOSTS
        .into_iter()
        .chain(registry::HOSTS)
        .chain(["*.cloudfront.net"])
        .map(|host| Host::Dns(host.into()))
        .collect();
    let leaf = Leaf::new("aws", Name::new(STS_HOSTS[0]), Usage::Server).with_hosts(&hosts);
    let (certificate, key) = ca.issue_in_memory(&leaf, now)?;
    let chain = vec![CertificateDer::from_pem_slice(certificate.as_bytes())?];
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes())?;
    let config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(chain, key)?;
    Ok(Arc::new(config).into())
}

pub(super) async fn serve(gateway: &Gateway, listener: std::net::TcpListener, acceptor: TlsAcceptor) -> Result<()> {
    listener.set_nonblocking(true)?;
    let listener = TcpListener::from_std(listener)?;
    loop {
        let (stream, _) = listener.accept().await?;
        let (gateway, acceptor) = (gateway.clone(), acceptor.clone());
        tokio::spawn(async move {
            let stream = TokioIo::new(acceptor.accept(stream).await?);
            let service = service_fn(|request| respond(&gateway, request));
            anyhow::Ok(hyper::server::conn::http1::Builder::new().serve_connection(stream, service).await?)
        });
    }
}

async fn respond(gateway: &Gateway, request: Request<Incoming>) -> Result<Response<Full<Bytes>>> {
    let (head, body) = request.into_parts();
    let (api, body) = (&gateway.api, body.collect().await?.to_bytes());
    let host = head.headers.get("host").context("no host")?.to_str()?;
    if registry::HOSTS.contains(&host) {
        return Ok(registry::get(&gateway.mirror.join("images"), head.uri.path()).await?.map(Full::new));
    }
    let text = tokio::task::block_in_place(|| {
        if STS_HOSTS.contains(&host) {
            let query = Query::parse("sts", head.uri.query().map_or(&body[..], str::as_bytes));
            sts::call(api, &query, &head)
        } else {
            cloudfront::get(api, host, head.uri.path())
        }
    });
    let (status, text) = match text.map_err(sts::to_api_error) {
        Ok(text) => (200, text),
        Err(ApiError { status, body }) => (status, body),
    };
    Ok(Response::builder().status(status).body(text.into())?)
}
