//! Finds the server-chosen props that the user removed from the configuration, and that the plan does not reset.

use std::collections::BTreeSet;

use denobridge_core::cty::Value;
use serde::{Deserialize, Serialize};

use super::defaults::with_static_defaults;
use super::resets::Position;
use super::{Comparator, SchemaNode};

/// The positions of the server-chosen props that the last create or update had in its configuration.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(in crate::package) struct KeptRecord(BTreeSet<String>);

impl KeptRecord {
    /// Returns the record for `state`, the result of applying `config`.
    pub(crate) fn new(comparator: Comparator<'_>, root: &SchemaNode<'_>, state: &Value, config: &Value) -> Self {
        let props = Walker::find_props(comparator, root, state, config);

        Self(props.into_iter().filter(|prop| prop.is_configured).map(|prop| prop.position).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the dotted attribute names of the recorded props that `config` omits.
    pub(crate) fn removed_props(
        &self,
        comparator: Comparator<'_>,
        root: &SchemaNode<'_>,
        state: &Value,
        config: &Value,
    ) -> BTreeSet<String> {
        let props = Walker::find_props(comparator, root, state, config);
        let removed = props.into_iter().filter(|prop| !prop.is_configured && self.0.contains(&prop.position));

        removed.map(|prop| prop.name).collect()
    }
}

/// A server-chosen prop that has a value in the state, other than its `x-reset` value.
struct KeptProp {
    position: String,
    name: String,
    is_configured: bool,
}

struct Walker<'c> {
    comparator: Comparator<'c>,
    /// The attribute names from the root to the current value.
    names: Vec<String>,
    props: Vec<KeptProp>,
}

impl<'c> Walker<'c> {
    fn find_props(comparator: Comparator<'c>, root: &SchemaNode<'_>, state: &Value, config: &Value) -> Vec<KeptProp> {
        let mut walker = Self { comparator, names: Vec::new(), props: Vec::new() };
        walker.visit_children(root, &Position::default(), state, &with_static_defaults(root, config));
        walker.props
    }

    fn visit(&mut self, node: &SchemaNode<'_>, position: &Position, state: &Value, config: &Value) {
        if state.is_null() {
            return;
        }

        // A planned reset is part of `config`. It is missing there if it would replace the object.
        let reset_value = node.reset_value();
        let is_reset = reset_value.is_some_and(|value| self.comparator.satisfies(node, state, value));
        if node.is_prop && node.is_server_chosen() && !is_reset {
            let name = self.names.join(".");
            self.props.push(KeptProp { position: position.path.clone(), name, is_configured: !config.is_null() });
        }

        // Skip values without keywords, because matching the elements of a large array is slow.
        let has_attributes = node.shape.is_some_and(|shape| shape.properties().is_some());
        if !has_attributes || !node.has_rules() {
            return;
        }

        // The reset of an omitted object leaves its server-chosen fields as they are.
        if config.is_known() && (reset_value.is_some() || !config.is_null()) {
            self.visit_children(node, position, state, config);
        }
    }

    fn visit_children(&mut self, node: &SchemaNode<'_>, position: &Position, state: &Value, config: &Value) {
        let counterpart = self.comparator.match_prior_elements(node, state, config);

        for key in node.keys(&[config]) {
            let stored = counterpart(&key);
            let Some(position) = position.child(node, &key, state, stored) else { continue };
            let child = node.child(&key, &[config]);

            let depth = self.names.len();
            self.names.extend(child.attribute.map(|property| property.terraform.to_string()));
            self.visit(&child, &position, stored, key.get_or_null(config));
            self.names.truncate(depth);
        }
    }
}
