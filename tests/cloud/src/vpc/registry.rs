//! An image registry that serves the `images` part under the names of the real registries. It supports only pulls.
//!
//! An image is found by the last component of its name. The tag matters only if the part has an image for it.

use anyhow::Result;
use camino::Utf8Path;
use hyper::Response;
use hyper::body::Bytes;

/// The registries that the add-ons and the conformance suite pull from.
pub(crate) const HOSTS: [&str; 4] =
    ["registry.k8s.io", "registry-1.docker.io", "public.ecr.aws", "602401143452.dkr.ecr.us-east-1.amazonaws.com"];

/// Answers `/v2/NAME/manifests/REFERENCE` and `/v2/NAME/blobs/DIGEST` from the files in `images`.
pub(super) async fn get(images: &Utf8Path, path: &str) -> Result<Response<Bytes>> {
    let not_found = Response::builder().status(404).body(Bytes::new())?;
    let [reference, kind, name, ..] = path.rsplit('/').collect::<Vec<_>>()[..] else { return Ok(not_found) };
    let tagged = |file: String| Some(fs_err::read_to_string(images.join("tags").join(file)).ok()?.trim().to_owned());
    let digest = reference.starts_with("sha256:").then(|| reference.to_owned());
    let Some(digest) = digest.or_else(|| tagged(format!("{name}:{reference}"))).or_else(|| tagged(name.into())) else {
        return Ok(not_found);
    };
    let format = if kind == "manifests" { "vnd.oci.image.manifest.v1+json" } else { "octet-stream" };
    let body = fs_err::tokio::read(images.join("blobs").join(&digest)).await?;
    let response = Response::builder().header("content-type", format!("application/{format}"));
    Ok(response.header("content-length", body.len()).header("docker-content-digest", digest).body(body.into())?)
}
