//! `e2d report`: writes the status page to one HTML file.

use super::code::{Code, RunCode};
use super::exit::Failure;
use super::output::print;
use super::site::SiteArgs;
use super::{rpc, status};
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use e2d_runtime::diagnostics::page::{self, Mode};
use std::io;
use std::time::Duration;

/// How long the report waits for the chart of puts and deletes.
const CHART_TIMEOUT: Duration = Duration::from_secs(20);
const HELP: &str = "\
The report has the same content as `e2d ui`, and also works without quorum or a daemon. It contains names, addresses \
and paths, but no keys or etcd data. Common forms of credentials in messages are masked.

Examples:
  e2d report --config /etc/e2d/e2d.toml
  ssh NODE sudo e2d report --config /etc/e2d/e2d.toml - > incident.html";

/// Arguments of `e2d report`.
#[derive(Debug, Clone, Args)]
#[command(after_help = HELP)]
pub struct ReportArgs {
    #[command(flatten)]
    site: SiteArgs,
    /// File to create, or - for stdout [default: e2d-report-TIME.html]
    #[arg(value_name = "FILE")]
    file: Option<Utf8PathBuf>,
    /// Number of most recent decisions to include per node
    #[arg(long, value_name = "NUMBER", default_value_t = 500)]
    last: u32,
}

#[derive(Debug, thiserror::Error)]
#[error("cannot create {path}")]
struct CreateError {
    path: Utf8PathBuf,
    source: io::Error,
}

impl ReportArgs {
    /// Writes the report and prints its path. An unhealthy cluster is not a failure.
    pub fn execute(&self) -> Result<(), Failure> {
        let site = self.site.read(std::env::vars_os())?;
        let observed = rpc::block_on(async {
            let status = status::fetch(&self.site, &site).await?.reply;
            let chart = page::Activity::default().chart(&site, &status, CHART_TIMEOUT).await;
            let flags = self.site.append_to("");
            Ok(page::observe(status, chart, &site.data_dir, &self.site.socket_path(&site), self.last, flags).await)
        })?;
        let html = page::render(&observed, Mode::Report)?.html;
        let default = || observed.at.strftime("e2d-report-%Y%m%dT%H%M%SZ.html").to_string().into();
        let path = self.file.clone().unwrap_or_else(default);
        if path == "-" {
            return print(&html);
        }
        create(&path, &html)?;
        print(&format!("{path}\n"))
    }
}

fn create(path: &Utf8Path, html: &str) -> Result<(), Failure> {
    e2d_support::durable::create(path, html.as_bytes(), 0o644, None).map_err(|source| {
        let exists = source.kind() == io::ErrorKind::AlreadyExists;
        let failure = Failure::failed_with_hint(
            CreateError { path: path.to_owned(), source },
            "pass another file, or - for stdout",
        );
        if exists { failure.reason(Code::DestinationExists) } else { failure.reason(RunCode::LocalWriteFailed) }
    })
}
