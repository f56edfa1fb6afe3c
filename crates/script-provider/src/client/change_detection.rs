//! The setting that detects changes to write-only props.

use denobridge_core::cty::Value;

use super::attribute;

/// The attribute, of the provider and of a resource, that switches change detection on or off.
pub(crate) const DETECT_WRITE_ONLY_CHANGES: &str = "detect_write_only_changes";

/// Whether a changed write-only value causes an update.
#[derive(Clone, Copy)]
pub(crate) enum ChangeDetection {
    On,
    Off,
    Unknown,
}

impl ChangeDetection {
    /// Returns the setting in a provider's or resource's configuration, if it is set.
    pub(crate) fn from_config(config: &Value) -> Option<Self> {
        let setting = attribute(config, DETECT_WRITE_ONLY_CHANGES);
        if !setting.is_known() {
            return Some(Self::Unknown);
        }
        setting.as_bool().map(|on| if on { Self::On } else { Self::Off })
    }
}
