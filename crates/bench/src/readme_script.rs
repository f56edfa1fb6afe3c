//! The tutorial's script, which manages a file with the library and Zod.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value as Json;

const TUTORIAL: &str = include_str!("../../../docs/guides/write-a-package.md");

/// Writes a package with `count` copies of the script, from `file0.ts` on.
pub(crate) fn write_package(dir: &Path, manifest: &Json, count: usize) -> Result<()> {
    fs::create_dir(dir)?;
    fs::write(dir.join("denobridge.json"), manifest.to_string())?;

    for index in 0..count {
        fs::write(dir.join(format!("file{index}.ts")), source()?)?;
    }
    Ok(())
}

fn source() -> Result<&'static str> {
    let (_, rest) = TUTORIAL.split_once("```ts\n").context("the tutorial has no script")?;
    let (source, _) = rest.split_once("```").context("the tutorial's script does not end")?;
    Ok(source)
}

#[cfg(test)]
mod tests {
    #[test]
    fn finds_the_resource() {
        assert!(super::source().unwrap().contains("export default resource(Note)"));
    }
}
