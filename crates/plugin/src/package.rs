//! The `package` command, which writes the same layout as `denobridge build`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use denobridge_archive::{Content, Entry, Packager, Target, UNSIGNED_NOTICE, require_empty, writing};
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::schema_of;
use denobridge_core::{Call, Provider};
use denobridge_framework::ProviderBuilder;
use denobridge_framework::documentation::{self, Documentation, Sources};
use denobridge_process::files::copy_atomically;

use crate::{Plugin, name_from_address};

/// Arguments of the `package` command.
#[derive(Args)]
pub(crate) struct PackageArgs {
    /// The output folder. Must be empty or not exist.
    #[arg(long, value_name = "FOLDER", default_value = "dist")]
    out: PathBuf,
    /// Package this build of the provider for a Go-style platform, such as linux_arm64=PATH. May be repeated. Defaults
    /// to the running executable.
    #[arg(long, value_name = "PLATFORM=PATH")]
    binary: Vec<Target>,
    /// The folder with the licence files, and with `examples` and `templates` for the documentation.
    #[arg(long, value_name = "FOLDER", default_value = ".")]
    root: PathBuf,
    /// Also add the provider to this filesystem mirror, for Terraform and OpenTofu.
    #[arg(long, value_name = "FOLDER")]
    mirror: Option<PathBuf>,
    /// Sign the checksums with this command. It receives the checksum file as its last argument and must write a
    /// detached signature to FILE.sig. Quote arguments as in a POSIX shell.
    #[arg(long, value_name = "COMMAND")]
    sign: Option<String>,
}

/// Writes the release, and returns a report that lists its files.
pub(crate) async fn run(plugin: &Plugin, provider: ProviderBuilder, arguments: &PackageArgs) -> Result<String> {
    require_empty(&arguments.out)?;

    let provider = Arc::new(plugin.build(provider)?);
    let files = write_release(plugin, provider, arguments).await.inspect_err(|_| {
        // Remove the partial release so that it cannot be published by mistake. Cleanup errors are ignored in favour of
        // the original error.
        for dir in ["terraform", "pulumi", "docs"] {
            let _ = std::fs::remove_dir_all(arguments.out.join(dir));
        }
    })?;

    let mut lines: Vec<String> = files.iter().map(|file| file.display().to_string()).collect();
    if arguments.sign.is_none() {
        lines.push(UNSIGNED_NOTICE.to_owned());
    }
    Ok(lines.join("\n") + "\n")
}

async fn write_release(plugin: &Plugin, provider: Arc<dyn Provider>, arguments: &PackageArgs) -> Result<Vec<PathBuf>> {
    let PackageArgs { out, binary, root, mirror, sign } = arguments;
    let name = name_from_address(&plugin.address);
    let addresses = qualified_addresses(&plugin.address)?;
    ensure!(
        plugin.version != "0.0.0",
        Hinted::new("Terraform never installs version 0.0.0").or_hint("set the version in Cargo.toml").to_string()
    );

    // Validate the schemas, documentation and executables before writing any file.
    let package = plugin.pulumi.clone().source(Arc::clone(&provider)).package(&Call::new()).await?.package;
    let schema = schema_of(&Call::new(), &*provider).await.map_err(|reason| anyhow!(reason))?;
    let docs = Documentation::new(name, schema).with_sources(Sources::read(root)?).generate();
    ensure!(docs.problems.is_empty(), documentation::Error::Problems { problems: docs.problems });

    let executable = std::env::current_exe().context("failed to locate the provider's executable")?;
    let targets = if binary.is_empty() { &[Target::for_current_platform(executable)][..] } else { binary };
    for target in targets {
        target.verify_platform()?;
    }

    let packager = Packager { name, version: &plugin.version, targets, files: &license_entries(root)? };
    let mut files = packager.terraform(&out.join("terraform"), sign.as_deref(), &|_| Vec::new())?;
    let archives: Vec<PathBuf> =
        files.iter().filter(|file| file.extension() == Some("zip".as_ref())).cloned().collect();
    files.extend(packager.pulumi(&out.join("pulumi"), Some(&package.schema.to_value()), &|_| Vec::new())?);

    documentation::write(out, &docs.pages)?;
    files.push(out.join("docs"));

    // Copy the Terraform archives to the mirror. An address without a hostname gets a copy for each default registry.
    let Some(mirror) = mirror else { return Ok(files) };
    for address in &addresses {
        let dir = mirror.join(address);
        std::fs::create_dir_all(&dir).map_err(writing(&dir))?;

        for archive in &archives {
            let copy = dir.join(archive.file_name().unwrap_or_default());
            copy_atomically(archive, &copy).map_err(writing(&copy))?;
            files.push(copy);
        }
    }
    Ok(files)
}

/// Returns the fully qualified forms of `address`. An address without a hostname yields one for each default registry.
fn qualified_addresses(address: &str) -> Result<Vec<String>> {
    let parts: Vec<&str> = address.split('/').collect();
    let is_valid = matches!(parts.len(), 2 | 3) && !parts.iter().any(|part| matches!(*part, "" | "." | ".."));
    ensure!(is_valid, "invalid provider address {address:?}: expected [HOSTNAME/]NAMESPACE/NAME");

    let has_hostname = parts.len() == 3;
    if has_hostname {
        return Ok(vec![address.to_owned()]);
    }
    Ok(vec![format!("registry.terraform.io/{address}"), format!("registry.opentofu.org/{address}")])
}

fn license_entries(root: &Path) -> Result<Vec<Entry>> {
    let files = std::fs::read_dir(root)
        .and_then(Iterator::collect::<Result<Vec<_>, _>>)
        .with_context(|| format!("failed to read {}", root.display()))?;

    let mut entries = Vec::new();
    for file in files {
        let name = file.file_name().to_string_lossy().into_owned();
        let is_license = ["LICENSE", "LICENCE", "NOTICE"].iter().any(|prefix| name.starts_with(prefix));
        if is_license && file.path().is_file() {
            entries.push(Entry { name, content: Content::File(file.path()), is_program: false });
        }
    }

    entries.sort_by(|left, right| left.name.cmp(&right.name));
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn package(plugin: Plugin, root: &Path, sign: Option<&str>) -> Result<String> {
        std::fs::write(root.join("program"), "#!/bin/sh").unwrap();
        let binary = vec![format!("linux_arm64={}", root.join("program").display()).parse().unwrap()];
        let (out, mirror, sign) = (root.join("dist"), Some(root.join("mirror")), sign.map(str::to_owned));
        run(&plugin, ProviderBuilder::new("demo"), &PackageArgs { out, binary, root: root.into(), mirror, sign }).await
    }

    #[tokio::test]
    async fn rejects_executable_for_other_platform() {
        let root = tempfile::tempdir().unwrap();
        let binary = vec![format!("linux_386={}", std::env::current_exe().unwrap().display()).parse().unwrap()];
        let out = root.path().join("dist");
        let arguments = PackageArgs { out, binary, root: root.path().into(), mirror: None, sign: None };

        let error =
            run(&Plugin::new("acme/demo", "1.0.0"), ProviderBuilder::new("demo"), &arguments).await.unwrap_err();
        assert!(error.to_string().ends_with("not for linux_386"), "{error}");
    }

    #[tokio::test]
    async fn failure_leaves_no_partial_release() {
        let root = tempfile::tempdir().unwrap();
        for (address, version, sign, expected) in [
            ("demo", "1.0.0", None, "invalid provider address"),
            ("acme/demo", "v1", None, "v1"),
            ("acme/demo", "1.0.0", Some("no-such-signer"), "failed to sign"),
        ] {
            let error = package(Plugin::new(address, version), root.path(), sign).await.unwrap_err();
            assert!(error.to_string().contains(expected), "{error}");
            assert!(require_empty(&root.path().join("dist")).is_ok() && !root.path().join("mirror").exists());
        }
        let report = package(Plugin::new("acme/demo", "1.0.0"), root.path(), None).await.unwrap();
        assert!(report.contains("registry.opentofu.org") && report.contains(UNSIGNED_NOTICE), "{report}");
    }
}
