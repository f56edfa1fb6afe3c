//! Finds the places that keep an old value if a variable changes.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use serde_json::Value as Json;

use super::data_sources::block_name;
use super::depends_on::declared_dependencies;
use super::program::ProgramSource;
use crate::address::Address;
use crate::terraform::evaluation::{Inputs, SourceKind, Term, Use};
use crate::terraform::origins::Selector;

/// The frozen places, such as `aws_instance.web.user_data`, by the value that they used.
#[derive(Default)]
pub(super) struct FrozenUses {
    places: HashMap<Arc<Use>, BTreeSet<String>>,
}

/// The frozen places, by the name of each variable that they used directly or through other blocks.
pub(super) type FrozenVariables = HashMap<String, BTreeSet<String>>;

impl FrozenUses {
    pub(super) fn add(&mut self, place: &str, inputs: &Inputs) {
        for used in &inputs.uses {
            self.places.entry(Arc::clone(used)).or_default().insert(place.to_owned());
        }
    }

    pub(super) fn resolve(self, source: ProgramSource<'_>) -> FrozenVariables {
        let mut by_name = FrozenVariables::new();
        for (start, places) in self.places {
            for used in reachable_uses(start, source) {
                if let SourceKind::Variable(name) = &used.source {
                    by_name.entry(name.clone()).or_default().extend(places.iter().cloned());
                }
            }
        }
        by_name
    }
}

/// Returns `start`, and the uses that determine the attributes of the blocks among them.
fn reachable_uses(start: Arc<Use>, source: ProgramSource<'_>) -> HashSet<Arc<Use>> {
    let mut reached = HashSet::new();
    let mut pending = vec![start];

    while let Some(used) = pending.pop() {
        if !reached.insert(Arc::clone(&used)) || (used.is_shape && used.path.is_empty()) {
            continue;
        }

        let stored = source.evaluation.stored.get(&used.source).unwrap_or(&Json::Null);
        match &used.source {
            SourceKind::Variable(_) => {}
            SourceKind::Resource(address) => {
                let Some(arguments) = source.evaluation.resources.get(address) else { continue };
                let terms = naming_arguments(arguments, &used.path, stored)
                    .unwrap_or_else(|| vec![determining_term(arguments, &used.path)]);
                pending.extend(terms.iter().flat_map(|term| term.inputs().uses));
            }
            // The use already comes with those of the arguments. But the result can show other parts of a resource.
            SourceKind::Data(address) => {
                for resource in observed_resources(address, source) {
                    let arguments = source.evaluation.resources.get(&resource).and_then(Term::entries);
                    let shown = arguments.into_iter().flatten().filter(|(_, argument)| may_show(stored, argument));
                    pending.extend(shown.flat_map(|(_, argument)| argument.inputs().uses));
                }
            }
        }
    }
    reached
}

/// If `path` selects an identifier of a resource whose ID repeats an argument, returns the arguments that can be part of
/// its name. Numbers and booleans, such as a TTL, only configure such a resource.
fn naming_arguments(arguments: &Term, path: &[Selector], stored: &Json) -> Option<Vec<Term>> {
    let [Selector::Name(attribute)] = path else { return None };
    if !matches!(attribute.as_str(), "accessor" | "arn" | "id") {
        return None;
    }

    let id = stored["id"].as_str()?;
    let (names, others): (Vec<_>, Vec<_>) =
        arguments.entries()?.into_iter().partition(|(_, argument)| argument.text().as_deref() == Some(id));
    if names.is_empty() {
        return None;
    }

    // Another string, such as a region or a type, can still change the other identifiers.
    let qualifiers = others.into_iter().filter(|(name, _)| attribute != "id" && stored[name].is_string());
    Some(names.into_iter().chain(qualifiers).map(|(_, argument)| argument).collect())
}

/// Returns `false` for a number that a data source's result lacks. The result may show any other value in an encoding.
fn may_show(result: &Json, argument: &Term) -> bool {
    argument.parse::<i64>().is_none_or(|number| result.to_string().contains(&number.to_string()))
}

/// Returns the part of a block that sets an attribute. One that the provider computes can depend on any part around it.
fn determining_term(arguments: &Term, path: &[Selector]) -> Term {
    let mut term = arguments.clone();
    for selector in path {
        // The state may order elements differently.
        let Selector::Name(name) = selector else { break };

        let part = term.attribute(name);
        if part.is_null() {
            break;
        }
        term = part;
    }
    term
}

/// Returns the resources that a data source refers to or depends on.
fn observed_resources(address: &Address, source: ProgramSource<'_>) -> Vec<Address> {
    let targets = declared_dependencies(&address.module, &block_name(address), source.tracer.configuration);
    let declared = source.addresses.iter().filter(|other| targets.iter().any(|target| target.matches(other)));

    let referenced = source.evaluation.data.get(address).map(|arguments| arguments.inputs().resources());
    declared.cloned().chain(referenced.unwrap_or_default()).collect()
}
