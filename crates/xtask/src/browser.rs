//! `cargo xtask browser`: tests the HTML report in a real browser.

use anyhow::{Context, Result};

use crate::process;
use crate::project::Project;
use crate::test;

/// Overrides the path of the browser.
const BROWSER_ENV_VAR: &str = "DENOBRIDGE_TEST_CHROMIUM";

/// The executable names that different systems use.
const BROWSER_NAMES: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "chrome"];

/// Installs the tools and runs the cases.
pub(crate) fn run(project: &Project) -> Result<()> {
    let browser = match std::env::var_os(BROWSER_ENV_VAR) {
        Some(browser) => browser,
        None => BROWSER_NAMES
            .iter()
            .find_map(|name| process::find_on_path(name))
            .with_context(|| {
                format!(
                    "Chromium was not found on PATH\nhint: install it (Debian package `chromium`), or set {BROWSER_ENV_VAR}"
                )
            })?
            .into(),
    };

    test::run_end_to_end(project, "browser/", (BROWSER_ENV_VAR, browser))
}
