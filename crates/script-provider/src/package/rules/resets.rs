//! Finds the props that `x-reset` sets to a value because the user removed them from the configuration.
//!
//! The state alone cannot tell a removed prop from one that the server filled in, so each apply stores a
//! [`ResetRecord`].

use std::collections::BTreeMap;

use denobridge_core::cty::Value;

use super::positions::{Children, Position, walk};
use super::tree::{ABSENT, child_keys, map_children};
use super::{Comparator, SchemaNode};

/// Whether the last create or update had each `x-reset` prop in its configuration, by [`Position`].
#[derive(Debug, Default)]
pub(in crate::package) struct ResetRecord(pub BTreeMap<String, bool>);

impl ResetRecord {
    /// Returns the record for `state`, the result of applying `config`.
    pub(crate) fn new(comparator: Comparator<'_>, root: &SchemaNode<'_>, state: &Value, config: &Value) -> Self {
        let mut record = Self::default();

        walk(comparator, root, state, config, &mut |visit| {
            if visit.node.reset_value().is_some() {
                record.0.insert(visit.position.path.clone(), !visit.config.is_null());
            }
            if !visit.node.contains_resets() {
                return Children::Skip;
            }

            // The server fills in every field of an omitted value.
            if visit.config.is_null() { Children::Stored } else { Children::Configured }
        });
        record
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns `true` unless the server is known to have chosen the value at `position`.
    fn may_be_configured(&self, position: &Position) -> bool {
        // A record that lacks an element predates an outside change of the collection, so it proves no removal.
        let without_entry = self.is_empty() || !position.is_in_element;
        self.0.get(&position.path).copied().unwrap_or(without_entry)
    }
}

/// Fills in the `x-reset` values of removed props.
#[derive(Clone, Copy)]
pub(in crate::package) struct Resetter<'r> {
    pub comparator: Comparator<'r>,
    pub record: &'r ResetRecord,
    /// Returns `true` if the server is known to have chosen the whole top-level attribute with this name.
    pub was_omitted: &'r dyn Fn(&str) -> bool,
}

impl Resetter<'_> {
    /// Returns `config` as if the user had set each removed prop to its `x-reset` value.
    pub(crate) fn with_resets(self, root: &SchemaNode<'_>, prior: &Value, config: &Value) -> Value {
        self.reset_children(root, &Position::default(), prior, config)
    }

    fn reset(self, node: &SchemaNode<'_>, position: &Position, prior: &Value, config: &Value) -> Value {
        if prior.is_null() || node.is_immutable() {
            return config.clone();
        }
        if !config.is_null() {
            return self.reset_children(node, position, prior, config);
        }

        let reset_value = node.reset_value().filter(|_| self.record.may_be_configured(position));
        if let Some(value) = reset_value {
            let value = self.reset_children(node, position, prior, value);
            return if self.comparator.satisfies(node, prior, &value) { config.clone() } else { value };
        }

        // An omitted object can still have a value, in which the user may have removed a field.
        let (before, after) = if let Some(default) = node.default_value() {
            let after = self.reset_children(node, position, prior, &default);
            (default, after)
        } else if node.is_server_chosen() && node.contains_resets() {
            (prior.clone(), self.reset_kept_children(node, position, prior))
        } else {
            return config.clone();
        };

        if after == before { config.clone() } else { after }
    }

    fn reset_children(self, node: &SchemaNode<'_>, position: &Position, prior: &Value, config: &Value) -> Value {
        if !node.contains_resets() {
            return config.clone();
        }

        let counterpart = self.comparator.match_prior_elements(node, prior, config);
        map_children(config, node.keys(&[config]), |key, child| {
            let child_node = node.child(key, &[config]);
            let is_top_level = node.path.is_root();
            if is_top_level && child_node.attribute.is_some_and(|property| (self.was_omitted)(&property.terraform)) {
                return child.clone();
            }

            match position.child(node, key, prior, counterpart(key)) {
                Some(position) => self.reset(&child_node, &position, counterpart(key), child),
                None => child.clone(),
            }
        })
    }

    /// Resets the fields of a server-chosen value that the configuration omits. Its other fields keep their values.
    fn reset_kept_children(self, node: &SchemaNode<'_>, position: &Position, prior: &Value) -> Value {
        map_children(prior, child_keys(&[prior]), |key, child| {
            let child_node = node.child(key, &[prior]);
            let Some(position) = position.child(node, key, prior, child) else { return child.clone() };

            if child_node.reset_value().is_some() {
                let value = self.reset(&child_node, &position, child, &ABSENT);
                if value.is_null() { child.clone() } else { value }
            } else if child_node.contains_resets() && !child_node.is_immutable() {
                self.reset_kept_children(&child_node, &position, child)
            } else {
                child.clone()
            }
        })
    }
}
