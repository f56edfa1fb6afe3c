//! The command-line interface. Each command is a module with its arguments and a `run` function.

mod build;
mod cache;
mod check;
mod completions;
mod contract;
mod dev;
mod doctor;
mod help;
#[cfg(test)]
mod hint_tests;
mod hosts;
mod install;
mod integrations;
mod library_copy;
#[cfg(test)]
mod limits_tests;
mod local;
mod local_paths;
mod migrate;
mod new;
mod plugin_files;
#[cfg(test)]
mod reference;
mod replay;
mod review_output;
mod run;
mod serve;
mod switch;
mod try_script;
mod wrap;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_urls;
use denobridge_pulumi::Invocation;
use denobridge_script_provider::generic::PROVIDER_NAME;

/// Write infrastructure providers in TypeScript and use them from Terraform and Pulumi.
#[derive(Debug, Parser)]
#[command(name = "denobridge", version, arg_required_else_help = true)]
#[command(help_template = help::template(), after_help = help::command_list())]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a script locally and print each request and response.
    Try(Box<try_script::TryArgs>),
    /// Test a package's resources for permanent diffs and unexpected replacements.
    ///
    /// Creates, refreshes, updates, imports and destroys each resource, using the `examples` in its props schema. This
    /// creates real objects, and deletes them afterwards.
    Check(Box<check::CheckArgs>),
    /// Create a package or a script, or update a project's copy of the script library.
    New(new::NewArgs),
    /// Build a standalone Terraform provider or Pulumi plugin from scripts.
    Build(Box<build::BuildArgs>),
    /// Set up a Terraform, OpenTofu or Pulumi project to run a package's scripts without a build.
    ///
    /// For Terraform and OpenTofu, this installs a provider, and records its checksum if .terraform.lock.hcl lists it.
    /// For Pulumi, this installs the plugin and runs `pulumi package add`, with the options of any existing entry. It
    /// also copies the script library into the package for editors and `deno check`.
    Dev(dev::DevArgs),
    /// Install denobridge as a Terraform, OpenTofu or Pulumi plugin.
    Install(install::InstallArgs),
    /// Replace the Go provider or Pulumi's Go bridge with denobridge, or undo the replacement.
    ///
    /// For Terraform and OpenTofu, this also updates a project and its lock file from another denobridge build.
    Switch(switch::SwitchArgs),
    /// Move existing resources between Terraform and Pulumi, without changing infrastructure.
    Migrate(Box<migrate::MigrateArgs>),
    /// Find existing infrastructure and generate code for it, without changing infrastructure.
    Import(Box<migrate::import::ImportArgs>),
    /// Check the installed tools and plugins for problems.
    Doctor(doctor::DoctorArgs),
    /// Locate or clean the cache.
    Cache(cache::CacheArgs),
    /// Print the OpenRPC specification of a script kind, or the OpenAPI specification for HTTP scripts.
    Contract(contract::ContractArgs),
    /// Start the provider in debug mode for Terraform to attach to.
    Serve(serve::ServeArgs),
    /// Review plans with integrations (policy hooks), or test the integrations.
    Integrations(integrations::IntegrationsArgs),
    /// Replay a DENOBRIDGE_RECORD recording without the provider and report any differences.
    Replay(replay::ReplayArgs),
    /// Run Terraform, OpenTofu or Pulumi with integrations shared across all providers.
    Run(run::RunArgs),
    /// Wrap a third-party Terraform provider so that integrations apply to its resources.
    Wrap(wrap::WrapArgs),
    /// Print a shell completion script.
    Completions(completions::CompletionsArgs),
}

/// Runs a command. The first argument is the program name.
///
/// Exits with 0 on success, 1 on failure and 2 on a usage error. `denobridge run` forwards its child's exit code, so it
/// uses different codes for its own errors.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    run_command(arguments.into_iter().collect())
}

/// Returns `true` if the arguments are the address of Pulumi's engine and its flags, without any command.
fn is_started_by_pulumi(arguments: &[OsString]) -> bool {
    let words: Vec<_> = arguments.iter().skip(1).map(|argument| argument.to_string_lossy()).collect();
    let invocation = Invocation::of(PROVIDER_NAME, denobridge_package_support::identity::VERSION, &words);
    matches!(invocation, Invocation::Serve { engine_address: Some(_) })
}

/// The non-generic body of [`run`], which keeps the commands from being compiled again in the caller's crate.
fn run_command(arguments: Vec<OsString>) -> ExitCode {
    // `denobridge run` also starts this executable as a shim or a policy pack, which bypasses the normal commands.
    if let Some(code) = run::run_helper(&arguments) {
        return code;
    }

    // Pulumi also starts a plugin by its path, as in `pulumi package gen-sdk ./denobridge`.
    if is_started_by_pulumi(&arguments) {
        return denobridge_serve::entry::run_pulumi_plugin(PROVIDER_NAME.to_owned());
    }

    let is_run = arguments.get(1).is_some_and(|command| command == "run");
    let is_own_command_line = std::env::args_os().eq(arguments.iter().cloned());
    let command_line = match parse_command_line(arguments) {
        Ok(command_line) => command_line,
        Err(error) => {
            print_usage_error(&error);

            // `run` forwards its command's exit code, and clap's code 2 would look like a plan with changes.
            if is_run && error.use_stderr() {
                return ExitCode::from(denobridge_integrations::enforcement::EXIT_SETUP_FAILED);
            }
            return ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2));
        }
    };

    // `migrate` and `import` may restart the process, which only works if `arguments` is the real command line.
    if is_own_command_line
        && matches!(command_line.command, Command::Migrate(_) | Command::Import(_))
        && let Err(error) = denobridge_hosts::restart::prepare()
    {
        return print_result(Err(format!("failed to resolve the path of the Terraform CLI configuration: {error}")));
    }

    denobridge_http::progress::always_use_stderr();
    match command_line.command {
        Command::Try(arguments) => block_on(try_script::run(&arguments)),
        Command::Check(arguments) => block_on(check::run(&arguments)),
        Command::New(arguments) => new::run(&arguments),
        Command::Build(arguments) => block_on(build::run(*arguments)),
        Command::Dev(arguments) => block_on(dev::run(arguments)),
        Command::Install(arguments) => install::run(&arguments),
        Command::Switch(arguments) => switch::run(&arguments),
        Command::Migrate(arguments) => block_on(migrate::run(*arguments)),
        Command::Import(arguments) => block_on(migrate::import::run(*arguments)),
        Command::Doctor(arguments) => block_on(doctor::run(&arguments)),
        Command::Cache(arguments) => cache::run(&arguments),
        Command::Contract(arguments) => contract::run(&arguments),
        Command::Serve(arguments) => block_on(serve::run(arguments)),
        Command::Integrations(arguments) => block_on(integrations::run(arguments)),
        Command::Replay(arguments) => block_on(replay::run(&arguments)),
        Command::Run(arguments) => block_on(run::run(arguments)),
        Command::Completions(arguments) => completions::run(&arguments, Cli::command()),
        Command::Wrap(arguments) => block_on(wrap::run(&arguments)),
    }
}

fn parse_command_line(arguments: Vec<OsString>) -> Result<Cli, clap::Error> {
    let mut command = Cli::command();
    let matches = command.try_get_matches_from_mut(arguments)?;

    local_paths::ensure_no_urls(&matches)
        .map_err(|message| command.error(clap::error::ErrorKind::ValueValidation, message))?;
    Cli::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

/// Prints a command's report, or its error with the hint.
fn print_result(outcome: Result<String, impl Into<Hinted>>) -> ExitCode {
    match outcome {
        Ok(report) => {
            print!("{report}");
            ExitCode::SUCCESS
        }
        Err(error) => {
            print_error(error);
            ExitCode::FAILURE
        }
    }
}

/// Prints an error and its hint. Errors repeat the user's arguments, so URLs lose their credentials here.
fn print_error(error: impl Into<Hinted>) {
    eprintln!("error: {}", error.into().redact(redact_urls));
}

/// Prints an error of clap, which also returns help and version as errors.
fn print_usage_error(error: &clap::Error) {
    let text = error.to_string();
    let redacted = redact_urls(&text);

    if error.use_stderr() && redacted != text {
        eprint!("{redacted}");
    } else {
        let _ = error.print();
    }
}

/// Formats a warning as lines of a report.
fn format_warning(warning: &Hinted) -> String {
    format!("warning: {warning}\n")
}

/// Runs an async command.
fn block_on(command: impl Future<Output = ExitCode>) -> ExitCode {
    match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime.block_on(command),
        Err(error) => {
            eprintln!("error: failed to start the async runtime: {error}");
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clap_definition_is_valid() {
        Cli::command().debug_assert();
    }

    #[test]
    fn rejects_removed_spellings() {
        for (line, removed, current) in [
            ("build . FLAG env", "--allow", "--request"),
            ("dev . FLAG env", "--allow", "--request"),
            ("import aws FLAG tofu", "--to", "--tool"),
            ("import aws --tool pulumi FLAG region=a", "--config", "--setting"),
            ("check . FLAG", "--allow-all", "--allow-requested"),
        ] {
            let parses =
                |flag| Cli::try_parse_from(format!("denobridge {}", line.replace("FLAG", flag)).split(' ')).is_ok();
            assert!(!parses(removed) && parses(current), "{line}");
        }
    }

    #[test]
    fn step_flags_require_state_file() {
        let refused = |arguments: &[&str]| {
            let arguments = ["denobridge", "try", "script.ts"].iter().chain(arguments);
            Cli::try_parse_from(arguments).is_err()
        };
        assert!(refused(&["--destroy"]) && refused(&["--refresh"]));
        assert!(refused(&["--state", "s.json", "--plan", "--destroy"]), "one step at a time");
        assert!(refused(&["--state", "s.json", "--then", "{}"]), "the whole life has no state file");
        assert!(!refused(&["--state", "s.json", "--destroy"]) && !refused(&["--plan"]));
    }
}
