//! Publishes the npm packages. npm uses trusted publishing in GitHub Actions, and the user's login elsewhere.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use sha2::{Digest as _, Sha512};

use super::uploads::{self, Published, Upload};
use super::{DIST_DIR, is_prerelease};
use crate::dist::{VERSION, npm};
use crate::process;

const CONFLICT_HINT: &str = "npm never replaces a package, so release a new version";

/// Publishes the packages that the registry lacks. The umbrella package comes last, so its dependencies always exist.
pub(super) fn publish() -> Result<()> {
    let packages: Vec<Upload> = npm::registry_packages().into_iter().map(describe).collect::<Result<_>>()?;

    let mut published = Published::new();
    for package in &packages {
        if let Some(integrity) = published_integrity(&package.name)? {
            published.insert(package.name.clone(), integrity);
        }
    }

    let tag = if is_prerelease() { "next" } else { "latest" };
    for package in uploads::remaining(packages, &published, CONFLICT_HINT)? {
        // npm would read a relative path as the name of a GitHub repository.
        let file = std::path::absolute(&package.file)?;

        process::run(Command::new("npm").arg("publish").arg(file).args(["--access", "public", "--tag", tag]))
            .with_context(|| format!("failed to publish {}", package.name))?;
    }

    Ok(())
}

fn describe(name: String) -> Result<Upload> {
    let file = Path::new(DIST_DIR).join(npm::REGISTRY_DIR).join(npm::file_name(&name, VERSION));
    let checksum = Sha512::digest(uploads::read(&file)?);

    Ok(Upload { name, digest: format!("sha512-{}", STANDARD.encode(checksum)), file })
}

/// Returns the checksum of this version of a package, if the registry has that version.
fn published_integrity(name: &str) -> Result<Option<String>> {
    let mut view = Command::new("npm");
    view.args(["view", &format!("{name}@{VERSION}"), "dist.integrity", "--json"]).stderr(Stdio::piped());

    let output = process::capture(&mut view)?;
    let response: Value = serde_json::from_str(&output.stdout).unwrap_or_default();

    match parse_integrity(&response) {
        Some(integrity) => Ok(Some(integrity.to_owned())),
        None if response["error"]["code"] == "E404" => Ok(None),
        None => bail!("failed to read the checksum of {name} from the registry: {}", output.format_report()),
    }
}

/// Reads the output of `npm view --json`, which is an array since npm 12.
fn parse_integrity(response: &Value) -> Option<&str> {
    response.get(0).unwrap_or(response).as_str()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn reads_integrity_from_npm_11_and_12() {
        assert_eq!(parse_integrity(&json!("sha512-a")), Some("sha512-a"));
        assert_eq!(parse_integrity(&json!(["sha512-a"])), Some("sha512-a"));
        assert_eq!(parse_integrity(&json!({ "error": { "code": "E404" } })), None);
    }
}
