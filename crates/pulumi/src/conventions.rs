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

impl Conventions {
    /// Returns `true` if an unknown property causes a warning instead of an error.
    ///
    /// The Go bridge ignores such properties silently, so existing programs may send them, for example from an SDK
    /// generated for another provider version.
    pub(crate) fn ignores_unknown_properties(self) -> bool {
        self == Self::GoBridge
    }

    /// Returns `true` if an import minimizes its inputs.
    ///
    /// SDKv2 providers return false, zero or an empty string for every unset attribute.
    pub(crate) fn minimizes_import_inputs(self) -> bool {
        self == Self::GoBridge
    }

    /// Returns `true` if the provider is configured with unknown values, as in Terraform.
    ///
    /// Native providers handle them. Many third-party providers mistake the placeholder for a value, or crash.
    pub(crate) fn allows_unknown_settings(self) -> bool {
        self == Self::Own
    }

    /// Returns `true` if attribute names in double quotes are also translated in diagnostics.
    ///
    /// Native providers and scripts use backticks. Go providers use `%q`.
    pub(crate) fn translates_double_quoted_names(self) -> bool {
        self == Self::GoBridge
    }

    /// Returns `true` if the diff lists changed defaults and computed values that are known at plan time.
    ///
    /// The Go bridge lists them, so existing programs may use them in `replaceOnChanges`.
    pub(crate) fn shows_planned_defaults(self) -> bool {
        self == Self::GoBridge
    }

    /// Returns `true` if an import ID that is a JSON object is parsed as a resource identity.
    ///
    /// Native import IDs can be JSON objects themselves, for example to specify a script's permissions.
    pub(crate) fn parses_identity_import_ids(self) -> bool {
        self == Self::GoBridge
    }
}

/// The Go bridge's placeholder when `id` is missing or is not a string.
pub(crate) const GO_BRIDGE_MISSING_ID: &str = "missing ID";
