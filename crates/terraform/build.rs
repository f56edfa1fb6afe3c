//! Compiles the protocol files without a system `protoc`.

use std::error::Error;

use prost::Message as _;

#[path = "src/proto/shared.rs"]
mod shared;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={}", denobridge_proto::DIRECTORY);
    println!("cargo:rerun-if-changed=src/proto/shared.rs");

    let files = [
        "tfplugin5/tfplugin5.proto",
        "tfplugin6/tfplugin6.proto",
        "plugin/plugin.proto",
        "grpc/health/v1/health.proto",
    ];
    let descriptors = protox::compile(files, [denobridge_proto::DIRECTORY])?;

    let mut config = tonic_prost_build::configure()
        // Ordered maps make the encoding of a message deterministic; `Bytes` share the receive buffer instead of
        // copying.
        .btree_map(".")
        .bytes(".");
    for (v5_name, v6_name) in shared::SHARED_MESSAGES {
        config = config.extern_path(format!(".tfplugin5.{v5_name}"), rust_path(v6_name));
    }

    // Recordings and logs are decoded with these descriptors.
    let dir = std::env::var_os("OUT_DIR").ok_or("OUT_DIR is not set")?;
    std::fs::write(std::path::Path::new(&dir).join("descriptors.bin"), descriptors.encode_to_vec())?;

    Ok(config.compile_fds(descriptors)?)
}

/// Returns the Rust path of a protocol 6 message. Nested messages are in a module named after their parent.
fn rust_path(message: &str) -> String {
    let Some((parent, nested)) = message.split_once('.') else {
        return format!("crate::proto::tfplugin6::{message}");
    };

    let mut module = String::new();
    for (index, letter) in parent.char_indices() {
        if letter.is_ascii_uppercase() && index > 0 {
            module.push('_');
        }
        module.push(letter.to_ascii_lowercase());
    }

    format!("crate::proto::tfplugin6::{module}::{nested}")
}
