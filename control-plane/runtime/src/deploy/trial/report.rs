//! Renders a trial's report as Markdown that is safe to attach to a bug.

use super::assumptions::{Assumption, Outcome};
use super::plan::{STEPS, Step};
use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::node::boot::observe::hostname;
use anyhow::Result;
use camino::Utf8Path;
use e2d_support::input;
use std::collections::BTreeMap;
use std::time::Duration;

const TITLE: &str = "# control-plane trial";
/// How much of a failed step's output is kept, from its end.
const MAX_LINES: usize = 60;
const ACCOUNT_ID_LENGTH: usize = 12;
const ACCESS_KEY_ID_LENGTH: usize = 20;
/// That of a secret access key. Tokens and EC2's encoded denials are longer.
const MIN_SECRET_LENGTH: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Passed,
    Failed,
    Interrupted,
    /// The cleanup has found another command's cluster.
    Refused,
}

pub(super) struct Entry {
    pub(super) step: Step,
    pub(super) verdict: Verdict,
    pub(super) duration: Duration,
    pub(super) output: Vec<String>,
}

pub(super) struct Report {
    summary: String,
    /// Each text that identifies the operator, with its replacement.
    identities: Vec<(String, &'static str)>,
    pub(super) cleanup_command: String,
    pub(super) entries: Vec<Entry>,
    pub(super) observed: BTreeMap<Assumption, Outcome>,
}

/// Refuses a path that cannot be written, or whose file is anything but an earlier report.
pub(super) fn check_path(path: &Utf8Path) -> Result<()> {
    let is_replaceable = |text: String| text.is_empty() || text.starts_with(TITLE);
    let has_directory = path.parent().is_some_and(|parent| parent == "" || parent.is_dir());

    let problem = if !has_directory || path.is_dir() {
        "is not a file in an existing directory"
    } else if path.is_file() && !input::read_to_string(path).is_ok_and(is_replaceable) {
        "exists, and is not the report of a trial"
    } else {
        return Ok(());
    };
    Err(Code::TrialRefused.error(format!("--report: {path} {problem}")).hint("pass another path with --report").into())
}

impl Report {
    pub(super) fn new(Target { cluster, names, caller_arn, .. }: &Target, cleanup_command: String) -> Self {
        let summary = format!(
            "control-plane {} in {}. Controllers: {} of type {}. Node groups: {}.",
            e2d_terminal::version::text(),
            names.region,
            cluster.controller_count,
            cluster.instance_type,
            cluster.node_groups.len()
        );

        // The ARN's session name is often an email address. A lock names the host of its holder.
        let mut identities = vec![(caller_arn.clone(), "CALLER"), (format!(" on {},", hostname()), " on HOST,")];
        let allowed = cluster.api_access_cidrs.iter().filter(|cidr| cidr.prefix_len() > 0);
        identities.extend(allowed.map(|cidr| (cidr.to_string(), "ALLOWED_CIDR")));

        Self { summary, identities, cleanup_command, entries: Vec::new(), observed: BTreeMap::new() }
    }

    pub(super) fn has_passed(&self, step: Step) -> bool {
        self.entries.iter().any(|entry| entry.step == step && entry.verdict == Verdict::Passed)
    }

    fn outcome(&self, assumption: Assumption) -> Outcome {
        // The cleanup shows nothing about a cluster that never ran.
        let is_shown = assumption.shown_by().is_some_and(|step| self.has_passed(Step::Up) && self.has_passed(step));
        if is_shown {
            return Outcome::Confirmed(None);
        }

        let observed = self.observed.get(&assumption).cloned();
        observed.unwrap_or_else(|| Outcome::not_checked("its step has not passed"))
    }

    pub(super) fn select(&self, is_wanted: fn(&Outcome) -> bool) -> Vec<Assumption> {
        Assumption::ALL.into_iter().filter(|assumption| is_wanted(&self.outcome(*assumption))).collect()
    }

    pub(super) fn render(&self) -> String {
        let mut lines = vec![TITLE.into(), String::new(), self.summary.clone()];
        lines.extend(self.cleanup_warning());
        lines.extend(self.step_table());
        lines.extend(self.assumption_table());
        lines.extend(self.entries.iter().filter_map(output_section));

        let anonymize = |text: String, (identity, replacement): &(String, &str)| text.replace(identity, replacement);
        redact(&self.identities.iter().fold(lines.join("\n"), anonymize)) + "\n"
    }

    /// The report is all that a killed trial leaves for its operator.
    fn cleanup_warning(&self) -> Option<String> {
        let is_settled = |entry: &Entry| entry.step == Step::Down && entry.verdict != Verdict::Failed;
        let command = &self.cleanup_command;

        (!self.entries.iter().any(is_settled))
            .then(|| format!("\n**The cluster has not been deleted.** If the trial no longer runs, run `{command}`."))
    }

    fn step_table(&self) -> Vec<String> {
        let mut lines = vec!["\n| step | result | seconds |\n|---|---|---|".into()];

        let mut entries = self.entries.iter().peekable();
        for step in STEPS.into_iter().chain([Step::Down]) {
            lines.push(match entries.next_if(|entry| entry.step == step) {
                Some(entry) => format!("| {step} | {} | {} |", entry.verdict.name(), entry.duration.as_secs()),
                None => format!("| {step} | not run | |"),
            });
        }
        lines
    }

    fn assumption_table(&self) -> Vec<String> {
        let mut lines = vec!["\n| assumption | confirmed |\n|---|---|".into()];

        for assumption in Assumption::ALL {
            let cell = self.outcome(assumption).to_string().replace(['|', '\n'], " ");
            lines.push(format!("| {assumption} | {cell} |"));
        }
        lines.push(
            "\nThe manual's page \"Verify control-plane in your AWS account\" lists those to confirm by hand.".into(),
        );
        lines
    }
}

impl Verdict {
    fn name(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Interrupted => "interrupted",
            Self::Refused => "refused",
        }
    }
}

/// Checks are shown even if they pass, because some may have been skipped.
fn output_section(Entry { step, verdict, output, .. }: &Entry) -> Option<String> {
    let is_shown = *verdict != Verdict::Passed || matches!(step, Step::Doctor | Step::Verify);
    let tail = &output[output.len().saturating_sub(MAX_LINES)..];

    is_shown.then(|| format!("\n## {step}\n\n```text\n{}\n```", tail.join("\n")))
}

/// The commands print no secret of their own, but an error of AWS can quote one.
fn redact(text: &str) -> String {
    let text = replace_words(text, |c| c.is_ascii_alphanumeric() || "+/_-".contains(c), is_secret, "REDACTED");
    let text = replace_words(&text, |c| c.is_ascii_alphanumeric(), is_access_key_id, "ACCESS_KEY_ID");
    replace_words(&text, |c| c.is_ascii_digit(), |digits| digits.len() == ACCOUNT_ID_LENGTH, "ACCOUNT")
}

/// Tells random base64 from a long path or resource name by its many capitals.
fn is_secret(word: &str) -> bool {
    let capitals = word.chars().filter(char::is_ascii_uppercase).count();
    word.len() >= MIN_SECRET_LENGTH && capitals * 5 >= word.len()
}

fn is_access_key_id(word: &str) -> bool {
    word.len() == ACCESS_KEY_ID_LENGTH && (word.starts_with("AKIA") || word.starts_with("ASIA"))
}

/// A word is a longest run of characters that `is_part` accepts.
fn replace_words(text: &str, is_part: fn(char) -> bool, is_match: fn(&str) -> bool, replacement: &str) -> String {
    let mut result = String::new();
    for piece in text.split_inclusive(|c| !is_part(c)) {
        let word = piece.trim_end_matches(|c| !is_part(c));
        result.push_str(if is_match(word) { replacement } else { word });
        result.push_str(&piece[word.len()..]);
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(entries: &[(Step, Verdict, &str)]) -> String {
        let entry = |&(step, verdict, line): &(Step, Verdict, &str)| Entry {
            step,
            verdict,
            duration: Duration::from_secs(7),
            output: vec![line.into()],
        };
        let caller = "arn:aws:sts::123456789012:assumed-role/admin/alice@example.com".into();
        let entries = entries.iter().map(entry).collect();
        let (identities, cleanup_command) = (vec![(caller, "CALLER")], "delete it".into());
        Report { summary: String::new(), identities, cleanup_command, entries, observed: BTreeMap::new() }.render()
    }

    #[test]
    fn identities_and_secrets_are_replaced_and_names_are_kept() {
        let name = "/Infrastructure/acme-aws-us-east-1-shop-dev/k8s-controllers/test i-0123456789abcdef0 für";
        for (line, expected) in [
            ("User: arn:aws:sts::123456789012:assumed-role/admin/alice@example.com is not", "User: CALLER is not"),
            (
                "arn:aws:iam::210987654321:role/a in s3://dev-123456789012-a",
                "arn:aws:iam::ACCOUNT:role/a in s3://dev-ACCOUNT-a",
            ),
            ("Credential=AKIAIOSFODNN7EXAMPLE/20260101", "Credential=ACCESS_KEY_ID/20260101"),
            ("key wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY.", "key REDACTED."),
            (name, name),
        ] {
            let report = render(&[(Step::Up, Verdict::Failed, line)]);
            assert!(report.contains(&format!("\n{expected}\n")), "{report}");
        }
    }

    #[test]
    fn a_report_has_the_cleanup_command_while_the_trials_cluster_may_exist() {
        for (last, has_command) in [
            ((Step::Up, Verdict::Passed, ""), true),
            ((Step::Down, Verdict::Failed, ""), true),
            ((Step::Down, Verdict::Passed, ""), false),
            ((Step::Down, Verdict::Refused, ""), false),
        ] {
            assert_eq!(render(&[last]).contains("run `delete it`"), has_command, "{last:?}");
        }
    }

    #[test]
    fn a_report_replaces_only_an_earlier_report() {
        let scratch = tempfile::tempdir().unwrap();
        let directory = Utf8Path::from_path(scratch.path()).unwrap();
        fs_err::write(directory.join("earlier.md"), render(&[])).unwrap();
        fs_err::write(directory.join("clusters.yaml"), "clusters: []").unwrap();

        for (name, is_accepted) in
            [("new.md", true), ("earlier.md", true), ("clusters.yaml", false), ("absent/new.md", false), (".", false)]
        {
            assert_eq!(check_path(&directory.join(name)).is_ok(), is_accepted, "{name}");
        }
    }

    #[test]
    fn a_report_confirms_only_what_its_steps_have_shown() {
        let passed = [(Step::Up, Verdict::Passed, "created"), (Step::Doctor, Verdict::Passed, "pass  stack")];
        let report = render(
            &[&passed[..], &[(Step::Verify, Verdict::Interrupted, ""), (Step::Down, Verdict::Passed, "")]].concat(),
        );

        assert!(report.contains("| doctor | passed | 7 |\n| verify | interrupted | 7 |\n| connect by"), "{report}");
        assert!(report.contains("| verify | not run | |\n| down --delete-backups | passed | 7 |"), "{report}");
        assert!(report.contains("pass  stack"), "{report}");
        assert_eq!(report.matches("| yes |").count(), 3, "{report}");

        let never_ran = render(&[(Step::Up, Verdict::Failed, ""), (Step::Down, Verdict::Passed, "")]);
        assert_eq!(never_ran.matches("| not checked: ").count(), Assumption::ALL.len(), "{never_ran}");
    }
}
