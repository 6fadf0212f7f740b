//! `e2d ui`: serves the status page on loopback.

use super::exit::Failure;
use super::output::print;
use super::site::SiteArgs;
use super::{rpc, status};
use clap::Args;
use e2d_runtime::code::Code;
use e2d_runtime::diagnostics::page;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

/// How long a request waits for a newer chart of puts and deletes.
const CHART_TIMEOUT: Duration = Duration::from_secs(1);
const HELP: &str = "\
The page shows health, members, backups and all nodes' decisions, also without quorum. If the daemon is down, it shows \
what the data directory and the backup store contain. It has no authentication: every user of this machine can read it.

Examples:
  e2d ui --config /etc/e2d/e2d.toml
  ssh -t -L 7987:127.0.0.1:7987 NODE sudo e2d ui --config /etc/e2d/e2d.toml";

/// Arguments of `e2d ui`.
#[derive(Debug, Clone, Args)]
#[command(after_help = HELP)]
pub struct UiArgs {
    #[command(flatten)]
    site: SiteArgs,
    /// Loopback address to listen on; port 0 picks a free port
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:7987", value_parser = loopback)]
    listen: SocketAddr,
    /// Number of most recent decisions to show per node
    #[arg(long, value_name = "NUMBER", default_value_t = 50)]
    last: u32,
}

impl UiArgs {
    /// Prints the URL, and serves the page until interrupted.
    pub fn execute(&self) -> Result<(), Failure> {
        let site = self.site.read(std::env::vars_os())?;
        rpc::block_on(async {
            // Report a wrong --data-dir in the terminal instead of the browser.
            status::fetch(&self.site, &site).await?;
            let listener = e2d_runtime::status::http::listen(self.listen).await.map_err(listen_failed)?;
            let address = listener.local_addr().map_err(listen_failed)?;
            print(&format!("Serving the status page at http://{address}/ (Ctrl-C to stop)\n"))?;
            let (args, last) = (self.site.clone(), self.last);
            let activity = Arc::new(Mutex::new(page::Activity::default()));
            let observe = move || {
                let (args, site, activity) = (args.clone(), site.clone(), activity.clone());
                async move {
                    let status = status::fetch(&args, &site).await?.reply;
                    let chart = activity.lock().await.chart(&site, &status, CHART_TIMEOUT).await;
                    Ok(page::observe(status, chart, &site.data_dir, &args.socket_path(&site), last, args.append_to(""))
                        .await)
                }
            };
            page::serve(listener, observe).await.map_err(listen_failed)
        })
    }
}

fn listen_failed(error: impl std::error::Error + Send + Sync + 'static) -> Failure {
    Failure::failed_with_hint(error, "choose another port with --listen; 127.0.0.1:0 picks a free one")
        .reason(Code::ListenFailed)
}

fn loopback(text: &str) -> Result<SocketAddr, &'static str> {
    let text = text.strip_prefix("localhost:").map_or_else(|| text.to_owned(), |port| format!("127.0.0.1:{port}"));
    match text.parse::<SocketAddr>() {
        Ok(address) if address.ip().is_loopback() => Ok(address),
        Ok(_) => {
            Err("the page has no authentication, so it is served only on loopback; forward the port with `ssh -L`")
        }
        Err(_) => Err("expected an address and a port, such as 127.0.0.1:7987"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_are_accepted() {
        for address in ["127.0.0.1:0", "[::1]:80", "localhost:7987"] {
            assert!(loopback(address).is_ok(), "{address}");
        }
        for address in ["0.0.0.0:7987", "[::]:7987", "192.0.2.1:7987", "7987"] {
            assert!(loopback(address).is_err(), "{address}");
        }
    }
}
