//! The downloads of Kubernetes releases that have no pin, or that come from a mirror.
//!
//! `up` reads each published checksum once and records it in Parameter Store. Later runs use the record, so they need
//! no access to the download site, and a file that changes there fails verification on the instances.

pub(super) mod web;

use crate::code::Code;
use crate::deploy::deployed::Target;
use anyhow::{Context as _, Result};
use control_plane_aws::Aws;
use control_plane_stack::Config;
use control_plane_stack::components::{
    Architecture, Download, KUBERNETES_SITE, Role, kubernetes_url, not_overridden, override_key, unpinned,
};
use e2d_terminal::exit::Exit;
use futures_util::future::try_join_all;
use std::collections::BTreeMap;

/// Replaces [`KUBERNETES_SITE`], both for the checksums and in the URLs that instances download from.
const MIRROR_VARIABLE: &str = "CONTROL_PLANE_KUBERNETES_MIRROR";

/// The versions whose amd64 pins take precedence over the mirror. Never add one: clusters that ran a version before it
/// was pinned may be unable to reach any other site.
const NEVER_MIRRORED: [&str; 8] = ["1.34.3", "1.34.4", "1.34.11", "1.35.4", "1.35.8", "1.36.3", "1.36.4", "1.37.1"];

/// Downloads by component name.
type Downloads = BTreeMap<String, Download>;

/// The Kubernetes binaries of a version and an architecture that are recorded or were looked up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Resolved {
    pub(crate) architecture: Architecture,
    pub(crate) downloads: Downloads,
    /// Whether [`record`] has nothing to store.
    pub(crate) is_recorded: bool,
}

/// Looks up the downloads in the cluster's record, and the rest on the download site. Changes nothing.
pub(crate) async fn downloads(
    target: &Target,
    version: &str,
    architecture: Architecture,
    role: Role,
) -> Result<Resolved> {
    let overrides = &target.cluster.downloads;
    let recordable = mirrorable(version, architecture, role, overrides);
    let mut downloads = Downloads::new();
    if !recordable.is_empty() {
        downloads = read_record(target, version, architecture).await?;
        downloads.retain(|name, _| recordable.contains(&name.as_str()));
    }

    let mut missing = to_look_up(version, architecture, role, overrides);
    missing.retain(|name| !downloads.contains_key(*name));
    let is_recorded = missing.is_empty();
    if !is_recorded {
        downloads.extend(published(&target.aws, version, architecture, &missing).await?);
    }
    Ok(Resolved { architecture, downloads, is_recorded })
}

/// Lists the binaries whose checksums have to be read from the download site or its mirror, unless they are recorded.
pub fn to_look_up(version: &str, architecture: Architecture, role: Role, overrides: &Downloads) -> Vec<&'static str> {
    if mirror().is_some() {
        mirrorable(version, architecture, role, overrides)
    } else {
        unpinned(version, architecture, role, overrides)
    }
}

/// Lists the binaries that come from the record or the mirror, if there is one.
fn mirrorable(version: &str, architecture: Architecture, role: Role, overrides: &Downloads) -> Vec<&'static str> {
    if architecture == Architecture::Amd64 && NEVER_MIRRORED.contains(&version) {
        return Vec::new();
    }
    not_overridden(architecture, role, overrides)
}

fn mirror() -> Option<String> {
    std::env::var(MIRROR_VARIABLE).ok().filter(|mirror| !mirror.is_empty())
}

/// Returns the downloads as overrides that apply to one architecture.
pub fn as_overrides(architecture: Architecture, downloads: &Downloads) -> Downloads {
    downloads.iter().map(|(name, download)| (override_key(architecture, name), download.clone())).collect()
}

/// Adds the downloads to the cluster's record.
pub(crate) async fn record(target: &Target, version: &str, resolved: &Resolved) -> Result<()> {
    if resolved.is_recorded {
        return Ok(());
    }

    let architecture = resolved.architecture;
    let mut all = read_record(target, version, architecture).await?;
    all.extend(resolved.downloads.clone());
    Ok(target.aws.set_parameter(&parameter(target, version, architecture), &serde_json::to_string(&all)?).await?)
}

/// Reads the published checksums of the named binaries.
pub async fn published(aws: &Aws, version: &str, architecture: Architecture, names: &[&str]) -> Result<Downloads> {
    let mirror = mirror();
    published_on(aws, site(mirror.as_deref())?, version, architecture, names).await
}

/// Gives the unpinned Kubernetes binaries a checksum of zeros, for templates that are rendered offline.
pub fn add_placeholders(config: &mut Config) {
    let version = &config.kubernetes_version;
    for architecture in [Architecture::Amd64, Architecture::Arm64] {
        for name in unpinned(version, architecture, Role::Controller, &config.downloads) {
            let url = kubernetes_url(KUBERNETES_SITE, version, architecture, name);
            config.downloads.insert(override_key(architecture, name), Download { url, sha256: "0".repeat(64) });
        }
    }
}

fn parameter(target: &Target, version: &str, architecture: Architecture) -> String {
    format!("{}/releases/{version}/{architecture}", target.names.secrets_path())
}

async fn read_record(target: &Target, version: &str, architecture: Architecture) -> Result<Downloads> {
    let name = parameter(target, version, architecture);
    let Some(text) = target.aws.parameter(&name).await? else { return Ok(Downloads::new()) };
    serde_json::from_str(&text).with_context(|| {
        let error =
            Code::ReleaseNotFound.error(format!("parameter {name} does not hold valid download URLs and checksums"));
        error.hint(format!("delete it with `aws ssm delete-parameter --name {name}`, then run the command again"))
    })
}

/// Validates the mirror's URL, which ends up in user data. The error omits it, because it may hold credentials.
fn site(mirror: Option<&str>) -> Result<&str> {
    let site = mirror.unwrap_or(KUBERNETES_SITE).trim_end_matches('/');
    let rest = site.strip_prefix("https://").or_else(|| site.strip_prefix("http://"));
    if rest.is_none_or(|rest| rest.contains(['@', '?', '#'])) || site.parse::<http::Uri>().is_err() {
        let message = format!("{MIRROR_VARIABLE} must be an https or http URL without credentials or a query");
        let error = Code::ReleaseNotFound.error(message).exit(Exit::BadConfiguration);
        return Err(error.hint(format!("correct it, or unset it to use {KUBERNETES_SITE}")).into());
    }
    Ok(site)
}

async fn published_on(
    aws: &Aws,
    site: &str,
    version: &str,
    architecture: Architecture,
    names: &[&str],
) -> Result<Downloads> {
    let lookups = names.iter().map(|&name| async move {
        let url = kubernetes_url(site, version, architecture, name);
        let sha256 = checksum(aws, version, &format!("{url}.sha256")).await?;
        anyhow::Ok((name.to_owned(), Download { url, sha256 }))
    });
    Ok(try_join_all(lookups).await?.into_iter().collect())
}

async fn checksum(aws: &Aws, version: &str, url: &str) -> Result<String> {
    let text = web::get(aws, url).await.with_context(|| {
        let hint = format!("check the network and HTTPS_PROXY, or set {MIRROR_VARIABLE} or `downloads`");
        Code::ReleaseNotFound.error(format!("cannot read {url}")).hint(hint).exit(Exit::TryAgain)
    })?;
    let text = text.with_context(|| {
        let error =
            Code::ReleaseNotFound.error(format!("kubernetes_version {version} is not published: {url} not found"));
        error.hint("choose a version from https://kubernetes.io/releases/").exit(Exit::BadConfiguration)
    })?;
    // A mirror may append the file's name, as `sha256sum` does.
    let sum = text.split_whitespace().next();
    let sum = sum.filter(|sum| sum.len() == 64 && sum.bytes().all(|byte| byte.is_ascii_hexdigit()));
    sum.map(str::to_ascii_lowercase).with_context(|| {
        let error = Code::ReleaseNotFound.error(format!("{url} does not hold a SHA-256 checksum"));
        error.hint(format!("check {MIRROR_VARIABLE}, and whether a proxy intercepts the request"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    const SUM: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    /// Starts a mirror that answers each request with a status line, optional headers, and a body. Returns its URL.
    fn mirror(mut answer: impl FnMut(&str) -> (&'static str, String) + Send + 'static) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/k8s", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let request: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let Some(path) = request.first().and_then(|line| line.split(' ').nth(1)) else { continue };
                let (head, body) = answer(path);
                let length = body.len();
                _ = write!(stream, "HTTP/1.1 {head}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}");
            }
        });
        url
    }

    async fn look_up(site: &str, names: &[&str]) -> Result<Downloads> {
        let aws = Aws::connect(Some("us-east-1")).await;
        published_on(&aws, site, "1.38.0-rc.0", Architecture::Arm64, names).await
    }

    #[tokio::test]
    async fn checksums_are_read_through_redirects_and_outages() {
        let mut is_down = true;
        let site = mirror(move |path| match path {
            _ if std::mem::take(&mut is_down) => ("503 Unavailable", String::new()),
            "/k8s/release/v1.38.0-rc.0/bin/linux/arm64/kubelet.sha256" => ("200 OK", SUM.into()),
            "/k8s/release/v1.38.0-rc.0/bin/linux/arm64/kubectl.sha256" => {
                ("302 Found\r\nLocation: /cdn?file=1", String::new())
            }
            "/cdn?file=1" => ("200 OK", format!("{}  kubectl\n", "A".repeat(64))),
            _ => ("404 Not Found", String::new()),
        });
        let download = |name: &str, sha256| {
            (name.to_owned(), Download { url: format!("{site}/release/v1.38.0-rc.0/bin/linux/arm64/{name}"), sha256 })
        };
        let expected = Downloads::from([download("kubelet", SUM.into()), download("kubectl", "a".repeat(64))]);
        assert_eq!(look_up(&site, &["kubelet", "kubectl"]).await.unwrap(), expected);
    }

    #[tokio::test]
    async fn an_unusable_response_is_an_error_that_names_the_url() {
        for (head, body, exit) in [
            ("404 Not Found", String::new(), Exit::BadConfiguration),
            ("403 Forbidden", SUM.into(), Exit::TryAgain),
            ("302 Found\r\nLocation: kubelet.sha256", String::new(), Exit::TryAgain),
            ("200 OK", format!("{SUM}{}", " ".repeat(5000)), Exit::TryAgain),
            ("200 OK", "<html>Sign in</html>".into(), Exit::Failed),
            ("200 OK", SUM[1..].into(), Exit::Failed),
        ] {
            let error = look_up(&mirror(move |_| (head, body.clone())), &["kubelet"]).await.unwrap_err();
            assert!(error.to_string().contains("/arm64/kubelet.sha256"), "{error:#}");
            assert_eq!(Code::of(&error), Code::ReleaseNotFound);
            assert_eq!(crate::error::report(error).exit(), exit, "{head}");
        }
    }

    #[test]
    fn a_mirror_is_a_plain_url_and_is_not_echoed() {
        assert_eq!(site(None).unwrap(), KUBERNETES_SITE);
        assert_eq!(site(Some("http://mirror:8080/k8s/")).unwrap(), "http://mirror:8080/k8s");
        for mirror in
            ["secret", "s3://secret", "https://", "https://u:secret@a", "https://a/?secret", "http://a/ secret"]
        {
            let error = format!("{:#}", site(Some(mirror)).unwrap_err());
            assert!(error.contains(MIRROR_VARIABLE) && !error.contains("secret"), "{error}");
        }
    }
}
