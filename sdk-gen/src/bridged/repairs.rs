//! Named improvements over the Go bridge's schemas, which can be disabled and counted individually.
//! `sdk-gen/spec/schema-repairs.md` explains each. Only `identifiers` renames existing properties.

use std::collections::BTreeSet;

/// One difference from the Go bridge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Repair {
    /// Converts tuples to arrays of `any`. The Go bridge rejects the whole provider.
    Tuples,
    /// Types maps of dynamic values as maps of `any` instead of strings.
    DynamicMaps,
    /// Includes descriptions of resources, data sources and data source properties.
    Descriptions,
    /// Marks deprecated resources and data sources, and uses the provider's deprecation messages.
    Deprecations,
    /// Two objects of different shapes never share one type; the Go bridge lets one overwrite the other.
    DistinctTypes,
    /// Uses a numeric, boolean or non-computed `id` as the Pulumi ID instead of `missing ID`.
    ResourceIds,
    /// Renames properties that collide or that Pulumi rejects.
    PropertyNames,
    /// Components that do not begin with the provider's prefix keep their whole name; the Go bridge refuses the provider.
    ForeignPrefixes,
    /// Exposes ephemeral resources, actions and list resources, as for scripts.
    NewKinds,
    /// Renames .NET members that have the same name as their class.
    DotnetMembers,
}

impl Repair {
    /// All repairs.
    pub const ALL: [Self; 10] = [
        Self::Tuples,
        Self::DynamicMaps,
        Self::Descriptions,
        Self::Deprecations,
        Self::DistinctTypes,
        Self::ResourceIds,
        Self::ForeignPrefixes,
        Self::PropertyNames,
        Self::NewKinds,
        Self::DotnetMembers,
    ];

    /// The repair's name in settings and documentation.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Tuples => "tuples",
            Self::DynamicMaps => "dynamic-maps",
            Self::Descriptions => "descriptions",
            Self::Deprecations => "deprecations",
            Self::DistinctTypes => "distinct-types",
            Self::ResourceIds => "resource-ids",
            Self::ForeignPrefixes => "foreign-prefixes",
            Self::PropertyNames => "property-names",
            Self::NewKinds => "new-kinds",
            Self::DotnetMembers => "dotnet-members",
        }
    }
}

/// A set of enabled repairs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repairs {
    enabled: BTreeSet<Repair>,
    identifiers: bool,
}

impl Repairs {
    /// The name of the repair that [`Self::with_identifiers`] enables.
    pub const IDENTIFIERS: &str = "identifiers";

    /// Every [`Repair`]. This excludes [`Self::with_identifiers`], which changes names that programs may use.
    #[must_use]
    pub fn all() -> Self {
        Self::from_iter(Repair::ALL)
    }

    /// No repairs: names, types and descriptions match the Go bridge.
    #[must_use]
    pub fn none() -> Self {
        Self::from_iter([])
    }

    /// Whether a repair is enabled.
    #[must_use]
    pub fn contains(&self, repair: Repair) -> bool {
        self.enabled.contains(&repair)
    }

    /// Enables or disables renaming of properties that are not valid identifiers, such as `with-dash`.
    #[must_use]
    pub fn with_identifiers(self, identifiers: bool) -> Self {
        Self { identifiers, ..self }
    }

    /// Whether properties that are not valid identifiers are renamed.
    #[must_use]
    pub fn has_identifiers(&self) -> bool {
        self.identifiers
    }

    /// The names of the enabled repairs.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        Repair::ALL
            .into_iter()
            .filter(|repair| self.contains(*repair))
            .map(Repair::name)
            .chain(self.identifiers.then_some(Self::IDENTIFIERS))
    }
}

impl Default for Repairs {
    fn default() -> Self {
        Self::all()
    }
}

impl FromIterator<Repair> for Repairs {
    fn from_iter<I: IntoIterator<Item = Repair>>(repairs: I) -> Self {
        Self { enabled: repairs.into_iter().collect(), identifiers: false }
    }
}
