//! Recognizes a server that omits `false`, `0` and empty values from its responses.

use serde_json::Value as Json;

use crate::problem::Problem;
use crate::prover::Prover;
use crate::run::Probe;
use crate::{Hosts, Target};

/// The option with which a REST resource reads an absent field as its empty value.
pub(crate) const OMITS_EMPTY: &str = "omitsEmpty";

impl Prover<'_> {
    /// Whether the server returns the field of `problem` if its value is not empty.
    ///
    /// Otherwise, the server hides the field, and `omitsEmpty` only matched the configured value by chance.
    pub(crate) async fn returns_other_value(&mut self, fixed: &Target, hosts: &Hosts, problem: &Problem) -> bool {
        let Some(field) = problem.path.as_deref().and_then(|path| fixed.field(path)) else { return false };

        // An object may only get a value that is not empty from one of its fields.
        let parts = fixed.fields.iter().filter(|part| part.is_within(&field.path));
        let configurations: Vec<_> = parts.flat_map(|part| self.variants(&part.path).all()).collect();

        let default = fixed.keyword(&field.path, "default").into_iter().next();
        let other = configurations.into_iter().find(|props| {
            let value = field.values(props).into_iter().next().or(default);
            value.is_some_and(|value| !is_empty(value))
        });
        let Some(props) = other else { return false };

        let outcome = self.session.run(fixed, hosts, &Probe::Create(props)).await;
        outcome.steps > 0 && outcome.faults().all(|fault| fault.path != problem.path || fault.rule.is_some())
    }
}

/// Whether a value is `false`, `0`, `""`, `[]`, or an object that holds only such values and nulls.
pub(crate) fn is_empty(value: &Json) -> bool {
    match value {
        Json::Null => false,
        Json::Bool(flag) => !flag,
        Json::Number(number) => number.as_f64() == Some(0.0),
        Json::String(text) => text.is_empty(),
        Json::Array(items) => items.is_empty(),
        Json::Object(fields) => fields.values().all(|field| field.is_null() || is_empty(field)),
    }
}
