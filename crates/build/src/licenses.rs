//! Collects the licenses of the software in a release.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

use denobridge_core::url::redact_url;
use denobridge_deno::release::BUNDLED_CACHE_DIR;
use denobridge_http::{Downloader, Limits, OriginTokens};
use denobridge_process::user_file;
use denobridge_script_package::staging::lock::{self, Lockfile};
use denobridge_script_package::staging::{StagingDir, copy_file, read_error, to_slash_path};
use reqwest::Url;
use serde_json::Value as Json;

use crate::error::{BuildError, failed_to};
use crate::standalone::NpmPackage;

/// The largest JSR file to download. The metadata of a large package has a few megabytes.
const MAX_DOWNLOAD_BYTES: u64 = 64 << 20;

/// The maximum time to wait for data from a registry.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// Adds the licenses of denobridge and of the package in `dir`.
pub(super) fn add_project_licenses(
    staging: &StagingDir,
    denobridge_licenses: &[(&str, &str)],
    dir: &Path,
) -> Result<(), BuildError> {
    for (name, text) in denobridge_licenses {
        staging.write(&format!("licenses/denobridge/{name}"), *text)?;
    }

    for entry in fs::read_dir(dir).map_err(read_error(dir))?.flatten() {
        if is_license_file(&entry.file_name().to_string_lossy()) && entry.path().is_file() {
            copy_file(&entry.path(), &staging.root.join("licenses/package").join(entry.file_name()))?;
        }
    }
    Ok(())
}

/// Adds the licenses of Deno and the JSR packages. Returns an index of the bundled software, except npm packages.
pub(super) async fn add_bundled_licenses(
    staging: &StagingDir,
    deno_version: &str,
    lock: &Lockfile,
    jsr: &Url,
) -> Result<String, BuildError> {
    staging.write("licenses/deno/LICENSE", include_str!("standalone/deno-license.txt"))?;

    let mut lines = vec![
        "This release includes the following third-party software. Paths are relative to the parent of this folder.\n"
            .to_owned(),
        format!("Deno {deno_version}: MIT; licenses/deno; https://github.com/denoland/deno/tree/v{deno_version}"),
    ];
    for id in lock.jsr.keys() {
        let license = add_jsr_licenses(staging, id, jsr).await?;
        lines.push(format!("jsr:{id}: {license}"));
    }
    for url in lock.remote.keys() {
        lines.push(format!("{}: see the notices in the module", redact_url(url)));
    }

    Ok(lines.join("\n") + "\n")
}

/// Returns the license index for one platform by appending its npm packages to the `common` index.
///
/// Each entry points to the package's bundled folder, which includes its license files.
pub(super) fn render_index(common: &str, packages: &[NpmPackage]) -> String {
    let mut index = common.to_owned();

    for NpmPackage { dir, manifest } in packages {
        let name = manifest["name"].as_str().unwrap_or_default();
        let version = manifest["version"].as_str().unwrap_or_default();
        let license = declared_license(manifest);
        index += &format!("npm:{name}@{version}: {license}; {BUNDLED_CACHE_DIR}/{}\n", to_slash_path(dir));
    }
    index
}

/// Downloads the license files of a JSR package, which Deno does not cache, and describes its license.
async fn add_jsr_licenses(staging: &StagingDir, id: &str, jsr: &Url) -> Result<String, BuildError> {
    #[derive(serde::Deserialize)]
    struct JsrMetadata {
        /// The package's files, by absolute path.
        manifest: BTreeMap<String, Json>,
    }

    let name = lock::package_name(id);
    let version = id[name.len()..].trim_start_matches('@');
    let task = format!("download the license of jsr:{id}");

    let client = Downloader::system().map_err(failed_to(&task))?;
    let fetch = async |suffix: &str| -> Result<Vec<u8>, BuildError> {
        let url = jsr.join(&format!("{name}/{version}{suffix}")).map_err(failed_to(&task))?;
        let limits = Limits {
            max_bytes: Some(MAX_DOWNLOAD_BYTES),
            timeout: Some(READ_TIMEOUT),
            retries: 3,
            first_delay: Duration::from_millis(250),
            ..Limits::default()
        };
        let document = client.read(&url, &OriginTokens::default(), limits).await.map_err(failed_to(&task))?;
        Ok(document.body)
    };

    let metadata = fetch("_meta.json").await?;
    let JsrMetadata { manifest } = serde_json::from_slice(&metadata).map_err(failed_to(&task))?;

    let mut has_license_file = false;
    for path in manifest.keys().filter(|path| path.strip_prefix('/').is_some_and(is_license_file)) {
        staging.write(&format!("licenses/jsr/{id}{path}"), fetch(path).await?)?;
        has_license_file = true;
    }
    if has_license_file {
        return Ok(format!("licenses/jsr/{id}"));
    }

    // JSR accepts a `license` field in place of a license file.
    let config_path = ["/jsr.json", "/deno.json", "/deno.jsonc"].into_iter().find(|path| manifest.contains_key(*path));
    let mut config = Json::Null;
    if let Some(path) = config_path {
        let bytes = fetch(path).await?;
        let text = String::from_utf8_lossy(&bytes);
        config = serde_json::from_str(&user_file::standard_json(&text)).unwrap_or_default();
    }
    Ok(format!("{}; see the notices in its modules", declared_license(&config)))
}

fn declared_license(manifest: &Json) -> &str {
    let license = &manifest["license"];
    license.as_str().or(license["type"].as_str()).unwrap_or("no license declared")
}

/// Returns `true` if a file name is that of a license or notice, such as `LICENSE-MIT` or `Notice.md`, and not of a
/// script.
fn is_license_file(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let stem = name.strip_suffix(".md").or(name.strip_suffix(".txt")).unwrap_or(&name);

    let is_plain = stem.chars().all(|character| character.is_ascii_alphanumeric() || "-_.".contains(character));
    // A numeric suffix is part of a version, as in `LICENSE-APACHE-2.0`.
    let has_extension = stem.rsplit_once('.').is_some_and(|(_, suffix)| suffix.parse::<u8>().is_err());
    let kind = stem.split(['-', '_']).next().unwrap_or(stem);

    is_plain && !has_extension && ["license", "licence", "unlicense", "copying", "notice"].contains(&kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_license_file_names() {
        for name in ["LICENSE", "Licence.md", "LICENSE-APACHE-2.0", "NOTICE.txt"] {
            assert!(is_license_file(name), "{name}");
        }
        for name in ["license.ts", "license-key.json", "licenses", "LICENSE-/../../x", "README.md"] {
            assert!(!is_license_file(name), "{name}");
        }
    }
}
