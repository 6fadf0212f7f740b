//! Runs the target named by `E2D_FUZZ_TARGET` under libFuzzer.
#![no_main]
#![allow(unsafe_code, reason = "libFuzzer's macro generates a C entry point")]

use libfuzzer_sys::fuzz_target;
use std::sync::LazyLock;

static TARGET: LazyLock<fn(&[u8])> = LazyLock::new(|| {
    let name = std::env::var("E2D_FUZZ_TARGET").unwrap_or_default();
    e2d_fuzz::target(&name).unwrap_or_else(|| std::process::exit(2))
});

fuzz_target!(|bytes: &[u8]| TARGET(bytes));
