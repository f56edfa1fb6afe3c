//! Packages a prebuilt executable for npm.
//!
//! A standalone package has its own launcher and depends only on Deno, so installing its file never looks up a denobridge
//! package in a registry.
//!
//! In the registry, the umbrella package has the launcher and depends on a package for each platform. Those packages must
//! not declare the command too: when npm 10 skips one for another platform, it removes the link of that name.

use std::path::{Path, PathBuf};

use anyhow::Result;
use denobridge_archive::{Content, Entry, Packager, Platform, write_tar_gz, writing};
use serde_json::{Value, json};

use super::package::{DENO_VERSION, DESCRIPTION, LICENCE, SUMMARY, in_folder, text_entry};

const NODE_LAUNCHER: &str = include_str!("../../../../packaging/npm/launcher.mjs");
const SHELL_LAUNCHER: &str = include_str!("../../../../packaging/npm/launcher.sh");

/// The name of the umbrella package.
const UMBRELLA: &str = "denobridge";

/// The folder of the registry's packages, below the output folder.
pub(crate) const REGISTRY_DIR: &str = "npm/umbrella";

/// Writes the standalone package of one platform into `dir`, and returns its path.
pub(super) fn write_standalone(
    release: &Packager<'_>,
    repository: Option<&str>,
    platform: Platform,
    program: &Path,
    dir: &Path,
) -> Result<PathBuf> {
    let launcher = match platform {
        Platform::WindowsAmd64 => script_entry("launcher.mjs", NODE_LAUNCHER),
        _ => script_entry("launcher.sh", &SHELL_LAUNCHER.replace("%DENO_PACKAGE%", &deno_package(platform))),
    };

    let mut manifest = platform_manifest(platform, release.version, repository);
    manifest["bin"] = json!({ "denobridge": launcher.name });

    let file = dir.join(file_name(&package_name(platform), release.version));
    write_tarball(&file, &manifest, &[launcher, executable_entry(platform, program)], release.files)?;

    Ok(file)
}

/// Writes the registry's platform packages and the umbrella package into `dir`, and returns their paths.
pub(super) fn write_for_registry(release: &Packager<'_>, repository: Option<&str>, dir: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for target in release.targets {
        let Some(platform) = Platform::from_target(target) else { continue };

        let manifest = platform_manifest(platform, release.version, repository);
        let file = dir.join(file_name(&package_name(platform), release.version));
        write_tarball(&file, &manifest, &[executable_entry(platform, &target.program)], release.files)?;
        files.push(file);
    }

    files.push(write_umbrella(release, repository, dir)?);
    Ok(files)
}

/// The names of the registry's packages. The umbrella package comes last, because it depends on the others.
pub(crate) fn registry_packages() -> Vec<String> {
    Platform::ALL.into_iter().map(package_name).chain([UMBRELLA.to_owned()]).collect()
}

/// The name that `npm pack` gives to a package's tarball.
pub(crate) fn file_name(package: &str, version: &str) -> String {
    let stem = package.trim_start_matches('@').replace('/', "-");

    format!("{stem}-{version}.tgz")
}

fn write_umbrella(release: &Packager<'_>, repository: Option<&str>, dir: &Path) -> Result<PathBuf> {
    let launcher = script_entry("launcher.mjs", NODE_LAUNCHER);
    let dependencies = Platform::ALL.map(|platform| (package_name(platform), release.version));

    let mut manifest = common_manifest(UMBRELLA, release.version, repository);
    manifest["bin"] = json!({ "denobridge": launcher.name });
    manifest["optionalDependencies"] = Value::from_iter(dependencies);

    let file = dir.join(file_name(UMBRELLA, release.version));
    write_tarball(&file, &manifest, &[launcher], release.files)?;

    Ok(file)
}

/// The values of `process.platform` and `process.arch`.
fn node_platform(platform: Platform) -> (&'static str, &'static str) {
    match platform {
        Platform::DarwinAmd64 => ("darwin", "x64"),
        Platform::DarwinArm64 => ("darwin", "arm64"),
        Platform::LinuxAmd64 => ("linux", "x64"),
        Platform::LinuxArm64 => ("linux", "arm64"),
        Platform::WindowsAmd64 => ("win32", "x64"),
    }
}

fn package_name(platform: Platform) -> String {
    let (os, cpu) = node_platform(platform);

    format!("@denobridge/{os}-{cpu}")
}

/// The official package with Deno's executable. Unlike the `deno` package, it has no install script.
fn deno_package(platform: Platform) -> String {
    let (os, cpu) = node_platform(platform);
    let libc = if os == "linux" { "-glibc" } else { "" };

    format!("@deno/{os}-{cpu}{libc}")
}

fn script_entry(name: &str, source: &str) -> Entry {
    Entry { is_program: true, ..text_entry(name, source) }
}

fn executable_entry(platform: Platform, program: &Path) -> Entry {
    Entry {
        name: format!("bin/{}", platform.executable_name("denobridge")),
        content: Content::File(program.to_owned()),
        is_program: true,
    }
}

fn common_manifest(name: &str, version: &str, repository: Option<&str>) -> Value {
    let mut manifest = json!({
        "name": name,
        "version": version,
        "description": SUMMARY,
        "license": LICENCE,
        "engines": { "node": ">=26" },
    });

    // Trusted publishing requires this field to match the repository of the workflow.
    if let Some(url) = repository {
        manifest["repository"] = json!({ "type": "git", "url": format!("git+{url}.git") });
    }

    manifest
}

fn platform_manifest(platform: Platform, version: &str, repository: Option<&str>) -> Value {
    let (os, cpu) = node_platform(platform);

    let mut manifest = common_manifest(&package_name(platform), version, repository);
    manifest["os"] = json!([os]);
    manifest["cpu"] = json!([cpu]);
    manifest["preferUnplugged"] = json!(true);
    // The Node.js launcher resolves the package by name, which requires `exports` from inside the package.
    manifest["exports"] = json!({ "./package.json": "./package.json" });
    // Deno is optional so that the package also installs on Linux without glibc.
    manifest["optionalDependencies"] = json!({ deno_package(platform): format!("^{DENO_VERSION}") });

    manifest
}

fn write_tarball(file: &Path, manifest: &Value, programs: &[Entry], licences: &[Entry]) -> Result<()> {
    let metadata = [text_entry("package.json", &format!("{manifest:#}\n")), text_entry("README.md", DESCRIPTION)];
    let entries = in_folder("package", &[&metadata, programs, licences].concat());

    Ok(write_tar_gz(file, &entries).map_err(writing(file))?)
}
