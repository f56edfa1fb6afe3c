//! Visits the values of a state together with their configuration, at the positions that private data records.

use denobridge_core::cty::Value;

use super::defaults::with_static_defaults;
use super::tree::ChildKey;
use super::{Comparator, SchemaNode};
use crate::package::schema::Shape;

/// The location of a value in the state, such as `.rules[0/2].port` for the first of two elements.
///
/// The elements of maps are numbered too, because their keys may be secret.
#[derive(Default)]
pub(super) struct Position {
    pub path: String,
    pub is_in_element: bool,
}

impl Position {
    /// Returns the position of `child` in `parent`, or `None` for an element that the state lacks.
    pub(super) fn child(&self, node: &SchemaNode<'_>, key: &ChildKey, parent: &Value, child: &Value) -> Option<Self> {
        if let (Some(Shape::Object(_)), ChildKey::Field(name)) = (node.shape, key) {
            return Some(Self { path: format!("{}.{name}", self.path), is_in_element: self.is_in_element });
        }

        let index = parent.children().position(|element| std::ptr::eq(element, child))?;
        let count = parent.children().count();
        Some(Self { path: format!("{}[{index}/{count}]", self.path), is_in_element: true })
    }
}

/// A stored value and its configuration.
pub(super) struct Visit<'v, 's> {
    pub node: &'v SchemaNode<'s>,
    pub position: Position,
    /// The attribute names from the root to the value.
    pub names: Vec<&'s str>,
    pub state: &'v Value,
    pub config: &'v Value,
}

/// Selects the children to visit next.
pub(super) enum Children {
    Skip,
    Configured,
    Stored,
}

/// Calls `visitor` for each top-level field, and for the children that it selects.
pub(super) fn walk(
    comparator: Comparator<'_>,
    root: &SchemaNode<'_>,
    state: &Value,
    config: &Value,
    visitor: &mut dyn FnMut(&Visit<'_, '_>) -> Children,
) {
    let config = &with_static_defaults(root, config);
    let root = Visit { node: root, position: Position::default(), names: Vec::new(), state, config };

    visit_children(comparator, &root, config, visitor);
}

fn visit_children(
    comparator: Comparator<'_>,
    parent: &Visit<'_, '_>,
    outline: &Value,
    visitor: &mut dyn FnMut(&Visit<'_, '_>) -> Children,
) {
    let counterpart = comparator.match_prior_elements(parent.node, parent.state, outline);

    for key in parent.node.keys(&[outline]) {
        let state = counterpart(&key);
        let Some(position) = parent.position.child(parent.node, &key, parent.state, state) else { continue };

        let node = parent.node.child(&key, &[outline]);
        let mut names = parent.names.clone();
        names.extend(node.attribute.map(|property| &*property.terraform));

        let child = Visit { node: &node, position, names, state, config: key.get_or_null(parent.config) };
        match visitor(&child) {
            Children::Skip => {}
            Children::Configured => visit_children(comparator, &child, child.config, visitor),
            Children::Stored => visit_children(comparator, &child, child.state, visitor),
        }
    }
}
