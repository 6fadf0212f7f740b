//! A macro that expands to the Git commit being built.
//!
//! Use it only in `main.rs`. Cargo tracks a macro's inputs per target, so a new commit rebuilds just the binary. A build
//! script would also recompile the package's library and all of its tests.

mod source;

use proc_macro::TokenStream;
use std::path::Path;

/// Overrides the detected commit.
const VARIABLE: &str = "E2D_BUILD_COMMIT";

/// Expands to a `&'static str`: the abbreviated commit, followed by `-dirty` if tracked files were modified.
///
/// The commit comes from `E2D_BUILD_COMMIT`, from the stamp that `git archive` writes, or from the repository, in that
/// order. Without any of them, it is `unknown`.
#[proc_macro]
pub fn commit(_: TokenStream) -> TokenStream {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let code = match source::find(&root, std::env::var(VARIABLE).ok().as_deref()) {
        Ok(source::Found { commit, inputs }) => {
            // These constants are unused. They make rustc report the variable and the files to Cargo as inputs.
            let files = inputs.iter().filter_map(|path| path.to_str());
            let files: Vec<String> = files.map(|path| format!("const _: &[u8] = include_bytes!({path:?});")).collect();
            format!("{{ const _: Option<&str> = option_env!({VARIABLE:?}); {} {commit:?} }}", files.concat())
        }
        Err(expected) => format!("compile_error!({:?})", format!("{VARIABLE} must be {expected}")),
    };
    code.parse().unwrap_or_default()
}
