//! Embeds the source files of the TypeScript library. A packaged crate cannot read files outside its own directory.
//!
//! This crate is internal: its API can change in any release.

use include_dir::{Dir, include_dir};

/// An entry point of the library.
pub struct Export {
    /// The part of an import specifier after the name.
    pub subpath: &'static str,
    /// The module, relative to the library's folder.
    pub file: &'static str,
    /// The module's source code.
    pub source: &'static [u8],
}

macro_rules! export {
    ($subpath:literal, $file:literal) => {
        Export { subpath: $subpath, file: $file, source: include_bytes!($file) }
    };
}

/// The `exports` of `deno.json`.
pub static EXPORTS: &[Export] = &[
    export!("", "mod.ts"),
    export!("/compat", "compat.ts"),
    export!("/integration", "integration.ts"),
    export!("/jsocket", "jsocket.ts"),
    export!("/rest", "rest.ts"),
    export!("/testing", "testing.ts"),
];

/// The modules that the entry points import.
pub static SOURCES: Dir<'static> = include_dir!("$CARGO_MANIFEST_DIR/src");
