//! A blocking client for moto. Every write passes through the gateway, so reads are cached until the next write.

use crate::query::{ApiError, Query};
use crate::state::REGION;
use crate::{Element, TIMEOUT};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Process, S3Server, Scratch};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

/// Debian 13 for amd64.
pub(crate) const AMI: &str = "ami-12c6146b";
pub(crate) const DEBIAN_12_AMIS: [&str; 2] = ["ami-0000c001", "ami-0000c002"];

pub(crate) struct Moto {
    pub(crate) address: SocketAddr,
    /// The region of all calls but those to S3, whose bucket names are global.
    region: String,
    cache: BTreeMap<Query, Element>,
}

impl Moto {
    /// Starts a server with one bucket, and four images that are listed like Debian's.
    pub(crate) fn start(scratch: &Scratch) -> Result<(Self, Process)> {
        let listed = [
            (AMI, "13-amd64-1"),
            (DEBIAN_12_AMIS[0], "12-amd64-1"),
            (DEBIAN_12_AMIS[1], "12-amd64-2"),
            ("ami-0000a001", "13-arm64-1"),
        ];
        let listed = listed.map(|(id, name)| json!({
            "ami_id": id, "name": format!("debian-{name}"), "owner_id": "136693071363", "public": true, "state": "available",
            "architecture": if name.contains("arm64") { "arm64" } else { "x86_64" },
            "virtualization_type": "hvm", "root_device_type": "ebs", "root_device_name": "/dev/xvda",
        }));
        let images = scratch.path().join("images.json");
        fs_err::write(&images, json!(listed).to_string())?;
        let server = S3Server::moto_with(scratch, &[("MOTO_AMIS_PATH", images.as_str())])?;
        Ok((Self { address: server.address(), region: REGION.into(), cache: BTreeMap::new() }, server.process))
    }

    /// Returns a client for another region.
    pub(crate) fn in_region(&self, region: &str) -> Self {
        Self { address: self.address, region: region.into(), cache: BTreeMap::new() }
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

    /// Calls `service:Action` of KMS, SSM, SQS or `EventBridge`.
    pub(crate) fn call_json(&self, operation: &str, body: &Value) -> Result<Value> {
        let (service, action) = operation.split_once(':').unwrap_or_default();
        let (target, version) = match service {
            "kms" => ("TrentService", "1.1"),
            "sqs" => ("AmazonSQS", "1.0"),
            "events" => ("AWSEvents", "1.1"),
            _ => ("AmazonSSM", "1.1"),
        };
        let headers = format!("Content-Type: application/x-amz-json-{version}\r\nX-Amz-Target: {target}.{action}");
        let response = self.exchange(service, "POST /", &headers, &body.to_string())?;
        Ok(if response.is_empty() { Value::Null } else { serde_json::from_str(&response)? })
    }

    pub(crate) fn send(&self, service: &str, request: &str, body: &str) -> Result<String> {
        let format = if matches!(service, "s3" | "route53") { "xml" } else { "x-www-form-urlencoded" };
        self.exchange(service, request, &format!("Content-Type: application/{format}"), body)
    }

    fn exchange(&self, service: &str, request: &str, headers: &str, body: &str) -> Result<String> {
        let mut stream = TcpStream::connect(self.address).context("cannot connect to moto")?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        let region = if service == "s3" { REGION } else { &self.region };
        // moto routes by the credential scope and ignores the signature.
        let request = format!(
            "{request} HTTP/1.0\r\nHost: {}\r\n{headers}\r\nContent-Length: {}\r\n\
             Authorization: AWS4-HMAC-SHA256 Credential=e2d/20260101/{region}/{service}/aws4_request, \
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
