//! Uploads a large blob in blocks, which are invisible until their list is committed.
//!
//! Azure deletes the blocks of an abandoned upload after seven days. There is no request that aborts one.

use super::Azure;
use crate::failure::{Effect, Failure};
use crate::http::{self, Payload, retry, retry_part};
use crate::service::{Convert, unique_name};
use base64ct::{Base64, Encoding as _};
use bytes::Bytes;
use e2d_backup::store::StoreError;
use e2d_backup::transfer::{self, Parts};
use reqwest::Method;
use std::sync::Arc;

const MIN_CONNECTIONS: usize = 2;
/// The metadata that identifies the upload that created a blob, for when the response to the commit is lost.
const TOKEN_HEADER: &str = "x-ms-meta-e2dupload";

struct Upload {
    azure: Arc<Azure>,
    name: String,
    token: String,
}

pub(super) async fn upload(
    azure: Arc<Azure>,
    name: &str,
    first: Bytes,
    parts: Parts<'_>,
    convert: Convert,
) -> Result<u64, StoreError> {
    let upload = Arc::new(Upload { azure, name: name.to_owned(), token: unique_name() });

    let send = |number, bytes: Bytes| {
        let (upload, convert) = (upload.clone(), convert.clone());
        async move {
            let sent = retry_part(|| upload.put_block(number, bytes.clone())).await;
            sent.map_err(|failure| convert(failure, Effect::None))
        }
    };
    let (blocks, size_bytes) = transfer::upload(first, parts, MIN_CONNECTIONS, send).await?;

    retry_part(|| upload.commit(&blocks)).await.map_err(|failure| convert(failure, Effect::Write))?;
    Ok(size_bytes)
}

impl Upload {
    /// Returns the block's ID. All uploads to one name share their blocks, so it includes the token.
    async fn put_block(&self, number: i32, bytes: Bytes) -> Result<String, Failure> {
        let id = Base64::encode_string(format!("{}{number:07}", self.token).as_bytes());
        let draft = self.azure.blob(Method::PUT, &self.name).query("comp", "block").query("blockid", id.as_str());

        self.azure.send(draft.body(Payload::Part(bytes))).await?;
        Ok(id)
    }

    async fn commit(&self, blocks: &[String]) -> Result<(), Failure> {
        let latest: Vec<String> = blocks.iter().map(|id| format!("<Latest>{id}</Latest>")).collect();
        let list = format!("<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>{}</BlockList>", latest.concat());
        let draft = self.azure.blob(Method::PUT, &self.name).query("comp", "blocklist");
        let draft = draft.header("if-none-match", "*").header(TOKEN_HEADER, &self.token);

        let Err(failure) = self.azure.send(draft.body(Payload::Small(list.into()))).await else { return Ok(()) };

        // An earlier attempt may have succeeded. Another upload's commit also discards this one's blocks.
        match retry(|| self.azure.send(self.azure.blob(Method::HEAD, &self.name))).await {
            Ok(existing) if http::header(&existing, TOKEN_HEADER).as_ref() == Some(&self.token) => Ok(()),
            Ok(_) => Err(Failure::ConditionFailed),
            Err(_) => Err(failure),
        }
    }
}
