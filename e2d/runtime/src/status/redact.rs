//! Masks credentials in free text (S19).
//!
//! e2d never logs its own secrets, but hold reasons and the errors of other programs can quote some.

const MASK: &str = "[redacted]";
/// Endings of the names whose value is masked in `name=value` and `"name":"value"`.
const SECRET_NAMES: &[&str] =
    &["password", "passphrase", "secret", "token", "signature", "credential", "accesskey", "apikey"];
/// Other text that is followed by a secret.
const SECRET_PREFIXES: &[&str] = &["Bearer ", "--password "];
/// Text that is followed by `name` or `name:password`.
const USER_PREFIXES: &[&str] = &["--user ", "--user=", "ETCDCTL_USER="];

/// Masks PEM blocks, passwords in URLs, bearer tokens and the values of secret parameters.
pub(crate) fn redact(text: &str) -> String {
    let (mut redacted, mut rest) = (String::new(), text);
    while let Some(next) = rest.chars().next() {
        if let Some(length) = secret_length(&redacted, rest).filter(|length| *length > 0) {
            redacted.push_str(MASK);
            rest = &rest[length..];
        } else {
            redacted.push(next);
            rest = &rest[next.len_utf8()..];
        }
    }
    redacted
}

/// Returns the length of the secret at the start of `rest`, if there is one.
fn secret_length(before: &str, rest: &str) -> Option<usize> {
    if rest.starts_with("-----BEGIN ") {
        return Some(rest.match_indices("-----").nth(3).map_or(rest.len(), |(at, dashes)| at + dashes.len()));
    }
    if before.ends_with("://") {
        return userinfo_length(rest.split(char::is_whitespace).next()?);
    }
    if USER_PREFIXES.iter().any(|prefix| before.ends_with(prefix)) {
        return Some(value_length(rest)).filter(|length| rest[..*length].contains(':'));
    }
    let name = ["=", "\":", "\": "].into_iter().find_map(|separator| before.strip_suffix(separator));
    let has_prefix = SECRET_PREFIXES.iter().any(|prefix| before.ends_with(prefix));
    (has_prefix || name.is_some_and(ends_with_secret_name)).then(|| value_length(rest))
}

/// A password can contain an unescaped `/`, as AWS secret keys do.
fn userinfo_length(url: &str) -> Option<usize> {
    let authority = url.split('/').next()?;
    let after_colon = authority.rsplit_once(':').map(|(_, rest)| rest).filter(|rest| !rest.ends_with(']'));
    let has_password = after_colon.is_some_and(|rest| rest.parse::<u16>().is_err());
    if has_password { url } else { authority }.rfind('@')
}

fn ends_with_secret_name(text: &str) -> bool {
    let name = text.rsplit([' ', '=', '"']).next().unwrap_or_default().replace(['-', '_'], "").to_lowercase();
    SECRET_NAMES.iter().any(|secret| name.ends_with(secret))
}

fn value_length(text: &str) -> usize {
    let end = match text.chars().next() {
        Some(quote @ ('"' | '\'')) => text[1..].find(quote).map(|at| at + 2),
        _ => text.find(char::is_whitespace),
    };
    end.unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_masked() {
        for (text, expected) in [
            ("proxy http://bob:p@ss@proxy:3128/ failed", "proxy http://[redacted]@proxy:3128/ failed"),
            ("https://AKIA:ab/cd@host/key", "https://[redacted]@host/key"),
            ("GET /k?a=1&X-Amz-Signature=abc failed", "GET /k?a=1&X-Amz-Signature=[redacted] failed"),
            ("AWS_SECRET_ACCESS_KEY=a/b+c", "AWS_SECRET_ACCESS_KEY=[redacted]"),
            ("--password='ä b' x", "--password=[redacted] x"),
            (r#"{"SessionToken": "abc","a":1}"#, r#"{"SessionToken": [redacted],"a":1}"#),
            ("etcdctl --user root:pw get", "etcdctl --user [redacted] get"),
            ("Authorization: Bearer abc", "Authorization: Bearer [redacted]"),
            ("a -----BEGIN KEY-----\nabc\n-----END KEY----- b", "a [redacted] b"),
            ("a -----BEGIN KEY-----\nabc", "a [redacted]"),
        ] {
            assert_eq!(redact(text), expected);
        }
    }

    #[test]
    fn diagnostics_are_kept() {
        for text in [
            "invalid auth token: see --password-file=/etc/pw and s3://bucket/a@b",
            "etcdctl --user root auth disable",
            "http://host:9000/a@b http://[::1]/a@b",
        ] {
            assert_eq!(redact(text), text);
        }
    }
}
