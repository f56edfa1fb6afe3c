//! Writes link stubs for the macOS frameworks that dependencies use, in place of Apple's SDK.
//!
//! A stub tells the linker which framework exports a symbol. macOS loads the real framework at run time.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result};

/// The C symbols of each framework.
const SYMBOLS: &str = include_str!("frameworks.toml");

/// Writes `NAME.framework/NAME.tbd` into `dir` for each framework.
pub(super) fn write_stubs(dir: &Path) -> Result<()> {
    let frameworks: BTreeMap<String, Vec<String>> =
        toml::from_str(SYMBOLS).context("failed to parse frameworks.toml")?;

    for (name, symbols) in frameworks {
        let folder = dir.join(format!("{name}.framework"));
        std::fs::create_dir_all(&folder).with_context(|| format!("failed to create {}", folder.display()))?;

        let file = folder.join(format!("{name}.tbd"));
        std::fs::write(&file, stub(&name, &symbols)).with_context(|| format!("failed to write {}", file.display()))?;
    }

    Ok(())
}

/// Formats a text-based dynamic library stub. Mach-O prefixes C symbols with an underscore.
fn stub(name: &str, symbols: &[String]) -> String {
    let symbols: Vec<String> = symbols.iter().map(|symbol| format!("_{symbol}")).collect();
    let symbols = symbols.join(", ");

    format!(
        "--- !tapi-tbd
tbd-version: 4
targets: [ x86_64-macos, arm64-macos ]
install-name: /System/Library/Frameworks/{name}.framework/Versions/A/{name}
exports:
  - targets: [ x86_64-macos, arm64-macos ]
    symbols: [ {symbols} ]
...
"
    )
}
