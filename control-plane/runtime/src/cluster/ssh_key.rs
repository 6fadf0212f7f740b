//! Checks the lines of an `authorized_keys` file, which sshd skips silently if they are malformed.

use base64ct::{Base64, Encoding as _};

/// The key types that current OpenSSH accepts, with the number of fields in their wire format.
const TYPES: [(&str, usize); 7] = [
    ("ssh-ed25519", 2),
    ("ssh-rsa", 3),
    ("ecdsa-sha2-nistp256", 3),
    ("ecdsa-sha2-nistp384", 3),
    ("ecdsa-sha2-nistp521", 3),
    ("sk-ssh-ed25519@openssh.com", 3),
    ("sk-ecdsa-sha2-nistp256@openssh.com", 4),
];

/// Returns why sshd would ignore one of these lines. Options before a key are not checked.
pub(super) fn problem(lines: &str) -> Option<&'static str> {
    let mut keys = lines.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    keys.find_map(|line| {
        let mut words = line.split([' ', '\t']).filter(|word| !word.is_empty());
        let Some((kind, fields)) = words.find_map(|word| TYPES.into_iter().find(|(kind, _)| *kind == word)) else {
            return Some("is not an OpenSSH public key of type Ed25519, RSA or ECDSA");
        };
        let blob = words.next().and_then(|word| Base64::decode_vec(word).ok()).unwrap_or_default();
        let is_whole = split(&blob).is_some_and(|parts| parts.len() == fields && parts[0] == kind.as_bytes());
        (!is_whole).then_some("has truncated or damaged key data")
    })
}

/// Splits a key into its length-prefixed fields (RFC 4251, section 5).
fn split(mut blob: &[u8]) -> Option<Vec<&[u8]>> {
    let mut fields = Vec::new();
    while !blob.is_empty() {
        let (length, rest) = blob.split_first_chunk()?;
        let (field, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        fields.push(field);
        blob = rest;
    }
    Some(fields)
}
