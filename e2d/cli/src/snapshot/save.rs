//! `e2d snapshot save`.

use super::SiteArgs;
use super::catalog::SHOWN_DIGITS;
use super::progress::with_progress;
use crate::exit::Failure;
use crate::output::{Format, json, note, print};
use crate::rpc;
use e2d_runtime::admin::Target;
use e2d_runtime::proto::{Health, SaveSnapshotReply, SaveSnapshotRequest};
use indicatif::BinaryBytes;

/// Asks the leader's daemon to take a snapshot, because only the daemon may write backups into the current epoch (S16).
pub(super) fn save(site: &SiteArgs, format: Format) -> Result<(), Failure> {
    let reply = rpc::call_long(site, async |mut client| {
        let report = |span: &str| note(&format!("saving and verifying the snapshot ({span} elapsed)"));
        with_progress(client.save_snapshot(Target::Leader.request(SaveSnapshotRequest {})), report).await
    });
    let reply = reply.map_err(|failure| with_cause(failure, health(site)))?;

    let SaveSnapshotReply { id, revision, keys, plain_bytes, stored_bytes, .. } = &reply;
    print(&match format {
        Format::Json => json(&reply)?,
        Format::Table => format!(
            "{}  saved and verified: {keys} keys at revision {revision}, {} ({} stored)\n",
            id.chars().take(SHOWN_DIGITS).collect::<String>(),
            BinaryBytes(*plain_bytes),
            BinaryBytes(*stored_bytes)
        ),
    })
}

fn health(site: &SiteArgs) -> Option<Health> {
    let socket = rpc::socket(site).ok()?;
    rpc::block_on(rpc::status(&socket)).ok()?.health
}

/// Adds the daemon's most severe problem to the hint. A daemon whose uploads are denied cannot begin its backups, so it
/// refuses the request before any upload has failed.
fn with_cause(mut failure: Failure, health: Option<Health>) -> Failure {
    let problem = health.filter(|health| !health.reason.is_empty());
    if let (Failure::Other { complaints, .. }, Some(Health { reason, message, .. })) = (&mut failure, problem) {
        for hint in complaints.iter_mut().filter_map(|complaint| complaint.hint.as_mut()) {
            *hint = format!("the daemon reports {reason}: {message}; {hint}");
        }
    }
    failure
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_names_the_daemons_problem_if_it_has_one() {
        let denied = Health { reason: "WriterLeaseFailed".into(), message: "denied".into(), ..Health::default() };

        for (health, expected) in [
            (Some(denied), "the daemon reports WriterLeaseFailed: denied; retry"),
            (Some(Health::default()), "retry"),
            (None, "retry"),
        ] {
            let refusal = Failure::failed_with_hint(std::io::Error::other("not now"), "retry");

            let Failure::Other { complaints, .. } = with_cause(refusal, health) else { panic!("a usage error") };
            assert_eq!(complaints[0].hint.as_deref(), Some(expected));
        }
    }
}
