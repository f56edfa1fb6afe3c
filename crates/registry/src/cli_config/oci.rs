//! The settings of `oci_mirror`: repository addresses and their credentials.
//!
//! <https://opentofu.org/docs/cli/oci_registries/>

mod credentials;
mod docker;
mod template;

use std::fmt;

use denobridge_core::url::redact_url;
use reqwest::Url;

pub(crate) use credentials::{OciCredentials, OciLogin};
pub(crate) use template::RepositoryTemplate;

/// The address of an OCI repository: `HOST[:PORT]/NAME`.
#[derive(Clone, Debug)]
pub(crate) struct Repository {
    pub(crate) host: String,
    pub(crate) name: String,
    /// The base URL of the repository's API, with a trailing slash.
    pub(crate) url: Url,
}

impl Repository {
    fn parse(text: &str) -> Result<Self, String> {
        let invalid = || {
            let text = redact_url(text);
            format!(
                "invalid repository address {text:?}: expected HOST/NAME in lowercase, without a scheme, tag or digest"
            )
        };

        let (host, name) = text.split_once('/').ok_or_else(invalid)?;
        if host.is_empty() || host.contains(['@', '?', '#', '\\']) || !name.split('/').all(is_valid_segment) {
            return Err(invalid());
        }

        // Docker Hub serves its API from another host.
        let server = if host == "docker.io" { "registry-1.docker.io" } else { host };
        let url = Url::parse(&format!("https://{server}/v2/{name}/")).map_err(|_| invalid())?;
        Ok(Self { host: host.to_owned(), name: name.to_owned(), url })
    }
}

fn is_valid_segment(segment: &str) -> bool {
    segment.starts_with(|c: char| c.is_ascii_lowercase() || c.is_ascii_digit())
        && segment.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '.' | '_' | '-'))
}

impl fmt::Display for Repository {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.host, self.name)
    }
}
