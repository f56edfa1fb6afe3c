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
    tonic_prost_build::configure()
        // Ordered maps make the encoding of a message deterministic.
        .btree_map(".")
        // prost's recursion limit is too low for nested properties.
        .extern_path(".google.protobuf.Struct", "crate::proto::Struct")
        .build_transport(true)
        .compile_fds(descriptors)?;
    denobridge_proto::add_default_methods(dir.as_ref())
}
