//! Looks up a package's components by token or by Terraform type name.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use super::{ComponentNames, ObjectNames};
use crate::error::GenerateError;
use crate::native::ComponentKind;

/// All names of a package.
///
/// A [lazy package](crate::generate_bridged_lazily) builds each component's tables on first use, which can fail.
/// [`Self::try_component`] reports the error. The other methods that return tables treat the component as absent.
#[derive(Clone)]
pub struct PackageNames {
    /// The Pulumi package.
    pub package: Arc<str>,
    /// The provider's configuration.
    pub provider: Arc<ObjectNames>,
    source: Arc<dyn NameSource>,
    /// Each token's index in `source`.
    indexes: BTreeMap<Arc<str>, usize>,
    tokens: BTreeMap<ComponentKind, BTreeMap<Arc<str>, Arc<str>>>,
    pub(crate) create_first: BTreeSet<String>,
    pub(crate) never_deleted: BTreeSet<String>,
    /// The current token of each renamed resource, by its former token.
    pub(crate) former_tokens: BTreeMap<String, Arc<str>>,
}

/// A list of components' tables, which may be built on demand.
pub(crate) trait NameSource: Send + Sync + RefUnwindSafe {
    fn get(&self, index: usize) -> Result<Option<&Arc<ComponentNames>>, GenerateError>;

    /// Returns the index of the component that would have this token under different package options.
    fn find_equivalent(&self, _token: &str) -> Option<usize> {
        None
    }
}

struct EagerNameSource(Vec<Arc<ComponentNames>>);

impl NameSource for EagerNameSource {
    fn get(&self, index: usize) -> Result<Option<&Arc<ComponentNames>>, GenerateError> {
        Ok(self.0.get(index))
    }
}

impl PackageNames {
    pub(crate) fn new(package: Arc<str>, provider: Arc<ObjectNames>, components: Vec<Arc<ComponentNames>>) -> Self {
        let source = Arc::new(EagerNameSource(components));
        let listed = source.0.iter().map(|names| (names.kind, &names.type_name, &names.token));
        Self::with_source(package, provider, source.clone(), listed)
    }

    /// Creates a package whose name tables come from `source`.
    ///
    /// `components` must be in the same order as `source`. If several components have the same token, the last wins.
    pub(crate) fn with_source<'c>(
        package: Arc<str>,
        provider: Arc<ObjectNames>,
        source: Arc<dyn NameSource>,
        components: impl Iterator<Item = (ComponentKind, &'c Arc<str>, &'c Arc<str>)>,
    ) -> Self {
        let mut by_token = BTreeMap::new();
        for (index, (kind, type_name, token)) in components.enumerate() {
            by_token.insert(token, (index, kind, type_name));
        }

        let mut indexes = BTreeMap::new();
        let mut tokens: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
        for (token, (index, kind, type_name)) in by_token {
            indexes.insert(Arc::clone(token), index);
            tokens.entry(kind).or_default().insert(Arc::clone(type_name), Arc::clone(token));
        }

        Self {
            package,
            provider,
            source,
            indexes,
            tokens,
            create_first: BTreeSet::new(),
            never_deleted: BTreeSet::new(),
            former_tokens: BTreeMap::new(),
        }
    }

    /// Whether a resource type declares that its replacements create the new object first.
    #[must_use]
    pub fn creates_first(&self, type_name: &str) -> bool {
        self.create_first.contains(type_name)
    }

    /// Whether a resource type declares that its deletion leaves the object in place.
    #[must_use]
    pub fn is_never_deleted(&self, type_name: &str) -> bool {
        self.never_deleted.contains(type_name)
    }

    /// Looks up a component by token, building its tables if necessary.
    ///
    /// # Errors
    /// The package is lazy, and the component's schema cannot be decoded or represented in Pulumi.
    pub fn try_component(&self, token: &str) -> Result<Option<&Arc<ComponentNames>>, GenerateError> {
        let token = self.former_tokens.get(token).map_or(token, |current| &**current);
        let index = self.indexes.get(token).copied().or_else(|| self.source.find_equivalent(token));
        match index {
            Some(index) => self.source.get(index),
            None => Ok(None),
        }
    }

    /// Looks up a component by token.
    #[must_use]
    pub fn component(&self, token: &str) -> Option<&Arc<ComponentNames>> {
        self.try_component(token).ok().flatten()
    }

    /// Looks up a Pulumi resource (a managed resource or an action) by token.
    #[must_use]
    pub fn resource(&self, token: &str) -> Option<&Arc<ComponentNames>> {
        self.component(token).filter(|component| component.kind.is_resource())
    }

    /// Looks up a Pulumi function by token.
    #[must_use]
    pub fn function(&self, token: &str) -> Option<&Arc<ComponentNames>> {
        self.component(token).filter(|component| !component.kind.is_resource())
    }

    /// The token of a Terraform type, if the package offers it.
    #[must_use]
    pub fn token(&self, kind: ComponentKind, type_name: &str) -> Option<&Arc<str>> {
        self.tokens.get(&kind)?.get(type_name)
    }

    /// The kind and token of every component. This builds no tables.
    pub fn tokens(&self) -> impl Iterator<Item = (ComponentKind, &Arc<str>)> {
        self.tokens.iter().flat_map(|(kind, tokens)| tokens.values().map(|token| (*kind, token)))
    }

    /// All components, sorted by token. This builds all tables of a lazy package.
    pub fn components(&self) -> impl ExactSizeIterator<Item = &Arc<ComponentNames>> {
        self.indexes.keys().filter_map(|token| self.component(token)).collect::<Vec<_>>().into_iter()
    }
}

impl PartialEq for PackageNames {
    fn eq(&self, other: &Self) -> bool {
        self.package == other.package && self.provider == other.provider && self.components().eq(other.components())
    }
}

impl fmt::Debug for PackageNames {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("PackageNames")
            .field("package", &self.package)
            .field("provider", &self.provider)
            .field("tokens", &self.tokens)
            .finish_non_exhaustive()
    }
}
