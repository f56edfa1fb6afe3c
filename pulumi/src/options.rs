//! Package options that change how resources are replaced and refreshed.

/// How the resources of one package are replaced and refreshed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LifecycleOptions {
    /// The default order of a replacement. If `None`, bridged providers create first and other packages use
    /// Terraform's order.
    pub replacement_order: Option<ReplacementOrder>,
    /// Refresh each resource before every preview and update, as Terraform does.
    pub refresh_before_update: bool,
}

/// The default order of a replacement. The `deleteBeforeReplace` resource option overrides it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ReplacementOrder {
    /// Create the new object first, unless there is evidence that it cannot exist alongside the old one.
    CreateFirst,
    /// Delete the old object first, unless the new one gets another name.
    Terraform,
}
