//! Determines the action of a plan.

use rustc_hash::FxHashSet;

use super::compare::{apply_path, is_definitely_equal};
use super::rules::{Rule, Violation};
use crate::cty::{Path, PathStep, Value};
use crate::schema::{Attribute, AttributeType, Block, NestedBlock};

/// The planned action for a resource instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// No change.
    NoOp,
    /// Create an object.
    Create,
    /// Change the object in place.
    Update,
    /// Delete the object and create another.
    Replace,
    /// Delete the object.
    Delete,
}

impl std::fmt::Display for Action {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::NoOp => "no change",
            Self::Create => "create",
            Self::Update => "update",
            Self::Replace => "replace",
            Self::Delete => "delete",
        })
    }
}

/// A planned action and its causes.
#[derive(Clone, Debug, PartialEq)]
pub struct Decision {
    /// The planned action.
    pub action: Action,
    /// The provider's `requires_replace` paths that force a replacement, without duplicates.
    pub requires_replace: Vec<Path>,
    /// The errors for `requires_replace` paths that exist in neither the prior state nor the planned state.
    pub violations: Vec<Violation>,
}

/// Determines the action from the prior state, the planned state and the provider's `requires_replace` paths.
///
/// A path forces replacement only if its value changes, is unknown, or is write-only and so cannot be compared. Creates
/// and deletes ignore all paths.
#[must_use]
pub fn decide_action(block: &Block, prior: &Value, planned: &Value, requires_replace: &[Path]) -> Decision {
    let decision = |action| Decision { action, requires_replace: Vec::new(), violations: Vec::new() };
    match (prior.is_null(), planned.is_null()) {
        (true, true) => return decision(Action::NoOp),
        (true, false) => return decision(Action::Create),
        (false, true) => return decision(Action::Delete),
        (false, false) => {}
    }

    let mut effective: Vec<Path> = Vec::new();
    let mut seen = FxHashSet::default();
    let mut violations = Vec::new();
    for path in requires_replace {
        // A path cannot name a set element, so providers repeat the path of the whole set for each changed element.
        if !seen.insert(path) {
            continue;
        }

        let before = apply_path(prior, path);
        let after = apply_path(planned, path);
        let is_changed = match (&before, &after) {
            (Some(before), Some(after)) => !is_definitely_equal(before, after),
            // Treat a path that is missing on one side as null.
            (Some(value), None) | (None, Some(value)) => !value.is_null(),
            (None, None) => {
                let message = "\"requires replacement\" was indicated for an attribute path that does not exist";
                violations.push(Violation::new(Rule::RequiresReplacePath, path.clone(), message));
                continue;
            }
        };

        let attribute = attribute_at(&block.attributes, &block.blocks, path.steps());
        if is_changed || attribute.is_some_and(|attribute| attribute.write_only) {
            effective.push(path.clone());
        }
    }

    let action = if !effective.is_empty() {
        Action::Replace
    } else if is_definitely_equal(prior, planned) {
        Action::NoOp
    } else {
        Action::Update
    };
    Decision { action, requires_replace: effective, violations }
}

/// Returns the attribute at a path, or `None` if the path ends at a block or inside a value. Element steps are skipped,
/// because all elements share a schema.
fn attribute_at<'s>(
    attributes: &'s [Attribute],
    blocks: &'s [NestedBlock],
    steps: &[PathStep],
) -> Option<&'s Attribute> {
    let (step, rest) = steps.split_first()?;
    let PathStep::Attribute(name) = step else { return attribute_at(attributes, blocks, rest) };

    if let Some(attribute) = attributes.iter().find(|attribute| attribute.name == *name) {
        if rest.is_empty() {
            return Some(attribute);
        }
        return match &attribute.ty {
            AttributeType::Nested(nested) => attribute_at(&nested.attributes, &[], rest),
            AttributeType::Plain(_) => None,
        };
    }

    let nested = blocks.iter().find(|nested| nested.name == *name)?;
    attribute_at(&nested.block.attributes, &nested.block.blocks, rest)
}
