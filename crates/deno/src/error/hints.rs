//! Suggested fixes for script errors.

use super::{ProcessExit, RecentOutput, ScriptError, ScriptErrorKind};
use crate::Permissions;
use crate::limits::setting;
use crate::permission::PermissionDenial;
use std::path::Path;
use std::time::Duration;

impl ScriptError {
    /// The fix if a variable such as `LD_LIBRARY_PATH` makes Deno refuse a granted command.
    pub const LOADER_VARIABLE_HINT: &str = "Unset the variable for this run, as in `env -u LD_LIBRARY_PATH terraform \
        apply`, or leave it out of the provider's `inherit_environment`, which a package has under `deno`.";

    /// Returns the suggested fix if the `deny` list of `permissions` caused the error. It replaces [`Self::advice`].
    pub fn deny_list_advice(&self, permissions: &Permissions) -> Option<String> {
        let denied = match &self.kind {
            ScriptErrorKind::PermissionDenied { denied, .. } => denied,
            ScriptErrorKind::NotConfigured { reason } => {
                return self.configure_error(reason).deny_list_advice(permissions);
            }
            _ => return None,
        };
        if !denied.is_caused_by_deny(permissions, Path::new(".")) {
            return None;
        }

        let fix = format!(
            "\"{}\" is blocked by `permissions.deny` (or --deny), which overrides `all` and `allow`. Remove or narrow \
             the matching entry.",
            denied.allow_entry()
        );
        Some(with_stored_permissions_note(fix, self.method.as_deref()))
    }

    /// Returns the suggested fix, in full sentences.
    pub fn advice(&self) -> Option<String> {
        use ScriptErrorKind as Kind;
        match &self.kind {
            Kind::Deno(error) => Some(error.advice()),
            Kind::Unreachable { is_remote: true, reason, .. } => Some(unreachable_server_hint(reason)),
            Kind::Unreachable { .. } => None,
            Kind::NotAdmitted { .. } => Some("Set `remote.token` in the provider configuration.".to_owned()),
            Kind::Folder { .. } => Some("Set `path` to a script file, such as \"scripts/main.ts\".".to_owned()),
            Kind::NoPath => Some(
                "Set `path` to a file relative to the working directory, such as \"scripts/main.ts\", or to an \
                 `https:`, `jsr:` or `npm:` URL."
                    .to_owned(),
            ),
            Kind::UnknownTransport(_) => None,
            Kind::UnusablePath { .. } => Some("Check `path` and `config_file`.".to_owned()),
            Kind::Missing { .. } => {
                Some("Check `path`. Relative paths are resolved from the working directory.".to_owned())
            }
            Kind::NotStarted { .. } => {
                Some("Check that `deno_binary_path` points to a Deno 2 executable for this platform.".to_owned())
            }
            // An HTTP script also exits with code 0 under `deno run`, so this arm must precede the next one.
            kind if kind.is_http_script() => Some(
                "The script requires `deno serve`. Set `transport` to \"auto\" or \"http\" on the resource or in \
                 the provider configuration."
                    .to_owned(),
            ),
            Kind::EndedAtStart { exit: ProcessExit { code: Some(0), .. }, .. } => {
                Some("The script must keep reading requests from stdin until it receives \"shutdown\".".to_owned())
            }
            // Deno rejected an unknown permission.
            Kind::EndedAtStart { output, .. } if stderr_contains_any(output, &UNKNOWN_FLAG_MESSAGES) => Some(
                "Each `permissions` entry must be a Deno permission without the flag prefix, such as \"read\", \
                     \"net=example.com:443\" or \"env=HOME\"."
                    .to_owned(),
            ),
            Kind::EndedAtStart { output, .. } if stderr_contains_any(output, &["Failed to start inspector"]) => Some(
                "Only one process can wait for a debugger on a port. Stop the other process, or choose another port \
                 with DENOBRIDGE_INSPECT_PORT or `denobridge try --inspect=PORT`."
                    .to_owned(),
            ),
            Kind::EndedAtStart { output, .. } | Kind::Ended { output, .. } if is_disk_full(output) => Some(
                "Deno's cache is out of disk space. Free up space or set DENO_DIR to a directory on another disk, \
                 then try again."
                    .to_owned(),
            ),
            Kind::EndedAtStart { .. } | Kind::Ended { .. } | Kind::OutputClosed { .. } => None,
            Kind::StartTimeout { .. } => Some(format!(
                "Check that the script reads requests from stdin. If it needs more time, increase `{}` in the \
                 provider's `limits`.",
                setting::START
            )),
            Kind::NotConfigured { reason } => self
                .configure_error(reason)
                .advice()
                .or_else(|| Some("Check the provider's `config` and `sensitive_config`.".to_owned())),
            Kind::NotServing { .. } => Some("Add a GET /health route that returns status 204.".to_owned()),
            Kind::NotHealthy { .. } => Some("Return {\"ok\": true} from the script's \"health\" method.".to_owned()),
            // The caller that cancelled reports the reason.
            Kind::CallTimeout { cancelled: true, .. } => None,
            // The call had its own timeout, so raising the provider's limit would not help.
            Kind::CallTimeout { of_call: true, .. } => {
                Some("If the script needs more time, increase the timeout for this operation.".to_owned())
            }
            Kind::CallTimeout { .. } => {
                Some(format!("If the script needs more time, increase `{}` in the provider's `limits`.", setting::CALL))
            }
            // Deno's error has no code, and the same class as a missing permission.
            Kind::Refused { error, .. }
                if error.message.contains("--allow-run permissions to spawn subprocess with") =>
            {
                Some(Self::LOADER_VARIABLE_HINT.to_owned())
            }
            Kind::Refused { .. } => None,
            Kind::PermissionDenied { denied, .. } => Some(permission_hint(denied, self.method.as_deref())),
            Kind::BrokenAnswer { .. } => {
                Some("Write only JSON-RPC messages to stdout. Use console.error for logging.".to_owned())
            }
            Kind::TooLarge { .. } => {
                Some(format!("Return less data, or increase `{}` in the provider's `limits`.", setting::MESSAGE_BYTES))
            }
            Kind::Cancelled { grace: Duration::ZERO } | Kind::ShutDown => None,
            Kind::Cancelled { .. } => Some(format!(
                "If the script needs more time to stop, increase `{}` in the provider's `limits`.",
                setting::STOP
            )),
        }
    }
}

/// Returns the suggested fix for a permission that `method` lacks.
fn permission_hint(denied: &PermissionDenial, method: Option<&str>) -> String {
    let entry = denied.allow_entry();
    let grant = format!("To grant access, add \"{entry}\" to `permissions.allow` (Deno's flag {}).", denied.flag());
    with_stored_permissions_note(grant, method)
}

/// Explains how to apply `fix` if `method` uses the permissions in the state.
fn with_stored_permissions_note(fix: String, method: Option<&str>) -> String {
    match method {
        Some("delete") => format!(
            "{fix} A delete uses the permissions in the state, so first apply that change to the existing resource, \
             with `terraform apply` or `pulumi up`."
        ),
        Some("read") => format!(
            "{fix} If this is a managed resource, apply that change without a refresh (`-refresh=false` in \
             Terraform), because a refresh uses the permissions in the state."
        ),
        _ => fix,
    }
}

/// Returns the suggested fix for a failed connection to a remote server.
///
/// This matches on the error text because [`ScriptErrorKind::Unreachable`] stores its cause only as a string.
fn unreachable_server_hint(reason: &str) -> String {
    if !reason.contains("certificate") {
        return "Check `path`, the provider's `remote.url`, and your proxy settings (HTTPS_PROXY and NO_PROXY)."
            .to_owned();
    }

    match denobridge_http::certificate_hint(reason) {
        Some(hint) => format!("The server's certificate is invalid: {hint}."),
        None => "The server's certificate is not trusted. If you use a private certificate authority, add it to the \
                 system trust store or set SSL_CERT_FILE."
            .to_owned(),
    }
}

/// Deno's errors for unknown permission flags.
const UNKNOWN_FLAG_MESSAGES: [&str; 2] = ["unexpected argument '--allow-", "unexpected argument '--deny-"];

/// Returns `true` if Deno failed to cache a module because of a full disk, a quota or a file size limit, on Unix or
/// Windows. Does not match the script's own write errors.
fn is_disk_full(output: &RecentOutput) -> bool {
    // `ENOSPC`, `EDQUOT` and `EFBIG` on Linux, and `ERROR_DISK_FULL` on Windows.
    const DISK_FULL_MESSAGES: [&str; 4] = ["(os error 28)", "(os error 122)", "(os error 27)", "(os error 112)"];

    stderr_contains_any(output, &["Failed caching"]) && stderr_contains_any(output, &DISK_FULL_MESSAGES)
}

fn stderr_contains_any(output: &RecentOutput, messages: &[&str]) -> bool {
    output.stderr.iter().any(|line| messages.iter().any(|message| line.contains(message)))
}
