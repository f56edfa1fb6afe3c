//! Packages a prebuilt executable as a Python wheel. maturin can only package an executable that it builds itself.
//!
//! Installers put the executable into the environment's scripts folder. The `deno` wheel puts Deno into the same folder, where
//! denobridge looks for it.

use std::borrow::Cow;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use denobridge_archive::{Content, Entry, Packager, Platform, write_zip, writing};
use sha2::{Digest as _, Sha256};

use super::package::{DENO_VERSION, DESCRIPTION, LICENCE, SUMMARY, in_folder, text_entry};

/// Writes the wheel of one platform into `dir`, and returns its path.
pub(super) fn write(
    release: &Packager<'_>,
    repository: Option<&str>,
    platform: Platform,
    program: &Path,
    dir: &Path,
) -> Result<PathBuf> {
    let version = python_version(release.version)?;
    let stem = format!("denobridge-{version}");
    let info = format!("{stem}.dist-info");
    let tags = platform_tags(platform);

    let mut entries = vec![
        Entry {
            name: format!("{stem}.data/scripts/{}", platform.executable_name("denobridge")),
            content: Content::File(program.to_owned()),
            is_program: true,
        },
        text_entry(format!("{info}/METADATA"), &core_metadata(&version, repository, release.files)),
        text_entry(format!("{info}/WHEEL"), &wheel_metadata(tags)),
    ];
    entries.extend(in_folder(&format!("{info}/licenses"), release.files));
    entries.push(record(&format!("{info}/RECORD"), &entries)?);

    let file = dir.join(format!("{stem}-py3-none-{}.whl", tags.join(".")));
    write_zip(&file, &entries).map_err(writing(&file))?;

    Ok(file)
}

/// Returns the wheel tags of a platform. There is no musllinux tag, because Deno requires glibc.
fn platform_tags(platform: Platform) -> &'static [&'static str] {
    match platform {
        Platform::DarwinAmd64 => &["macosx_11_0_x86_64"],
        Platform::DarwinArm64 => &["macosx_11_0_arm64"],
        Platform::LinuxAmd64 => &["manylinux2014_x86_64", "manylinux_2_17_x86_64"],
        Platform::LinuxArm64 => &["manylinux2014_aarch64", "manylinux_2_17_aarch64"],
        Platform::WindowsAmd64 => &["win_amd64"],
    }
}

/// Converts a Cargo version to the format of PEP 440.
pub(crate) fn python_version(version: &str) -> Result<String> {
    let Some((release, prerelease)) = version.split_once('-') else {
        return Ok(version.to_owned());
    };

    let phases = [("alpha.", "a"), ("beta.", "b"), ("rc.", "rc"), ("dev.", ".dev")];
    let converted = phases.into_iter().find_map(|(cargo, python)| {
        let number: u32 = prerelease.strip_prefix(cargo)?.parse().ok()?;
        Some(format!("{release}{python}{number}"))
    });

    converted.with_context(|| {
        format!("a wheel cannot have the version {version}\nhint: name a prerelease alpha.N, beta.N, rc.N or dev.N")
    })
}

fn core_metadata(version: &str, repository: Option<&str>, licences: &[Entry]) -> String {
    let mut fields = vec![
        "Metadata-Version: 2.4".to_owned(),
        "Name: denobridge".to_owned(),
        format!("Version: {version}"),
        format!("Summary: {SUMMARY}"),
        // The `deno` wheel has the same requirement.
        "Requires-Python: >=3.15".to_owned(),
        format!("Requires-Dist: deno>={DENO_VERSION},<3"),
        "Description-Content-Type: text/markdown".to_owned(),
        format!("License-Expression: {LICENCE}"),
    ];
    fields.extend(repository.map(|url| format!("Project-URL: Repository, {url}")));
    fields.extend(licences.iter().map(|licence| format!("License-File: {}", licence.name)));

    format!("{}\n\n{DESCRIPTION}", fields.join("\n"))
}

fn wheel_metadata(tags: &[&str]) -> String {
    let mut text = "Wheel-Version: 1.0\nGenerator: denobridge-xtask\nRoot-Is-Purelib: false\n".to_owned();
    for tag in tags {
        text += &format!("Tag: py3-none-{tag}\n");
    }

    text
}

/// The file that lists the checksum and size of every other file.
fn record(name: &str, entries: &[Entry]) -> Result<Entry> {
    let mut text = String::new();
    for entry in entries {
        let bytes: Cow<'_, [u8]> = match &entry.content {
            Content::Bytes(bytes) => bytes.into(),
            Content::File(path) => fs::read(path).with_context(|| format!("failed to read {}", path.display()))?.into(),
        };

        let digest = URL_SAFE_NO_PAD.encode(Sha256::digest(&bytes));
        text += &format!("{},sha256={digest},{}\n", entry.name, bytes.len());
    }

    Ok(text_entry(name, &format!("{text}{name},,\n")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_prerelease_versions() {
        assert_eq!(python_version("1.2.3").unwrap(), "1.2.3");
        assert_eq!(python_version("1.2.3-beta.4").unwrap(), "1.2.3b4");
        assert_eq!(python_version("1.2.3-dev.0").unwrap(), "1.2.3.dev0");
        assert!(python_version("1.2.3-nightly").is_err());
    }
}
