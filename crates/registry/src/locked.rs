//! Verifies a provider that `terraform init` has installed against the dependency lock file.

use std::path::{Path, PathBuf};

use denobridge_process::user_file;

use crate::{PackageHash, Platform};

const LOCK_FILE: &str = ".terraform.lock.hcl";

/// Returns the folder of the locked version of the provider `address`.
///
/// # Errors
/// Fails if the provider is not locked or not installed, or if its files match none of the locked checksums.
pub fn verified_package(address: &str, root_module: &Path, data_dir: &Path) -> Result<PathBuf, String> {
    let unreadable = |reason: &dyn std::fmt::Display| format!("failed to read {LOCK_FILE}: {reason}");
    let text = user_file::read_text(root_module.join(LOCK_FILE)).map_err(|error| unreadable(&error))?;
    let body = hcl_edit::parser::parse_body(&text).map_err(|error| unreadable(&error))?;

    let block = body.get_blocks("provider").find(|block| block.has_exact_labels(&[address]));
    let value = |name| Some(&block?.body.get_attribute(name)?.value);
    let version = value("version").and_then(|version| version.as_str());
    let version = version.ok_or_else(|| format!("{LOCK_FILE} does not list {address}"))?;

    let dir = platform_dir(&data_dir.join("providers").join(address).join(version));
    let actual = PackageHash::of_folder(&dir).map_err(|error| error.to_string())?.to_string();

    // Like Terraform, accept any package if the lock file has no checksums.
    let hashes = value("hashes").and_then(|hashes| hashes.as_array()).filter(|hashes| !hashes.is_empty());
    if hashes.is_some_and(|hashes| !hashes.iter().any(|hash| hash.as_str() == Some(&actual))) {
        return Err(format!("the installed {address} matches no checksum in {LOCK_FILE}"));
    }
    Ok(dir)
}

/// Returns the package for this machine. `init` installs for the tool's architecture, which the machine may emulate.
fn platform_dir(version_dir: &Path) -> PathBuf {
    let platform = Platform::current().to_string();
    let native = version_dir.join(&platform);
    if native.exists() {
        return native;
    }

    let os = platform.split('_').next();
    let entries = std::fs::read_dir(version_dir).into_iter().flatten().flatten();
    let emulated = entries.filter(|entry| entry.file_name().to_string_lossy().split('_').next() == os);
    emulated.map(|entry| entry.path()).filter(|path| path.is_dir()).min().unwrap_or(native)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_package_of_an_emulated_architecture() {
        let root = tempfile::tempdir().unwrap();
        let native = Platform::current().to_string();
        let emulated = format!("{}_386", native.split('_').next().unwrap());

        for (installed, expected) in [("aix_ppc64", &native), (&emulated, &emulated), (&native, &native)] {
            std::fs::create_dir(root.path().join(installed)).unwrap();
            assert_eq!(platform_dir(root.path()), root.path().join(expected));
        }
    }

    #[test]
    fn rejects_a_changed_package() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        let dir = root.join("providers/a.test/b/c/1.0.0").join(Platform::current().to_string());
        std::fs::create_dir_all(&dir).unwrap();
        std::fs::write(dir.join("terraform-provider-c"), "original").unwrap();

        let hash = PackageHash::of_folder(&dir).unwrap();
        let lock = format!("provider \"a.test/b/c\" {{\nversion = \"1.0.0\"\nhashes = [\"{hash}\"]\n}}\n");
        std::fs::write(root.join(LOCK_FILE), lock).unwrap();
        assert_eq!(verified_package("a.test/b/c", root, root), Ok(dir.clone()));
        assert!(verified_package("a.test/b/d", root, root).unwrap_err().contains("does not list"));

        std::fs::write(dir.join("terraform-provider-c"), "changed").unwrap();
        assert!(verified_package("a.test/b/c", root, root).unwrap_err().contains("matches no checksum"));
    }
}
