//! Records what a value depends on.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use super::exposure::Exposure;
use super::term::SourceKind;
use crate::address::Address;
use crate::terraform::origins::Selector;

/// The variables, blocks and files that can change a value without an edit to the configuration.
#[derive(Clone, Debug, Default)]
pub(crate) struct Inputs {
    /// `var.NAME`, the addresses of blocks, and the paths of files.
    pub names: BTreeSet<Arc<str>>,
    /// The exact parts of the variables and blocks in `names`.
    pub uses: HashSet<Arc<Use>>,
    /// Whether the value is computed from one that Terraform marks as sensitive.
    pub is_secret: bool,
    /// The exposure of the least public text that the value is computed from.
    pub exposure: Exposure,
    /// Whether Terraform may get a different result, for example because the user's commands override a default.
    pub is_uncertain: bool,
}

/// A use of the value at `path` in a variable, resource or data source.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Use {
    pub source: SourceKind,
    pub path: Vec<Selector>,
    /// Whether only the keys or the length of the value matter.
    pub is_shape: bool,
}

impl Inputs {
    pub(crate) fn named(name: &str) -> Self {
        Self { names: [name.into()].into(), ..Self::default() }
    }

    pub(crate) fn private() -> Self {
        Self { exposure: Exposure::Private, ..Self::default() }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.names.extend(other.names.iter().cloned());
        self.uses.extend(other.uses.iter().cloned());
        self.is_secret |= other.is_secret;
        self.exposure = self.exposure.max(other.exposure);
        self.is_uncertain |= other.is_uncertain;
    }

    /// Returns the inputs of a value that these inputs only select. Their text does not flow into that value.
    pub(crate) fn into_choice(self) -> Self {
        Self { is_secret: false, exposure: Exposure::Code, ..self }
    }

    /// Returns `true` if the last apply may have used other text: an overridden variable, or an edited file.
    pub(crate) fn may_be_outdated(&self) -> bool {
        self.is_uncertain || self.exposure.is_plain_data()
    }

    pub(crate) fn has_variable(&self) -> bool {
        self.names.iter().any(|name| name.starts_with("var."))
    }

    /// Returns the name of each variable whose text is used, with the path of the used part.
    pub(crate) fn variable_parts(&self) -> impl Iterator<Item = (&String, &[Selector])> {
        self.uses.iter().filter_map(|used| match &used.source {
            SourceKind::Variable(name) if !used.is_shape => Some((name, used.path.as_slice())),
            _ => None,
        })
    }

    /// Like [`Self::variable_parts`], but includes the variables of which only the keys or the length are used.
    pub(crate) fn variable_uses(&self) -> impl Iterator<Item = (&String, &[Selector])> {
        self.uses.iter().filter_map(|used| match &used.source {
            SourceKind::Variable(name) => Some((name, used.path.as_slice())),
            _ => None,
        })
    }

    /// Returns the resource instances that are used.
    pub(crate) fn resources(&self) -> HashSet<Address> {
        let mut addresses = HashSet::new();
        for used in &self.uses {
            if let SourceKind::Resource(address) = &used.source {
                addresses.insert(address.clone());
            }
        }
        addresses
    }

    /// Returns `true` if only the keys or lengths of collections matter.
    pub(crate) fn is_shape_only(&self) -> bool {
        !self.uses.is_empty() && self.uses.iter().all(|used| used.is_shape)
    }
}
