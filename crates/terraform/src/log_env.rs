//! The environment variable that sets one provider's log level.

/// The prefix of the variable that sets a single provider's log level.
const PROVIDER_LOG_PREFIX: &str = "TF_LOG_PROVIDER_";

/// Returns the log level variable for a provider, such as `TF_LOG_PROVIDER_MY_CLOUD` for `my-cloud`.
pub(crate) fn provider_log_var(name: &str) -> String {
    format!("{PROVIDER_LOG_PREFIX}{}", name.to_uppercase().replace('-', "_"))
}
