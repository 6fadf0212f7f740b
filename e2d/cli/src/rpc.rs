//! Calls the daemon over its admin socket, and maps RPC errors to reason codes and exit codes.

use super::code::CoreCode;
use super::exit::{Exit, Failure};
use super::progress::Progress;
use super::site::SiteArgs;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_runtime::admin::{self, AdminCallError};
use e2d_runtime::proto::admin_client::AdminClient;
use e2d_runtime::proto::{StatusReply, StatusRequest};
use e2d_runtime::status::code::Code;
use e2d_runtime::status::text::duration;
use std::io::ErrorKind;
use std::time::Duration;
use tonic::Code as Grpc;
use tonic::transport::Channel;

/// The timeout for a request that does not depend on the size of the database.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_mins(2);
/// The timeout for a request that reads or rewrites the whole database.
const LONG_REQUEST_TIMEOUT: Duration = Duration::from_hours(1);

/// An error message from the daemon.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct DaemonError(String);

/// Resolves the admin socket of the selected node.
pub(super) fn socket(site: &SiteArgs) -> Result<Utf8PathBuf, Failure> {
    Ok(site.socket_path(&site.read(std::env::vars_os())?))
}

/// Runs `work` on a new single-threaded runtime.
pub(super) fn block_on<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::failed(error).reason(e2d_runtime::code::Code::InternalError))?.block_on(work)
}

/// Sends an operator request and waits for the reply, reporting progress if it is slow.
pub(super) fn call<T>(
    site: &SiteArgs,
    send: impl AsyncFnOnce(AdminClient<Channel>) -> Result<tonic::Response<T>, tonic::Status>,
) -> Result<T, Failure> {
    let socket = socket(site)?;
    block_on(async {
        Progress::start().if_slow("waiting for the daemon", request(&socket, REQUEST_TIMEOUT, send)).await
    })
}

/// Like [`call`], for a request that processes the whole database. `send` reports its own progress.
pub(super) fn call_long<T>(
    site: &SiteArgs,
    send: impl AsyncFnOnce(AdminClient<Channel>) -> Result<tonic::Response<T>, tonic::Status>,
) -> Result<T, Failure> {
    block_on(request(&socket(site)?, LONG_REQUEST_TIMEOUT, send))
}

/// Sends an operator request, and waits up to `timeout` for the reply.
pub(super) async fn request<T>(
    socket: &Utf8Path,
    timeout: Duration,
    send: impl AsyncFnOnce(AdminClient<Channel>) -> Result<tonic::Response<T>, tonic::Status>,
) -> Result<T, Failure> {
    let client = admin::connect_without_call_timeout(socket).await.map_err(failure)?;
    let reply = tokio::time::timeout(timeout, send(client)).await;
    let reply = reply.map_err(|_| timed_out(timeout, "the daemon has not replied"))?;
    reply.map(tonic::Response::into_inner).map_err(|status| failure(status.into()))
}

/// Builds the failure of a command that stopped waiting in `state`.
pub(super) fn timed_out(timeout: Duration, state: &str) -> Failure {
    let error = DaemonError(format!("timed out after {}: {state}", duration(timeout.as_secs())));
    let hint = "the request may still complete; follow it with `e2d status --watch`";
    Failure::with_hint(Exit::TryAgain, error, hint).reason(Code::RequestTimedOut)
}

/// Builds the failure of a command that needs an etcd that e2d runs.
pub(super) fn unsupported_by_agent(hint: &str) -> Failure {
    let error = DaemonError("this is `e2d agent`, which only backs up etcd".to_owned());
    Failure::failed_with_hint(error, hint).reason(e2d_runtime::code::Code::AgentUnsupported)
}

/// Fetches the daemon's status.
pub(super) async fn status(socket: &Utf8Path) -> Result<StatusReply, Failure> {
    try_status(socket).await.map_err(failure)
}

/// Like [`status`], for callers that handle the error.
pub(super) async fn try_status(socket: &Utf8Path) -> Result<StatusReply, AdminCallError> {
    Ok(admin::connect(socket).await?.status(StatusRequest {}).await?.into_inner())
}

/// Classifies an error that has no reason code from the daemon.
pub(super) fn code(error: &AdminCallError) -> Code {
    match error {
        AdminCallError::Down { source, .. } if source.kind() == ErrorKind::PermissionDenied => Code::SocketAccessDenied,
        AdminCallError::Down { .. } => Code::DaemonDown,
        // tonic reports its own timeout as a cancellation.
        AdminCallError::Refused(status) if !matches!(status.code(), Grpc::DeadlineExceeded | Grpc::Cancelled) => {
            Code::RequestFailed
        }
        AdminCallError::Refused(_) | AdminCallError::Broken { .. } => Code::DaemonStalled,
    }
}

/// Converts an RPC error to the command's failure.
pub(super) fn failure(error: AdminCallError) -> Failure {
    const STALLED: &str = "retry; if the daemon still does not respond, check its log";
    let code = code(&error);
    let AdminCallError::Refused(status) = error else {
        let hint = match code {
            Code::DaemonDown if std::env::var_os("ETCDCTL_ENDPOINTS").is_some() => {
                "start e2d or its service, or pass its --data-dir; this command ignores ETCDCTL_ENDPOINTS, and reaches \
                 only the e2d on this machine, so run it on a node; to back up an etcd without e2d, start `e2d agent`"
            }
            Code::DaemonDown => {
                "start e2d or its service; if it runs in another data directory, pass that as --data-dir"
            }
            Code::SocketAccessDenied => "run this command as root or as the daemon's user",
            _ => STALLED,
        };
        return Failure::with_hint(Exit::TryAgain, error, hint).reason(code);
    };
    let (exit, hint) = match status.code() {
        Grpc::Unavailable => (Exit::TryAgain, "retry in a few seconds"),
        Grpc::DeadlineExceeded | Grpc::Cancelled => (Exit::TryAgain, STALLED),
        Grpc::FailedPrecondition | Grpc::NotFound => (Exit::Failed, refusal_hint(admin::reason(&status))),
        _ => (Exit::Failed, "see `e2d why` and the daemon's log"),
    };
    let failure = Failure::with_hint(exit, DaemonError(status.message().to_owned()), hint);
    match admin::reason(&status) {
        Some(reason) => failure.reason(reason),
        None => failure.reason(code),
    }
}

/// Returns the next step after a refusal. Most messages already have one.
fn refusal_hint(reason: Option<&str>) -> &'static str {
    let is = |code: CoreCode| reason == Some(code.to_string().as_str());

    if is(CoreCode::MemberAlive) {
        "nothing was changed; `e2d drain` replaces a running member, and `e2d resize` shrinks the cluster"
    } else if is(CoreCode::EpochLive) {
        "the cluster is not paused, and nothing was changed; `e2d release` ends a hold, and `e2d drain --undo` a drain"
    } else if is(CoreCode::ResizeNeedsSpares) {
        "nothing was changed; the new nodes need --bootstrap-addrs with a member's address; if `e2d members` shows \
         127.0.0.1, first restart that member with --host, and with TLS or --insecure"
    } else {
        "nothing was changed; see `e2d status`"
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tonic::Status;

    #[test]
    fn a_refusal_names_the_command_that_was_probably_meant() {
        for (reason, expected) in [
            (Some("MemberAlive"), "`e2d drain`"),
            (Some("EpochLive"), "`e2d release`"),
            (Some("ResizeNeedsSpares"), "--host"),
            (Some("NotLeader"), "`e2d status`"),
            (None, "`e2d status`"),
        ] {
            assert!(refusal_hint(reason).contains(expected), "{reason:?}");
        }
    }

    #[test]
    fn every_rpc_error_has_a_reason_code() {
        let down = |kind: ErrorKind| AdminCallError::Down { socket: "e2d.sock".into(), source: kind.into() };
        let mut coded = Status::failed_precondition("refused");
        coded.metadata_mut().insert("e2d-reason", "NotLeader".parse().unwrap());
        for (error, expected, prefix) in [
            (down(ErrorKind::NotFound), Exit::TryAgain, "DaemonDown: "),
            (down(ErrorKind::PermissionDenied), Exit::TryAgain, "SocketAccessDenied: "),
            (Status::cancelled("timeout").into(), Exit::TryAgain, "DaemonStalled: timeout"),
            (coded.into(), Exit::Failed, "NotLeader: refused"),
            (Status::unavailable("older daemon").into(), Exit::TryAgain, "RequestFailed: older daemon"),
        ] {
            let Failure::Other { exit, complaints } = failure(error) else { panic!("{prefix}") };
            assert_eq!(exit, expected, "{prefix}");
            assert!(complaints[0].error.to_string().starts_with(prefix), "{complaints:?}");
        }
    }
}
