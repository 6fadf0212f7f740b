//! Uses every public Rust item of each release, so that the workspace stops compiling if a change would break a caller.

#![expect(unused_imports, unused_variables, reason = "naming a path or a field is the test")]

pub mod release_4c4a6602;
pub mod release_6294357;
pub mod release_8f091764;
pub mod release_ef5e2d80;
