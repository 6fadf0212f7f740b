//! Formats the commands that an undo suggests, so that they can be pasted into a shell.

use super::Request;
use crate::deploy::history::Name;

#[derive(Clone, Debug, Default)]
pub(crate) struct Commands {
    /// The flags that select the cluster.
    pub(crate) site_flags: Vec<String>,
}

impl Commands {
    pub(super) fn list_deletions(&self) -> String {
        self.format(vec!["history", "--deleted"])
    }

    pub(super) fn undo(&self, name: &Name, flags: &[&str]) -> String {
        let object = format!("{}/{}", name.resource, name.name);
        let mut words = vec!["undo", &object];
        if let Some(namespace) = &name.namespace {
            words.extend(["-n", namespace]);
        }
        words.extend(flags);
        self.format(words)
    }

    fn format<'a>(&'a self, mut words: Vec<&'a str>) -> String {
        words.extend(self.site_flags.iter().map(String::as_str));
        let arguments = shlex::try_join(words).unwrap_or_default();

        // Some names, such as those of roles, can hold control characters.
        format!("`control-plane {}`", arguments.replace(char::is_control, "?"))
    }
}

impl Request {
    /// Returns this request as a command that selects the same object whatever is deleted meanwhile.
    pub(super) fn at_revision(&self, target: &Name, revision: i64) -> String {
        let revision = revision.to_string();
        let mut flags = vec!["--revision", &revision];
        for volume in &self.existing_disks {
            flags.extend(["--disk-exists", volume]);
        }

        let switches = [
            ("--skip-refused", self.skip_refused),
            ("--empty-volumes", self.empty_volumes),
            ("--yes", self.is_confirmed),
        ];
        for (flag, is_set) in switches {
            if is_set {
                flags.push(flag);
            }
        }
        self.commands.undo(target, &flags)
    }
}
