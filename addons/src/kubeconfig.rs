//! Reads kubeconfigs as kubectl does, with a limit on their size.

use camino::Utf8Path;
use kube::config::{Kubeconfig, KubeconfigError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// A longer value that names no file is probably a kubeconfig in base64, which holds credentials.
const MAX_SHOWN_BYTES: usize = 255;

/// Reads `path`, or else the files in `KUBECONFIG`, or else `~/.kube/config`.
pub fn read(path: Option<&Utf8Path>) -> Result<Kubeconfig, KubeconfigError> {
    if let Some(path) = path {
        check(path.as_std_path())?;
        return Kubeconfig::read_from(path);
    }

    default_paths().iter().try_for_each(|path| check(path))?;
    Kubeconfig::read()
}

fn default_paths() -> Vec<PathBuf> {
    let variable = std::env::var_os("KUBECONFIG").unwrap_or_default();
    let listed: Vec<PathBuf> = std::env::split_paths(&variable).filter(|path| !path.as_os_str().is_empty()).collect();
    if listed.is_empty() { Vec::from_iter(std::env::home_dir().map(|home| home.join(".kube/config"))) } else { listed }
}

fn check(path: &Path) -> Result<(), KubeconfigError> {
    match path.metadata() {
        Ok(file) => {
            e2d_support::input::check_size(file.len()).map_err(|error| KubeconfigError::ReadConfig(error, path.into()))
        }
        Err(_) if path.as_os_str().len() > MAX_SHOWN_BYTES => {
            let error = io::Error::new(ErrorKind::InvalidInput, "expected the path of a kubeconfig, not its content");
            Err(KubeconfigError::ReadConfig(error, "<hidden>".into()))
        }
        // Reading the file reports the error.
        Err(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_huge_file_ends_in_the_size_limit() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().set_len(3 << 30).unwrap();

        let error = read(Utf8Path::from_path(file.path())).unwrap_err();

        let KubeconfigError::ReadConfig(cause, _) = error else { panic!("{error}") };
        assert_eq!(cause.kind(), ErrorKind::FileTooLarge);
    }

    #[test]
    fn content_in_place_of_the_path_is_not_shown() {
        let content = "dG9rZW46IGh1bnRlcjIK".repeat(20);

        let error = read(Some(content.as_str().into())).unwrap_err();

        assert!(!format!("{error} {error:?}").contains("dG9rZW46"), "{error}");
    }
}
