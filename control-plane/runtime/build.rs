//! Generates the client of e2d's admin API. Needs `protoc`.

fn main() -> std::io::Result<()> {
    let directory = "../../e2d/daemon/proto";
    println!("cargo::rerun-if-changed={directory}");
    let files = ["admin", "keys"].map(|name| format!("{directory}/{name}.proto"));
    tonic_prost_build::configure().build_server(false).compile_protos(&files, &[directory.into()])
}
