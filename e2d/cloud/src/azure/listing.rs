//! Parses the response to [List Blobs](https://learn.microsoft.com/rest/api/storageservices/list-blobs).

use crate::failure::Failure;
use crate::service::{Dated, Listed, Listing};
use jiff::fmt::rfc2822::DateTimeParser;
use serde::Deserialize;

/// `blobs` is required, so that another document does not pass for an empty listing.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Results {
    blobs: Blobs,
    next_marker: Option<String>,
}

#[derive(Deserialize)]
struct Blobs {
    #[serde(default, rename = "Blob")]
    all: Vec<Blob>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Blob {
    name: Name,
    /// The time at which the version was created.
    version_id: Option<String>,
    is_current_version: Option<bool>,
    properties: Properties,
}

impl Blob {
    fn dated(&self) -> Option<Dated> {
        let id = self.version_id.clone().filter(|id| !id.is_empty());
        let created_at = match &id {
            Some(id) => id.parse().ok()?,
            None => DateTimeParser::new().parse_timestamp(self.properties.last_modified.as_ref()?).ok()?,
        };

        let is_current = id.is_none() || self.is_current_version.unwrap_or_default();
        Some(Dated { id, created_at, is_current, ended_at: None })
    }
}

#[derive(Deserialize)]
struct Name {
    #[serde(rename = "$text")]
    text: String,
    /// Set if the name has characters that XML cannot carry. No key has those.
    #[serde(default, rename = "@Encoded")]
    is_encoded: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Properties {
    #[serde(rename = "Content-Length")]
    content_length: u64,
    etag: String,
    #[serde(rename = "Last-Modified")]
    last_modified: Option<String>,
    access_tier: Option<String>,
    /// An account with a hierarchical namespace lists its directories too.
    resource_type: Option<String>,
}

pub(super) fn parse(xml: &[u8]) -> Result<Listing, Failure> {
    let results: Results = quick_xml::de::from_reader(xml)
        .map_err(|error| Failure::invalid(format_args!("cannot parse the listing: {error}")))?;

    let is_file = |blob: &Blob| !blob.name.is_encoded && blob.properties.resource_type.as_deref() != Some("directory");
    let objects = results.blobs.all.into_iter().filter(is_file).map(|blob| Listed {
        dated: blob.dated(),
        is_archived: blob.properties.access_tier.as_deref() == Some("Archive"),
        name: blob.name.text,
        size_bytes: blob.properties.content_length,
        version: blob.properties.etag,
    });

    Ok(Listing { objects: objects.collect(), next_page_token: results.next_marker.filter(|marker| !marker.is_empty()) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directories_and_encoded_names_are_left_out() {
        let blob = |name: &str, kind: &str| {
            format!(
                "<Blob>{name}<Properties><Etag>0x1</Etag><ResourceType>{kind}</ResourceType>\
                 <Content-Length>7</Content-Length></Properties><OrMetadata /></Blob>"
            )
        };
        let blobs = [
            blob("<Name>archives</Name>", "directory"),
            blob("<Name>archives/a&amp;b</Name>", "file"),
            blob("<Name Encoded=\"true\">b%EF%BF%BF</Name>", "file"),
        ];
        let xml = format!(
            "\u{feff}<?xml version=\"1.0\" encoding=\"utf-8\"?>\
             <EnumerationResults><Blobs>{}</Blobs><NextMarker /></EnumerationResults>",
            blobs.concat()
        );

        let listing = parse(xml.as_bytes()).unwrap();

        let names: Vec<&str> = listing.objects.iter().map(|object| object.name.as_str()).collect();
        assert_eq!(names, ["archives/a&b"]);
        assert_eq!(listing.next_page_token, None);
    }

    #[test]
    fn another_document_is_not_an_empty_listing() {
        for text in ["", "<html><body>Sign in</body></html>", "<EnumerationResults><Blobs>"] {
            assert!(parse(text.as_bytes()).is_err(), "{text}");
        }
    }
}
