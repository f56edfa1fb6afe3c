//! `denobridge build`: a package of scripts as a provider of its own, in the layout that each registry wants.
//!
//! | folder | for | files |
//! |---|---|---|
//! | `terraform` | the registries of Terraform and OpenTofu, by way of a release | a zip for each platform, the manifest, `SHA256SUMS` and its signature |
//! | `docs` | the same registries | a page for each component |
//! | `pulumi` | Pulumi's plugin downloads, with `--pulumi` | a tar.gz for each platform, the package's schema, and their sums |
//!
//! The scripts are asked here what they are, so that nobody has to ask them when the provider starts.

mod archive;
pub(super) mod dev;
mod layout;
mod mirror;
mod modules;
mod target;

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_core::Call;
use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::schema::ProviderSchema;
use denobridge_framework::documentation::{self, Documentation};
use thiserror::Error;

use self::layout::Layout;
use self::mirror::{Address, installable_version, previous_release, reject_conflicts};
use self::modules::{Files, ModulesError};
use self::target::Target;
use super::tell;
use crate::typed::folder::{self, FolderError, Opened, Wishes};
use crate::typed::{self, CollectError, Collector, CollectorOptions, Release, TypedError};
use denobridge_core::provider::schema_of;
use denobridge_deno::FindError;
use denobridge_scripts::scripted::{Runtime, ScriptedOptions};

/// Arguments shared by `denobridge build` and `denobridge dev`.
#[derive(Debug, Args)]
struct PackageArguments {
    /// The package: a folder of scripts, or one script.
    #[arg(value_name = "PATH")]
    path: PathBuf,
    /// Override the version in denobridge.json.
    #[arg(long, value_name = "VERSION")]
    version: Option<String>,
    /// The provider's source address: [HOSTNAME/]NAMESPACE/NAME. Defaults to local/NAME.
    #[arg(long, value_name = "ADDRESS")]
    address: Option<String>,
    /// Request a permission in addition to those in denobridge.json. May be repeated.
    #[arg(long, value_name = "PERMISSION")]
    allow: Vec<String>,
}

/// Arguments of `denobridge build`.
#[derive(Debug, Args)]
pub struct Arguments {
    #[command(flatten)]
    package: PackageArguments,
    /// Where to put it; must not be there, or be empty.
    #[arg(long, value_name = "FOLDER", default_value = "dist")]
    out: PathBuf,
    /// This program for another platform, by Go's names: linux_arm64=PATH. May be repeated. Without it, this one for this machine.
    #[arg(long, value_name = "PLATFORM=PATH")]
    binary: Vec<Target>,
    /// Also add the provider to this filesystem mirror, for Terraform and OpenTofu.
    #[arg(long, value_name = "FOLDER")]
    mirror: Option<PathBuf>,
    /// Make the plugin for Pulumi too.
    #[arg(long)]
    pulumi: bool,
    /// Where Pulumi downloads the plugin from, such as github://api.github.com/OWNER/REPOSITORY.
    #[arg(long, value_name = "URL", requires = "pulumi")]
    download_url: Option<String>,
    /// Signs the sums: a command that gets their file as its last word and leaves a detached signature beside it, as FILE.sig.
    #[arg(long, value_name = "COMMAND")]
    sign: Option<String>,
}

/// Why nothing was built.
#[derive(Debug, Error)]
enum BuildError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Collect(#[from] CollectError),
    #[error(transparent)]
    Typed(#[from] TypedError),
    #[error(transparent)]
    Modules(#[from] ModulesError),
    #[error("{0}")]
    Deno(#[from] FindError),
    #[error("--{option} is {given:?}: {problem}")]
    Argument { option: &'static str, given: String, problem: String },
    #[error("{} is not empty: name another folder with --out, or remove it", .0.display())]
    NotEmpty(PathBuf),
    #[error("the package cannot be one of Pulumi: {0}")]
    Pulumi(String),
    #[error("a mirror cannot hold a release and live scripts with the same version\nhint: pass another --version, or remove {}", .0.join(" and "))]
    MirrorConflict(Vec<String>),
    #[error("the provider does not tell its schema: {0}")]
    Schema(String),
    #[error("the documentation cannot be written: {0}")]
    Documentation(#[from] documentation::Error),
    #[error("{} cannot be written: {reason}", path.display())]
    Write { path: PathBuf, reason: std::io::Error },
    #[error("cannot find this program's own file: {0}")]
    Ourselves(std::io::Error),
    #[error("the sums could not be signed: {0}")]
    Sign(String),
}

/// Builds, and says what was made.
pub async fn run(arguments: Arguments) -> ExitCode {
    tell(build(arguments).await)
}

async fn build(arguments: Arguments) -> Result<String, BuildError> {
    if std::fs::read_dir(&arguments.out).is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(BuildError::NotEmpty(arguments.out));
    }
    let call = Call::new().with_log(Arc::new(Console));
    let options = CollectorOptions::from_environment()?;
    let opened = open(&call, &arguments.package, Collector::new(options.clone())).await?;
    let schema = schema(&call, &opened).await?;
    let deno = options.deno.locate().await?;
    let files = Files::of(&opened.package, &folder::root(&arguments.package.path), &deno).await?;
    let (name, version) = (&opened.package.name, installable_version(&opened.package.version));
    let address = Address::parse(arguments.package.address.as_deref(), name)?;
    let mirrors = arguments.mirror.as_deref().map(|mirror| address.folders(mirror)).unwrap_or_default();
    reject_conflicts(mirrors.iter().map(|folder| folder.join(version)))?;
    let mut release = Release::new(address.qualified(), opened.manifest.clone(), files.relative(&opened.package));
    release.download_url.clone_from(&arguments.download_url);
    if let Some(previous) = previous_release(&mirrors, name, version) {
        release.record_removed(previous);
    }
    let targets = match arguments.binary.is_empty() {
        true => vec![Target::of_process().map_err(BuildError::Ourselves)?],
        false => arguments.binary.clone(),
    };
    let layout = Layout { release: &release, targets: &targets, scripts: files.entries(&opened.package.name) };
    let terraform = arguments.out.join("terraform");
    let mut made = layout.terraform(&terraform, arguments.sign.as_deref())?;
    let pages = Documentation::new(typed::type_prefix(&opened.package)?, Arc::clone(&schema)).generate().pages;
    documentation::write(&arguments.out, &pages)?;
    if arguments.pulumi {
        let package = release.pulumi_package(&schema).map_err(BuildError::Pulumi)?;
        made.extend(layout.pulumi(&arguments.out.join("pulumi"), &package.schema.to_value())?);
    }
    for mirror in &mirrors {
        made.extend(layout.mirror(mirror, &terraform)?);
    }
    Ok(told(&opened, &made, &arguments))
}

async fn open(call: &Call, arguments: &PackageArguments, collector: Collector) -> Result<Opened, BuildError> {
    let wrong = |option: &'static str, given: &str, problem: String| BuildError::Argument {
        option,
        given: given.to_owned(),
        problem,
    };
    for entry in &arguments.allow {
        folder::check_permission(entry).map_err(|problem| wrong("allow", entry, problem))?;
    }
    let wishes = Wishes { allow: arguments.allow.clone(), ..Wishes::default() };
    let mut opened = folder::open(call, &arguments.path, &wishes, &collector).await?;
    for warning in typed::schema_warnings(&opened.package) {
        eprintln!("warning: {warning}");
    }
    if let Some(version) = &arguments.version {
        let parsed = semver::Version::parse(version);
        parsed.map_err(|error| wrong("version", version, format!("it is no version, such as 1.2.0: {error}")))?;
        opened.package.version.clone_from(version);
    }
    Ok(opened)
}

/// What the provider is to Terraform, by which all of it is described.
async fn schema(call: &Call, opened: &Opened) -> Result<Arc<ProviderSchema>, BuildError> {
    let options = ScriptedOptions { runtime: Runtime::default(), deno: None };
    let provider = typed::provider(&opened.package, options)?;
    schema_of(call, &*provider).await.map_err(BuildError::Schema)
}

fn told(opened: &Opened, made: &[PathBuf], arguments: &Arguments) -> String {
    let mut lines: Vec<String> = made.iter().map(|file| file.display().to_string()).collect();
    lines.push(arguments.out.join("docs").display().to_string());
    if let Some(permissions) = typed::told_permissions(&opened.package) {
        lines.push(permissions);
    }
    if arguments.sign.is_none() {
        lines.push("not signed: Terraform's registry wants a signature of SHA256SUMS (--sign)".to_owned());
    }
    lines.join("\n") + "\n"
}

/// Shows who is not part of the package, and why.
struct Console;

impl LogSink for Console {
    fn enabled(&self, level: LogLevel) -> bool {
        level >= LogLevel::Info
    }

    fn log(&self, level: LogLevel, _: &str, message: &str, _: &[(&str, &str)]) {
        if self.enabled(level) {
            eprintln!("{message}");
        }
    }
}
