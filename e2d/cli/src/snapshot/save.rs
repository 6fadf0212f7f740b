//! `e2d snapshot save`.

use super::catalog::SHOWN_DIGITS;
use super::progress::with_progress;
use super::{SiteArgs, StoreArgs};
use crate::doctor::settings::is_same;
use crate::exit::Failure;
use crate::output::{Format, json, note, print};
use crate::rpc;
use e2d_runtime::admin::Target;
use e2d_runtime::config::store::Location;
use e2d_runtime::proto::{Health, SaveSnapshotReply, SaveSnapshotRequest, StatusReply};
use indicatif::BinaryBytes;

/// Asks the leader's daemon to take a snapshot, because only the daemon may write backups into the current epoch (S16).
pub(super) fn save(args: &StoreArgs, format: Format) -> Result<(), Failure> {
    let site = &args.site;
    let reply = rpc::call_long(site, async |mut client| {
        let report = |span: &str| note(&format!("saving and verifying the snapshot ({span} elapsed)"));
        with_progress(client.save_snapshot(Target::Leader.request(SaveSnapshotRequest {})), report).await
    });
    let reply = reply.map_err(|failure| with_cause(failure, status(site).and_then(|status| status.health)))?;

    let named = args.snapshot_url.clone().or_else(|| std::env::var_os("E2D_SNAPSHOT_URL"));
    if let Some(named) = named.filter(|url| !url.is_empty())
        && let Some(store) = status(site).and_then(|status| status.store)
        && let Some(warning) = other_store_warning(&named.to_string_lossy(), &store.url)
    {
        note(&warning);
    }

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

fn status(site: &SiteArgs) -> Option<StatusReply> {
    let socket = rpc::socket(site).ok()?;
    rpc::block_on(rpc::status(&socket)).ok()
}

/// This is no error, because two URLs can lead to one store, as through a container's mount.
fn other_store_warning(named: &str, of_daemon: &str) -> Option<String> {
    let used = Location::parse(of_daemon).ok()?;
    let is_daemons_store = Location::parse(named).is_ok_and(|named| is_same(&named, &used));

    (!is_daemons_store).then(|| {
        format!(
            "warning: the snapshot is in the daemon's backup store, {used}, whatever --snapshot-url names; to put one \
             elsewhere, use `e2d snapshot copy --to URL` or `e2d snapshot save FILE`"
        )
    })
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
    fn only_another_store_than_the_daemons_gets_a_warning() {
        assert_eq!(other_store_warning("s3://backups/prod", "s3://backups/prod/"), None);
        assert_eq!(other_store_warning("file:///srv/./backups", "file:///srv/backups/"), None);

        for other in ["s3://backups/test/", "file:///srv/backups/", "backups"] {
            let warning = other_store_warning(other, "s3://backups/prod/").unwrap();
            assert!(warning.contains("s3://backups/prod/"), "{warning}");
        }
    }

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
