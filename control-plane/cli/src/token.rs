//! `control-plane token`: creates bootstrap tokens.

use anyhow::Context;
use camino::Utf8PathBuf;
use clap::{Args, Subcommand};
use control_plane_runtime::code::Code;
use control_plane_runtime::error::Coded;
use control_plane_runtime::node::token::Token;
use control_plane_runtime::support::kube_client;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use jiff::{SignedDuration, Timestamp};
use kube::Api;
use kube::api::PostParams;

/// Subcommands of `token`.
#[derive(Debug, Subcommand)]
pub enum TokenCommand {
    /// Create a bootstrap token and print it
    #[command(after_help = "Examples:\n  (umask 077; control-plane token create --ttl 30m > token)")]
    Create(CreateArgs),
}

/// Arguments of `token create`.
#[derive(Debug, Args)]
pub struct CreateArgs {
    /// Path to an admin kubeconfig [default: $KUBECONFIG, then ~/.kube/config]
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<Utf8PathBuf>,
    /// Kubeconfig context [default: the current context]
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
    /// Time until the token expires
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = ttl)]
    ttl: SignedDuration,
}

fn ttl(text: &str) -> Result<SignedDuration, &'static str> {
    let range = SignedDuration::from_secs(1)..=SignedDuration::from_hours(8760);
    text.parse().ok().filter(|ttl| range.contains(ttl)).ok_or("expected a duration from 1s to 8760h, such as 30m")
}

impl TokenCommand {
    pub(super) fn run(self) -> Result<(), Failure> {
        let Self::Create(args) = self;
        let token = super::runtime()?.block_on(args.create()).map_err(super::failed)?;
        output::print(&format!("{}\n", token.expose()))
    }
}

impl CreateArgs {
    async fn create(self) -> anyhow::Result<Token> {
        let kubeconfig = addons::kubeconfig::read(self.kubeconfig.as_deref());
        let client = kube_client::from_kubeconfig(kubeconfig, self.context).await;
        let client =
            client.context(Coded::new(Code::InvalidKubeconfig, "cannot load the kubeconfig; check --kubeconfig"))?;
        let token = Token::generate().context("the random number generator failed")?;
        let (name, expiration) = (token.secret_name(), Timestamp::now().checked_add(self.ttl)?);
        let secrets = Api::namespaced(client, "kube-system");
        let created = secrets.create(&PostParams::default(), &token.secret(expiration)).await;
        created.context(Coded::new(Code::ApiRequestFailed, format!("cannot create Secret kube-system/{name}")))?;
        output::note(&format!(
            "expires at {expiration:.0}; revoke it with `kubectl -n kube-system delete secret {name}`"
        ));
        Ok(token)
    }
}
