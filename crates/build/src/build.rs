//! The steps of a build.

use std::path::PathBuf;

use denobridge_archive::{Content, Entry, Packager, Target, require_empty};
use denobridge_core::Call;
use denobridge_framework::documentation;
use denobridge_process::files::without_dots;
use denobridge_script_package::staging::{self, StagingDir};
use denobridge_script_package::{Collector, CollectorOptions, Release, ScriptPackage, folder};
use denobridge_script_provider::package::pages;

use crate::error::{BuildError, failed_to};
use crate::executables::{ExecutableOptions, verify_executables};
use crate::mirror::{
    SourceAddress, copy_archives, dev_paths, ensure_no_conflicts, installable_version, previous_release,
};
use crate::package::{PackageOptions, load_package, load_schema};
use crate::standalone::StandaloneBundle;
use crate::{WarningHandler, entries, licenses};

/// The settings of a build.
#[derive(Debug)]
pub struct BuildOptions {
    /// The package to build.
    pub package: PackageOptions,
    /// The output folder, which must be empty or not exist.
    pub out: PathBuf,
    /// The platforms and their denobridge executables.
    pub executables: ExecutableOptions,
    /// Whether to include Deno and all dependencies.
    pub standalone: bool,
    /// Deno executables for a standalone release.
    pub deno_binaries: Vec<Target>,
    /// A filesystem mirror that also receives the provider.
    pub mirror: Option<PathBuf>,
    /// Whether to also build the Pulumi plugin.
    pub pulumi: bool,
    /// The URL from which Pulumi downloads the plugin.
    pub download_url: Option<String>,
    /// The command that signs the checksums.
    pub sign: Option<String>,
    /// The names and texts of denobridge's license files. They are outside this crate, so it cannot embed them.
    pub licenses: &'static [(&'static str, &'static str)],
}

/// The result of a successful build.
pub struct BuildOutput {
    /// The package that was built.
    pub package: ScriptPackage,
    /// The generated files, followed by the documentation folder.
    pub paths: Vec<PathBuf>,
}

/// Builds a release.
///
/// Removes the partial output of a failed build, which could be published by mistake and would block the next build.
pub async fn build(call: &Call, options: &BuildOptions, warn: WarningHandler) -> Result<BuildOutput, BuildError> {
    require_empty(&options.out)?;

    // Note which folders this build will create, so that a failure removes only those.
    let out = without_dots(&std::path::absolute(&options.out).map_err(failed_to("resolve --out"))?);
    let mut new_dirs = Vec::from(["terraform", "docs", "pulumi"].map(|dir| out.join(dir)));
    new_dirs.retain(|dir| !dir.exists());

    let result = write_release(call, options, warn).await;
    if result.is_err() {
        for dir in new_dirs {
            // Ignore cleanup errors, so that the build error is reported.
            let _ = std::fs::remove_dir_all(dir);
        }
    }

    result
}

async fn write_release(call: &Call, options: &BuildOptions, warn: WarningHandler) -> Result<BuildOutput, BuildError> {
    let collector_options = CollectorOptions::from_environment()?;
    let opened = load_package(call, &options.package, Collector::new(collector_options.clone()), warn).await?;
    let schema = load_schema(call, &opened).await?;

    let name = &opened.package.name;
    let version = installable_version(&opened.package.version);
    let address = SourceAddress::parse(options.package.address.as_deref(), name)?;
    let mirrors = options.mirror.as_deref().map(|mirror| address.mirror_dirs(mirror)).unwrap_or_default();
    // If `denobridge dev` has installed the same version, Terraform could select either one.
    ensure_no_conflicts(mirrors.iter().flat_map(|dir| dev_paths(dir, name, version)))?;

    verify_executables("deno-binary", &options.deno_binaries, warn)?;
    let scratch = tempfile::tempdir().map_err(failed_to("create a temporary folder"))?;
    let targets = options.executables.resolve(scratch.path(), warn).await?;

    // Stage the release in a temporary folder, and check that its scripts load before writing any archive.
    let deno = collector_options.deno.locate().await?;
    let package_dir = folder::root(&options.package.path);
    let mut staging = StagingDir::create(&opened.package, &package_dir, &deno).await?;
    staging.report_npm_differences(call);
    staging.add_data_files(call, &options.package.path)?;
    licenses::add_project_licenses(&staging, options.licenses, &package_dir)?;

    let bundle = if options.standalone {
        Some(StandaloneBundle::create(&staging, &targets, &options.deno_binaries).await?)
    } else {
        staging.make_lockfile_portable()?;
        None
    };
    staging.freeze_lockfile()?;
    staging::ensure_scripts_load(&staging, collector_options).await?;

    let mut release = Release::new(address.qualified(), opened.manifest.clone(), staging.package.clone());
    release.download_url.clone_from(&options.download_url);
    if let Some(previous) = previous_release(&mirrors, name, version) {
        // Keep placeholders for the resources that this release removes, since a state may still contain them.
        release.record_removed(previous);
    }

    // Serializing strings and string maps cannot fail.
    let sidecar = Content::Bytes(serde_json::to_vec_pretty(&release).unwrap_or_default());
    let mut entries = vec![Entry { name: Release::file_name(name), content: sidecar, is_program: false }];
    entries.extend(entries::shared_entries(&staging)?);

    // A standalone release adds Deno and the dependencies for each platform to the shared files.
    let platform_files = |target: &Target| bundle.as_ref().map(|bundle| bundle.entries(target)).unwrap_or_default();
    let packager = Packager { name, version, targets: &targets, files: &entries };
    let terraform_files =
        packager.terraform(&options.out.join("terraform"), options.sign.as_deref(), &platform_files)?;
    let mut created = terraform_files.clone();

    let pages = pages::generate(&opened.package, &schema)?;
    documentation::write(&options.out, &pages)?;

    if options.pulumi {
        let package = release.pulumi_package(&schema).map_err(BuildError::Pulumi)?;
        // Use the package's real version, because Pulumi, unlike Terraform, can install version 0.0.0.
        let packager = Packager { version: &opened.package.version, ..packager };
        let schema = package.schema.to_value();
        created.extend(packager.pulumi(&options.out.join("pulumi"), Some(&schema), &platform_files)?);
    }

    for mirror in &mirrors {
        created.extend(copy_archives(&terraform_files, mirror)?);
    }

    created.push(options.out.join("docs"));
    Ok(BuildOutput { package: opened.package, paths: created })
}
