//! Differences between native and bridged packages, other than naming.

/// Selects how a package stores state and validates inputs. Naming is defined by the name tables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Conventions {
    /// Native conventions, for scripts and framework providers.
    #[default]
    Own,
    /// The conventions of Pulumi's Go dynamic bridge. Stacks with bridged providers can switch between the two plugins.
    GoBridge,
}
