//! The `main` function of a provider that is written with `denobridge-framework`.
//!
//! ```no_run
//! use denobridge_framework::prelude::*;
//! use denobridge_plugin::{Plugin, serve};
//!
//! fn main() -> std::process::ExitCode {
//!     serve(Plugin::new("acme/example", env!("CARGO_PKG_VERSION")), || ProviderBuilder::new("example"))
//! }
//! ```
//!
//! The executable then serves Terraform, OpenTofu and Pulumi, runs under a debugger with `-debug`, and packages itself
//! with the `package` command.

#![warn(missing_docs)]

mod package;

use std::convert::Infallible;
use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::{CommandFactory as _, Parser, Subcommand};
use denobridge_core::Provider;
use denobridge_core::hinted::HintLine;
pub use denobridge_framework::Edition;
use denobridge_framework::{BuildError, ProviderBuilder, explained};
pub use denobridge_pulumi::{PackageOptions, SdkNames};

/// The identity of a provider in the registries.
#[derive(Clone, Debug)]
pub struct Plugin {
    address: String,
    version: String,
    edition: Option<Edition>,
    pulumi: denobridge_pulumi::Plugin,
}

impl Plugin {
    /// Creates a plugin identity from an address and a version.
    ///
    /// `address` is the Terraform source address, `[HOSTNAME/]NAMESPACE/NAME`. Its last part also names the Pulumi
    /// package. `version` is a semantic version without a leading `v`.
    #[must_use]
    pub fn new(address: impl Into<String>, version: impl Into<String>) -> Self {
        let address = address.into();
        let version = version.into();
        let pulumi = denobridge_pulumi::plugin(name_from_address(&address), &version);

        Self { address, version, edition: None, pulumi }
    }

    /// Declares the [edition](ProviderBuilder::edition) of each provider that the plugin builds.
    #[must_use]
    pub fn edition(self, edition: Edition) -> Self {
        Self { edition: Some(edition), ..self }
    }

    /// Sets the metadata of the Pulumi package, such as its description, licence and download URL.
    #[must_use]
    pub fn pulumi_package(self, change: impl FnOnce(&mut PackageOptions)) -> Self {
        Self { pulumi: self.pulumi.describe(change), ..self }
    }

    /// Names the SDK packages that Pulumi generates.
    #[must_use]
    pub fn sdk_names(self, names: SdkNames) -> Self {
        Self { pulumi: self.pulumi.sdk_names(names), ..self }
    }

    /// Builds a provider with this plugin's edition, as [`serve`] does. Use it in tests.
    ///
    /// # Errors
    /// See [`ProviderBuilder::build`].
    pub fn build(&self, provider: ProviderBuilder) -> Result<impl Provider + use<>, BuildError> {
        match self.edition {
            Some(edition) => provider.edition(edition).build(),
            None => provider.build(),
        }
    }
}

fn name_from_address(address: &str) -> &str {
    address.rsplit('/').next().unwrap_or(address)
}

/// A provider for Terraform, OpenTofu and Pulumi, which start it as a plugin.
#[derive(Parser)]
#[command(args_conflicts_with_subcommands = true)]
struct Cli {
    /// Wait for Terraform or OpenTofu to attach, for example under a debugger.
    #[arg(long)]
    debug: bool,
    /// Wait for Pulumi to attach, and print the port for PULUMI_DEBUG_PROVIDERS=NAME:PORT.
    #[arg(long, conflicts_with = "debug")]
    debug_pulumi: bool,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Write the archives, checksums and documentation of a release.
    Package(package::PackageArgs),
}

/// Runs the provider, and returns the exit code for `main`. Blocks the calling thread and starts its own Tokio runtime,
/// so `main` needs no `#[tokio::main]`.
///
/// `provider` runs once for each provider instance. If the result is invalid, the host shows every error.
pub fn serve(plugin: Plugin, provider: impl Fn() -> ProviderBuilder + Send + Sync + 'static) -> ExitCode {
    match run_blocking(|| run(plugin, provider)) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run_blocking<F: Future<Output = Result<ExitCode>>>(start: impl FnOnce() -> F + Send) -> Result<ExitCode> {
    let work = || {
        let runtime = tokio::runtime::Runtime::new().context("failed to start the async runtime")?;
        let result = runtime.block_on(start());

        // Don't wait for blocking tasks: they can outlive their timeout, and the host has already disconnected.
        runtime.shutdown_background();
        result
    };

    if tokio::runtime::Handle::try_current().is_err() {
        return work();
    }

    // Under `#[tokio::main]`, Tokio would panic if this thread drove a second runtime.
    std::thread::scope(|scope| scope.spawn(work).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

async fn run(plugin: Plugin, provider: impl Fn() -> ProviderBuilder + Send + Sync + 'static) -> Result<ExitCode> {
    let is_pulumi = denobridge_pulumi::started_as_plugin();
    let address = plugin.address.clone();

    // Terraform is detected by a cookie in the environment. That can be inherited, so Pulumi takes precedence.
    if !is_pulumi && denobridge_terraform::started_by_host() {
        denobridge_terraform::serve(explained(plugin.build(provider())), address.as_str()).await?;
        return Ok(ExitCode::SUCCESS);
    }

    // Pulumi passes its own arguments, so only parse the command line if a user started the executable.
    let cli = if is_pulumi { None } else { Some(parse_arguments(&plugin.version)) };
    match cli {
        // Serve Pulumi, which either started this process (`None`) or will attach to it for debugging.
        None | Some(Cli { debug_pulumi: true, .. }) => {
            let pulumi = plugin.pulumi.clone();
            pulumi.serve_each(move || Ok::<_, Infallible>(explained(plugin.build(provider())))).await?;
        }
        // Serve in debug mode, so that Terraform can attach to this process.
        Some(Cli { debug: true, .. }) => {
            denobridge_terraform::serve_debug(explained(plugin.build(provider())), address.as_str().into()).await?;
        }
        Some(Cli { command: Some(Command::Package(arguments)), .. }) => {
            print!("{}", package::run(&plugin, provider(), &arguments).await?);
        }
        // A user ran the plugin directly, with neither a debug flag nor a command.
        Some(_) => {
            let executable = format!("terraform-provider-{}", name_from_address(&address));
            let code = denobridge_terraform::refuse_direct_start(&executable);
            eprintln!("{}", HintLine("to debug or package the provider, see `--help`"));
            return Ok(code);
        }
    }

    Ok(ExitCode::SUCCESS)
}

/// Parses the command line. Exits the process after a usage error or `--help`.
fn parse_arguments(version: &str) -> Cli {
    // Accept `-debug` with a single dash, as providers written in Go do.
    let arguments = std::env::args_os().map(|word| if word == "-debug" { "--debug".into() } else { word });

    let version: &'static str = version.to_owned().leak();
    let matches = Cli::command().version(version).get_matches_from(arguments);
    clap::FromArgMatches::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use denobridge_core::Call;
    use denobridge_framework::prelude::*;

    use super::{Edition, ExitCode, Plugin, run_blocking};

    #[derive(Model)]
    struct Volume {
        #[tf(computed)]
        id: Tf<String>,
        #[tf(required)]
        replicas: i32,
        #[tf(required)]
        size: i64,
        #[tf(computed)]
        host: Tf<String>,
        #[tf(computed, always_present)]
        url: Tf<String>,
        #[tf(blocks = "set")]
        mount: Vec<Mount>,
    }

    #[derive(Model)]
    struct Mount {
        #[tf(computed)]
        status: Tf<String>,
    }

    struct Volumes;

    #[resource]
    impl Resource for Volumes {
        type Model = Volume;

        async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Volume> {
            Ok(request.plan)
        }

        async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Volume>, Failure> {
            Ok(Some(request.state))
        }

        async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn runs_inside_another_runtime() {
        let start = || async { Ok(tokio::spawn(async { ExitCode::from(7) }).await?) };
        assert_eq!(run_blocking(start).unwrap(), ExitCode::from(7));
    }

    #[test]
    fn computed_field_in_a_set_needs_the_edition() {
        let provider = || ProviderBuilder::new("demo").add_resource("demo_volume", Volumes);
        let plugin = Plugin::new("acme/demo", "1.0.0");

        let error = plugin.build(provider()).err().unwrap().to_string();
        assert!(error.contains("- demo_volume.mount.status\nhint: add `use_state_for_unknown`"), "{error}");
        assert!(plugin.edition(Edition::V3).build(provider()).is_ok());
    }

    #[tokio::test]
    async fn types_are_exact() {
        let plugin = Plugin::new("acme/demo", "1.0.0").edition(Edition::V3);
        let provider = plugin.build(ProviderBuilder::new("demo").add_resource("demo_volume", Volumes)).unwrap();
        let served = plugin.pulumi.source(Arc::new(provider)).package(&Call::new()).await.unwrap();

        let schema = served.package.schema.to_value();
        let volume = &schema["resources"]["demo:index:Volume"];
        assert_eq!(volume["properties"]["replicas"]["type"], "integer");
        assert_eq!(volume["properties"]["size"]["type"], "number");
        assert_eq!(volume["required"].to_string(), r#"["replicas","size","url"]"#);
    }
}
