//! Writes the archives, manifest and checksums that the Terraform registries and Pulumi expect.
//!
//! This crate is internal: its API can change in any release.
//!
//! Both `denobridge build` and `cargo xtask dist` use [`Packager`]. This crate depends on no other workspace crate, so
//! that xtask builds without the product.

mod archive;
mod header;
mod platform;
mod target;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use sha2::{Digest as _, Sha256};

pub use archive::{Content, Entry};
pub use archive::{write_tar_gz, write_zip};
pub use header::ExecutableHeader;
pub use platform::Platform;
pub use target::Target;

/// The default registry host of Terraform.
pub const TERRAFORM_REGISTRY: &str = "registry.terraform.io";

/// The default registry host of OpenTofu.
pub const OPENTOFU_REGISTRY: &str = "registry.opentofu.org";

/// The notice to print after packaging without a signing command.
pub const UNSIGNED_NOTICE: &str =
    "not signed: the Terraform Registry requires a signature of SHA256SUMS; pass --sign to create one";

/// The plugin protocol version declared in the registry manifest.
const TERRAFORM_PROTOCOL_VERSION: &str = "6.0";

/// An error while writing a release.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The output folder already contains files.
    #[error("the output folder {} is not empty\nhint: remove it, or choose another folder with --out", .0.display())]
    NotEmpty(PathBuf),
    /// A file could not be written.
    #[error("failed to write {path}: {1}", path = .0.display())]
    Write(PathBuf, io::Error),
    /// The signing command failed or wrote no signature.
    #[error("failed to sign the checksums with `{0}`: {1}")]
    Sign(String, String),
}

/// Fails if the output folder contains anything.
pub fn require_empty(dir: &Path) -> Result<(), Error> {
    let has_entries = fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_some());
    if has_entries { Err(Error::NotEmpty(dir.to_owned())) } else { Ok(()) }
}

/// A callback that returns the additional files for one platform's archive.
pub type PlatformFiles<'a> = dyn Fn(&Target) -> Vec<Entry> + 'a;

/// The contents of a release. Methods that write files return their paths in order.
pub struct Packager<'a> {
    /// The provider name, such as `infra`.
    pub name: &'a str,
    /// The version, without a `v` prefix.
    pub version: &'a str,
    /// The executable for each platform.
    pub targets: &'a [Target],
    /// Files to add to every archive, after the executable.
    pub files: &'a [Entry],
}

impl Packager<'_> {
    /// Writes a zip for each platform, the registry manifest and their checksums. `extra` adds files to a zip.
    ///
    /// The `sign` command receives the checksum file as its last argument and must write `FILE.sig`.
    /// Quotes in the command group words into one argument.
    pub fn terraform(&self, dir: &Path, sign: Option<&str>, extra: &PlatformFiles<'_>) -> Result<Vec<PathBuf>, Error> {
        let signer = sign.map(SignCommand::parse).transpose()?;
        let Self { name, version, .. } = self;
        let release_file = |suffix: &str| dir.join(format!("terraform-provider-{name}_{version}_{suffix}"));

        let mut files = Vec::new();
        for target in self.targets {
            let file = release_file(&format!("{}_{}.zip", target.system, target.architecture));
            let entries = self.archive_entries(target, &format!("terraform-provider-{name}_v{version}"), extra);
            archive::write_zip(&file, &entries).map_err(writing(&file))?;
            files.push(file);
        }

        let manifest =
            serde_json::json!({ "version": 1, "metadata": { "protocol_versions": [TERRAFORM_PROTOCOL_VERSION] } });
        files.push(write(release_file("manifest.json"), &format!("{manifest:#}\n"))?);

        let checksums = write_checksums(release_file("SHA256SUMS"), &files)?;
        files.push(checksums.clone());

        if let Some(signer) = signer {
            files.push(signer.sign(&checksums)?);
        }
        Ok(files)
    }

    /// Writes a plugin tarball for each platform, the package schema if given, and their checksums. `extra` adds files
    /// to a tarball.
    pub fn pulumi(
        &self,
        dir: &Path,
        schema: Option<&serde_json::Value>,
        extra: &PlatformFiles<'_>,
    ) -> Result<Vec<PathBuf>, Error> {
        let mut files = self.write_tarballs(dir, &format!("pulumi-resource-{}", self.name), extra)?;
        if let Some(schema) = schema {
            files.push(write(dir.join("schema.json"), &format!("{schema:#}\n"))?);
        }

        files.push(write_checksums(dir.join("SHA256SUMS"), &files)?);
        Ok(files)
    }

    /// Writes a tarball for each platform with the executable under its plain name, and their checksums.
    pub fn cli(&self, dir: &Path) -> Result<Vec<PathBuf>, Error> {
        let mut files = self.write_tarballs(dir, self.name, &|_| Vec::new())?;
        files.push(write_checksums(dir.join("SHA256SUMS"), &files)?);
        Ok(files)
    }

    fn write_tarballs(&self, dir: &Path, program: &str, extra: &PlatformFiles<'_>) -> Result<Vec<PathBuf>, Error> {
        let mut files = Vec::new();

        for target in self.targets {
            let Target { system, architecture, .. } = target;
            let file = dir.join(format!("{program}-v{}-{system}-{architecture}.tar.gz", self.version));
            let entries = self.archive_entries(target, program, extra);
            archive::write_tar_gz(&file, &entries).map_err(writing(&file))?;
            files.push(file);
        }

        Ok(files)
    }

    fn archive_entries(&self, target: &Target, program: &str, extra: &PlatformFiles<'_>) -> Vec<Entry> {
        let name = if target.system == "windows" { format!("{program}.exe") } else { program.to_owned() };
        let executable = Entry { name, content: Content::File(target.program.clone()), is_program: true };

        let mut entries = vec![executable];
        entries.extend_from_slice(self.files);
        entries.extend(extra(target));
        entries
    }
}

/// Converts an I/O error to [`Error::Write`] for `path`.
pub fn writing(path: &Path) -> impl FnOnce(io::Error) -> Error {
    move |error| Error::Write(path.to_owned(), error)
}

fn write(file: PathBuf, text: &str) -> Result<PathBuf, Error> {
    fs::write(&file, text).map_err(writing(&file))?;
    Ok(file)
}

/// Writes the checksums of `files` in the format of `sha256sum`.
fn write_checksums(output: PathBuf, files: &[PathBuf]) -> Result<PathBuf, Error> {
    let mut text = String::new();
    for file in files {
        let content = fs::read(file).map_err(writing(file))?;
        let digest = hex::encode(Sha256::digest(content));
        let name = file.file_name().unwrap_or_default().display();
        text += &format!("{digest}  {name}\n");
    }

    write(output, &text)
}

/// A signing command.
struct SignCommand<'a> {
    command: &'a str,
    program: String,
    arguments: Vec<String>,
}

impl<'a> SignCommand<'a> {
    fn parse(command: &'a str) -> Result<Self, Error> {
        let invalid = |reason: String| Error::Sign(command.to_owned(), reason);

        let words = shlex::split(command).ok_or_else(|| invalid("a quote is not closed".to_owned()))?;
        let mut words = words.into_iter();
        let program = words.next().ok_or_else(|| invalid("the command is empty".to_owned()))?;
        Ok(Self { command, program, arguments: words.collect() })
    }

    fn sign(&self, checksums: &Path) -> Result<PathBuf, Error> {
        let failed = |reason: String| Error::Sign(self.command.to_owned(), reason);

        let program = PathBuf::from(&self.program);
        // Resolve the program first, because `Command` only searches for `.exe` files on Windows.
        #[cfg(windows)]
        let program = which::which(&program).unwrap_or(program);

        let status = Command::new(program)
            .args(&self.arguments)
            .arg(checksums)
            .status()
            .map_err(|error| failed(format!("failed to run {}: {error}", self.program)))?;
        if !status.success() {
            return Err(failed(status.to_string()));
        }

        let signature = PathBuf::from(format!("{}.sig", checksums.display()));
        if !signature.is_file() {
            return Err(failed(format!("the command did not create {}", signature.display())));
        }
        Ok(signature)
    }
}
