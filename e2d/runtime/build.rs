//! Generates the admin API's messages. Needs `protoc`.

/// The definitions are part of what a release promises, so the package `e2d` holds them.
const DIRECTORY: &str = "../daemon/proto";

fn main() -> std::io::Result<()> {
    // Without this, an edit to any test recompiles the library.
    println!("cargo::rerun-if-changed={DIRECTORY}");

    let files = ["admin", "agent", "keys", "proofs"].map(|name| format!("{DIRECTORY}/{name}.proto"));
    tonic_prost_build::configure()
        .type_attribute(".", "#[derive(serde::Serialize)]")
        .type_attribute(".", "#[allow(clippy::struct_excessive_bools)]")
        .type_attribute(".e2d.admin.v1.ResizeReply", "#[derive(Eq)]")
        .compile_protos(&files, &[DIRECTORY.to_owned()])
}
