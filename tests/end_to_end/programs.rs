//! Fills the directory that comes first on a case's PATH.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use anyhow::{Context as _, Result, ensure};
use denobridge_serve::plugins::GO_PLUGIN_NAMES;
use denobridge_test_support::{Need, Needs, find_tool, link_executable, project_root};
use parking_lot::Mutex;
use tempfile::TempDir;

use crate::case::TestCase;
use crate::kinds_plugin;

/// The providers that Terraform takes from the directory.
const DEV_OVERRIDES: [&str; 3] = ["brad-jones/denobridge", "example.com/demo/minimal", "example.com/demo/sqlite"];

/// The executables that all cases share.
pub(crate) struct Programs {
    pub dir: TempDir,
    denobridge: PathBuf,
    /// The other executables of the workspace that are up to date.
    built: Mutex<BTreeSet<String>>,
}

impl Programs {
    pub(crate) fn prepare() -> Result<Self> {
        let dir = tempfile::tempdir()?;
        let denobridge = copy_stripped_binary(&dir.path().join("stripped"))?;

        Ok(Self { dir, denobridge, built: Mutex::default() })
    }

    /// Creates a directory with denobridge under each of its names, the case's other programs, and `terraform.rc`.
    pub(crate) fn link_for(&self, case: &TestCase, needs: &Needs) -> Result<TempDir> {
        let dir = tempfile::tempdir()?;
        let link = |program: &Path, name: &str| link_executable(program, &dir.path().join(name));

        for name in ["denobridge", "terraform-provider-denobridge", "pulumi-resource-denobridge"] {
            link(&self.denobridge, name)?;
        }
        for plugin in GO_PLUGIN_NAMES {
            link(&self.denobridge, &format!("pulumi-resource-{plugin}"))?;
        }
        link(&env::current_exe()?, &format!("pulumi-resource-{}", kinds_plugin::NAME))?;

        if let Some(example) = case.example_name() {
            let provider = self.build(&format!("terraform-provider-{example}"))?;
            for prefix in ["terraform-provider", "pulumi-resource"] {
                link(&provider, &format!("{prefix}-{example}"))?;
            }
        }
        if case.declares("go_providers") {
            link(&self.build("loopback-registry")?, "loopback-registry")?;
        }

        link_tools(dir.path(), needs)?;
        write_cli_config(dir.path())?;
        Ok(dir)
    }

    /// Builds an executable of the workspace once, in the current target directory.
    pub(crate) fn build(&self, name: &str) -> Result<PathBuf> {
        let denobridge = Path::new(env!("CARGO_BIN_EXE_denobridge"));
        let target_dir = denobridge.ancestors().nth(2).context("the build has no target folder")?;

        let mut built = self.built.lock();
        if !built.contains(name) {
            run_cargo_build(name, target_dir)?;
            built.insert(name.to_owned());
        }

        Ok(denobridge.with_file_name(format!("{name}{}", env::consts::EXE_SUFFIX)))
    }
}

/// Links the declared tools. The name of every other tool runs a script that fails the case.
fn link_tools(dir: &Path, needs: &Needs) -> Result<()> {
    let link = |program: &Path, tool: &str| {
        let destination = dir.join(tool.rsplit('/').next().unwrap_or(tool));
        if destination.exists() { Ok(()) } else { link_executable(program, &destination) }
    };

    for tool in needs.iter().flat_map(|need| need.tools) {
        link(&find_tool(tool)?, tool)?;
    }

    let stand_in = project_root().join("tests/support/undeclared_tool.sh");
    let undeclared = Need::ALL.iter().filter(|need| needs.iter().all(|declared| declared != **need));
    for tool in undeclared.flat_map(|need| need.tools.iter().chain(need.programs)) {
        link(&stand_in, tool)?;
    }

    Ok(())
}

fn write_cli_config(dir: &Path) -> Result<()> {
    let overrides = DEV_OVERRIDES.map(|address| format!("    {address:?} = {dir:?}\n")).concat();
    let configuration = format!("provider_installation {{\n  dev_overrides {{\n{overrides}  }}\n}}\n");

    Ok(fs::write(dir.join("terraform.rc"), configuration)?)
}

fn run_cargo_build(program: &str, target_dir: &Path) -> Result<()> {
    // Including a workspace test selects the same dependency features as `cargo test --workspace`, which avoids a rebuild.
    let mut build = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    build.args(["build", "--quiet", "--workspace", "--test", "bounded", "--bin", program]);
    build.arg("--target-dir").arg(target_dir).current_dir(project_root()).stdin(Stdio::null());
    if !cfg!(debug_assertions) {
        build.arg("--release");
    }

    // The build script of `ring` watches these variables, so inheriting them would rebuild most of the workspace.
    for (name, _) in env::vars_os() {
        if ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix))
        {
            build.env_remove(name);
        }
    }

    let output = build.output().context("failed to start cargo")?;
    ensure!(output.status.success(), "failed to build {program}:\n{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

/// Copies denobridge into `dir` without symbols. They are more than half of the file, which many cases compress and hash.
fn copy_stripped_binary(dir: &Path) -> Result<PathBuf> {
    fs::create_dir(dir)?;
    let binary = dir.join("denobridge");
    // `cargo xtask installation` tests executables that were built elsewhere.
    let built = env::var_os("DENOBRIDGE_TEST_EXECUTABLE").unwrap_or_else(|| env!("CARGO_BIN_EXE_denobridge").into());
    let status = Command::new("strip").arg("-o").arg(&binary).arg(built).status();
    ensure!(status.context("failed to run strip")?.success(), "failed to strip the denobridge binary");
    Ok(binary)
}
