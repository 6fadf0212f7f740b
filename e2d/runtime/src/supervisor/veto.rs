//! Refuses operator requests for reasons that the planner does not observe.

use super::context::Context;
use crate::admin::request::{Operation, RequestError};
use crate::code::Code;
use crate::engine::bucket_rules;
use crate::status::space::{Database, Need, Work};
use e2d_core::base::code::Code as CoreCode;
use e2d_core::operator::RequestKind;

pub(super) async fn check(context: &Context, operation: &Operation) -> Option<RequestError> {
    match operation {
        Operation::End { will: RequestKind::Pause, force: false, .. } => {
            let engine = context.engine.as_ref()?;
            let dangerous_rules = bucket_rules::dangers(engine).await;
            let final_snapshot = Work::Snapshot.measure(&engine.scratch_dir, Database::on_disk(&context.data_dir));
            refuse_pause(&dangerous_rules, final_snapshot.as_ref())
        }
        // The other members only look lost from here.
        Operation::End { will: RequestKind::Recover, .. } => {
            let why = context.degraded.messages(Code::AddressLost).pop()?;
            Some(RequestError::Refused(why).with_reason(Code::AddressLost))
        }
        _ => None,
    }
}

/// `--force` overrides every risk at once, so the refusal names them all. It has the code of the one that loses data.
fn refuse_pause(dangerous_rules: &[String], final_snapshot: Option<&Need>) -> Option<RequestError> {
    let rules = dangerous_rules.join("; ");
    let expiry = (!rules.is_empty()).then(|| format!("the paused cluster could lose its backups: {rules}"));
    let shortage = final_snapshot.filter(|need| !need.is_met()).map(Need::describe);

    let (code, message) = match (expiry, shortage) {
        (None, None) => return None,
        (Some(expiry), None) => {
            (Code::LifecycleRuleDangerous.to_string(), format!("{expiry}; to pause anyway, add --force"))
        }
        (None, Some(shortage)) => (
            CoreCode::InsufficientDiskSpace.to_string(),
            format!("{shortage}; free some, or add --force to stop etcd anyway"),
        ),
        (Some(expiry), Some(shortage)) => (
            Code::LifecycleRuleDangerous.to_string(),
            format!("{expiry}; also, {shortage}; fix both, or add --force to accept both risks"),
        ),
    };
    Some(RequestError::Refused(message).with_reason(code))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::space::FileSystem;

    const RULE: &str = "rule `tidy` expires the backups";

    fn final_snapshot(free_bytes: u64) -> Need {
        let file_system = FileSystem { device: 1, size_bytes: 1000, free_bytes };
        Need { work: Work::Snapshot, dir: "/scratch".into(), needed_bytes: 100, file_system }
    }

    /// S14 S21
    #[test]
    fn a_refused_pause_names_everything_that_force_overrides() {
        let (fits, lacks_space) = (final_snapshot(100), final_snapshot(99));
        let shortage = lacks_space.describe();

        for (rules, need, code, risks) in [
            (&[][..], None, None, &[][..]),
            (&[], Some(&fits), None, &[]),
            (&[], Some(&lacks_space), Some("InsufficientDiskSpace"), &[shortage.as_str()]),
            (&[RULE.to_owned()], None, Some("LifecycleRuleDangerous"), &[RULE]),
            (&[RULE.to_owned()], Some(&fits), Some("LifecycleRuleDangerous"), &[RULE]),
            (&[RULE.to_owned()], Some(&lacks_space), Some("LifecycleRuleDangerous"), &[RULE, shortage.as_str()]),
        ] {
            let refusal = refuse_pause(rules, need);

            assert_eq!(refusal.as_ref().and_then(RequestError::reason), code, "{rules:?} {need:?}");
            let message = refusal.map_or_default(|refusal| refusal.to_string());
            let named: Vec<&str> = [RULE, &shortage].into_iter().filter(|risk| message.contains(risk)).collect();
            assert_eq!(named, risks, "{message}");
        }
    }
}
