//! `denobridge wrap`: installs denobridge as a proxy for a Terraform provider, so that integrations apply to it.

mod install;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use denobridge_core::hinted::Hint;
use denobridge_core::well_known::DEFAULT_VERSION;
use denobridge_package_support::sidecar::SidecarError;
use denobridge_registry::{
    Environment, InstallError, Installer, LocalProvider, ProviderAddress, Requirement, is_local_path, parse_version,
};
use thiserror::Error;

use super::plugin_files::{OPENTOFU_REGISTRY, TERRAFORM_REGISTRY, copy_packaged_deno};
use super::print_result;
use crate::wrapped::WrappedProvider;

/// The default mirror, relative to the working directory.
const DEFAULT_MIRROR_DIR: &str = ".denobridge/providers";

/// Arguments of `denobridge wrap`.
#[derive(Debug, Args)]
pub(super) struct WrapArgs {
    /// The provider's address, such as hashicorp/random, or the path to its executable.
    provider: String,
    /// A Terraform version constraint; the newest match is used. For a local executable, its exact version.
    #[arg(long, value_name = "VERSION", default_value = "")]
    version: String,
    /// The source address of a local executable.
    #[arg(long = "as", value_name = "ADDRESS")]
    address: Option<String>,
    /// The filesystem mirror to install the wrapper into.
    #[arg(long, value_name = "FOLDER", default_value = DEFAULT_MIRROR_DIR)]
    dir: PathBuf,
    /// Has no effect: the executable is always copied.
    #[arg(long)]
    copy: bool,
    /// Resolve addresses without a hostname in the OpenTofu registry instead of the Terraform Registry.
    #[arg(long)]
    tofu: bool,
    /// Print a dev_overrides configuration, which does not require `terraform init`.
    #[arg(long)]
    dev: bool,
}

/// An error from `denobridge wrap`.
#[derive(Debug, Error)]
enum WrapError {
    #[error("{}", .0.report())]
    Provider(Box<InstallError>),
    /// The executable is already a wrapper, and its sidecar file is invalid.
    #[error(transparent)]
    Sidecar(#[from] SidecarError),
    #[error("the local provider {0} requires a source address")]
    NoAddress(String),
    #[error("--as only applies to local executables, but {0:?} is a provider address")]
    ConflictingAddress(String),
    #[error("invalid version \"{0}\": expected MAJOR.MINOR.PATCH, such as 3.6.3")]
    Version(String),
    #[error("failed to install {}: {reason}", path.display())]
    Install { path: PathBuf, reason: std::io::Error },
}

impl Hint for WrapError {
    fn hint(&self) -> Option<String> {
        let hint = "pass --as and --version, such as `--as hashicorp/random --version 3.6.3`";
        matches!(self, Self::NoAddress(_)).then(|| hint.to_owned())
    }
}

impl From<InstallError> for WrapError {
    fn from(error: InstallError) -> Self {
        Self::Provider(Box::new(error))
    }
}

/// Wraps the provider and prints the next steps. Exits with 1 on failure.
pub(super) async fn run(arguments: &WrapArgs) -> ExitCode {
    let result = wrap(arguments, &Environment::of_process()).await;
    print_result(result.map(|report| copy_packaged_deno() + &report))
}

async fn wrap(arguments: &WrapArgs, environment: &Environment) -> Result<String, WrapError> {
    let (provider, warnings) = if is_local_path(&arguments.provider) {
        (resolve_local(arguments, environment)?, Vec::new())
    } else {
        resolve_installed(arguments, environment).await?
    };

    let wrapped = resolve_wrapped(provider)?;
    let wrapper = install::install_wrapper(arguments, &wrapped)?;

    let warnings: String = warnings.iter().map(|warning| format!("warning: {warning}\n")).collect();
    Ok(warnings + &install::format_report(arguments, &wrapped, &wrapper))
}

/// Resolves a provider by path.
fn resolve_local(arguments: &WrapArgs, environment: &Environment) -> Result<WrappedProvider, WrapError> {
    let provider = LocalProvider::find(&arguments.provider, environment)?;
    let Some(address) = &arguments.address else { return Err(WrapError::NoAddress(provider.given)) };

    let version = if arguments.version.is_empty() { DEFAULT_VERSION } else { &arguments.version };
    let version = version.strip_prefix('v').unwrap_or(version);
    let version = parse_version(version).map_err(|_| WrapError::Version(version.to_owned()))?;

    let address = ProviderAddress::parse(&qualify_address(arguments, address)).map_err(InstallError::from)?;
    Ok(WrappedProvider { address: address.to_string(), version: version.to_string(), program: provider.executable })
}

/// Resolves a provider by address, from a local installation or its registry.
async fn resolve_installed(
    arguments: &WrapArgs,
    environment: &Environment,
) -> Result<(WrappedProvider, Vec<String>), WrapError> {
    if arguments.address.is_some() {
        return Err(WrapError::ConflictingAddress(arguments.provider.clone()));
    }

    let requirement = Requirement::parse(&qualify_address(arguments, &arguments.provider), &arguments.version)?;
    let installed = Installer::from_environment(environment)?.install(&requirement).await?;

    let provider = WrappedProvider {
        address: requirement.address.to_string(),
        version: installed.version.to_string(),
        program: installed.path,
    };
    Ok((provider, installed.warnings))
}

/// Qualifies the address with the tool's default host and namespace.
fn qualify_address(arguments: &WrapArgs, address: &str) -> String {
    let host = if arguments.tofu { OPENTOFU_REGISTRY } else { TERRAFORM_REGISTRY };
    match address.split('/').count() {
        1 => format!("{host}/hashicorp/{address}"),
        2 => format!("{host}/{address}"),
        _ => address.to_owned(),
    }
}

/// Resolves an existing wrapper to the provider that it wraps.
fn resolve_wrapped(provider: WrappedProvider) -> Result<WrappedProvider, WrapError> {
    let program = match WrappedProvider::behind(&provider.program)? {
        Some(inner) => inner.program,
        None => provider.program,
    };

    // The path must not depend on Terraform's working directory.
    let absolute = std::path::absolute(&program).map_err(|reason| WrapError::Install { path: program, reason })?;
    Ok(WrappedProvider { program: absolute, ..provider })
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use denobridge_core::hinted::Hinted;
    use std::os::unix::fs::PermissionsExt as _;
    use std::path::Path;

    use denobridge_registry::Platform;

    use super::*;

    fn wrap_args(dir: &Path) -> WrapArgs {
        WrapArgs {
            provider: dir.join("terraform-provider-time").display().to_string(),
            version: "0.13.1".to_owned(),
            address: Some("hashicorp/time".to_owned()),
            dir: dir.join("mirror"),
            copy: false,
            tofu: false,
            dev: false,
        }
    }

    async fn run_wrap(arguments: &WrapArgs, dir: &Path) -> Result<String, String> {
        let message = wrap(arguments, &Environment::new([], dir)).await.map_err(Hinted::from)?;
        let message = message.replace(&*dir.to_string_lossy(), "[DIR]");
        Ok(message.replace(&Platform::current().to_string(), "[PLATFORM]"))
    }

    fn write_fake_provider(dir: &Path) {
        let provider = dir.join("terraform-provider-time");
        std::fs::write(&provider, "#!/bin/sh\n").unwrap();
        std::fs::set_permissions(&provider, std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    #[tokio::test]
    async fn uses_mirror_layout() {
        let dir = tempfile::tempdir().unwrap();
        write_fake_provider(dir.path());
        let arguments = wrap_args(dir.path());
        insta::assert_snapshot!(run_wrap(&arguments, dir.path()).await.unwrap());
        let path = dir.path().join("mirror/registry.terraform.io/hashicorp/time/0.13.1");
        let program = path.join(Platform::current().to_string()).join("terraform-provider-time_v0.13.1");
        assert!(program.exists());
        let inner = WrappedProvider::behind(&program).unwrap().unwrap();
        assert_eq!(inner.program, dir.path().join("terraform-provider-time"));

        // Wrapping a wrapper resolves to the original provider.
        let again = WrapArgs { provider: program.display().to_string(), dev: true, ..arguments };
        insta::assert_snapshot!("for_development", run_wrap(&again, dir.path()).await.unwrap());
        assert_eq!(WrappedProvider::behind(&program).unwrap().unwrap(), inner);
    }

    #[tokio::test]
    async fn rejects_invalid_arguments() {
        let dir = tempfile::tempdir().unwrap();
        write_fake_provider(dir.path());
        let all = wrap_args(dir.path());
        let nameless = WrapArgs { address: None, ..wrap_args(dir.path()) };
        let twice = WrapArgs { provider: "hashicorp/time".to_owned(), ..wrap_args(dir.path()) };
        let latest = WrapArgs { version: "latest".to_owned(), ..all };
        for (arguments, expected) in
            [(nameless, "--as"), (twice, "--as only applies to local executables"), (latest, "MAJOR.MINOR.PATCH")]
        {
            let error = run_wrap(&arguments, dir.path()).await.unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
