//! Installs a wrapper in a filesystem mirror and prints the setup instructions.

use std::path::PathBuf;

use denobridge_core::hcl::quote_for_cli_config;
use denobridge_package_support::sidecar::Sidecar;
use denobridge_process::files;
use denobridge_process::shell::Shell;

use super::{WrapArgs, WrapError};
use crate::cli::plugin_files::{copy_program, provider_path};
use crate::wrapped::WrappedProvider;

/// The paths of an installed wrapper.
pub(super) struct InstalledWrapper {
    /// The root of the mirror.
    mirror: PathBuf,
    program: PathBuf,
    is_new: bool,
}

/// Installs denobridge and its sidecar file in the mirror.
pub(super) fn install_wrapper(arguments: &WrapArgs, wrapped: &WrappedProvider) -> Result<InstalledWrapper, WrapError> {
    let install_error = |path: PathBuf| move |reason| WrapError::Install { path, reason };

    let mirror = std::path::absolute(&arguments.dir).map_err(install_error(arguments.dir.clone()))?;
    let mut dir = mirror.clone();
    dir.extend(wrapped.address.split('/'));

    let name = wrapped.provider_type();
    let program = provider_path(&dir, name, &wrapped.version);
    let current_exe = std::env::current_exe().map_err(install_error(program.clone()))?;
    let is_new = copy_program(&current_exe, &program).map_err(install_error(program.clone()))?;

    let sidecar = program.with_file_name(Sidecar::file_name(name));
    files::write_atomically(&sidecar, wrapped.sidecar().as_bytes()).map_err(install_error(sidecar))?;

    Ok(InstalledWrapper { mirror, program, is_new })
}

/// Formats the report and the next steps.
pub(super) fn format_report(arguments: &WrapArgs, wrapped: &WrappedProvider, wrapper: &InstalledWrapper) -> String {
    let address = &wrapped.address;
    let source = quote_for_cli_config(address);

    // A development override bypasses the lock file. A mirror needs `init`, and the wrapper's checksum must be locked.
    let (configuration, next) = if arguments.dev {
        let dir = wrapper.program.parent().unwrap_or(&wrapper.mirror);
        let dir = quote_for_cli_config(&dir.to_string_lossy());

        let configuration =
            format!("provider_installation {{\n  dev_overrides {{\n    {source} = {dir}\n  }}\n  direct {{}}\n}}\n");
        let next = "`terraform init` is not required. Terraform will warn that a development override is in effect.\n";
        (configuration, next.to_owned())
    } else {
        let mirror = wrapper.mirror.to_string_lossy();
        let option = match Shell::current() {
            // PowerShell splits an unquoted option at a dot.
            shell @ (Shell::Pwsh | Shell::Pwsh5) => shell.quote_word(&format!("-fs-mirror={mirror}")),
            shell => format!("-fs-mirror={}", shell.quote_word(&mirror)),
        };
        let lock = format!("terraform providers lock {option} {}", Shell::current().quote_word(address));

        let path = quote_for_cli_config(&mirror);
        let configuration = format!(
            "provider_installation {{\n  filesystem_mirror {{\n    path    = {path}\n    include = [{source}]\n  }}\n  \
             direct {{\n    exclude = [{source}]\n  }}\n}}\n"
        );
        let next = format!(
            "Next, run `terraform init`. If .terraform.lock.hcl already lists {address}, add the wrapper's \
             checksum first, and again after each denobridge upgrade:\n\n  {lock}\n"
        );
        (configuration, next)
    };

    let status = if wrapper.is_new { "a copy of denobridge" } else { "already installed" };
    format!(
        "{} is {status}\n  wraps {}\n\nAdd this block to your Terraform or OpenTofu CLI configuration file \
         (TF_CLI_CONFIG_FILE):\n\n{configuration}\n{next}",
        wrapper.program.display(),
        wrapped.program.display(),
    )
}
