//! Builds Go binaries into the cache directory.
//!
//! Versions are pinned by `go.mod` and `go.sum` under `tests/parts`. A stamp file records all build inputs, so
//! unchanged parts are not rebuilt. Binaries are replaced by rename, which leaves running processes intact.

use super::language::GO;
use super::lock::Lock;
use crate::arch::Arch;
use crate::out;
use crate::program::{find, run};
use crate::workspace::Workspace;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// Builds with the same flags share Go's build cache. The linker would discard the compiler's debug information.
const OPTIMIZED: &[&str] = &["-trimpath", "-gcflags=all=-dwarf=false"];
/// Optimizes only the standard library, which has the garbage collector and TLS.
const UNOPTIMIZED: &[&str] = &["-trimpath", "-gcflags=all=-dwarf=false -N -l", "-gcflags=std=-dwarf=false"];
/// These add-ons are mostly idle in tests and are in no benchmark, but each compiles its own version of client-go.
/// The VPC CNI and the policy enforcer are optimized, because the suite `kernel` runs them on an emulated CPU.
const UNOPTIMIZED_MODULES: [&str; 13] = [
    "aws-iam-authenticator",
    "aws-load-balancer-controller",
    "cert-manager",
    "csi-attacher",
    "csi-provisioner",
    "csi-resizer",
    "ebs-csi",
    "kube-state-metrics",
    "metrics-server",
    "node-feature-discovery",
    "node-termination-handler",
    "pod-identity-webhook",
    "sealed-secrets",
];
/// Strips the symbol table and debug information.
const LINKER_FLAGS: &str = "-s -w";
/// Makes the compiler collect garbage less often, which saves CPU time and does not change its output.
const GC_PERCENT: &str = "400";
/// The file that records the inputs of a directory's last completed build.
const STAMP: &str = ".made-from";

/// Whether Go is installed.
pub(crate) fn has_go() -> bool {
    find("go").is_some()
}

/// A directory of `tests/parts`, and the binaries to build from it.
pub(super) type Module<'a> = (&'a str, &'a [(&'a str, &'a str)]);

/// Builds several modules, and returns all their build inputs.
pub(super) fn build_all(workspace: &Workspace, modules: &[Module<'_>]) -> Result<String> {
    let inputs = |(name, binaries): &Module<'_>| -> Result<String> {
        Ok(fs_err::read_to_string(build(workspace, name, binaries)?.join(STAMP))?)
    };
    modules.iter().map(inputs).collect()
}

/// Builds each binary from its Go package, unless the build is up to date. Returns their directory.
///
/// Build flags may precede a package. A binary named `NAME.test` is built from the package's tests.
pub(super) fn build(workspace: &Workspace, name: &str, binaries: &[(&str, &str)]) -> Result<Utf8PathBuf> {
    build_from(&workspace.root.join("tests/parts").join(name), workspace.parts().join(name), binaries, "")
}

/// Like `build`, for the module in `source`, with extra linker flags. The Kubernetes binaries get their version this way.
pub(super) fn build_from(
    source: &Utf8Path,
    dir: Utf8PathBuf,
    binaries: &[(&str, &str)],
    ldflags: &str,
) -> Result<Utf8PathBuf> {
    build_with_env(source, dir, binaries, ldflags, &[])
}

/// The environment in which Go builds static binaries that run on every CPU of `arch`.
pub(crate) fn static_go_env(arch: Arch) -> [(&'static str, &'static str); 4] {
    [("CGO_ENABLED", "0"), ("GOARCH", arch.name()), ("GOAMD64", "v1"), ("GOARM64", "v8.0")]
}

/// Like `build_from`. The stamp does not record `env`, so each environment needs its own `dir`.
pub(super) fn build_with_env(
    source: &Utf8Path,
    dir: Utf8PathBuf,
    binaries: &[(&str, &str)],
    ldflags: &str,
    env: &[(&str, &str)],
) -> Result<Utf8PathBuf> {
    let ldflags = format!("{LINKER_FLAGS} {ldflags}");
    let ldflags = ldflags.trim();
    let inputs = build_inputs(&GO.version_in(source)?, ldflags, source)?;
    let _lock = Lock::acquire(&dir)?;
    build_if_stale(&dir, &inputs, || {
        out::note(&format!("building {} (the first build takes minutes)", dir.file_name().unwrap_or_default()));
        for (binary, package) in binaries {
            let temporary = dir.join(format!(".{binary}.new"));
            let is_test = Utf8Path::new(binary).extension() == Some("test");
            let mut build = Command::new("go");
            build.env("GOGC", GC_PERCENT).envs(env.iter().copied());
            build.args(if is_test { &["test", "-c", "-vet=off"][..] } else { &["build"] }).args(build_flags(source));
            build.args(["-ldflags", ldflags, "-o", temporary.as_str()]);
            run(build.args(package.split(' ')).current_dir(source))?;
            fs_err::rename(temporary, dir.join(binary))?;
        }
        Ok(())
    })?;
    Ok(dir)
}

fn build_flags(source: &Utf8Path) -> &'static [&'static str] {
    let module = source.file_name().unwrap_or_default();
    if UNOPTIMIZED_MODULES.contains(&module) { UNOPTIMIZED } else { OPTIMIZED }
}

fn build_inputs(go: &str, ldflags: &str, source: &Utf8Path) -> Result<String> {
    let sums = fs_err::read_to_string(source.join("go.sum"))?;
    let modules = fs_err::read_to_string(source.join("go.mod"))?;
    // Most modules only pin another project's program.
    let main = fs_err::read_to_string(source.join("main.go")).unwrap_or_default();
    Ok(format!("{go} {} {ldflags}\n{modules}\n{sums}{main}", build_flags(source).join(" ")))
}

/// Calls `make` unless the directory's stamp file already records the same inputs. The stamp is removed first and
/// written last, so an interrupted build runs again.
pub(super) fn build_if_stale(dir: &Utf8Path, inputs: &str, make: impl FnOnce() -> Result<()>) -> Result<()> {
    let (stamp, temporary) = (dir.join(STAMP), dir.join(".made-from.new"));
    match fs_err::read_to_string(&stamp) {
        Ok(text) if text == inputs => return Ok(()),
        Ok(_) => fs_err::remove_file(&stamp)?,
        Err(_) => {}
    }
    make()?;
    fs_err::write(&temporary, inputs)?;
    Ok(fs_err::rename(temporary, stamp)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::bail;

    #[test]
    fn an_interrupted_build_runs_again() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = Utf8Path::from_path(scratch.path()).unwrap();
        let times = std::cell::Cell::new(0);
        let make = || {
            times.set(times.get() + 1);
            Ok(())
        };
        build_if_stale(dir, "one", make).unwrap();
        build_if_stale(dir, "one", make).unwrap();
        assert_eq!(times.get(), 1);
        build_if_stale(dir, "other", || bail!("broken off")).unwrap_err();
        build_if_stale(dir, "one", make).unwrap();
        assert_eq!(times.get(), 2);
    }

    #[test]
    fn build_inputs_change_with_the_go_version_and_go_sum() {
        let dir = tempfile::tempdir().unwrap();
        let source = Utf8Path::from_path(dir.path()).unwrap();
        let write = |name: &str, text: &str| fs_err::write(source.join(name), text).unwrap();
        write("go.mod", "module m\n");
        write("go.sum", "a h1:1\n");
        let before = build_inputs("go1.26.8", LINKER_FLAGS, source).unwrap();
        assert_eq!(build_inputs("go1.26.8", LINKER_FLAGS, source).unwrap(), before);
        assert_ne!(build_inputs("go1.26.9", LINKER_FLAGS, source).unwrap(), before);
        write("go.sum", "a h1:2\n");
        assert_ne!(build_inputs("go1.26.8", LINKER_FLAGS, source).unwrap(), before);
    }
}
