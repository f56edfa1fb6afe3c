//! Packages a prebuilt executable for npm.
//!
//! A platform package has its own launcher and depends only on Deno, so installing its file never looks up a denobridge
//! package in a registry. The umbrella package depends on the platform packages by name, so it is only for publication.

use std::path::{Path, PathBuf};

use anyhow::Result;
use denobridge_release::{Content, Entry, Packager, Platform, write_tar_gz, writing};
use serde_json::{Value, json};

use super::package::{DENO_VERSION, DESCRIPTION, LICENCE, SUMMARY, in_folder, text_entry};

const NODE_LAUNCHER: &str = include_str!("../../../packaging/npm/launcher.mjs");
const SHELL_LAUNCHER: &str = include_str!("../../../packaging/npm/launcher.sh");

/// Writes the package of one platform into `dir`, and returns its path.
pub(super) fn write(release: &Packager<'_>, platform: Platform, program: &Path, dir: &Path) -> Result<PathBuf> {
    let (os, cpu) = node_platform(platform);
    let deno = deno_package(platform);

    let launcher = match platform {
        Platform::WindowsAmd64 => script_entry("launcher.mjs", NODE_LAUNCHER),
        _ => script_entry("launcher.sh", &SHELL_LAUNCHER.replace("%DENO_PACKAGE%", &deno)),
    };
    let executable = Entry {
        name: format!("bin/{}", platform.executable_name("denobridge")),
        content: Content::File(program.to_owned()),
        is_program: true,
    };

    let mut manifest = common_manifest(&package_name(platform), release.version, &launcher);
    manifest["os"] = json!([os]);
    manifest["cpu"] = json!([cpu]);
    manifest["preferUnplugged"] = json!(true);
    // The Node.js launcher resolves the package by name, which requires `exports` from inside the package.
    manifest["exports"] = json!({ "./package.json": "./package.json" });
    // Deno is optional so that the package also installs on Linux without glibc.
    manifest["optionalDependencies"] = json!({ deno: format!("^{DENO_VERSION}") });

    let file = dir.join(format!("denobridge-{os}-{cpu}-{}.tgz", release.version));
    write_tarball(&file, &manifest, &[launcher, executable], release.files)?;

    Ok(file)
}

/// Writes the `denobridge` package, which selects a platform package, and returns its path.
pub(super) fn write_umbrella(release: &Packager<'_>, dir: &Path) -> Result<PathBuf> {
    let launcher = script_entry("launcher.mjs", NODE_LAUNCHER);
    let dependencies = Platform::ALL.map(|platform| (package_name(platform), release.version));

    let mut manifest = common_manifest("denobridge", release.version, &launcher);
    manifest["optionalDependencies"] = Value::from_iter(dependencies);

    let file = dir.join(format!("denobridge-{}.tgz", release.version));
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

fn common_manifest(name: &str, version: &str, launcher: &Entry) -> Value {
    json!({
        "name": name,
        "version": version,
        "description": SUMMARY,
        "license": LICENCE,
        "bin": { "denobridge": launcher.name },
        "engines": { "node": ">=20" },
    })
}

fn write_tarball(file: &Path, manifest: &Value, programs: &[Entry], licences: &[Entry]) -> Result<()> {
    let metadata = [text_entry("package.json", &format!("{manifest:#}\n")), text_entry("README.md", DESCRIPTION)];
    let entries = in_folder("package", &[&metadata, programs, licences].concat());

    Ok(write_tar_gz(file, &entries).map_err(writing(file))?)
}
