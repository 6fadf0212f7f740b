//! Reads and names the small files that an operator points to, such as settings, keys and credentials.
//!
//! The path may lead to a database by mistake, or be the secret itself (S19).

use std::fs::File;
use std::io::{self, ErrorKind, Read as _};
use std::path::{Component, Path};

/// Far above the size of any CA bundle or kubeconfig.
const MAX_BYTES: u64 = 16 << 20;
const HIDDEN: &str = "<hidden: this may be a secret, not a path>";
const EXTENSIONS: [&str; 12] =
    ["cer", "cert", "conf", "crt", "der", "json", "key", "pass", "passphrase", "password", "pem", "txt"];

/// Reads a file or a pipe of at most 16 MiB.
pub fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    let size_bytes = file.metadata()?.len();
    check_size(size_bytes)?;

    // The spare byte prevents a reallocation, which would leave a copy in freed memory.
    let mut bytes = Vec::with_capacity(size_bytes as usize + 1);
    file.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;
    check_size(bytes.len() as u64)?;
    Ok(bytes)
}

/// Like [`read`], for UTF-8 text.
pub fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path)?).map_err(|_| io::Error::new(ErrorKind::InvalidData, "the file is not UTF-8 text"))
}

/// Applies the limit of [`read`] to a file that a library reads.
pub fn check_size(size_bytes: u64) -> io::Result<()> {
    if size_bytes > MAX_BYTES {
        return Err(io::Error::new(
            ErrorKind::FileTooLarge,
            format!("the file is larger than {} MiB", MAX_BYTES >> 20),
        ));
    }
    Ok(())
}

/// Returns the path of a key or password file as an error may show it.
#[must_use]
pub fn display(path: impl AsRef<Path>) -> String {
    let path = path.as_ref();
    if may_be_secret(path) { HIDDEN.to_owned() } else { path.display().to_string() }
}

/// Any text can be a passphrase. So a value counts as a path only if it exists, begins with a directory that does, or
/// has a usual extension.
#[must_use]
pub fn may_be_secret(path: impl AsRef<Path>) -> bool {
    let path = path.as_ref();
    let text = path.as_os_str().as_encoded_bytes();
    if text.len() <= 1 || path.symlink_metadata().is_ok() {
        return false;
    }

    // A key in base64 can begin with a slash, so the root directory does not count.
    let is_named = |dir: &&Path| dir.components().any(|component| component != Component::RootDir);
    let begins_with_directory = path.ancestors().skip(1).filter(is_named).any(Path::is_dir);
    let has_extension = path.extension().is_some_and(|found| EXTENSIONS.iter().any(|known| found == *known));
    text.contains(&b'\n') || !(begins_with_directory || has_extension)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_huge_file_and_an_endless_one_end_in_the_size_limit() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().set_len(MAX_BYTES).unwrap();
        assert_eq!(read(file.path()).unwrap().len() as u64, MAX_BYTES);

        file.as_file().set_len(3 << 30).unwrap();
        assert_eq!(read(file.path()).unwrap_err().kind(), ErrorKind::FileTooLarge);
        assert_eq!(read_to_string("/dev/zero").unwrap_err().kind(), ErrorKind::FileTooLarge);
    }

    #[test]
    fn only_what_is_plainly_a_path_is_shown() {
        for path in ["", "-", "src", "backup.key", "keys/ca.pem", "./passphrase", "/etc/absent/passphrase"] {
            assert_eq!(display(path), path);
        }
        for secret in [
            "correct horse battery staple.",
            "hunter2",
            "q83vEjRWeJq83vEjRWeJq8/3vEjRWeJq83vEjRWeJq8=",
            "/83vEjRWeJq83vEjRWeJq8/3vEjRWeJq83vEjRWeJq8=",
            "/83vEjRWeJq83vEjRWeJq8+3vEjRWeJq83vEjRWeJq8=",
            "-----BEGIN PRIVATE KEY-----\nAAEC\n-----END PRIVATE KEY-----\nca.key",
        ] {
            assert_eq!(display(secret), HIDDEN, "{secret}");
        }
    }
}
