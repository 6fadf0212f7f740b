//! Creates Kubernetes API clients from kubeconfigs, and has helpers for their requests.

use anyhow::{Context, Result, anyhow};
use camino::Utf8Path;
use http::header::{HeaderValue, USER_AGENT};
use kube::api::{Api, ListParams};
use kube::config::{KubeConfigOptions, Kubeconfig, KubeconfigError};
use kube::{Client, Config};
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// For commands that one failed request ends. It includes the TLS handshake, which is slow on an overloaded server.
pub(crate) const LONG_CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
const READ_TIMEOUT: Duration = Duration::from_secs(20);
const PAGE_SIZE: u32 = 250;

/// Creates a client for the file's current context. It does not reload renewed certificates.
pub async fn connect(kubeconfig: &Utf8Path) -> Result<Client> {
    let client = from_kubeconfig(addons::kubeconfig::read(Some(kubeconfig)), None).await;
    client.with_context(|| format!("cannot load kubeconfig {kubeconfig}"))
}

/// Creates a client from the result of reading a kubeconfig. Sends no request.
pub async fn from_kubeconfig(
    kubeconfig: Result<Kubeconfig, KubeconfigError>,
    context: Option<String>,
) -> Result<Client> {
    build(config(kubeconfig, context).await?)
}

/// Like [`from_kubeconfig`], with [`LONG_CONNECT_TIMEOUT`].
pub(crate) async fn with_long_timeout(
    kubeconfig: Result<Kubeconfig, KubeconfigError>,
    context: Option<String>,
) -> Result<Client> {
    let mut config = config(kubeconfig, context).await?;
    config.connect_timeout = Some(LONG_CONNECT_TIMEOUT);
    build(config)
}

fn build(config: Config) -> Result<Client> {
    Client::try_from(config).map_err(|error| match error {
        // The default message includes the plugin's standard output, which may hold a token.
        kube::Error::Auth(kube::client::AuthError::AuthExecRun { cmd, out }) => {
            anyhow!("{cmd} failed ({}): {}", out.status, String::from_utf8_lossy(&out.stderr).trim())
        }
        other => other.into(),
    })
}

/// Returns the settings of [`from_kubeconfig`], for callers that adjust them.
pub(crate) async fn config(kubeconfig: Result<Kubeconfig, KubeconfigError>, context: Option<String>) -> Result<Config> {
    let kubeconfig = kubeconfig.map_err(|error| match error {
        // The parser quotes the file, which holds credentials.
        KubeconfigError::Parse(_) => anyhow!("failed to parse the kubeconfig"),
        other => other.into(),
    })?;
    let options = KubeConfigOptions { context, ..KubeConfigOptions::default() };
    let mut config = Config::from_custom_kubeconfig(kubeconfig, &options).await?;
    config.connect_timeout = Some(CONNECT_TIMEOUT);
    config.read_timeout = Some(READ_TIMEOUT);
    // Otherwise the time that a pooled connection was idle counts against the next request's timeout.
    config.reset_reader_on_write = true;
    config.default_retry = false;
    identify(&mut config);
    // Proxy support is not compiled in, and HTTPS_PROXY would make the client fail even for hosts in NO_PROXY.
    config.proxy_url = None;
    Ok(config)
}

/// The API server takes a write's field manager from the user agent, by which `history` tells our writes from people's.
pub(crate) fn identify(config: &mut Config) {
    config.headers.push((USER_AGENT, HeaderValue::from_static("control-plane")));
}

/// Describes a failed request in one line, without kube's debug dump of the response.
pub(crate) fn describe(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) => status.to_string(),
        other => e2d_support::error::chain(other),
    }
}

/// Whether a write failed because its object was deleted or changed after it was read.
pub(crate) fn is_stale(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if [404, 409].contains(&status.code))
}

/// Lists objects a page at a time, and keeps only what `select` returns.
pub(crate) async fn list_paged<K: Clone + Debug + DeserializeOwned, T>(
    api: &Api<K>,
    params: ListParams,
    mut select: impl FnMut(K) -> Option<T>,
) -> kube::Result<Vec<T>> {
    let mut params = params.limit(PAGE_SIZE);
    let mut selected = Vec::new();

    loop {
        let page = api.list(&params).await?;
        selected.extend(page.items.into_iter().filter_map(&mut select));

        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(selected);
        }
    }
}

#[cfg(test)]
mod slow {
    use super::*;
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
    use tokio::net::TcpListener;
    use tokio::time::{sleep, timeout};

    const TIMEOUT: Duration = Duration::from_secs(3);
    const DELAY: Duration = Duration::from_secs(2);

    /// Answers the requests of one connection, each after its delay.
    async fn serve(listener: TcpListener, delays: [Duration; 3]) {
        let (reader, mut writer) = listener.accept().await.unwrap().0.into_split();
        let mut lines = BufReader::new(reader).lines();
        for delay in delays {
            while !lines.next_line().await.unwrap().unwrap().is_empty() {}
            sleep(delay).await;
            writer.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await.unwrap();
        }
    }

    fn kubeconfig(scheme: &str, listener: &TcpListener) -> String {
        format!(
            "{{current-context: a, contexts: [{{name: a, context: {{cluster: a}}}}], \
             clusters: [{{name: a, cluster: {{server: '{scheme}://{}', insecure-skip-tls-verify: true}}}}]}}",
            listener.local_addr().unwrap()
        )
    }

    #[tokio::test]
    async fn the_long_timeout_waits_for_a_slow_handshake() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = with_long_timeout(Kubeconfig::from_yaml(&kubeconfig("https", &listener)), None).await.unwrap();
        let mut request = Box::pin(client.apiserver_version());

        timeout(CONNECT_TIMEOUT + DELAY, &mut request).await.unwrap_err();
        timeout(LONG_CONNECT_TIMEOUT, request).await.unwrap().unwrap_err();
    }

    #[tokio::test]
    async fn the_read_timeout_starts_with_the_request() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let kubeconfig = kubeconfig("http", &listener);
        tokio::spawn(serve(listener, [Duration::ZERO, DELAY, Duration::from_hours(1)]));

        let mut settings = config(Kubeconfig::from_yaml(&kubeconfig), None).await.unwrap();
        settings.read_timeout = Some(TIMEOUT);
        let client = Client::try_from(settings).unwrap();
        let get = || client.request_text(http::Request::get("/").body(Vec::new()).unwrap());

        get().await.unwrap();
        sleep(DELAY).await;
        get().await.unwrap();
        timeout(TIMEOUT * 3, get()).await.unwrap().unwrap_err();
    }
}
