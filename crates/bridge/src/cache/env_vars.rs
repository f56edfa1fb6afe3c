//! Selects the environment variables in a cache key.
//!
//! Any variable can change a schema: azurerm has feature flags, and SDKv2 reports a required attribute as optional when
//! a variable supplies its default. A variable therefore counts unless it is known to be irrelevant.

use denobridge_registry::Environment;

/// Variables that describe the shell session.
const IGNORED_NAMES: &[&str] =
    &["_", "COLUMNS", "HOME", "LINES", "OLDPWD", "PWD", "SHLVL", "TEMP", "TERM", "TMP", "TMPDIR", "WINDOWID"];

/// Variables that configure the host, logging, tracing or the terminal.
const IGNORED_PREFIXES: &[&str] =
    &["DENOBRIDGE_", "ITERM_", "OTEL_", "PULUMI_", "TERM_", "TF_CLI_", "TF_LOG", "TMUX", "TRACEPARENT", "XDG_SESSION_"];

/// Name suffixes of credential variables.
///
/// Credentials rotate and do not belong in a digest, so only their presence counts.
const CREDENTIAL_SUFFIXES: &[&str] = &["_ACCESS_KEY", "_ACCESS_KEY_ID", "_PASSWORD", "_SECRET", "_TOKEN"];

/// Returns the variables that may affect a schema, in name order.
pub(super) fn relevant_vars(environment: &Environment) -> impl Iterator<Item = (&str, &str)> {
    environment.variables().filter(|(name, _)| !is_ignored(name)).map(|(name, value)| {
        let is_credential = CREDENTIAL_SUFFIXES.iter().any(|suffix| name.ends_with(suffix));
        (name, if is_credential && !is_flag(value) { "set" } else { value })
    })
}

fn is_ignored(name: &str) -> bool {
    IGNORED_NAMES.contains(&name) || IGNORED_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

/// Returns `true` if a value is short enough to be a flag rather than a credential, as in
/// `VAULT_SKIP_CHILD_TOKEN=true`.
fn is_flag(value: &str) -> bool {
    value.len() <= "false".len()
}
