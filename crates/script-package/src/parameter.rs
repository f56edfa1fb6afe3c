//! The JSON parameter stored in a typed package's SDK. It locates the package on any machine and detects changes.
//!
//! ```json
//! {"script":"./infra","denobridge":{"form":3,"name":"infra","version":"1.2.0","offer":"eNqr…","digest":"9f2c…","files":"eNpt…"}}
//! ```

pub(super) mod compressed;
mod files;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use crate::remote::PackagePin;
use denobridge_script_provider::package::sdk::SdkTarget;
use denobridge_sdk_gen::SdkLanguage;
use serde::{Deserialize, Serialize};

use denobridge_package_support::lifecycle_flags::LifecycleFlags;

use self::compressed::Compressed;
use self::files::StoredFiles;
use super::api_summary::ApiSummary;
use super::embedded::EmbeddedScripts;
use super::folder::ScriptIndex;

/// The format of a parameter that refers to its scripts by their location.
const FORMAT_VERSION: u32 = 1;

/// The format version of a parameter with embedded scripts.
///
/// Earlier plugins must reject such a parameter. They would ignore the embedded scripts and run any files that happen
/// to be at the original location.
const EMBEDDED_FORMAT_VERSION: u32 = 2;

/// The format version of a parameter that has a digest in place of the API's properties, with or without embedded
/// scripts.
///
/// Earlier plugins must reject such a parameter. They would find no permissions in it, and would ignore edition 3.
const COMPACT_FORMAT_VERSION: u32 = 3;

/// An SDK's reference to a script package.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ScriptParameter {
    /// The package's URL or path, relative to the project if possible.
    pub script: String,
    /// Metadata recorded by denobridge.
    pub denobridge: StoredMetadata,
}

/// The package metadata at the time of SDK generation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StoredMetadata {
    /// The format version.
    form: u32,
    /// The name that programs use, even if the package was renamed later.
    pub name: String,
    /// The package version.
    pub version: String,
    /// The requested permissions, by file. Scripts never receive more than these.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub asks: BTreeMap<String, Vec<String>>,
    /// Additional permissions requested with `--request`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allow: Vec<String>,
    /// The API summary, used to report changes. If the parameter has a digest, the summary only names the components.
    pub offer: ApiSummary,
    /// The digest of the complete API summary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) digest: Option<String>,
    /// The digest of the API's secret properties. SDKs from before 0.7.0 have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) secrets_digest: Option<String>,
    /// Replaces `asks` and `scripts` in the compact format. Only set during serialization.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    files: Option<Compressed<StoredFiles>>,
    /// Pins the content of a remote package.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pin: Option<PackagePin>,
    /// The components that each script defined.
    #[serde(default, skip_serializing_if = "ScriptIndex::is_empty")]
    pub(super) scripts: ScriptIndex,
    /// The languages that the SDK was generated for.
    #[serde(default)]
    pub(super) target: SdkTarget,
    /// The language for which properties were renamed, if any were.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) language: Option<SdkLanguage>,
    /// The scripts, if the SDK carries them. The parameter's location then only records their origin.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    embedded: Option<EmbeddedScripts>,
    #[serde(flatten)]
    pub lifecycle: LifecycleFlags,
}

impl StoredMetadata {
    /// Returns the scripts that the SDK was generated from. Older SDKs list only the files that request permissions.
    pub(super) fn known_scripts(&self) -> ScriptIndex {
        if self.scripts.is_empty() { ScriptIndex::partial(self.asks.keys().cloned()) } else { self.scripts.clone() }
    }

    pub(super) fn embedded(&self) -> Option<&EmbeddedScripts> {
        self.embedded.as_ref()
    }

    pub(super) fn embed(&mut self, scripts: EmbeddedScripts) {
        self.form = self.form.max(EMBEDDED_FORMAT_VERSION);
        self.embedded = Some(scripts);
    }

    /// Stores the package's API, in a size that does not depend on the number of properties.
    pub(super) fn set_api(&mut self, api: &ApiSummary) {
        self.form = COMPACT_FORMAT_VERSION;
        self.offer = api.outline();
        self.digest = Some(api.digest());
        self.secrets_digest = Some(api.secrets_digest());
    }

    /// Creates metadata with only a name and version.
    #[must_use]
    pub fn new(name: String, version: String) -> Self {
        Self {
            form: FORMAT_VERSION,
            name,
            version,
            asks: BTreeMap::new(),
            allow: Vec::new(),
            offer: ApiSummary::default(),
            digest: None,
            secrets_digest: None,
            files: None,
            pin: None,
            scripts: ScriptIndex::default(),
            target: SdkTarget::default(),
            language: None,
            embedded: None,
            lifecycle: LifecycleFlags::default(),
        }
    }
}

impl ScriptParameter {
    /// Returns `true` if `parameter` refers to a script package rather than a Terraform provider.
    #[must_use]
    pub fn is_one(parameter: &[u8]) -> bool {
        #[derive(Deserialize)]
        struct ScriptProbe {
            script: Option<serde_json::Value>,
        }

        serde_json::from_slice::<ScriptProbe>(parameter).is_ok_and(|probe| probe.script.is_some())
    }

    /// Parses a stored parameter.
    ///
    /// # Errors
    /// Fails if the parameter is invalid or was written by a later version.
    pub fn read(parameter: &[u8]) -> Result<Self, String> {
        #[derive(Deserialize)]
        struct FormatHeader {
            form: u32,
        }
        #[derive(Deserialize)]
        struct Envelope {
            denobridge: FormatHeader,
        }

        // Check the version first, so that a later format gets a clear error instead of a parse failure.
        let parse_error = |error: serde_json::Error| format!("failed to parse JSON: {error}");
        let Envelope { denobridge: FormatHeader { form } } = serde_json::from_slice(parameter).map_err(parse_error)?;
        if !(FORMAT_VERSION..=COMPACT_FORMAT_VERSION).contains(&form) {
            return Err(format!("unsupported format version {form}; a later version of the plugin is required"));
        }

        let mut stored: Self = serde_json::from_slice(parameter).map_err(parse_error)?;

        let metadata = &mut stored.denobridge;
        if let Some(Compressed(files)) = metadata.files.take() {
            (metadata.scripts, metadata.asks) = files.into_parts();
        }
        Ok(stored)
    }

    /// Serializes the parameter for an SDK.
    #[must_use]
    pub fn write(&self) -> Vec<u8> {
        let mut stored = self.clone();

        let metadata = &mut stored.denobridge;
        if metadata.form >= COMPACT_FORMAT_VERSION {
            let files = StoredFiles::new(std::mem::take(&mut metadata.scripts), std::mem::take(&mut metadata.asks));
            metadata.files = Some(Compressed(files));
        }

        // Serializing strings and string maps cannot fail.
        serde_json::to_vec(&stored).unwrap_or_default()
    }
}
