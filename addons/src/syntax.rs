//! Validates values that end up where quoting is impossible: URL paths, the Corefile and command-line flags.
//!
//! Each function returns its input, or an error that names the field. Do not pass secrets: errors quote the value.

use crate::Error;
use crate::error::Result;

pub(crate) fn require<'a>(is_valid: bool, field: &str, text: &'a str, expected: &str) -> Result<&'a str> {
    if is_valid { Ok(text) } else { Err(Error::invalid(format!("{field}: {text:?} is not {expected}"))) }
}

/// Whether `text` starts with a letter or digit and otherwise has only those and `punctuation`.
pub(crate) fn is_word(text: &str, punctuation: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

fn is_label(text: &str) -> bool {
    is_word(text, "-") && text.len() <= 63 && !text.ends_with('-') && !text.contains(char::is_uppercase)
}

pub(crate) fn label<'a>(field: &str, text: &'a str) -> Result<&'a str> {
    require(is_label(text), field, text, "a DNS label (up to 63 of a-z, 0-9 and -)")
}

pub(crate) fn domain<'a>(field: &str, text: &'a str) -> Result<&'a str> {
    require(text.len() <= 253 && text.split('.').all(is_label), field, text, "a lowercase DNS name")
}

pub(crate) fn registry<'a>(field: &str, text: &'a str) -> Result<&'a str> {
    let is_valid = text.split('/').all(|part| is_word(part, "-._:"));
    require(is_valid, field, text, "a registry such as registry.example.com/mirror")
}

pub(crate) fn image<'a>(field: &str, text: &'a str) -> Result<&'a str> {
    let version = text.rsplit('/').next().and_then(|name| name.rsplit_once(':'));
    let is_valid =
        text.split('/').all(|part| is_word(part, "-._:@")) && version.is_some_and(|(_, tag)| !tag.is_empty());
    require(is_valid, field, text, "an image reference with a tag or digest")
}

pub(crate) fn is_account(text: &str) -> bool {
    text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit())
}

pub(crate) fn role_arn<'a>(field: &str, text: &'a str) -> Result<&'a str> {
    // `aws sts get-caller-identity` prints a session's ARN, which lacks the role's path.
    if let Some((_, session)) = text.split_once(":assumed-role/")
        && let Some((role, _)) = session.split_once('/')
        && is_word(role, "+=,.@_-")
    {
        let command = format!("aws iam get-role --role-name {role} --query Role.Arn");
        return require(false, field, text, &format!("an IAM role ARN, but a session's; use what `{command}` prints"));
    }

    let parts: Vec<&str> = text.split(':').collect();
    let is_role =
        matches!(parts[..], ["arn", _, "iam", "", account, role] if is_account(account) && role.starts_with("role/"));
    require(is_role && is_word(text, ":/+=,.@_-") && !text.ends_with('/'), field, text, "an IAM role ARN")
}

/// Parses `v1.36.3+build` into its three numbers.
pub(crate) fn version(text: &str) -> Option<[u32; 3]> {
    let core = text.trim().trim_start_matches('v').split(['-', '+']).next()?;
    core.split('.').map(|part| part.parse().ok()).collect::<Option<Vec<u32>>>()?.try_into().ok()
}
