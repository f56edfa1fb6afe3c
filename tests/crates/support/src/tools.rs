//! Finds the tools that `cargo xtask` installs.

use std::env;
use std::path::PathBuf;

use anyhow::{Context as _, Result};

use crate::project_root;

/// The variable that replaces `.tools`.
pub const TOOLS_DIR_ENV_VAR: &str = "DENOBRIDGE_TEST_TOOLS";

/// The variables that select another version of a tool.
pub const OVERRIDE_ENV_VARS: [(&str, &str); 5] = [
    ("bin/deno", "DENOBRIDGE_TEST_DENO"),
    ("bin/terraform", "DENOBRIDGE_TEST_TERRAFORM"),
    ("bin/tofu", "DENOBRIDGE_TEST_OPENTOFU"),
    ("bin/pulumi", "DENOBRIDGE_TEST_PULUMI"),
    ("bin/pulumi-language-yaml", "DENOBRIDGE_TEST_PULUMI_LANGUAGE_YAML"),
];

/// The directory of the installed tools.
#[must_use]
pub fn tools_dir() -> PathBuf {
    env::var_os(TOOLS_DIR_ENV_VAR).map_or_else(|| project_root().join(".tools"), PathBuf::from)
}

/// Finds an executable below `.tools`, such as `bin/deno`. Never searches PATH, because tests depend on the pinned versions.
///
/// # Errors
/// The tool is not installed.
pub fn find_tool(relative: &str) -> Result<PathBuf> {
    let variable = OVERRIDE_ENV_VARS.iter().find(|(path, _)| *path == relative);
    if let Some(path) = variable.and_then(|(_, name)| env::var_os(name)) {
        return Ok(path.into());
    }

    which::which(tools_dir().join(relative)).ok().with_context(|| {
        format!(
            ".tools/{relative} is not available to this test\n\
             hint: declare the tool with `#[needs(…)]`, and run the test with `cargo xtask test NAME`"
        )
    })
}

/// The Deno executable that tests run.
///
/// # Panics
/// Deno is not installed.
#[must_use]
pub fn deno() -> PathBuf {
    find_tool("bin/deno").unwrap_or_else(|error| panic!("{error}"))
}
