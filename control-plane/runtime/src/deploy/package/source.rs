//! Finds the `e2d` and `control-plane` binaries of a CPU architecture.

use super::refused;
use crate::code::Code;
use camino::{Utf8Path, Utf8PathBuf};
use control_plane_stack::components::Architecture;
use e2d_terminal::exit::Failure;
use std::path::PathBuf;

/// Has a subdirectory with the binaries of the other architecture. Relative to the installation prefix, such as `/usr`.
const FOREIGN_BINARIES: &str = "lib/control-plane";
const NATIVE: Architecture = if cfg!(target_arch = "aarch64") { Architecture::Arm64 } else { Architecture::Amd64 };

/// Where both binaries of a package come from.
pub(super) struct Source<'a> {
    pub(super) architecture: Architecture,
    needed_by: &'a str,
    /// `None` stands for the running binary, and the `e2d` next to it or in `PATH`.
    directory: Option<Utf8PathBuf>,
    /// The commit that the binaries must be built from. It is set for those that an upgrade of this one leaves behind.
    commit: Option<&'a str>,
    hint: String,
}

impl<'a> Source<'a> {
    /// Prefers the subdirectory that is named after the architecture. `flag` is the value of `--package`.
    pub(super) fn select(
        flag: Option<&Utf8Path>,
        architecture: Architecture,
        needed_by: &'a str,
    ) -> Result<Self, Failure> {
        if flag.is_none() && architecture == NATIVE {
            let hint = "install both e2d and control-plane, or pass --package with a directory that has both".into();
            return Ok(Self { architecture, needed_by, directory: None, commit: None, hint });
        }

        let (parent, alternative) = match flag {
            Some(directory) => (directory.to_owned(), ""),
            None => (
                prefix()?.join(FOREIGN_BINARIES),
                ", or pass --package with a directory that has them in amd64/ and arm64/",
            ),
        };
        let subdirectory = parent.join(architecture.to_string());
        let hint = format!(
            "put this release's e2d and control-plane for {architecture} into {subdirectory}{alternative}; \
             `cargo xtask package --arch {architecture}` builds them"
        );

        let directory = if subdirectory.is_dir() { Some(subdirectory) } else { flag.map(Utf8Path::to_owned) };
        let commit = flag.is_none().then(e2d_terminal::version::commit);
        Ok(Self { architecture, needed_by, directory, commit, hint })
    }

    pub(super) fn locate(&self, name: &str) -> Result<Utf8PathBuf, Failure> {
        let directory = self.directory.as_deref();
        locate(name, directory).ok_or_else(|| {
            let searched = directory.map_or("this binary's directory or PATH", Utf8Path::as_str);
            self.refuse(Code::PackageNotFound, &format!("cannot find {name} in {searched}"))
        })
    }

    /// A binary of the other architecture cannot run here, so this looks for the commit that its `--version` prints.
    pub(super) fn check_commit(&self, path: &Utf8Path) -> Result<(), Failure> {
        let Some(commit) = self.commit else { return Ok(()) };

        let binary = fs_err::read(path).map_err(Failure::failed)?;
        if binary.windows(commit.len()).any(|window| window == commit.as_bytes()) {
            return Ok(());
        }

        let problem = format!("{path} is not built from commit {commit}, as this control-plane is");
        Err(self.refuse(Code::PackageIncompatible, &problem))
    }

    pub(super) fn refuse(&self, code: Code, problem: &str) -> Failure {
        let Self { architecture, needed_by, hint, .. } = self;
        refused(code, format!("{needed_by} needs the {architecture} package: {problem}"), hint)
    }
}

/// Finds a binary in `directory`. Without one, finds this binary, or another next to it or in `PATH`.
pub fn locate(name: &str, directory: Option<&Utf8Path>) -> Option<Utf8PathBuf> {
    let own = std::env::current_exe().ok()?;
    let candidates: Vec<PathBuf> = match directory {
        Some(directory) => vec![directory.join(name).into()],
        None if name == "control-plane" => vec![own],
        None => {
            let path = std::env::var_os("PATH").unwrap_or_default();
            let installed = std::env::split_paths(&path).map(|directory| directory.join(name));
            std::iter::once(own.with_file_name(name)).chain(installed).collect()
        }
    };
    candidates.into_iter().filter(|path| path.is_file()).find_map(|path| path.try_into().ok())
}

/// Returns `/usr` for `/usr/bin/control-plane`.
fn prefix() -> Result<Utf8PathBuf, Failure> {
    let mut path = std::env::current_exe().map_err(Failure::failed)?;
    path.pop();
    path.pop();
    Utf8PathBuf::try_from(path).map_err(Failure::failed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn installed_binaries_of_another_commit_are_refused_but_those_of_the_flag_are_not() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let path = Utf8Path::from_path(file.path()).unwrap();
        let accepts = |flag| Source::select(flag, NATIVE.other(), "test").unwrap().check_commit(path).is_ok();

        fs_err::write(path, "ELF 0123456789ab").unwrap();
        assert!(!accepts(None));
        assert!(accepts(path.parent()));

        fs_err::write(path, format!("ELF {} text", e2d_terminal::version::commit())).unwrap();
        assert!(accepts(None));
    }
}
