//! Generates the admin API's messages. Needs `protoc`.

fn main() -> std::io::Result<()> {
    // Without this, an edit to any test recompiles the library.
    println!("cargo::rerun-if-changed=proto");
    tonic_prost_build::configure()
        .type_attribute(".", "#[derive(serde::Serialize)]")
        .type_attribute(".", "#[allow(clippy::struct_excessive_bools)]")
        .type_attribute(".e2d.admin.v1.ResizeReply", "#[derive(Eq)]")
        .compile_protos(
            &["proto/admin.proto", "proto/agent.proto", "proto/keys.proto", "proto/proofs.proto"],
            &["proto"],
        )
}
