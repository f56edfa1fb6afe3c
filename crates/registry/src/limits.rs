//! Timeouts, retries and size limits. Variables that OpenTofu also has use the same name and unit.

use std::time::Duration;

use crate::environment::Environment;
use crate::error::InstallError;

/// The variable for [`Limits::request_timeout`].
pub(crate) const REQUEST_TIMEOUT: &str = "TF_REGISTRY_CLIENT_TIMEOUT";
/// The variable for [`Limits::request_retries`].
pub(crate) const REQUEST_RETRIES: &str = "TF_REGISTRY_DISCOVERY_RETRY";
/// The variable for [`Limits::download_retries`].
pub(crate) const DOWNLOAD_RETRIES: &str = "TF_PROVIDER_DOWNLOAD_RETRY";
/// The variable for [`Limits::download_timeout`].
pub(crate) const DOWNLOAD_TIMEOUT: &str = "DENOBRIDGE_PROVIDER_DOWNLOAD_TIMEOUT";
/// The variable for [`Limits::lock_timeout`].
pub(crate) const LOCK_TIMEOUT: &str = "DENOBRIDGE_PROVIDER_LOCK_TIMEOUT";
/// The variable for [`Limits::package_bytes`].
pub(crate) const PACKAGE_BYTES: &str = "DENOBRIDGE_PROVIDER_MAX_BYTES";

/// The size limit for version and checksum lists. The largest known list is 200 KiB.
pub(crate) const MAX_DOCUMENT_BYTES: u64 = 16 << 20;
/// How many files an archive may have; the largest known provider has five.
pub(crate) const MAX_PACKAGE_FILES: usize = 10_000;

/// The limits that a user can set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limits {
    /// How long a metadata request may receive no data.
    pub request_timeout: Duration,
    /// The number of retries for a metadata request.
    pub request_retries: u32,
    /// How long an archive download may receive no data.
    pub download_timeout: Duration,
    /// The number of retries for an archive download.
    pub download_retries: u32,
    /// How long to wait for a process that holds the provider's lock but shows no activity.
    pub lock_timeout: Duration,
    /// The maximum size of an archive, packed or unpacked.
    pub package_bytes: u64,
    /// The delay before the first retry. It doubles each time.
    pub first_pause: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            request_timeout: Duration::from_secs(10),
            request_retries: 3,
            download_timeout: Duration::from_secs(600),
            download_retries: 3,
            lock_timeout: Duration::from_secs(900),
            package_bytes: 4 << 30,
            first_pause: Duration::from_millis(500),
        }
    }
}

impl Limits {
    /// Overrides the limits with values from environment variables.
    ///
    /// An invalid `DENOBRIDGE_*` value is an error. An invalid `TF_*` value is ignored, as it is in OpenTofu.
    pub(crate) fn with_overrides(mut self, environment: &Environment) -> Result<Self, InstallError> {
        if let Some(seconds) = parse_opentofu_var(environment, REQUEST_TIMEOUT) {
            self.request_timeout = Duration::from_secs(u64::from(seconds));
        }
        if let Some(retries) = parse_opentofu_var(environment, REQUEST_RETRIES) {
            self.request_retries = retries;
        }
        if let Some(retries) = parse_opentofu_var(environment, DOWNLOAD_RETRIES) {
            self.download_retries = retries;
        }

        if let Some(seconds) = parse_denobridge_var(environment, DOWNLOAD_TIMEOUT)? {
            self.download_timeout = Duration::from_secs(seconds);
        }
        if let Some(seconds) = parse_denobridge_var(environment, LOCK_TIMEOUT)? {
            self.lock_timeout = Duration::from_secs(seconds);
        }
        if let Some(bytes) = parse_denobridge_var(environment, PACKAGE_BYTES)? {
            self.package_bytes = bytes;
        }

        Ok(self)
    }
}

fn parse_opentofu_var(environment: &Environment, name: &str) -> Option<u32> {
    environment.variable(name)?.parse().ok().filter(|number| *number > 0)
}

fn parse_denobridge_var(environment: &Environment, name: &'static str) -> Result<Option<u64>, InstallError> {
    let Some(value) = environment.variable(name) else { return Ok(None) };
    match value.parse() {
        Ok(number) if number > 0 => Ok(Some(number)),
        _ => Err(InstallError::Setting { name, value: value.to_owned() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limits_from_env(variables: &[(&str, &str)]) -> Result<Limits, InstallError> {
        let owned = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Limits::default().with_overrides(&Environment::new(owned, "."))
    }

    #[test]
    fn reads_environment_overrides() {
        let limits =
            limits_from_env(&[(REQUEST_TIMEOUT, "3"), (DOWNLOAD_RETRIES, "7"), (PACKAGE_BYTES, "1024")]).unwrap();
        assert_eq!(limits.request_timeout, Duration::from_secs(3));
        assert_eq!(limits.download_retries, 7);
        assert_eq!(limits.package_bytes, 1024);
        assert_eq!(limits.request_retries, Limits::default().request_retries);
    }

    #[test]
    fn rejects_only_invalid_denobridge_variables() {
        assert_eq!(limits_from_env(&[(REQUEST_TIMEOUT, "10s"), (REQUEST_RETRIES, "-1")]).unwrap(), Limits::default());
        let error = limits_from_env(&[(LOCK_TIMEOUT, "0")]).unwrap_err().to_string();
        assert_eq!(error, "invalid value \"0\" for DENOBRIDGE_PROVIDER_LOCK_TIMEOUT: expected a positive integer");
    }
}
