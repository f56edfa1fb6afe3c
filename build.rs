//! Gives the main thread as much stack on Windows as it has on Linux and macOS.

/// Microsoft's linker reserves 1 MiB by default, which an unoptimized `denobridge import` overflows.
const STACK_BYTES: usize = 8 * 1024 * 1024;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");

    // Unlike a flag in `.cargo/config.toml`, this also applies to `cargo install` outside a checkout.
    if std::env::var("CARGO_CFG_TARGET_ENV").is_ok_and(|env| env == "msvc") {
        println!("cargo::rustc-link-arg-bins=/STACK:{STACK_BYTES}");
    }
}
