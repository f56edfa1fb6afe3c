//! The environment variable that sets one provider's log level.

/// The prefix, which the provider name follows.
const PROVIDER_LOG_PREFIX: &str = "TF_LOG_PROVIDER_";

/// The variable for the log of that provider: `TF_LOG_PROVIDER_MY_CLOUD` for `my-cloud`.
pub(crate) fn provider_log_var(name: &str) -> String {
    format!("{PROVIDER_LOG_PREFIX}{}", name.to_uppercase().replace('-', "_"))
}
