//! Decides how public each source of values is. A migration keeps a value as public as its sources were.

use serde_json::Value as Json;

use super::term::Term;
use crate::credentials::{credential_paths, is_credential_name};
use crate::terraform::origins::Selector;

/// Where a value may be written, from most to least public. A result has the maximum of its operands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Exposure {
    /// Text from the Terraform code, which stays in the program.
    #[default]
    Code,
    /// Text from a committed file, which may be written in the program.
    Committed,
    /// Committed text that another workspace can replace, which becomes plaintext configuration.
    PerWorkspace,
    /// Any other text, which is encrypted.
    Private,
}

impl Exposure {
    /// Returns `true` for a readable value that is not a constant of the code.
    pub(crate) fn is_plain_data(self) -> bool {
        matches!(self, Self::Committed | Self::PerWorkspace)
    }
}

/// The parts of a value whose exposure differs from that of the rest.
#[derive(Debug, Default)]
pub(crate) struct PartExposures(Vec<(Vec<Selector>, Exposure)>);

impl PartExposures {
    pub(super) fn of_credentials(paths: Vec<Vec<Selector>>) -> Self {
        Self(paths.into_iter().map(|path| (path, Exposure::Private)).collect())
    }

    /// Finds the stored attributes that only repeat an argument, and are therefore as public as that argument.
    pub(super) fn of_attributes(arguments: &Term, stored: &Json) -> Self {
        let mut parts = Vec::new();
        for (name, argument) in arguments.entries().unwrap_or_default() {
            let Some(value) = argument.value() else { continue };
            let inputs = argument.inputs();
            if inputs.is_secret || is_credential_name(&name) || !credential_paths(&value).is_empty() {
                continue;
            }

            for attribute in [name.as_str(), "id"].into_iter().filter(|attribute| stored[attribute] == value) {
                parts.push((vec![Selector::Name(attribute.to_owned())], inputs.exposure.max(Exposure::Committed)));
            }
        }
        Self(parts)
    }

    /// Returns the exposure of the value at `path`. `rest` applies outside the listed parts.
    pub(super) fn at(&self, path: &[Selector], rest: Exposure) -> Exposure {
        let enclosing = self.0.iter().find(|(part, _)| path.starts_with(part));
        let own = enclosing.map_or(rest, |(_, exposure)| *exposure);

        let nested = self.0.iter().filter(|(part, _)| part.starts_with(path));
        nested.map(|(_, exposure)| *exposure).fold(own, Exposure::max)
    }
}

/// The origin of a map's keys.
#[derive(Clone, Copy, Debug)]
pub(crate) enum MapKeys {
    /// Names in the code or in a committed file.
    Declared,
    /// Keys in the attributes of a resource or data source, or in the result of an expression.
    Computed,
    /// Keys from any other file, the environment, another state or a credential.
    Private,
}

/// How an expression obtains a map's key.
#[derive(Clone, Copy)]
pub(crate) enum KeyAccess {
    /// From the map itself, as in a loop.
    Listed,
    /// From another value, as in an index.
    Given(Exposure),
}

impl MapKeys {
    /// Returns `true` if a program may spell out a key, which it must do to read or write a single entry.
    pub(crate) fn are_readable(self, access: KeyAccess) -> bool {
        match (self, access) {
            (Self::Declared, _) | (Self::Computed, KeyAccess::Listed) => true,
            (Self::Private, KeyAccess::Listed) => false,
            (_, KeyAccess::Given(exposure)) => exposure != Exposure::Private,
        }
    }
}
