//! The node's name, which is the prefix of its etcd member name. A configured name is kept in the state directory.

use crate::code::Code;
use crate::config::value::{self, Label};
use camino::Utf8Path;
use e2d_etcd::durable;

const FILE: &str = "name";

/// Returns the configured name, else the last configured one, else the hostname.
pub(super) fn resolve(configured: Option<&Label>, state_dir: &Utf8Path) -> String {
    if let Some(label) = configured.cloned().or_else(|| saved(state_dir)) {
        return label.to_string();
    }
    value::host_label()
}

/// Saves a configured name. Failures are only logged, because a full disk must not prevent startup.
pub(super) fn save(configured: Option<&Label>, state_dir: &Utf8Path) {
    if let Some(label) = configured.filter(|label| saved(state_dir).as_ref() != Some(label))
        && let Err(error) = durable::write(&state_dir.join(FILE), format!("{label}\n").as_bytes())
    {
        tracing::warn!(%error, reason = %Code::LocalWriteFailed, "failed to save the node name");
    }
}

fn saved(state_dir: &Utf8Path) -> Option<Label> {
    value::label(std::fs::read_to_string(state_dir.join(FILE)).ok()?.trim()).ok()
}
