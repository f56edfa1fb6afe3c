//! A call extension for `UpgradeResourceState`.

/// The names under which a host has stored the fields that the current schema does not describe.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StoredSpelling {
    /// Snake case, as in the Terraform schema. A call without the extension has this spelling.
    #[default]
    Terraform,
    /// The property names of the Pulumi package.
    Pulumi,
}
