//! Finds the elements of a prior set that may correspond to each configured element.
//!
//! Both sides can contain wildcards: the configuration omits computed attributes, and a nested object that the prior
//! element lacks matches anything. The search therefore has two steps. The first uses the prior elements as patterns,
//! and the second uses the configured elements.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{ContentKey, children_with_positions};
use crate::cty::Value;
use crate::matching::{Candidates, Features, MatchGroup, Position, group_by_features};
use crate::planning::proposed_new_state::{ElementSchema, is_set};
use crate::schema::{AttributeType, Nesting};

/// A part of an element that is compared as a whole.
struct Leaf<'v> {
    position: Position,
    value: &'v Value,
    kind: LeafKind,
}

#[derive(Clone, Copy)]
enum LeafKind {
    Configured,
    Computed,
    NestedSet,
}

/// Finds the prior elements that may match each configured element.
pub(in crate::planning) fn prior_candidates(
    schema: ElementSchema<'_>,
    config: &[&Value],
    prior: &[&Value],
) -> Candidates {
    if config.is_empty() || prior.is_empty() {
        return Candidates::default();
    }

    let config: Vec<_> = config.iter().map(|element| collect_leaves(schema, element)).collect();
    let prior: Vec<_> = prior.iter().map(|element| collect_leaves(schema, element)).collect();

    let coarse = group_by_features(
        prior.iter().map(|leaves| coarse_features(leaves)),
        config.iter().map(|leaves| coarse_features(leaves)),
    );
    Candidates::from_groups(coarse.iter().flat_map(|group| refine_group(group, &config, &prior)))
}

/// Returns the features for the first step: the values of non-computed leaves, and the positions of computed leaves.
fn coarse_features(leaves: &[Leaf<'_>]) -> Features {
    let mut features = Features::default();
    for leaf in leaves.iter().filter(|leaf| leaf.value.is_known()) {
        match leaf.kind {
            LeafKind::Configured => features.add(leaf.position, ContentKey(leaf.value)),
            LeafKind::Computed => features.add(leaf.position, ()),
            LeafKind::NestedSet => {}
        }
    }
    features
}

/// Splits a group of prior elements and their candidates by the values that the configuration sets.
fn refine_group(coarse: &MatchGroup, config: &[Vec<Leaf<'_>>], prior: &[Vec<Leaf<'_>>]) -> Vec<MatchGroup> {
    // Only the leaves of a prior element are compared, so group the prior elements by the positions of their leaves.
    let mut by_positions = FxHashMap::<Vec<Position>, Vec<usize>>::default();
    for &index in &coarse.patterns {
        let positions = prior[index].iter().map(|leaf| leaf.position).collect();
        by_positions.entry(positions).or_default().push(index);
    }

    let mut refined = Vec::new();
    for (positions, prior_indices) in by_positions {
        let positions: FxHashSet<_> = positions.into_iter().collect();
        let is_compared = |leaf: &&Leaf<'_>| {
            if !positions.contains(&leaf.position) {
                return false;
            }
            match leaf.kind {
                LeafKind::Configured => true,
                // An omitted computed attribute matches any prior value, except that sets must always be equal.
                LeafKind::Computed => !leaf.value.is_null() || is_set(leaf.value),
                LeafKind::NestedSet => is_set(leaf.value),
            }
        };

        // The sides swap roles here: the configured elements were the subjects of `coarse`, and are now the patterns.
        let patterns = coarse.subjects.iter().map(|index| value_features(config[*index].iter().filter(is_compared)));
        let subjects = prior_indices.iter().map(|index| value_features(prior[*index].iter()));
        for group in group_by_features(patterns, subjects) {
            refined.push(MatchGroup {
                patterns: group.patterns.into_iter().map(|index| coarse.subjects[index]).collect(),
                subjects: group.subjects.into_iter().map(|index| prior_indices[index]).collect(),
            });
        }
    }

    refined
}

fn value_features<'v>(leaves: impl Iterator<Item = &'v Leaf<'v>>) -> Features {
    Features::of(|features| {
        for leaf in leaves {
            features.add(leaf.position, ContentKey(leaf.value));
        }
    })
}

fn collect_leaves<'v>(schema: ElementSchema<'_>, element: &'v Value) -> Vec<Leaf<'v>> {
    let mut leaves = Vec::new();
    collect_object_leaves(schema, element, Position::ROOT, &mut leaves);
    leaves
}

fn collect_object_leaves<'v>(
    schema: ElementSchema<'_>,
    object: &'v Value,
    parent: Position,
    leaves: &mut Vec<Leaf<'v>>,
) {
    for attribute in schema.attributes() {
        let Some(value) = object.attribute(&attribute.name) else { continue };
        let position = parent.child(&attribute.name);
        match &attribute.ty {
            AttributeType::Nested(inner) => {
                collect_nested_leaves(inner.nesting, ElementSchema::Object(inner), value, position, leaves)
            }
            AttributeType::Plain(_) => {
                let kind = if attribute.computed { LeafKind::Computed } else { LeafKind::Configured };
                leaves.push(Leaf { position, value, kind });
            }
        }
    }

    for nested in schema.blocks() {
        let Some(value) = object.attribute(&nested.name) else { continue };
        let position = parent.child(&nested.name);
        collect_nested_leaves(nested.nesting, ElementSchema::Block(&nested.block), value, position, leaves);
    }
}

fn collect_nested_leaves<'v>(
    nesting: Nesting,
    schema: ElementSchema<'_>,
    value: &'v Value,
    parent: Position,
    leaves: &mut Vec<Leaf<'v>>,
) {
    match nesting {
        Nesting::Single | Nesting::Group => collect_object_leaves(schema, value, parent, leaves),
        Nesting::List | Nesting::Map => {
            for (position, object) in children_with_positions(value, parent) {
                collect_object_leaves(schema, object, position, leaves);
            }
        }
        Nesting::Set => leaves.push(Leaf { position: parent, value, kind: LeafKind::NestedSet }),
    }
}
