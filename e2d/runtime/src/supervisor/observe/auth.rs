//! Derives etcd's authentication state from a poll, and reports when e2d is locked out.

use crate::supervisor::context::Context;
use e2d_core::base::code::Code;
use e2d_core::base::time::Moment;
use e2d_core::state::auth::AuthState;
use e2d_etcd::client::{CallError, Client, Kind};
use e2d_etcd::observe::Observation;
use std::time::Duration;

const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// How long etcd must reject e2d before the node is degraded. A single call can race with an auth change.
const LOCKOUT_GRACE: Duration = Duration::from_secs(5);

/// Returns the error with which etcd rejected e2d, if it did.
pub(super) fn rejection(seen: &Observation) -> Option<&CallError> {
    let status = seen.status.as_ref().and_then(|status| status.as_ref().err());
    let members = seen.members.as_ref().and_then(|members| members.as_ref().err());
    status.into_iter().chain(members).find(|error| error.kind == Kind::AuthRequired)
}

/// Returns the auth state. The auth revision is read first, so the result is never ahead of etcd.
pub(super) async fn state(client: &Client, seen: &Observation) -> Option<AuthState> {
    let revision = seen.metrics.as_ref()?.as_ref().ok()?.auth_revision.unwrap_or_default();
    // A member that is still catching up must not report that authentication is off.
    let is_current = seen.members.as_ref().is_some_and(Result::is_ok);
    if !is_current && rejection(seen).is_none() {
        return None;
    }
    let enabled = client.with_timeout(PROBE_TIMEOUT).is_auth_enabled().await.ok()?;
    (enabled || is_current).then_some(AuthState { revision, enabled })
}

/// Since when etcd has rejected e2d.
#[derive(Default)]
pub(super) struct Lockout(Option<Moment>);

impl Lockout {
    /// Sets or clears the degraded condition.
    pub(super) fn update(&mut self, context: &Context, rejection: Option<&CallError>, serves: bool) {
        if serves {
            self.0 = None;
            context.degraded.set(Code::EtcdAuthEnabled, None);
        } else if let Some(error) = rejection
            && context.now().since(*self.0.get_or_insert(context.now())) >= LOCKOUT_GRACE
        {
            let is_configured = context.config.site.etcd_auth.is_configured();
            let cause = error.detail.as_deref().filter(|_| is_configured).unwrap_or("no credentials are configured");
            context.degraded.set(Code::EtcdAuthEnabled, [format!("e2d cannot log in to etcd: {cause}")]);
        }
    }
}
