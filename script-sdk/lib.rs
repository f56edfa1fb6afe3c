//! Embeds the source files of the TypeScript library. A packaged crate cannot read files outside its own directory.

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

/// The `exports` of `deno.json`.
pub static EXPORTS: [Export; 6] = [
    Export { subpath: "", file: "mod.ts", source: include_bytes!("mod.ts") },
    Export { subpath: "/compat", file: "compat.ts", source: include_bytes!("compat.ts") },
    Export { subpath: "/integration", file: "integration.ts", source: include_bytes!("integration.ts") },
    Export { subpath: "/jsocket", file: "jsocket.ts", source: include_bytes!("jsocket.ts") },
    Export { subpath: "/rest", file: "rest.ts", source: include_bytes!("rest.ts") },
    Export { subpath: "/testing", file: "testing.ts", source: include_bytes!("testing.ts") },
];

/// The modules that the entry points import.
pub static SOURCES: Dir<'static> = include_dir!("$CARGO_MANIFEST_DIR/src");
