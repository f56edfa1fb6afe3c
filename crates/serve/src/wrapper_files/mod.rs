//! The files that make denobridge stand in for a third-party provider.
//!
//! `denobridge wrap` installs denobridge under the provider's name, with a sidecar file that locates the provider:
//!
//! ```text
//! terraform-provider-random_v3.6.3     the denobridge executable
//! random.denobridge.json               {"form": 1, "wraps": {"address": …, "version": …, "program": …}}
//! ```

pub(crate) mod automatic;

use std::path::{Path, PathBuf};

use denobridge_package_support::sidecar::{FORMAT_VERSION, Sidecar, SidecarError};
use serde::{Deserialize, Serialize};

/// A provider that denobridge proxies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrappedProvider {
    /// The source address, such as `registry.terraform.io/hashicorp/random`.
    pub address: String,
    /// The provider's version.
    pub version: String,
    /// The provider's executable.
    pub program: PathBuf,
}

/// The content of a wrapper's sidecar file.
#[derive(Serialize, Deserialize)]
struct SidecarContent {
    form: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    wraps: Option<WrappedProvider>,
}

impl WrappedProvider {
    /// Returns the provider that this process wraps, if any.
    ///
    /// # Errors
    /// Fails if the sidecar file is unreadable or invalid.
    pub fn of_process() -> Result<Option<Self>, SidecarError> {
        Self::from_sidecar(Sidecar::for_current_process()?)
    }

    /// Returns the provider that `program` wraps, if any.
    ///
    /// # Errors
    /// Fails if the sidecar file is unreadable or invalid.
    pub fn behind(program: &Path) -> Result<Option<Self>, SidecarError> {
        Self::from_sidecar(Sidecar::locate(Some(program), None)?)
    }

    fn from_sidecar(sidecar: Option<Sidecar>) -> Result<Option<Self>, SidecarError> {
        match sidecar {
            Some(sidecar) => Ok(sidecar.read::<SidecarContent>()?.wraps),
            None => Ok(None),
        }
    }

    /// Returns the content of the sidecar file, with a trailing newline.
    #[must_use]
    pub fn sidecar(&self) -> String {
        let content = SidecarContent { form: FORMAT_VERSION, wraps: Some(self.clone()) };
        // The content consists of strings, which always serialize.
        serde_json::to_string_pretty(&content).unwrap_or_default() + "\n"
    }

    /// Returns the last part of the address.
    #[must_use]
    pub fn provider_type(&self) -> &str {
        self.address.rsplit('/').next().unwrap_or_default()
    }
}
