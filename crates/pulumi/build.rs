//! Compiles the protocol files without a system `protoc`.

use std::error::Error;

use prost::Message as _;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={}", denobridge_proto::DIRECTORY);

    let files = ["pulumi/provider.proto", "pulumi/engine.proto", "pulumi/errors.proto", "google/rpc/status.proto"];
    let descriptors = protox::compile(files, [denobridge_proto::DIRECTORY])?;

    // Recordings are decoded with these descriptors.
    let dir = std::env::var_os("OUT_DIR").ok_or("OUT_DIR is not set")?;
    std::fs::write(std::path::Path::new(&dir).join("descriptors.bin"), descriptors.encode_to_vec())?;

    builder().build_transport(true).compile_fds(descriptors)?;

    // The analyzer has the same package, so it needs its own folder.
    let analyzer_dir = std::path::Path::new(&dir).join("analyzer");
    std::fs::create_dir_all(&analyzer_dir)?;
    let analyzer = protox::compile(["pulumi/analyzer.proto"], [denobridge_proto::DIRECTORY])?;
    Ok(builder().build_client(false).out_dir(analyzer_dir).compile_fds(analyzer)?)
}

fn builder() -> tonic_prost_build::Builder {
    tonic_prost_build::configure()
        // Ordered maps make the encoding of a message deterministic.
        .btree_map(".")
        // prost's recursion limit is too low for nested properties.
        .extern_path(".google.protobuf.Struct", "crate::proto::Struct")
}
