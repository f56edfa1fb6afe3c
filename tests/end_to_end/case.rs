//! Finds the cases, their variants and the tools that they declare.

use std::path::PathBuf;
use std::{env, fs};

use anyhow::{Context as _, Result};
use denobridge_test_support::{Need, Needs, project_root};

/// Starts the line of `steps.sh` that lists the case's tools.
const NEEDS_PREFIX: &str = "# needs:";

/// The cases that also run on the oldest supported Terraform version.
const OLDEST_TERRAFORM_CASES: [&str; 7] = [
    "framework/minimal/terraform",
    "integrations/terraform",
    "terraform/ephemeral",
    "terraform/function",
    "terraform/import",
    "terraform/life_cycle",
    "terraform/write_only",
];

/// A variant in which a case runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunMode {
    Plain,
    Reencoded,
    OldestTerraform,
}

impl RunMode {
    pub(crate) fn suffix(self) -> &'static str {
        match self {
            Self::Plain => "",
            Self::Reencoded => " (re-encoded)",
            Self::OldestTerraform => " (Terraform 1.11)",
        }
    }
}

/// One folder with a `steps.sh`.
#[derive(Clone)]
pub(crate) struct TestCase {
    /// `terraform/life_cycle`.
    pub name: String,
    pub dir: PathBuf,
    declared: Needs,
}

impl TestCase {
    fn read(name: String, dir: PathBuf) -> Result<Self> {
        let steps = fs::read_to_string(dir.join("steps.sh"))?;
        let names = steps.lines().find_map(|line| line.strip_prefix(NEEDS_PREFIX)).unwrap_or_default();
        let declared = names.trim().parse().with_context(|| format!("{name} has an invalid `{NEEDS_PREFIX}` line"))?;

        Ok(Self { name, dir, declared })
    }

    pub(crate) fn declares(&self, tool: &str) -> bool {
        self.declared.iter().any(|need| need.name == tool)
    }

    /// The tools of one variant. The helpers of every case use Python.
    pub(crate) fn needs(&self, mode: RunMode) -> Needs {
        let tools = self.declared.iter().map(|need| match (mode, need.name) {
            (RunMode::OldestTerraform, "terraform") => Need::OLDEST_TERRAFORM,
            _ => need,
        });

        tools.chain([Need::PYTHON]).collect()
    }

    /// The reason to ignore a case that runs only through its own `cargo xtask` command.
    pub(crate) fn skip_reason(&self) -> Option<&'static str> {
        if self.uses_go_bridge() && env::var_os("DENOBRIDGE_TEST_PEERS").is_none() {
            Some("needs the Go bridge: run `cargo xtask peers`")
        } else if self.name.starts_with("browser/") && env::var_os("DENOBRIDGE_TEST_CHROMIUM").is_none() {
            Some("needs Chromium: run `cargo xtask browser`")
        } else {
            None
        }
    }

    /// The variants in which the case runs.
    pub(crate) fn modes(&self) -> impl Iterator<Item = RunMode> {
        let reencoded = self.uses_embedded_provider().then_some(RunMode::Reencoded);
        let oldest = OLDEST_TERRAFORM_CASES.contains(&self.name.as_str()).then_some(RunMode::OldestTerraform);
        [RunMode::Plain].into_iter().chain(reencoded).chain(oldest)
    }

    /// The provider of `crates/framework/examples/` that the case is about: `sqlite` for `framework/sqlite/life_cycle`.
    pub(crate) fn example_name(&self) -> Option<&str> {
        self.name.strip_prefix("framework/")?.split('/').next()
    }

    /// Whether the case exercises the embedded provider through the `Provider` trait.
    fn uses_embedded_provider(&self) -> bool {
        let is_about_something_else = self.example_name().is_some()
            || self.is_bridged()
            || self.is_regression()
            || self.uses_go_bridge()
            || self.name.starts_with("browser/")
            || self.name.starts_with("harness/")
            || self.name.starts_with("try/")
            || self.name.starts_with("examples/try")
            || self.name.starts_with("install/");
        !is_about_something_else
    }

    /// Whether the case is in `tests/peers/` and runs the Go bridge.
    fn uses_go_bridge(&self) -> bool {
        self.name.starts_with("peers/")
    }

    /// Whether the case is one of `tests/reports/`.
    pub(crate) fn is_regression(&self) -> bool {
        self.name.starts_with("reports/")
    }

    /// Whether the case uses third-party providers.
    fn is_bridged(&self) -> bool {
        ["bridged/", "integrations/", "opentofu/"].iter().any(|prefix| self.name.starts_with(prefix))
    }
}

/// All cases in order of name.
pub(crate) fn find_all() -> Result<Vec<TestCase>> {
    let mut cases = Vec::new();
    for (root, prefix) in [
        ("tests/cases", ""),
        ("tests/reports", "reports/"),
        ("tests/opentofu", "opentofu/"),
        ("tests/peers", "peers/"),
        ("tests/browser", "browser/"),
    ] {
        let root = project_root().join(root);
        let mut open = vec![root.clone()];
        while let Some(dir) = open.pop() {
            let Ok(entries) = fs::read_dir(&dir) else { continue };
            for entry in entries.flatten().filter(|entry| entry.path().is_dir()) {
                open.push(entry.path());
            }
            if dir.join("steps.sh").is_file() {
                let name = dir.strip_prefix(&root).unwrap_or(&dir).to_string_lossy().replace('\\', "/");
                cases.push(TestCase::read(format!("{prefix}{name}"), dir)?);
            }
        }
    }
    cases.sort_by(|left, right| left.name.cmp(&right.name));
    Ok(cases)
}
