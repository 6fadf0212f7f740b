//! Names every public Rust path of each release, so that the workspace stops compiling if one is removed.

#![expect(unused_imports, unused_variables, reason = "naming a path or a field is the test")]

pub mod release_6294357;
