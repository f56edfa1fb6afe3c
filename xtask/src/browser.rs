//! `cargo xtask browser`: tests the HTML report in a real browser.

use anyhow::{Context, Result};

use crate::process;
use crate::project::Project;
use crate::test;
use crate::tools::{self, Tool};

/// Overrides the path of the browser.
const VARIABLE: &str = "DENOBRIDGE_TEST_CHROMIUM";

/// The executable names that different systems use.
const NAMES: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "chrome"];

/// Installs the tools and runs the cases.
pub(crate) fn run(project: &Project) -> Result<()> {
    let browser = match std::env::var_os(VARIABLE) {
        Some(browser) => browser,
        None => NAMES
            .iter()
            .find_map(|name| process::find_on_path(name))
            .with_context(|| {
                format!(
                    "Chromium was not found on PATH\nhint: install it (Debian package `chromium`), or set {VARIABLE}"
                )
            })?
            .into(),
    };
    let wanted: Vec<Tool> = Tool::for_tests().collect();
    let tools = tools::install(project, &wanted)?;
    test::end_to_end(project, &tools, "browser/", (VARIABLE, browser))
}
