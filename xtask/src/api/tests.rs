//! Generates the guard of a small crate, and compiles it against changed versions of that crate.

use super::*;
use camino::Utf8Path;
use std::process::Command;

const RELEASED: &str = "
    #[derive(Clone)] pub struct Closed { pub r#type: u8 }
    pub struct Tuple(pub u16);
    pub struct Private { pub shown: u8, hidden: u8 }
    #[non_exhaustive] pub struct Open { pub first: u8 }
    pub enum Exhaustive { Unit, Named { field: u8 } }
    #[non_exhaustive] pub enum Growing { First }
    pub trait Port { fn required(&self); fn provided(&self) {} }
    pub trait Extension: Into<String> {}
    impl Closed { pub async fn method<T: Send>(&self, _: T, _: u32) {} }
    mod unexported { pub struct Args { pub flag: bool } }
    pub enum Verb { Run(Box<unexported::Args>) }
    mod compat { pub use crate::Closed as Old; }
    #[doc(hidden)] pub use compat::*;
";

/// Each break as a replacement in the source, with the compiler's error code.
const BREAKS: [(&str, &str, &str); 13] = [
    ("r#type: u8", "r#type: u8, pub added: u8", "E0027"),
    ("pub u16", "pub u16, pub u16", "E0023"),
    ("Unit,", "Unit, Added,", "E0004"),
    ("field: u8", "field: u8, added: u8", "E0027"),
    ("shown: u8", "shown: u64", "E0308"),
    ("_: u32", "_: u64", "E0308"),
    ("T: Send", "T: Send + Sync", "E0277"),
    ("#[derive(Clone)]", "", "E0277"),
    ("fn provided(&self) {}", "fn provided(&self);", "E0046"),
    ("fn provided(&self) {}", "", "E0407"),
    ("Into<String>", "Into<String> + Send", "E0277"),
    ("pub flag", "flag", "E0616"),
    ("as Old", "as Other", "E0432"),
];

fn tool(name: &str, directory: &Utf8Path, arguments: &str) -> Result<String> {
    let mut command = Command::new(name);
    command.env("RUSTC_BOOTSTRAP", "1").args(["--edition=2024", "--crate-type=lib"]);
    program::read(command.current_dir(directory).args(arguments.split(' ')))
}

/// Documents the released crate `sample`, which depends on the crate `internal`.
pub(crate) fn document_sample(internal: &str, sample: &str) -> Result<Crates> {
    let temporary = tempfile::tempdir()?;
    let directory = Utf8Path::from_path(temporary.path()).context("the path is not UTF-8")?;
    fs_err::write(directory.join("internal.rs"), internal)?;
    fs_err::write(directory.join("sample.rs"), sample)?;

    let flags = format!("{} --out-dir .", rustdoc::FLAGS);
    tool("rustc", directory, "--emit=metadata internal.rs")?;
    tool("rustdoc", directory, &format!("{flags} internal.rs"))?;
    tool("rustdoc", directory, &format!("{flags} --extern internal=libinternal.rmeta sample.rs"))?;

    Ok(Crates {
        released: vec![rustdoc::read_crate(directory, "sample")?],
        internal: vec![rustdoc::read_crate(directory, "internal")?],
    })
}

/// Returns the release file of `sample`.
pub(crate) fn record_sample(internal: &str, sample: &str) -> Result<String> {
    guard::render(&Index::new(&document_sample(internal, sample)?)?, "abc1234")
}

#[test]
fn the_guard_follows_reexports_into_an_internal_crate() -> Result<()> {
    let internal = "
        mod deep { pub struct Moved; impl Moved { pub fn method() {} } }
        pub use deep::Moved;
        pub struct Args { pub flag: bool }
    ";

    let guard = record_sample(internal, "pub use internal::Moved; pub enum Verb { Run(internal::Args) }")?;

    assert!(guard.contains("<sample::Moved>::method()"), "{guard}");
    assert!(guard.contains("let _: *const bool = &f0.flag;"), "{guard}");
    assert!(!guard.contains("internal::"), "{guard}");
    Ok(())
}

#[test]
fn the_guard_rejects_breaks_and_accepts_additions() -> Result<()> {
    let temporary = tempfile::tempdir()?;
    let directory = Utf8Path::from_path(temporary.path()).context("the path is not UTF-8")?;

    fs_err::write(directory.join("guard.rs"), record_sample("", RELEASED)?)?;
    let compile_against = |source: &str| {
        fs_err::write(directory.join("sample.rs"), source).unwrap();
        tool("rustc", directory, "--emit=metadata sample.rs").unwrap();
        tool("rustc", directory, "--emit=metadata --extern sample=libsample.rmeta guard.rs")
    };

    let extended = RELEASED
        .replace("hidden: u8", "hidden: u8, pub added: u8")
        .replace("first: u8", "first: u8, pub added: u8")
        .replace("First", "First, Added")
        .replace("fn required", "fn added(&self) {} fn required");
    compile_against(&extended)?;

    for (before, after, code) in BREAKS {
        let error = compile_against(&RELEASED.replace(before, after)).expect_err(before).to_string();
        ensure!(error.contains(code), "{before} -> {after}: {error}");
    }
    Ok(())
}
