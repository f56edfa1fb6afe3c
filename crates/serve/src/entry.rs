//! The entry points of a plugin process.
//!
//! They are neither async nor generic, because Rust would compile such a function in the caller's crate.

use std::process::ExitCode;

use crate::plugins::{self, PluginError};

/// Two threads are enough for I/O-bound work, and keep idle memory use low.
const WORKER_THREADS: usize = 2;

/// Serves the Terraform provider until its host requests shutdown.
pub fn run_terraform_plugin() -> ExitCode {
    run(plugins::serve_terraform())
}

/// Serves the Pulumi plugin `name` until the engine requests shutdown.
pub fn run_pulumi_plugin(name: String) -> ExitCode {
    let arguments = std::env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned());
    run(plugins::serve_pulumi(name, arguments.collect()))
}

fn run(plugin: impl Future<Output = Result<(), PluginError>>) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(WORKER_THREADS).enable_all().build();
    let result = match runtime {
        Ok(runtime) => runtime.block_on(plugin).map_err(|error| error.to_string()),
        Err(error) => Err(format!("failed to start the async runtime: {error}")),
    };

    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("denobridge: {message}");
            ExitCode::FAILURE
        }
    }
}
