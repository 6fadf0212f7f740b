//! Uploads a large object with a [resumable upload](https://cloud.google.com/storage/docs/performing-resumable-uploads).
//!
//! Its chunks must arrive in order, so it uses one connection, and reads the next chunk meanwhile. GCS's parallel
//! uploads either cannot be conditional, or leave temporary objects that are billed. An abandoned upload is not billed,
//! and expires after a week.

use super::{Gcs, Metadata, parse};
use crate::failure::{Effect, Failure, Kind};
use crate::http::{self, Draft, Payload, retry, retry_part};
use crate::service::Convert;
use base64ct::{Base64, Encoding as _};
use bytes::Bytes;
use e2d_backup::store::StoreError;
use e2d_backup::transfer::Parts;
use reqwest::{Method, Response, StatusCode, Url};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A multiple of 256 KiB, as GCS requires, and the smallest size that it recommends.
pub(super) const CHUNK_BYTES: usize = 8 << 20;

struct Session<'a> {
    gcs: &'a Gcs,
    /// It is secret, because it allows anybody to write the object.
    url: String,
}

struct Chunk {
    offset: u64,
    bytes: Bytes,
    /// The CRC32C of the whole object, if this chunk is the last.
    checksum: Option<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    /// The server has stored this many bytes.
    Stored(u64),
    /// The object exists, with this size.
    Complete(u64),
}

#[derive(Debug, PartialEq, Eq)]
enum Step {
    Done,
    /// Send the rest of the chunk, from this offset in the object.
    SendFrom(u64),
    /// The server's position is outside of the chunk.
    Lost,
}

pub(super) async fn upload(
    gcs: &Gcs,
    name: &str,
    first: Bytes,
    mut parts: Parts<'_>,
    convert: &Convert,
) -> Result<u64, StoreError> {
    let session = retry(|| Session::begin(gcs, name)).await.map_err(|failure| convert(failure, Effect::None))?;

    let mut chunk = Chunk { offset: 0, bytes: first, checksum: None };
    let mut checksum = crc32c::crc32c(&chunk.bytes);
    while chunk.bytes.len() == CHUNK_BYTES {
        let send = async { session.send(&chunk).await.map_err(|failure| convert(failure, Effect::None)) };
        let ((), next) = tokio::try_join!(send, parts.read())?;

        checksum = crc32c::crc32c_append(checksum, &next);
        chunk = Chunk { offset: chunk.end(), bytes: next, checksum: None };
    }

    chunk.checksum = Some(checksum);
    session.send(&chunk).await.map_err(|failure| convert(failure, Effect::Write))?;
    Ok(chunk.end())
}

pub(super) fn is_incomplete(response: &Response) -> bool {
    response.status() == StatusCode::PERMANENT_REDIRECT && !response.headers().contains_key("location")
}

impl Chunk {
    fn end(&self) -> u64 {
        self.offset + self.bytes.len() as u64
    }

    fn next_step(&self, progress: Progress) -> Step {
        let is_last = self.checksum.is_some();

        match progress {
            Progress::Complete(size_bytes) if size_bytes == self.end() && is_last => Step::Done,
            Progress::Stored(stored) if stored == self.end() && !is_last => Step::Done,
            Progress::Stored(stored) if (self.offset..=self.end()).contains(&stored) => Step::SendFrom(stored),
            _ => Step::Lost,
        }
    }

    /// Returns the `Content-Range` of the bytes from an offset in the object.
    fn content_range(&self, start: u64) -> String {
        let total = if self.checksum.is_some() { self.end().to_string() } else { "*".into() };
        if start == self.end() {
            format!("bytes */{total}")
        } else {
            format!("bytes {start}-{}/{total}", self.end() - 1)
        }
    }
}

impl<'a> Session<'a> {
    async fn begin(gcs: &'a Gcs, name: &str) -> Result<Self, Failure> {
        let draft = gcs.upload_request(Method::POST, "resumable", name).query("ifGenerationMatch", "0");
        let draft = draft.header("content-type", "application/json").body(Payload::Small("{}".into()));
        let response = gcs.send(draft, Kind::MissingBucket).await?;

        let location = http::header(&response, "location").and_then(|location| Url::parse(&location).ok());
        let location = location.ok_or_else(|| Failure::invalid("the response has no upload URL"))?;

        // The server does not know the address under which it is reached, such as that of a private endpoint.
        let url = format!("{}{}?{}", gcs.endpoint, location.path(), location.query().unwrap_or_default());
        Ok(Self { gcs, url })
    }

    async fn send(&self, chunk: &Chunk) -> Result<(), Failure> {
        let is_retry = AtomicBool::new(false);

        retry_part(|| async {
            let progress =
                if is_retry.swap(true, Relaxed) { self.progress().await? } else { Progress::Stored(chunk.offset) };
            self.resume(chunk, progress).await
        })
        .await
    }

    /// The server may store only a part of what it receives.
    async fn resume(&self, chunk: &Chunk, mut progress: Progress) -> Result<(), Failure> {
        loop {
            let start = match chunk.next_step(progress) {
                Step::Done => return Ok(()),
                Step::SendFrom(start) => start,
                Step::Lost => return Err(Failure::invalid("the server has lost the position of the upload")),
            };

            let mut draft = self.request(chunk.content_range(start));
            if let Some(checksum) = chunk.checksum {
                draft =
                    draft.header("x-goog-hash", format!("crc32c={}", Base64::encode_string(&checksum.to_be_bytes())));
            }
            let rest = chunk.bytes.slice((start - chunk.offset) as usize..);

            progress = self.call(draft.body(Payload::Part(rest))).await?;
            if progress == Progress::Stored(start) {
                return Err(Failure::NoResponse("the server stored nothing of a chunk".into()));
            }
        }
    }

    async fn progress(&self) -> Result<Progress, Failure> {
        self.call(self.request("bytes */*".into()).body(Payload::Small(Bytes::new()))).await
    }

    fn request(&self, content_range: String) -> Draft {
        Draft::new(Method::PUT, self.url.clone()).header("content-range", content_range)
    }

    async fn call(&self, draft: Draft) -> Result<Progress, Failure> {
        let response = self.gcs.send(draft, Kind::Other).await.map_err(|failure| match failure {
            // A new upload can succeed.
            Failure::Rejected(rejection) if matches!(rejection.status, 404 | 410) => {
                Failure::NoResponse(format!("the server has discarded the upload; {rejection}").into())
            }
            other => other,
        })?;
        if !is_incomplete(&response) {
            let metadata: Metadata = parse(response).await?;
            return Ok(Progress::Complete(metadata.into_listed()?.size_bytes));
        }

        let Some(range) = http::header(&response, "range") else { return Ok(Progress::Stored(0)) };
        let last = range.rsplit_once('-').and_then(|(_, last)| last.parse::<u64>().ok());
        last.map(|last| Progress::Stored(last + 1)).ok_or_else(|| Failure::invalid("the upload's range is invalid"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chunk_is_resumed_only_from_a_position_inside_it() {
        let middle = Chunk { offset: 10, bytes: Bytes::from_static(b"12345"), checksum: None };
        let last = Chunk { offset: 10, bytes: middle.bytes.clone(), checksum: Some(0) };

        for (progress, after_middle, after_last) in [
            (Progress::Stored(9), Step::Lost, Step::Lost),
            (Progress::Stored(10), Step::SendFrom(10), Step::SendFrom(10)),
            (Progress::Stored(12), Step::SendFrom(12), Step::SendFrom(12)),
            // An empty request completes the object.
            (Progress::Stored(15), Step::Done, Step::SendFrom(15)),
            (Progress::Stored(16), Step::Lost, Step::Lost),
            (Progress::Complete(12), Step::Lost, Step::Lost),
            (Progress::Complete(15), Step::Lost, Step::Done),
        ] {
            assert_eq!(middle.next_step(progress), after_middle, "{progress:?}");
            assert_eq!(last.next_step(progress), after_last, "{progress:?}");
        }
    }
}
