//! Gives etcd the certificates that the core chooses, and reports a change of CA.

use super::Reconciler;
use crate::code::Code;
use e2d_core::base::time::Moment;
use e2d_core::protocol::trust::{self, Pending};
use std::io;
use std::time::Duration;

/// A change that takes longer degrades the node. Kubelets take up to two minutes to update a mounted Secret.
const STALL_AFTER: Duration = Duration::from_mins(5);
/// How long the status tells clients about a removed CA after etcd has dropped it.
const CLIENT_ADVICE_TTL: Duration = Duration::from_hours(1);
const FINISHED: &str = "the change of CA has finished on this node; the reminder for its clients ends within an hour";

#[derive(Default)]
pub(super) struct CaChange {
    pending: Option<Pending>,
    since: Option<Moment>,
    /// What clients must do, and when etcd last trusted the CA that it names.
    client_advice: Option<(String, Moment)>,
}

impl CaChange {
    pub(super) fn advice(&self) -> impl Iterator<Item = String> {
        let client_advice = self.client_advice.iter().map(|(advice, _)| advice.clone());

        // `pending` is also empty while etcd restarts, and `since` is not.
        let state = match &self.pending {
            Some(pending) => Some(pending.to_string()),
            None => (self.since.is_none() && self.client_advice.is_some()).then(|| FINISHED.to_owned()),
        };
        state.into_iter().chain(client_advice)
    }
}

impl Reconciler {
    pub(super) async fn follow_tls_files(&mut self) {
        let context = self.context.clone();
        let Some(certificates) = &context.certificates else { return };
        let observe = || {
            let mut files = certificates.observe();
            files.is_restart_manual = context.config.network.is_ca_restart_manual();
            files
        };
        self.world.observe_tls(observe());

        let choice = trust::choose(&self.world);
        let mut write_error = None;
        if certificates.differs_from(&choice) {
            let context = context.clone();
            let apply = move || context.certificates.iter().try_for_each(|certificates| certificates.apply(&choice));
            write_error = tokio::task::spawn_blocking(apply).await.map_err(io::Error::from).flatten().err();
            self.world.observe_tls(observe());
        }

        let write_error = write_error.map(|error| format!("etcd cannot get new certificates: {error}"));
        context.degraded.set(Code::CertificateInvalid, certificates.refusal().into_iter().chain(write_error));
        self.report_ca_change();
    }

    fn report_ca_change(&mut self) {
        let (now, change) = (self.world.now, &mut self.ca_change);
        let pending = trust::pending(&self.world).filter(|_| self.world.runs().is_some());

        match (&pending, change.since) {
            (Some(pending), None) => {
                tracing::info!(waits = %pending, "the CA has changed");
                change.since = Some(now);
            }
            (None, Some(_)) if self.world.runs().is_some() => {
                tracing::info!("etcd uses the configured CAs and certificates");
                change.since = None;
            }
            _ => {}
        }

        let is_stalled = change.since.is_some_and(|since| now.since(since) >= STALL_AFTER);
        let stall = pending.iter().filter(|_| is_stalled).map(ToString::to_string);
        self.context.degraded.set(Code::CaChangeStalled, stall);

        change.pending = pending;
        self.advise_clients();
    }

    fn advise_clients(&mut self) {
        let (now, change) = (self.world.now, &mut self.ca_change);
        let certificates = self.context.certificates.as_ref().filter(|_| change.pending.is_some());
        let removed = certificates.map(|certificates| (certificates.removed_cas(), &certificates.keys.ca_cert));

        let Some((removed, path)) = removed.filter(|(removed, _)| !removed.is_empty()) else {
            change.client_advice.take_if(|(_, at)| now.since(*at) >= CLIENT_ADVICE_TTL);
            return;
        };

        let advice = format!(
            "{path} no longer has the CA {}; every client needs that file, and a certificate from a CA in it",
            removed.join(" or ")
        );
        let is_new = change.client_advice.as_ref().is_none_or(|(previous, _)| *previous != advice);
        if is_new {
            tracing::warn!(detail = advice, reason = %Code::CaRemoved, "clients of a removed CA will be refused");
        }
        change.client_advice = Some((advice, now));
    }
}
