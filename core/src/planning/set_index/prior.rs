//! Finds the prior elements that a configured element may have become.
//!
//! Both sides can leave values open: the configuration omits computed attributes, and a nested object that the prior
//! element lacks matches anything. The search therefore has two steps, in which the sides take turns as the patterns.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{Digest, children};
use crate::cty::Value;
use crate::matching::{Candidates, Features, Group, Position, groups};
use crate::planning::proposed_new_state::{Content, is_set};
use crate::schema::{AttributeType, Nesting};

/// A part of an element that is compared as a whole.
struct Leaf<'v> {
    position: Position,
    value: &'v Value,
    kind: Kind,
}

#[derive(Clone, Copy)]
enum Kind {
    Configured,
    Computed,
    NestedSet,
}

/// For each configured element, the prior elements that may match.
pub(in crate::planning) fn prior_candidates(content: Content<'_>, config: &[&Value], prior: &[&Value]) -> Candidates {
    if config.is_empty() || prior.is_empty() {
        return Candidates::default();
    }
    let [config, prior] =
        [config, prior].map(|elements| elements.iter().map(|element| leaves(content, element)).collect::<Vec<_>>());
    let coarse = groups(prior.iter().map(|leaves| outline(leaves)), config.iter().map(|leaves| outline(leaves)));
    Candidates::from_groups(coarse.iter().flat_map(|group| refined(group, &config, &prior)))
}

/// The values that only a configuration can set, and the positions of the computed ones.
fn outline(leaves: &[Leaf<'_>]) -> Features {
    let mut features = Features::default();
    for leaf in leaves.iter().filter(|leaf| leaf.value.is_known()) {
        match leaf.kind {
            Kind::Configured => features.add(leaf.position, Digest(leaf.value)),
            Kind::Computed => features.add(leaf.position, ()),
            Kind::NestedSet => {}
        }
    }
    features
}

/// Splits a group of prior elements and their candidates by the values that the configuration sets.
fn refined(coarse: &Group, config: &[Vec<Leaf<'_>>], prior: &[Vec<Leaf<'_>>]) -> Vec<Group> {
    let mut by_positions = FxHashMap::<Vec<Position>, Vec<usize>>::default();
    for index in &coarse.patterns {
        by_positions.entry(prior[*index].iter().map(|leaf| leaf.position).collect()).or_default().push(*index);
    }
    let mut refined = Vec::new();
    for (positions, members) in by_positions {
        let positions: FxHashSet<_> = positions.into_iter().collect();
        let is_compared = |leaf: &&Leaf<'_>| {
            positions.contains(&leaf.position)
                && match leaf.kind {
                    Kind::Configured => true,
                    Kind::Computed => !leaf.value.is_null() || is_set(leaf.value),
                    Kind::NestedSet => is_set(leaf.value),
                }
        };
        let patterns = coarse.subjects.iter().map(|index| values(config[*index].iter().filter(is_compared)));
        let subjects = members.iter().map(|index| values(prior[*index].iter()));
        refined.extend(groups(patterns, subjects).into_iter().map(|group| Group {
            patterns: group.patterns.into_iter().map(|at| coarse.subjects[at]).collect(),
            subjects: group.subjects.into_iter().map(|at| members[at]).collect(),
        }));
    }
    refined
}

fn values<'v>(leaves: impl Iterator<Item = &'v Leaf<'v>>) -> Features {
    Features::of(|features| leaves.for_each(|leaf| features.add(leaf.position, Digest(leaf.value))))
}

fn leaves<'v>(content: Content<'_>, element: &'v Value) -> Vec<Leaf<'v>> {
    let mut leaves = Vec::new();
    add_object(content, element, Position::ROOT, &mut leaves);
    leaves
}

fn add_object<'v>(content: Content<'_>, object: &'v Value, at: Position, leaves: &mut Vec<Leaf<'v>>) {
    for attribute in content.attributes() {
        let Some(value) = object.attribute(&attribute.name) else { continue };
        let position = at.child(&attribute.name);
        match &attribute.ty {
            AttributeType::Nested(inner) => add_nested(inner.nesting, Content::Object(inner), value, position, leaves),
            AttributeType::Plain(_) => {
                let kind = if attribute.computed { Kind::Computed } else { Kind::Configured };
                leaves.push(Leaf { position, value, kind });
            }
        }
    }
    for nested in content.blocks() {
        let Some(value) = object.attribute(&nested.name) else { continue };
        add_nested(nested.nesting, Content::Block(&nested.block), value, at.child(&nested.name), leaves);
    }
}

fn add_nested<'v>(nesting: Nesting, content: Content<'_>, value: &'v Value, at: Position, leaves: &mut Vec<Leaf<'v>>) {
    match nesting {
        Nesting::Single | Nesting::Group => add_object(content, value, at, leaves),
        Nesting::List | Nesting::Map => {
            children(value, at).for_each(|(at, object)| add_object(content, object, at, leaves));
        }
        Nesting::Set => leaves.push(Leaf { position: at, value, kind: Kind::NestedSet }),
    }
}
