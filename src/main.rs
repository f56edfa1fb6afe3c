//! The entry point, which dispatches on the process's role.

#[cfg(all(target_os = "linux", target_env = "gnu", target_feature = "crt-static"))]
mod name_service;

use std::process::ExitCode;

use denobridge::cli;
use denobridge_process::children;
use denobridge_serve::entry;
use denobridge_serve::role::Role;

fn main() -> ExitCode {
    // This executable also serves as the watcher of child processes. Handle that role before any other setup.
    children::run_if_asked();
    #[cfg(all(target_os = "linux", target_env = "gnu", target_feature = "crt-static"))]
    name_service::use_built_in_sources();
    denobridge_process::open_files::raise_limit();

    let program = std::env::args_os().next();
    match Role::of(program.as_deref(), denobridge_terraform::started_by_host()) {
        Role::TerraformPlugin => entry::run_terraform_plugin(),
        Role::TerraformPluginHelp => {
            denobridge_terraform::refuse_direct_start(&program.unwrap_or_default().to_string_lossy())
        }
        Role::PulumiPlugin(name) => entry::run_pulumi_plugin(name),
        Role::CommandLine => cli::run(std::env::args_os()),
    }
}
