//! `denobridge build`: packages scripts as a standalone provider.

use std::path::PathBuf;
use std::process::ExitCode;
use std::str::FromStr;
use std::sync::Arc;

use clap::Args;
use denobridge_archive::{Platform, Target, UNSIGNED_NOTICE};
use denobridge_build::{BuildOptions, BuildOutput, ExecutableOptions, PackageOptions};
use denobridge_core::Call;
use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::Hinted;
use denobridge_script_package as script_package;

use super::print_result;

/// The license files of denobridge, which every release includes because it contains the denobridge executable.
const LICENSES: &[(&str, &str)] =
    &[("LICENSE-APACHE", include_str!("../../LICENSE-APACHE")), ("LICENSE-MIT", include_str!("../../LICENSE-MIT"))];

/// Arguments shared by `denobridge build` and `denobridge dev`.
#[derive(Debug, Args)]
pub(super) struct PackageArgs {
    /// The package: a folder of scripts, or one script.
    #[arg(value_name = "PATH")]
    path: PathBuf,
    /// Override the version in denobridge.json.
    #[arg(long, value_name = "VERSION")]
    version: Option<String>,
    /// The provider's source address: [HOSTNAME/]NAMESPACE/NAME. Defaults to denobridge.invalid/local/NAME, and to local/NAME for
    /// existing configurations.
    #[arg(long, value_name = "ADDRESS")]
    address: Option<String>,
    /// Request a permission in addition to those in denobridge.json. May be repeated.
    #[arg(long, value_name = "PERMISSION")]
    request: Vec<String>,
}

impl PackageArgs {
    pub(super) fn into_options(self) -> PackageOptions {
        PackageOptions { path: self.path, version: self.version, address: self.address, allow: self.request }
    }
}

/// Arguments of `denobridge build`.
#[derive(Debug, Args)]
pub(super) struct BuildArgs {
    #[command(flatten)]
    package: PackageArgs,
    /// The output folder. Must be empty or not exist.
    #[arg(long, value_name = "FOLDER", default_value = "dist")]
    out: PathBuf,
    #[command(flatten)]
    executables: ExecutableArgs,
    /// Include Deno and all dependencies, so that the provider runs without network access.
    #[arg(long)]
    standalone: bool,
    /// Include this Deno executable for a platform. May be repeated. Defaults to the local Deno, or to a download of the
    /// same version for other platforms.
    #[arg(long, value_name = "PLATFORM=PATH", requires = "standalone")]
    deno_binary: Vec<Target>,
    /// Also add the provider to this filesystem mirror, for Terraform and OpenTofu.
    #[arg(long, value_name = "FOLDER")]
    mirror: Option<PathBuf>,
    /// Also build the Pulumi plugin.
    #[arg(long)]
    pulumi: bool,
    /// The URL from which Pulumi downloads the plugin, such as github://api.github.com/OWNER/REPOSITORY.
    #[arg(long, value_name = "URL", requires = "pulumi")]
    download_url: Option<String>,
    /// Sign the checksums with this command. It receives the checksum file as its last argument and must write a
    /// detached signature to FILE.sig. Quote arguments as in a POSIX shell.
    #[arg(long, value_name = "COMMAND")]
    sign: Option<String>,
}

impl BuildArgs {
    fn into_options(self) -> BuildOptions {
        let ExecutableArgs { platform, release, binary } = self.executables;
        let platforms = platform.into_iter().flat_map(|PlatformSelection(platforms)| platforms).collect();

        BuildOptions {
            package: self.package.into_options(),
            out: self.out,
            executables: ExecutableOptions { platforms, release, binaries: binary },
            standalone: self.standalone,
            deno_binaries: self.deno_binary,
            mirror: self.mirror,
            pulumi: self.pulumi,
            download_url: self.download_url,
            sign: self.sign,
            licenses: LICENSES,
        }
    }
}

/// The options that select platforms and executables.
#[derive(Debug, Args)]
struct ExecutableArgs {
    /// Build for these platforms: darwin_amd64, darwin_arm64, linux_amd64, linux_arm64, windows_amd64, or all. May be
    /// repeated or comma-separated. Defaults to the current platform.
    #[arg(long, value_name = "PLATFORM", value_delimiter = ',')]
    platform: Vec<PlatformSelection>,
    /// The denobridge release that has the executables for --platform. Defaults to the release that this executable was
    /// published in, if any.
    #[arg(long, value_name = "FOLDER_OR_URL", requires = "platform")]
    release: Option<String>,
    /// Package this denobridge executable for a Go-style platform, such as linux_arm64=PATH. May be repeated. Takes
    /// precedence over --release.
    #[arg(long, value_name = "PLATFORM=PATH")]
    binary: Vec<Target>,
}

/// One value of `--platform`.
#[derive(Clone, Debug)]
struct PlatformSelection(Vec<Platform>);

impl FromStr for PlatformSelection {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let name = text.trim();
        if name == "all" {
            return Ok(Self(Platform::ALL.into()));
        }

        let platform = name.parse::<Platform>().map_err(|expected| format!("{expected}, or all"))?;
        Ok(Self(vec![platform]))
    }
}

/// Builds the release and lists the generated files.
pub(super) async fn run(arguments: BuildArgs) -> ExitCode {
    super::library_copy::warn_about_edits(&arguments.package.path);

    let options = arguments.into_options();
    let call = Call::new().with_log(Arc::new(StderrLogger));

    let result = denobridge_build::build(&call, &options, print_warning).await;
    print_result(result.map(|output| format_summary(&output, &options)).map_err(|error| error.to_string()))
}

fn format_summary(output: &BuildOutput, options: &BuildOptions) -> String {
    let mut lines: Vec<String> = output.paths.iter().map(|path| path.display().to_string()).collect();
    if let Some(permissions) = script_package::told_permissions(&output.package) {
        lines.push(permissions);
    }
    if options.sign.is_none() {
        lines.push(UNSIGNED_NOTICE.to_owned());
    }
    lines.join("\n") + "\n"
}

pub(super) fn print_warning(warning: Hinted) {
    eprintln!("warning: {warning}");
}

/// Prints log messages, such as why a file was skipped, to stderr.
pub(super) struct StderrLogger;

impl LogSink for StderrLogger {
    fn enabled(&self, level: LogLevel) -> bool {
        level >= LogLevel::Info
    }

    fn log(&self, level: LogLevel, _: &str, message: &str, _: &[(&str, &str)]) {
        if level == LogLevel::Warn {
            eprintln!("warning: {message}");
        } else if self.enabled(level) {
            eprintln!("{message}");
        }
    }
}
