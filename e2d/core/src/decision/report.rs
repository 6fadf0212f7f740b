//! The verdicts behind a plan, as `e2d plan` and `e2d status` print them (S21).

use crate::decision::verdict::Verdict;
use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The decision's name in reports.
    pub decision: &'static str,
    pub verdict: Verdict,
}

/// The verdicts of one planning pass, without the idle ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// In the order in which they were planned: local node, membership, backups, restore drill.
    pub lines: Vec<Line>,
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.verdict {
            Verdict::Idle => write!(f, "{}: nothing to do", self.decision),
            Verdict::Wait(reason) => write!(f, "{}: waiting ({}): {reason}", self.decision, reason.code()),
            Verdict::Act(action) => write!(f, "{}: {action}", self.decision),
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.lines.is_empty() {
            return f.write_str("nothing to do");
        }
        for (n, line) in self.lines.iter().enumerate() {
            if n > 0 {
                f.write_str("\n")?;
            }
            line.fmt(f)?;
        }
        Ok(())
    }
}
