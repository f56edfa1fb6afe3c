//! Parses the Java SDKs if a compiler is installed, which detects invalid identifiers. Imports are not resolved, because the
//! libraries are not available everywhere.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result};

use super::ErrorsByPackage;
use crate::languages::packages::Package;
use crate::languages::{Language, Workspace};
use crate::process;

pub(super) fn check<'a>(
    workspace: &Workspace<'_>,
    packages: impl Iterator<Item = &'a Package>,
) -> Result<ErrorsByPackage> {
    let Some(compiler) = process::find_on_path("javac") else {
        println!("no Java compiler on PATH; skipping the check of the Java SDKs");
        return Ok(ErrorsByPackage::new());
    };
    println!("reading Java …");
    let mut errors = ErrorsByPackage::new();
    for package in packages {
        let dir = package.sdk_dir(workspace, Language::Java);
        let mut files = Vec::new();
        collect_java_files(&dir, &mut files)?;
        let list: String = files.iter().map(|file| format!("\"{}\"\n", file.display())).collect();
        let arguments = dir.join("files.txt");
        std::fs::write(&arguments, list).context("failed to write a list of files")?;
        let mut read = workspace.command(&compiler)?;
        read.args(["-proc:none", "-XDshould-stop.ifError=PARSE", "-XDshould-stop.ifNoError=PARSE"]);
        let output = process::capture(read.arg(format!("@{}", arguments.display())).stderr(Stdio::piped()))?;
        if !output.status.success() {
            let lines = output.stderr.lines().filter(|line| line.contains(": error: "));
            errors.insert(package.name.clone(), lines.map(str::to_owned).collect());
        }
    }
    Ok(errors)
}

fn collect_java_files(dir: &Path, files: &mut Vec<PathBuf>) -> Result<()> {
    for entry in std::fs::read_dir(dir).with_context(|| format!("failed to read {}", dir.display()))? {
        let path = entry?.path();
        if path.is_dir() {
            collect_java_files(&path, files)?;
        } else if path.extension().is_some_and(|extension| extension == "java") {
            files.push(path);
        }
    }
    Ok(())
}
