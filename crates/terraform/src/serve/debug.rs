//! Debug mode: the user starts the provider, possibly under a debugger, and hosts attach to it.

use std::io::Write as _;
use std::sync::Arc;

use denobridge_core::Provider;
use denobridge_core::call::LogLevel;
use denobridge_process::shell::Shell;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use super::connection::ConnectionCounter;
use super::environment::HostEnvironment;
use super::log::HostLogSink;
use super::provider6::{ProviderService, ReconfigurePolicy};
use super::socket::{Address, Listener};
use super::{ServeError, ServeOptions, ServerConfig, env_var, panic, run, shutdown};

/// Serves `provider` without TLS or a magic cookie until interrupted, and prints `TF_REATTACH_PROVIDERS`.
///
/// One process serves every command, graph walk and provider configuration, so the provider is configured repeatedly.
/// Requires a Tokio runtime.
///
/// # Errors
/// Binding a socket fails, stdout is closed, or the server fails.
pub async fn serve_debug(provider: Arc<dyn Provider>, options: ServeOptions) -> Result<(), ServeError> {
    panic::install_hook();
    let listener = Listener::open(&HostEnvironment::default()).await?;

    let shutdown = CancellationToken::new();
    shutdown::cancel_on_interrupt(shutdown.clone());
    shutdown::cancel_on_termination(shutdown.clone(), None);

    // Debug mode has no handshake in which to negotiate a protocol version, so use the highest.
    let version = options.protocol_versions().into_iter().max().unwrap_or_default();
    let reattach = reattach_config(&options.address, version, listener.address(), std::process::id());
    let instructions = reattach_instructions(&reattach);
    std::io::stdout()
        .lock()
        .write_all(instructions.as_bytes())
        .map_err(|error| ServeError::Handshake { message: error.to_string() })?;

    let log = Arc::new(HostLogSink::from_environment(options.provider_type(), Some(LogLevel::Info), env_var));
    let service = ProviderService::new(provider, log, ReconfigurePolicy::Allowed);
    let config = ServerConfig { protocol: version, statuses: options.statuses, on_shutdown: None };
    run(service, config, listener, None, shutdown, ConnectionCounter::default()).await
}

/// Returns the value for `TF_REATTACH_PROVIDERS`.
///
/// The `Test` flag stops Terraform from terminating the process. Without it, Terraform 1.11 also crashes on protocol 6.
fn reattach_config(provider_address: &str, version: u32, address: &Address, process: u32) -> String {
    json!({
        provider_address: {
            "Protocol": "grpc",
            "ProtocolVersion": version,
            "Pid": process,
            "Test": true,
            "Addr": { "Network": address.network(), "String": address.to_handshake_string() },
        }
    })
    .to_string()
}

fn reattach_instructions(reattach: &str) -> String {
    let assignment = if cfg!(windows) {
        format!("\t$env:TF_REATTACH_PROVIDERS={}", Shell::Pwsh.quote_word(reattach))
    } else {
        format!("\tTF_REATTACH_PROVIDERS={}", Shell::Posix.quote_word(reattach))
    };
    format!(
        "The provider is running. To attach Terraform or OpenTofu, set this environment variable:\n\n{assignment}\n\n\
         Press Ctrl-C to stop.\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_reattach_config() {
        let text = reattach_config("registry.terraform.io/x/tiny", 6, &Address::Unix("/tmp/p/socket".into()), 42);
        assert_eq!(
            text,
            r#"{"registry.terraform.io/x/tiny":{"Protocol":"grpc","ProtocolVersion":6,"Pid":42,"Test":true,"Addr":{"Network":"unix","String":"/tmp/p/socket"}}}"#
        );
    }

    #[cfg(unix)]
    #[test]
    fn instructions_are_shell_quoted() {
        let text = reattach_instructions(r#"{"it's":1}"#);
        assert!(text.contains(r#"TF_REATTACH_PROVIDERS="{\"it's\":1}""#), "{text}");
    }
}
