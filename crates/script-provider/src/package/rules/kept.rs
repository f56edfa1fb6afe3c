//! Finds the server-chosen props that the user removed from the configuration, and that the plan does not reset.

use std::collections::BTreeSet;

use denobridge_core::cty::Value;

use super::positions::{Children, Visit, walk};
use super::{Comparator, SchemaNode};

/// The positions of the server-chosen props that the last create or update had in its configuration.
#[derive(Debug, Default)]
pub(in crate::package) struct KeptRecord(pub BTreeSet<String>);

impl KeptRecord {
    /// Returns the record for `state`, the result of applying `config`.
    pub(crate) fn new(comparator: Comparator<'_>, root: &SchemaNode<'_>, state: &Value, config: &Value) -> Self {
        let props = find_props(comparator, root, state, config);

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
        let props = find_props(comparator, root, state, config);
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

fn find_props(comparator: Comparator<'_>, root: &SchemaNode<'_>, state: &Value, config: &Value) -> Vec<KeptProp> {
    let mut props = Vec::new();

    walk(comparator, root, state, config, &mut |Visit { node, position, names, state, config }| {
        if state.is_null() {
            return Children::Skip;
        }

        // A planned reset is part of `config`. It is missing there if it would replace the object.
        let reset_value = node.reset_value();
        let is_reset = reset_value.is_some_and(|value| comparator.satisfies(node, state, value));
        if node.is_prop && node.is_server_chosen() && !is_reset {
            let name = names.join(".");
            props.push(KeptProp { position: position.path.clone(), name, is_configured: !config.is_null() });
        }

        // Skip values without keywords, because matching the elements of a large array is slow.
        let has_attributes = node.shape.is_some_and(|shape| shape.properties().is_some());
        if !has_attributes || !node.has_rules() {
            return Children::Skip;
        }

        // The reset of an omitted object leaves its server-chosen fields as they are.
        let has_fields = config.is_known() && (reset_value.is_some() || !config.is_null());
        if has_fields { Children::Configured } else { Children::Skip }
    });
    props
}
