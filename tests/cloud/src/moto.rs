//! A blocking client for moto. Every change passes through the gateway, so reads are cached until the next one.

use crate::query::{ApiError, Query};
use crate::state::REGION;
use crate::{Element, TIMEOUT};
use anyhow::{Context as _, Result, ensure};
use std::collections::BTreeMap;
use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

pub(crate) struct Moto {
    address: SocketAddr,
    cache: BTreeMap<Query, Element>,
}

impl Moto {
    pub(crate) fn new(address: SocketAddr) -> Self {
        Self { address, cache: BTreeMap::new() }
    }

    pub(crate) fn call(&mut self, query: &Query) -> Result<Element> {
        if let Some(response) = self.cache.get(query) {
            return Ok(response.clone());
        }
        let is_read = query.get("Action").starts_with("Describe");
        if !is_read {
            self.cache.clear();
        }
        let body = form_urlencoded::Serializer::new(String::new()).extend_pairs(&query.params).finish();
        let response = Element::parse(&self.send(&query.service, "POST /", &body)?)?;
        if is_read {
            self.cache.insert(query.clone(), response.clone());
        }
        Ok(response)
    }

    pub(crate) fn send(&self, service: &str, request: &str, body: &str) -> Result<String> {
        let mut stream = TcpStream::connect(self.address).context("cannot connect to moto")?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        let format = if service == "s3" { "xml" } else { "x-www-form-urlencoded" };
        // moto routes by the credential scope and ignores the signature.
        let request = format!(
            "{request} HTTP/1.0\r\nHost: {}\r\nContent-Type: application/{format}\r\nContent-Length: {}\r\n\
             Authorization: AWS4-HMAC-SHA256 Credential=e2d/20260101/{REGION}/{service}/aws4_request, \
             SignedHeaders=host, Signature=0\r\n\r\n{body}",
            self.address,
            body.len(),
        );
        stream.write_all(request.as_bytes())?;
        let mut response = String::new();
        stream.read_to_string(&mut response)?;
        let (head, body) = response.split_once("\r\n\r\n").context("incomplete response from moto")?;
        let status: u16 = head.split(' ').nth(1).context("no status from moto")?.parse()?;
        ensure!(status < 300, ApiError { status, body: body.into() });
        Ok(body.into())
    }
}
