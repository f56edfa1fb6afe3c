//! The Maven packages that `tests/tools/java-dotnet/pom.xml` pins.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};
use sha2::{Digest, Sha256};

use super::store::{InstallSpec, ToolStore};
use crate::process;
use crate::project::Project;

const DIR_NAME: &str = "java";
const POM_FILE: &str = "tests/tools/java-dotnet/pom.xml";

pub(super) fn install_spec(project: &Project, store: &ToolStore) -> Result<InstallSpec> {
    let pom = std::fs::read(project.path(POM_FILE)).with_context(|| format!("failed to read {POM_FILE}"))?;

    Ok(store.environment_spec(DIR_NAME, DIR_NAME.into(), &hex::encode(Sha256::digest(pom))))
}

/// Downloads the JAR files, and returns the directory that contains them.
pub(super) fn install(project: &Project, store: &ToolStore, spec: &InstallSpec) -> Result<PathBuf> {
    let maven =
        process::find_on_path("mvn").context("mvn is not on PATH\nhint: install Maven 3.10 and JDK 25 or newer")?;

    store.create_environment(spec, DIR_NAME, |dir| {
        let mut copy = Command::new(&maven);
        copy.args(["--batch-mode", "--quiet", "dependency:copy-dependencies", "--file"]).arg(project.path(POM_FILE));
        process::run(copy.arg(format!("-DoutputDirectory={}", dir.display())))
    })
}
