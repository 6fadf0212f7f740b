//! Chooses the retention policy of a command: its own, or that of the daemon on this machine.

use e2d_core::protocol::retention::{Rules, Tier};
use std::time::Duration;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Policy {
    /// A flag sets it, or the daemon has the same one.
    Agreed(Rules),
    /// Nothing sets one for the command.
    OfDaemon(Rules),
    /// A file or a variable sets one that the daemon does not use.
    Differs { own: Rules, daemon: Rules },
    /// The default, where no daemon has run with this store.
    Unconfirmed(Rules),
}

impl Policy {
    pub(super) fn choose(own: Rules, is_flag: bool, daemon: Option<Rules>) -> Self {
        let is_default = own == Rules::default();
        match daemon {
            _ if is_flag => Self::Agreed(own),
            Some(daemon) if daemon == own => Self::Agreed(own),
            Some(daemon) if is_default => Self::OfDaemon(daemon),
            Some(daemon) => Self::Differs { own, daemon },
            None if is_default => Self::Unconfirmed(own),
            None => Self::Agreed(own),
        }
    }

    pub(super) fn rules(&self) -> &Rules {
        match self {
            Self::Agreed(rules) | Self::OfDaemon(rules) | Self::Unconfirmed(rules) => rules,
            Self::Differs { own, .. } => own,
        }
    }

    /// Returns what an operator should know before backups are deleted by this policy.
    pub(super) fn remark(&self) -> Option<String> {
        match self {
            Self::Agreed(_) => None,
            Self::OfDaemon(rules) => Some(format!("using the daemon's retention policy, {}", describe(rules))),
            Self::Differs { own, daemon } => Some(format!(
                "warning: the settings have the retention policy {}, but the daemon has {}; choose one with \
                 --snapshot-keep",
                describe(own),
                describe(daemon)
            )),
            Self::Unconfirmed(rules) => Some(format!(
                "warning: using the default retention policy, {}; if the cluster has another, pass it as \
                 --snapshot-keep",
                describe(rules)
            )),
        }
    }
}

/// Formats rules as a value of `--snapshot-keep`.
fn describe(rules: &Rules) -> String {
    let tier = |&Tier { age, every }: &Tier| match every {
        Duration::ZERO => duration(age),
        _ => format!("{}/{}", duration(age), duration(every)),
    };
    rules.steps.iter().map(tier).collect::<Vec<_>>().join(",")
}

fn duration(span: Duration) -> String {
    let millis = span.as_millis();
    let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "m"), (1000, "s")];

    let (size, unit) = units.into_iter().find(|&(size, _)| millis.is_multiple_of(size)).unwrap_or((1, "ms"));
    format!("{}{unit}", millis / size)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn days(count: u64) -> Rules {
        Rules { steps: vec![Tier { age: Duration::from_hours(24 * count), every: Duration::ZERO }] }
    }

    #[test]
    fn the_daemons_policy_applies_unless_the_command_has_its_own() {
        let default = Rules::default;
        let cases = [
            (default(), false, Some(days(90)), Policy::OfDaemon(days(90))),
            (default(), true, Some(days(90)), Policy::Agreed(default())),
            (default(), false, Some(default()), Policy::Agreed(default())),
            (default(), false, None, Policy::Unconfirmed(default())),
            (days(7), false, Some(days(90)), Policy::Differs { own: days(7), daemon: days(90) }),
            (days(7), true, Some(days(90)), Policy::Agreed(days(7))),
            (days(7), false, None, Policy::Agreed(days(7))),
        ];

        for (own, is_flag, daemon, expected) in cases {
            assert_eq!(Policy::choose(own, is_flag, daemon), expected);
        }
    }

    #[test]
    fn a_policy_is_shown_as_the_flag_takes_it() {
        assert_eq!(describe(&Rules::default()), "1d,7d/1h,30d/1d,365d/7d");
    }
}
