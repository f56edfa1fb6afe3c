//! Finds the places that keep an old value if a variable changes.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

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

/// Like [`FrozenUses`], by the name of each variable that the places used directly or through other blocks.
pub(super) struct FrozenVariables {
    by_name: HashMap<String, FrozenUses>,
}

impl FrozenUses {
    pub(super) fn add(&mut self, place: &str, inputs: &Inputs) {
        for used in &inputs.uses {
            self.places.entry(Arc::clone(used)).or_default().insert(place.to_owned());
        }
    }

    pub(super) fn resolve(self, source: ProgramSource<'_>) -> FrozenVariables {
        let mut by_name = HashMap::<_, Self>::new();
        for (start, places) in self.places {
            for used in reachable_uses(start, source) {
                let SourceKind::Variable(name) = &used.source else { continue };
                let variable = by_name.entry(name.clone()).or_default();
                variable.places.entry(used).or_default().extend(places.iter().cloned());
            }
        }
        FrozenVariables { by_name }
    }
}

impl FrozenVariables {
    /// Returns the places that would not follow a new value at `path` in a variable.
    pub(super) fn places(&self, name: &str, path: &[Selector]) -> BTreeSet<String> {
        let uses = self.by_name.get(name).into_iter().flat_map(|variable| &variable.places);
        uses.filter(|(used, _)| used.is_affected_by(path)).flat_map(|(_, places)| places).cloned().collect()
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

        match &used.source {
            SourceKind::Variable(_) => {}
            SourceKind::Resource(address) => {
                let Some(arguments) = source.evaluation.resources.get(address) else { continue };
                pending.extend(determining_term(arguments, &used.path).inputs().uses);
            }
            // The use already comes with those of the arguments. But the result can show any part of a resource.
            SourceKind::Data(address) => {
                let whole = |address| Use { source: SourceKind::Resource(address), path: Vec::new(), is_shape: false };
                pending.extend(observed_resources(address, source).into_iter().map(whole).map(Arc::new));
            }
        }
    }
    reached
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
