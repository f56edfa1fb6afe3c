//! Finds the places that keep an old value if a variable changes.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use crate::terraform::evaluation::{Evaluation, Inputs, SourceKind, Use};
use crate::terraform::origins::Selector;

/// The frozen places, such as `aws_instance.web.user_data`, by the value that they used.
#[derive(Default)]
pub(super) struct FrozenUses {
    places: HashMap<Arc<Use>, BTreeSet<String>>,
}

/// Like [`FrozenUses`], by the name of each variable that the places used directly or through resources.
pub(super) struct FrozenVariables {
    by_name: HashMap<String, FrozenUses>,
}

impl FrozenUses {
    pub(super) fn add(&mut self, place: &str, inputs: &Inputs) {
        for used in &inputs.uses {
            self.places.entry(Arc::clone(used)).or_default().insert(place.to_owned());
        }
    }

    pub(super) fn resolve(self, evaluation: &Evaluation) -> FrozenVariables {
        let mut by_name = HashMap::<_, Self>::new();
        for (start, places) in self.places {
            for used in reachable_uses(start, evaluation) {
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

/// Returns `start`, and the uses that determine the resource attributes among them. The use of a data source already
/// comes with the uses of its arguments.
fn reachable_uses(start: Arc<Use>, evaluation: &Evaluation) -> HashSet<Arc<Use>> {
    let mut reached = HashSet::new();
    let mut pending = vec![start];

    while let Some(used) = pending.pop() {
        if !reached.insert(Arc::clone(&used)) || (used.is_shape && used.path.is_empty()) {
            continue;
        }
        let SourceKind::Resource(address) = &used.source else { continue };
        let Some(arguments) = evaluation.resources.get(address) else { continue };

        // An attribute that the provider computes can depend on any argument.
        let argument = match used.path.first() {
            Some(Selector::Name(name)) => Some(arguments.attribute(name)).filter(|argument| !argument.is_null()),
            _ => None,
        };
        pending.extend(argument.as_ref().unwrap_or(arguments).inputs().uses);
    }
    reached
}
