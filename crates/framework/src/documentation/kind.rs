//! Page kinds, with their titles, paths and example locations.

/// The kind of component that a page documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PageKind {
    /// The provider and its configuration.
    Provider,
    /// A managed resource.
    Resource,
    /// A data source.
    DataSource,
    /// An ephemeral resource.
    EphemeralResource,
    /// A list resource.
    ListResource,
    /// An action.
    Action,
    /// A state store.
    StateStore,
    /// A function.
    Function,
}

impl PageKind {
    pub(super) const ALL: [Self; 8] = [
        Self::Provider,
        Self::Resource,
        Self::DataSource,
        Self::EphemeralResource,
        Self::ListResource,
        Self::Action,
        Self::StateStore,
        Self::Function,
    ];

    /// Returns the name of this kind's directory in `docs/` and `examples/`. The provider's page is an exception, and
    /// is stored at `docs/index.md`.
    pub(super) fn dir_name(self) -> &'static str {
        match self {
            Self::Provider => "provider",
            Self::Resource => "resources",
            Self::DataSource => "data-sources",
            Self::EphemeralResource => "ephemeral-resources",
            Self::ListResource => "list-resources",
            Self::Action => "actions",
            Self::StateStore => "state-stores",
            Self::Function => "functions",
        }
    }

    /// The name used in page titles.
    pub(super) fn title(self) -> &'static str {
        match self {
            Self::Provider => "Provider",
            Self::Resource => "Resource",
            Self::DataSource => "Data Source",
            Self::EphemeralResource => "Ephemeral Resource",
            Self::ListResource => "List Resource",
            Self::Action => "Action",
            Self::StateStore => "State Store",
            Self::Function => "function",
        }
    }

    /// The prefix of example file names.
    pub(super) fn example_prefix(self) -> &'static str {
        let dir = self.dir_name();
        dir.strip_suffix('s').unwrap_or(dir)
    }

    /// The suffix of example file names.
    pub(super) fn example_suffix(self) -> &'static str {
        match self {
            Self::ListResource => ".tfquery.hcl",
            _ => ".tf",
        }
    }

    /// The page path, relative to the provider's root. File names omit the provider prefix.
    pub(super) fn page_path(self, provider: &str, name: &str) -> String {
        if self == Self::Provider {
            return "docs/index.md".to_owned();
        }
        format!("docs/{}/{}.md", self.dir_name(), self.short_name(provider, name))
    }

    fn short_name<'n>(self, provider: &str, name: &'n str) -> &'n str {
        let without_provider = name.strip_prefix(provider).and_then(|rest| rest.strip_prefix('_'));
        match self {
            Self::Provider | Self::Function => name,
            _ => without_provider.unwrap_or(name),
        }
    }

    /// The component's example directory, with a trailing slash.
    pub(super) fn example_dir(self, name: &str) -> String {
        match self {
            Self::Provider => "examples/provider/".to_owned(),
            _ => format!("examples/{}/{name}/", self.dir_name()),
        }
    }
}
