//! `denobridge cache`: locates and cleans the user's cache.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use denobridge_core::hinted::Hinted;
use denobridge_deno::install::{CACHE_VARIABLE, cache_folder};

/// Arguments of `denobridge cache`.
#[derive(Debug, Args)]
pub(super) struct CacheArgs {
    #[command(subcommand)]
    command: CacheCommand,
}

#[derive(Debug, Subcommand)]
enum CacheCommand {
    /// Print the cache directory.
    Dir,
    /// Remove cached provider schemas, script schemas, provider documentation, checksums and npm read grants.
    ///
    /// Safe while Terraform or Pulumi is running. Downloaded providers and Deno versions are not removed.
    Clean,
}

pub(super) fn run(arguments: &CacheArgs) -> ExitCode {
    super::print_result(execute(&arguments.command))
}

fn execute(command: &CacheCommand) -> Result<String, Hinted> {
    let root = cache_folder().ok_or_else(|| {
        Hinted::new("failed to locate the cache: the home directory is unknown")
            .or_hint(format!("set {CACHE_VARIABLE}"))
    })?;
    let dir = root.display();

    match command {
        CacheCommand::Dir => Ok(format!("{dir}\n")),
        CacheCommand::Clean => {
            let sizes = denobridge_bridge::cache::clean(&root).map_err(|error| {
                let message = format!("failed to clean {dir}: {error}");
                Hinted::new(message).or_hint("check that the cache is a writable directory")
            })?;

            let noun = if sizes.len() == 1 { "file" } else { "files" };
            let kibibytes = sizes.iter().sum::<u64>().div_ceil(1024);
            Ok(format!("Removed {} {noun} ({kibibytes} KiB) from {dir}\n", sizes.len()))
        }
    }
}
