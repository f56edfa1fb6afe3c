//! The `include` and `blind_spots` settings.

/// A value of the `include` setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Inclusion {
    /// The whole plan document, at `plan-stage-complete`.
    Plan,
    /// The settings of each resource's provider.
    ProviderSettings,
    /// Plan events for resources that leave the state without being destroyed.
    Removals,
}

impl Inclusion {
    pub(super) const NAMES: &[&str] = &["plan", "provider-settings", "removals"];

    pub(super) fn parse(name: &str) -> Option<Self> {
        match name {
            "plan" => Some(Self::Plan),
            "provider-settings" => Some(Self::ProviderSettings),
            "removals" => Some(Self::Removals),
            _ => None,
        }
    }
}

/// The `blind_spots` setting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BlindSpotMode {
    /// Report a warning.
    Warn,
    /// Treat the check as undecided.
    Undecided,
    /// Like `Undecided`, except for arguments that are provably unset.
    #[default]
    UndecidedUnlessUnset,
}
