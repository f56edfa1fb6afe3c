//! Packages an executable twice, and runs `packaging/tests/installation.py` with both versions.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use denobridge_archive::{Packager, Target};

use crate::project::Project;
use crate::tools::{self, Tool};
use crate::{dist, process};

/// The folder and version of the packages to install, and of those to upgrade to.
const VERSIONS: [(&str, &str); 2] = [("current", env!("CARGO_PKG_VERSION")), ("next", "999.0.0")];

const HOST_TOOLS: [Tool; 3] = [Tool::Terraform, Tool::Pulumi, Tool::PulumiYaml];

/// The runtimes that the packages require. The system's may be older, or in a home folder that the test's user cannot read.
const RUNTIMES: [&str; 2] = ["nodejs==26.10.0", "python==3.15.1"];

/// Runs the tutorial's example after each package manager installs, upgrades and removes denobridge.
pub(super) fn check(project: &Project, binary: &Path) -> Result<()> {
    let target = Target::for_current_platform(binary.to_owned());
    target.verify_platform()?;

    let targets = [target];
    let tools = tools::install(project, &HOST_TOOLS)?;
    let licences = dist::licence_files(project)?;

    let packages = tempfile::tempdir().context("failed to create a temporary folder")?;
    for (folder, version) in VERSIONS {
        let release = Packager { name: "denobridge", version, targets: &targets, files: &licences };
        dist::write_packages(&release, None, &packages.path().join(folder))?;
    }

    let runtimes = tempfile::tempdir().context("failed to create a temporary folder")?;
    tools::install_conda_packages(project, runtimes.path(), &RUNTIMES)?;

    let mut test = Command::new("python3");
    test.args(["-B", "-u"]).arg(project.path("packaging/tests/installation.py"));
    test.args([packages.path(), runtimes.path()]);
    for tool in HOST_TOOLS {
        test.arg(tools.get(tool)?);
    }

    process::run(&mut test)
}
