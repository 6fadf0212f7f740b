//! Locates the etcd binaries and checks their versions.
//!
//! `etcd` is always required. Only restores need `etcdutl` 3.5.10 or newer (and `etcdctl` 3.4 for a 3.4 server), so a
//! missing tool is reported at startup but fails only a restore. Version checks run with a timeout and an empty
//! environment.
//!
//! Packages can be upgraded while e2d runs, so [`Installed`] rechecks a binary whose file has changed.
//! [`FindError::is_transient`] identifies transient errors such as timeouts.

mod alternatives;
mod arguments;
mod installed;

pub use alternatives::Alternatives;
pub use arguments::ArgumentError;
pub use installed::Installed;

use crate::durable;
use crate::version::{EtcdVersion, Minor, VersionError};
use camino::{Utf8Path, Utf8PathBuf};
use std::ffi::OsStr;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::process::Stdio;
use std::time::Duration;

const VERSION_CHECK_TIMEOUT: Duration = Duration::from_secs(20);

/// A binary that was executed successfully and reported its version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// Absolute path.
    pub path: Utf8PathBuf,
    pub version: EtcdVersion,
}

#[derive(Debug)]
pub struct Programs {
    pub etcd: Program,
    /// The restore tools for this etcd version, or the reason that they are unavailable.
    pub restore: Result<RestorePrograms, FindError>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RestorePrograms {
    /// `etcdutl`, which bumps the revision.
    pub etcdutl: Program,
    /// Only for etcd 3.4: its `etcdctl`, which writes the data directory in the 3.4 format.
    pub etcdctl: Option<Program>,
}

/// A missing or unusable binary. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum FindError {
    #[error("{name} not found in {}; install {install} or set --etcd-bin-dir", looked_in.join(", "))]
    Missing {
        name: &'static str,
        /// The directories that were searched.
        looked_in: Vec<String>,
        /// The package and version to install, as advice for the operator.
        install: &'static str,
    },
    #[error("{path} is not executable; run `chmod +x` on it or install {install}")]
    NotExecutable { path: Utf8PathBuf, install: &'static str },
    /// The binary failed to run, for example because it is for another platform.
    #[error("cannot execute {path}; install {install} for this platform")]
    Run { path: Utf8PathBuf, install: &'static str, source: io::Error },
    /// The version check timed out.
    #[error("version check of {path} timed out after {}s", within.as_secs())]
    Silent {
        path: Utf8PathBuf,
        /// The timeout that expired.
        within: Duration,
    },
    /// The version check failed for a transient reason, such as low memory.
    #[error("cannot check the version of {path}")]
    Unasked { path: Utf8PathBuf, source: io::Error },
    #[error("{path} has an unsupported version; install {install}")]
    Version { path: Utf8PathBuf, install: &'static str, source: VersionError },
    #[error("{path} is too old (version {found}); install {install}")]
    TooOld { path: Utf8PathBuf, found: EtcdVersion, install: &'static str },
}

impl FindError {
    /// Returns whether a retry may succeed without operator action.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Silent { .. } | Self::Unasked { .. })
    }
}

/// A binary's name and its installation hint.
type BinarySpec = (&'static str, &'static str);

const ETCD: BinarySpec = ("etcd", "etcd 3.4 to 3.7 (Debian: e2d-etcd)");
const ETCDUTL: BinarySpec = ("etcdutl", "etcdutl 3.5.10 or newer (Debian: e2d-etcd)");
const ETCDCTL: BinarySpec = ("etcdctl", "etcdctl 3.4 (Debian 12: etcd-client)");

/// Finds `etcd` in `bin_dir` if given, or else on `path`. The restore tools are searched for next to `etcd` first.
///
/// `path` is the value of `PATH`. Its relative directories are ignored.
pub async fn find(bin_dir: Option<&Utf8Path>, path: &OsStr) -> Result<Programs, FindError> {
    let installed = Installed::find(bin_dir, path).await?;
    Ok(Programs { etcd: installed.last_checked(), restore: installed.restore().await })
}

async fn find_restore(
    server: EtcdVersion,
    dirs: &[Utf8PathBuf],
    timeout: Duration,
) -> Result<RestorePrograms, FindError> {
    let etcdutl = find_binary(ETCDUTL, dirs, timeout).await?;
    if !etcdutl.version.bumps_revisions() {
        return Err(FindError::TooOld { path: etcdutl.path, found: etcdutl.version, install: ETCDUTL.1 });
    }
    let legacy = match server.minor {
        Minor::V3_4 => Some(find_etcdctl_3_4(dirs, timeout).await?),
        Minor::V3_5 | Minor::V3_6 | Minor::V3_7 => None,
    };
    Ok(RestorePrograms { etcdutl, etcdctl: legacy })
}

/// Finds the first `etcdctl` 3.4, skipping newer versions earlier in the search path.
async fn find_etcdctl_3_4(dirs: &[Utf8PathBuf], timeout: Duration) -> Result<Program, FindError> {
    let (mut other, mut transient_error) = (None, None);
    for dir in dirs {
        match find_binary(ETCDCTL, std::slice::from_ref(dir), timeout).await {
            Ok(program) if program.version.minor == Minor::V3_4 => return Ok(program),
            Ok(program) => other = other.or(Some(program.path)),
            Err(error) if error.is_transient() => transient_error = transient_error.or(Some(error)),
            Err(_) => {}
        }
    }
    if let Some(error) = transient_error {
        return Err(error);
    }
    let looked_in = match other {
        Some(newer) => vec![format!("{newer} (newer than 3.4)")],
        None => dirs.iter().map(ToString::to_string).collect(),
    };
    Err(FindError::Missing { name: ETCDCTL.0, looked_in, install: ETCDCTL.1 })
}

/// Locates a binary and checks its version.
async fn find_binary(wanted: BinarySpec, dirs: &[Utf8PathBuf], timeout: Duration) -> Result<Program, FindError> {
    let path = locate(wanted, dirs)?;
    let version = version_of(wanted, &path, timeout).await?;
    Ok(Program { path, version })
}

/// Returns the path of the binary in the first directory that has it.
fn locate((name, install): BinarySpec, dirs: &[Utf8PathBuf]) -> Result<Utf8PathBuf, FindError> {
    for path in dirs.iter().map(|dir| dir.join(name)) {
        match std::fs::metadata(&path) {
            Ok(found) if !found.is_file() => {}
            Ok(found) if found.permissions().mode() & 0o111 == 0 => {
                return Err(FindError::NotExecutable { path, install });
            }
            Ok(_) => return Ok(path),
            Err(source) if durable::is_transient(&source) => return Err(FindError::Unasked { path, source }),
            Err(_) => {}
        }
    }
    Err(FindError::Missing { name, looked_in: dirs.iter().map(ToString::to_string).collect(), install })
}

/// Runs the `etcd`, `etcdutl` or `etcdctl` binary at `path` to get its version. `install` is the installation hint for
/// error messages.
///
/// [`FindError::Unasked`] means a temporary problem of the host, such as a lack of memory, which says nothing about the
/// binary. [`FindError::Silent`] means that the binary did not finish before the timeout, `within`.
async fn version_of((name, install): BinarySpec, path: &Utf8Path, within: Duration) -> Result<EtcdVersion, FindError> {
    let version_arg = if name == ETCD.0 { "--version" } else { "version" };
    let mut command = tokio::process::Command::new(path);
    command.arg(version_arg).env_clear().env("ETCDCTL_API", "3").stdin(Stdio::null()).kill_on_drop(true);

    let path = path.to_owned();
    let output = match tokio::time::timeout(within, command.output()).await {
        Ok(Ok(output)) => output,
        Ok(Err(source)) if durable::is_transient(&source) => return Err(FindError::Unasked { path, source }),
        Ok(Err(source)) => return Err(FindError::Run { path, install, source }),
        Err(_) => return Err(FindError::Silent { path, within }),
    };
    if let Some(source) = transient_failure(&output) {
        return Err(FindError::Unasked { path, source });
    }

    // The binary started but failed, for example because of a missing shared library.
    if !output.status.success()
        && let Some(cause) = crate::output::cause(&String::from_utf8_lossy(&output.stderr))
    {
        let source = io::Error::other(format!("{cause} ({})", output.status));
        return Err(FindError::Run { path, install, source });
    }

    let banner: Vec<u8> = output.stdout.into_iter().take(4096).collect();
    let version = EtcdVersion::from_banner(&String::from_utf8_lossy(&banner));
    version.map_err(|source| FindError::Version { path, install, source })
}

/// Returns an error if the host rather than the binary caused a failure: the process was killed, or the Go runtime ran
/// out of memory or threads.
fn transient_failure(output: &std::process::Output) -> Option<io::Error> {
    if let Some(signal) = output.status.signal() {
        return Some(io::Error::other(format!("terminated by signal {signal}")));
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let runtime_error =
        stderr.lines().find(|line| line.starts_with("runtime: ") || line.starts_with("fatal error: "))?;
    (!output.status.success()).then(|| io::Error::other(runtime_error.chars().take(200).collect::<String>()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::io::Errno;

    struct BinDir(tempfile::TempDir);

    impl BinDir {
        fn with(programs: &[(&str, &str)]) -> Self {
            let dir = Self(tempfile::tempdir().unwrap());
            for (name, script) in programs {
                dir.write(name, &format!("#!/bin/sh\n{script}\n"));
            }
            dir
        }

        /// Writes a script from a subprocess. If this process had the file open for writing, a child forked by another
        /// test thread could inherit the descriptor, and executing the script would fail.
        fn write(&self, name: &str, content: &str) {
            let script = "printf '%s' \"$1\" > \"$2\" && chmod 755 \"$2\"";
            let written = std::process::Command::new("/bin/sh")
                .args(["-c", script, "sh", content])
                .arg(self.0.path().join(name))
                .status();
            assert!(written.unwrap().success());
        }

        fn path(&self) -> &Utf8Path {
            Utf8Path::from_path(self.0.path()).unwrap()
        }
    }

    #[tokio::test]
    async fn missing_binary_error_says_what_to_install() {
        let empty = BinDir::with(&[]);
        let error = find(Some(empty.path()), OsStr::new("/nowhere")).await.unwrap_err().to_string();
        let expected = "install etcd 3.4 to 3.7 (Debian: e2d-etcd) or set --etcd-bin-dir";
        assert_eq!(error, format!("etcd not found in {}; {expected}", empty.path()));
    }

    #[tokio::test]
    async fn each_kind_of_unusable_binary_has_its_own_error() {
        let dir = BinDir::with(&[("etcd", "echo etcd Version: 3.3.27")]);
        let error = find(Some(dir.path()), OsStr::new("")).await.unwrap_err();
        assert!(matches!(error, FindError::Version { source: VersionError::TooOld { .. }, .. }), "{error}");

        let dir = BinDir::with(&[("etcd", "echo hello")]);
        let error = find(Some(dir.path()), OsStr::new("")).await.unwrap_err();
        assert!(matches!(error, FindError::Version { source: VersionError::Unreadable { .. }, .. }), "{error}");

        std::fs::set_permissions(dir.path().join("etcd"), std::fs::Permissions::from_mode(0o644)).unwrap();
        let error = find(Some(dir.path()), OsStr::new("")).await.unwrap_err();
        assert!(matches!(error, FindError::NotExecutable { .. }), "{error}");

        dir.write("etcd", "\x7fELF for another machine");
        let error = find(Some(dir.path()), OsStr::new("")).await.unwrap_err();
        assert!(matches!(error, FindError::Run { .. }), "{error}");
        dir.write("etcd", "#!/bin/sh\necho 'libc.so.6: version GLIBC_2.38 not found' >&2; exit 1\n");
        let error = find(Some(dir.path()), OsStr::new("")).await.unwrap_err();
        assert!(e2d_support::error::chain(&error).contains("GLIBC_2.38 not found"), "{error}");
    }

    #[tokio::test]
    async fn missing_or_old_etcdutl_disables_only_restores() {
        let old = BinDir::with(&[
            ("etcd", "echo etcd Version: 3.4.23"),
            ("etcdctl", "echo etcdctl version: 3.4.23"),
            ("etcdutl", "echo etcdutl version: 3.5.9"),
        ]);
        let programs = find(Some(old.path()), OsStr::new("")).await.unwrap();
        assert!(matches!(programs.restore, Err(FindError::TooOld { .. })), "{:?}", programs.restore);

        let none = BinDir::with(&[("etcd", "echo etcd Version: 3.6.0")]);
        let programs = find(Some(none.path()), OsStr::new("")).await.unwrap();
        assert!(matches!(programs.restore, Err(FindError::Missing { name: "etcdutl", .. })));
    }

    #[tokio::test]
    async fn restore_tools_for_etcd_3_4_may_be_in_different_directories() {
        let server =
            BinDir::with(&[("etcd", "echo etcd Version: 3.4.23"), ("etcdctl", "echo etcdctl version: 3.4.23")]);
        let tools =
            BinDir::with(&[("etcdutl", "echo etcdutl version: 3.5.10"), ("etcdctl", "echo etcdctl version: 3.5.10")]);
        let programs = find(Some(server.path()), tools.path().as_os_str()).await.unwrap();
        let restore = programs.restore.unwrap();
        assert_eq!(restore.etcdutl.path, tools.path().join("etcdutl"));
        assert_eq!(restore.etcdctl.unwrap().path, server.path().join("etcdctl"));
    }

    /// Failures caused by an overloaded host count as transient.
    #[tokio::test]
    async fn transient_errors_are_distinguished_from_permanent_ones() {
        let slow = Duration::from_millis(100);
        let dir = BinDir::with(&[("etcd", "exec sleep 60")]);
        let error = Installed::find_with_timeout(slow, Some(dir.path()), OsStr::new("")).await.unwrap_err();
        assert!(matches!(error, FindError::Silent { .. }) && error.is_transient(), "{error}");
        for script in ["kill -9 $$", "echo 'runtime: failed to create new OS thread' >&2; exit 2"] {
            dir.write("etcd", &format!("#!/bin/sh\n{script}\n"));
            let error = find(Some(dir.path()), OsStr::new("")).await.unwrap_err();
            assert!(matches!(error, FindError::Unasked { .. }) && error.is_transient(), "{error}");
        }
        dir.write("etcd", "#!/bin/sh\nexit 3\n");
        let error = find(Some(dir.path()), OsStr::new("")).await.unwrap_err();
        assert!(matches!(error, FindError::Version { .. }) && !error.is_transient(), "{error}");
        let is_transient = |errno: Errno| durable::is_transient(&errno.into());
        for errno in [Errno::AGAIN, Errno::NOMEM, Errno::MFILE, Errno::IO, Errno::TXTBSY, Errno::STALE, Errno::INTR] {
            assert!(is_transient(errno), "{errno}");
        }
        for errno in [Errno::NOENT, Errno::ACCESS, Errno::PERM, Errno::NOTDIR, Errno::NOEXEC] {
            assert!(!is_transient(errno), "{errno}");
        }
    }

    /// Covers a package upgrade while e2d runs, and a retry after a version check timed out.
    #[tokio::test]
    async fn replaced_binary_is_checked_again() {
        let dir = BinDir::with(&[("etcd", "echo etcd Version: 3.5.35"), ("etcdutl", "exec sleep 60")]);
        let slow = Duration::from_millis(100);
        let installed = Installed::find_with_timeout(slow, Some(dir.path()), OsStr::new("")).await.unwrap();
        assert!(installed.restore().await.unwrap_err().is_transient());
        dir.write("etcdutl", "#!/bin/sh\necho etcdutl version: 3.5.35\n");
        let installed = Installed::find(Some(dir.path()), OsStr::new("")).await.unwrap();
        assert_eq!(installed.restore().await.unwrap().etcdutl.version.to_string(), "3.5.35");

        dir.write("etcd", "#!/bin/sh\necho etcd Version: 3.6.16\n");
        assert_eq!(
            installed.last_checked().version.to_string(),
            "3.5.35",
            "the cached version is kept until the next check"
        );
        assert_eq!(installed.etcd().await.unwrap().version.to_string(), "3.6.16");
        assert_eq!(installed.last_checked().version.to_string(), "3.6.16");
        std::fs::remove_file(dir.path().join("etcd")).unwrap();
        assert!(matches!(installed.etcd().await.unwrap_err(), FindError::Missing { .. }));
    }
}
