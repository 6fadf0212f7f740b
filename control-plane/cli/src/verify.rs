//! `control-plane verify`.

use super::doctor::print_checks;
use super::target::{TargetArgs, timeout};
use clap::Args;
use control_plane_runtime::deploy::verify::{self, Feature, Options};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output::Format;
use http::Uri;
use std::time::Duration;

/// Arguments of `verify`.
#[derive(Debug, Args)]
#[command(
    after_help = "Runs Pods in a temporary namespace, with an Ingress, a 1 GiB disk and, if Services get them, a load \
    balancer. Removes them afterwards, along with what a killed run left. Exits with 1 if a check fails.\n\n\
    Examples:\n  control-plane verify\n  control-plane verify --only dns,egress --output json"
)]
pub struct VerifyArgs {
    #[command(flatten)]
    target: TargetArgs,
    /// Run only these checks
    #[arg(long, value_name = "CHECK", value_delimiter = ',')]
    only: Vec<Feature>,
    /// Run the Pods on this Node; repeatable [default: a worker in each zone]
    #[arg(long, value_name = "NAME")]
    node: Vec<String>,
    /// Image of the Pods: Kubernetes' agnhost, or a mirror of it
    #[arg(long, default_value = "registry.k8s.io/e2e-test-images/agnhost:2.66.1")]
    image: String,
    /// URL that the egress check requests
    #[arg(long, value_name = "URL", default_value = "https://registry.k8s.io/v2/", value_parser = web_url)]
    egress_url: Uri,
    /// How long to wait for the checks; a load balancer gets five times as long
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = timeout)]
    timeout: Duration,
    #[arg(output_flag())]
    output: Format,
}

impl VerifyArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let options = Options {
            only: self.only,
            nodes: self.node,
            image: self.image,
            egress_url: self.egress_url.to_string(),
            timeout: self.timeout,
        };
        print_checks(&self.target, self.output == Format::Json, async |deployed, report| {
            Box::pin(verify::run(deployed, &options, report)).await
        })
    }
}

/// The URL ends up in a Pod's arguments, so it must not have a password.
fn web_url(text: &str) -> Result<Uri, &'static str> {
    const EXPECTED: &str = "expected an http:// or https:// URL without credentials";

    let url: Uri = text.parse().map_err(|_| EXPECTED)?;
    let is_web = matches!(url.scheme_str(), Some("http" | "https"));
    let has_credentials = url.authority().is_some_and(|authority| authority.as_str().contains('@'));
    if is_web && !has_credentials { Ok(url) } else { Err(EXPECTED) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_egress_url_is_a_web_url_without_credentials() {
        assert!(web_url("https://example.com:8443/a?b").is_ok());
        for text in ["example.com", "--help", "ftp://example.com", "https://a:b@example.com"] {
            assert!(web_url(text).is_err(), "{text}");
        }
    }
}
