//! Builds, packages and signs the files of a release.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use denobridge_archive::{Platform, Target};

use super::uploads::{self, Upload};
use super::{BINARIES_DIR, DIST_DIR, workflow_variable};
use crate::dist::{self, Executables};
use crate::process;
use crate::project::Project;

/// The name of the checksum file. Terraform's files have their own.
const CHECKSUMS: &str = "SHA256SUMS";

/// The folder and file name suffix of each kind of download that [`CHECKSUMS`] lists.
const DOWNLOADS: [(&str, &str); 4] = [("cli", ".tar.gz"), ("pulumi", ".tar.gz"), ("pypi", ".whl"), ("npm", ".tgz")];

/// Stores this platform's executable for [`package`], and packages it for the smoke suite.
pub(super) fn build(project: &Project, prebuilt: Option<&Path>) -> Result<()> {
    let platform = Platform::current().context("this machine is not a release platform")?;
    let download_url = format!("github://api.github.com/{}", workflow_variable("GITHUB_REPOSITORY")?);

    let executables = match prebuilt {
        Some(program) => Executables::prebuilt(vec![platform.target(program.to_owned())]),
        None => Executables::native(download_url),
    };
    let built = executables.collect(project)?.pop().context("the build produced no executable")?;

    let stored = stored_executable(platform);
    fs::create_dir_all(stored.program.with_file_name(""))?;
    fs::copy(&built.program, &stored.program)
        .with_context(|| format!("failed to write {}", stored.program.display()))?;

    dist::run(project, &dist_options(vec![stored])?)
}

/// Packages the stored executables of all platforms, and writes the checksums and the signature.
pub(super) fn package(project: &Project) -> Result<()> {
    let keyring = tempfile::tempdir().context("failed to create a temporary folder")?;
    import_signing_key(keyring.path())?;

    let targets = Platform::ALL.map(stored_executable);
    #[cfg(unix)]
    for target in &targets {
        restore_permissions(&target.program)?;
    }

    let home = process::shell_quote(&keyring.path().to_string_lossy());
    let options = dist::Options {
        sign: Some(format!("gpg --homedir {home} --batch --detach-sign")),
        npm_umbrella: true,
        ..dist_options(targets.into())?
    };

    dist::run(project, &options)?;
    write_checksums()
}

/// The files to attach to the GitHub release.
pub(super) fn assets() -> Result<Vec<PathBuf>> {
    let mut files = list("terraform", "")?;
    files.extend(downloads()?);
    files.push(Path::new(DIST_DIR).join(CHECKSUMS));

    Ok(files)
}

/// The files directly in one folder of the release whose names end with `suffix`, sorted.
pub(super) fn list(folder: &str, suffix: &str) -> Result<Vec<PathBuf>> {
    let dir = Path::new(DIST_DIR).join(folder);

    let mut files = Vec::new();
    for entry in fs::read_dir(&dir).with_context(|| format!("failed to read {}", dir.display()))? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().ends_with(suffix) {
            files.push(entry.path());
        }
    }

    ensure!(!files.is_empty(), "{} has no files to publish", dir.display());

    files.sort();
    Ok(files)
}

fn stored_executable(platform: Platform) -> Target {
    let dir = Path::new(BINARIES_DIR).join(platform.to_string());

    platform.target(dir.join(platform.executable_name("denobridge")))
}

fn dist_options(targets: Vec<Target>) -> Result<dist::Options> {
    let server = workflow_variable("GITHUB_SERVER_URL")?;
    let repository = workflow_variable("GITHUB_REPOSITORY")?;

    Ok(dist::Options {
        executables: Executables::prebuilt(targets),
        repository: Some(format!("{server}/{repository}")),
        ..dist::Options::unsigned(Path::new(DIST_DIR))
    })
}

/// Workflow artifacts lose their permissions, and `dist` runs the native executable.
#[cfg(unix)]
fn restore_permissions(program: &Path) -> Result<()> {
    use std::os::unix::fs::PermissionsExt as _;

    fs::set_permissions(program, fs::Permissions::from_mode(0o755))
        .with_context(|| format!("failed to make {} executable", program.display()))
}

fn import_signing_key(keyring: &Path) -> Result<()> {
    let key = keyring.join("key.asc");
    fs::write(&key, workflow_variable("GPG_PRIVATE_KEY")?)?;

    let mut gpg = Command::new("gpg");
    gpg.arg("--homedir").arg(keyring).args(["--batch", "--import"]).arg(key);

    process::capture(&mut gpg)?.into_stdout().map(drop).context("failed to import GPG_PRIVATE_KEY")
}

fn downloads() -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for (folder, suffix) in DOWNLOADS {
        files.extend(list(folder, suffix)?);
    }

    Ok(files)
}

fn write_checksums() -> Result<()> {
    let mut text = String::new();
    for Upload { name, digest, .. } in uploads::by_file_name(downloads()?)? {
        text += &format!("{digest}  {name}\n");
    }

    let file = Path::new(DIST_DIR).join(CHECKSUMS);
    fs::write(&file, text).with_context(|| format!("failed to write {}", file.display()))
}
