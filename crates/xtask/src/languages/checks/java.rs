//! Compiles the Java SDKs against Pulumi's library.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result};

use super::ErrorsByPackage;
use crate::languages::packages::Package;
use crate::languages::{Language, Workspace};
use crate::process;
use crate::tools::Tool;

pub(super) fn check<'a>(
    workspace: &Workspace<'_>,
    packages: impl Iterator<Item = &'a Package>,
) -> Result<ErrorsByPackage> {
    let compiler = process::find_on_path("javac").context("javac is not on PATH\nhint: install a JDK")?;
    let class_path = workspace.tools.get(Tool::JavaLibraries)?.join("*");
    println!("compiling Java …");

    let mut errors = ErrorsByPackage::new();
    for package in packages {
        let dir = package.sdk_dir(workspace, Language::Java);
        let mut files = Vec::new();
        collect_java_files(&dir, &mut files)?;
        let list: String = files.iter().map(|file| format!("\"{}\"\n", file.display())).collect();
        let arguments = dir.join("files.txt");
        std::fs::write(&arguments, list).context("failed to write a list of files")?;

        let mut compile = workspace.command(&compiler)?;
        compile.args(["-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-proc:none", "-cp"]).arg(&class_path);
        compile.arg("-d").arg(dir.join("classes")).arg(format!("@{}", arguments.display()));

        let output = process::capture(compile.stderr(Stdio::piped()))?;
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
