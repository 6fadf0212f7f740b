//! The text format of `e2d doctor` and `control-plane doctor`. Each command has its own JSON format.

use std::fmt;

/// The result of one check. It is displayed as a line, and a second one for its advice.
#[derive(Debug, Clone, Copy)]
pub struct CheckReport<'a> {
    /// At most four characters, in uppercase if the operator should act.
    pub status: &'a str,
    pub name: &'a str,
    pub detail: Option<&'a str>,
    /// A label, such as `fix`, and the operator's next step.
    pub advice: Option<(&'a str, &'a str)>,
}

impl fmt::Display for CheckReport<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:4}  {}", self.status, self.name)?;
        self.detail.iter().try_for_each(|detail| write!(f, ": {detail}"))?;
        self.advice.iter().try_for_each(|(label, advice)| write!(f, "\n      {label}: {advice}"))?;
        writeln!(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_advice_are_aligned() {
        let passed = CheckReport { status: "ok", name: "disk", detail: None, advice: None };
        let failed = CheckReport { status: "FAIL", detail: Some("full"), advice: Some(("fix", "grow it")), ..passed };
        assert_eq!(format!("{passed}{failed}"), "ok    disk\nFAIL  disk: full\n      fix: grow it\n");
    }
}
