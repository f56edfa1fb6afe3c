//! Runs the validators of a field, for generated code.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use denobridge_core::cty::{PathStep, Value};
use denobridge_core::planning::keyed_elements;

use super::{Checks, ModelValue, ToValue};
use crate::plan::traversal::is_empty_collection;
use crate::validate;

/// A field validator.
pub(super) type FieldValidator<F> = dyn Fn(&<F as ModelValue>::Known) -> Result<(), String>;

/// The return type of a validator.
#[diagnostic::on_unimplemented(
    message = "a validator must return `Result<(), E>`, but this one returns `{Self}`",
    label = "invalid validator",
    note = "return `Ok(())`, or a reason such as `Err(\"must not be empty\")`"
)]
pub trait ValidatorResult {
    /// Converts the error to a string.
    ///
    /// # Errors
    /// Returns the reason why the value is invalid.
    fn into_reason(self) -> Result<(), String>;
}

impl<E: ToString> ValidatorResult for Result<(), E> {
    fn into_reason(self) -> Result<(), String> {
        self.map_err(|reason| reason.to_string())
    }
}

/// A field type with elements.
#[diagnostic::on_unimplemented(message = "`validate_each` requires a list, set or map, but found `{Self}`")]
pub trait Collection {
    /// The type of an element.
    type Element: ModelValue;
}

/// A field type with keys.
#[diagnostic::on_unimplemented(message = "`validate_keys` requires a map, but found `{Self}`")]
pub trait Keyed {}

impl<T: ModelValue> Collection for Vec<T> {
    type Element = T;
}

impl<T: ModelValue> Collection for BTreeSet<T> {
    type Element = T;
}

impl<T: ModelValue, S> Collection for HashSet<T, S> {
    type Element = T;
}

impl<T: ModelValue> Collection for BTreeMap<String, T> {
    type Element = T;
}

impl<T: ModelValue, S> Collection for HashMap<String, T, S> {
    type Element = T;
}

impl<T> Keyed for BTreeMap<String, T> {}

impl<T, S> Keyed for HashMap<String, T, S> {}

/// Runs the validators of one field, and those of the models in it.
pub fn check_field<F: ModelValue>(object: &Value, name: &'static str, checks: &mut Checks, own: &[&FieldValidator<F>]) {
    with_field(object, name, checks, |value, checks| {
        F::check(value, checks);
        check_value::<F>(value, checks, own);
    });
}

/// Runs a validator on each known element of a field.
pub fn check_elements<E: ModelValue>(
    object: &Value,
    name: &'static str,
    checks: &mut Checks,
    check: &FieldValidator<E>,
) {
    with_field(object, name, checks, |value, checks| {
        for (step, element) in keyed_elements(value) {
            checks.at(step, |checks| check_value::<E>(element, checks, &[check]));
        }
    });
}

/// Runs a validator on each key of a field.
pub fn check_keys<M: Keyed>(object: &Value, name: &'static str, checks: &mut Checks, check: &FieldValidator<String>) {
    with_field(object, name, checks, |value, checks| {
        let Some(entries) = value.as_entries() else { return };
        for key in entries.keys() {
            if let Err(reason) = check(&key.to_string()) {
                checks.refuse(&format!("has the invalid key {key:?}: it {reason}"));
            }
        }
    });
}

/// Validates a field against its `one_of` values. The schema cannot express them for a field of a plain object.
pub fn check_one_of<V: ToValue>(
    object: &Value,
    name: &'static str,
    checks: &mut Checks,
    allowed: impl IntoIterator<Item = V>,
) {
    with_field(object, name, checks, |value, checks| {
        let allowed: Vec<Value> = allowed.into_iter().map(|value| value.to_value()).collect();
        if !validate::is_allowed(&allowed, value) {
            checks.refuse(&validate::describe_allowed(&allowed, value));
        }
    });
}

fn with_field(object: &Value, name: &'static str, checks: &mut Checks, check: impl FnOnce(&Value, &mut Checks)) {
    if let Some(value) = object.attribute(name) {
        checks.at(PathStep::Attribute(name.into()), |checks| check(value, checks));
    }
}

fn check_value<F: ModelValue>(value: &Value, checks: &mut Checks, validators: &[&FieldValidator<F>]) {
    if validators.is_empty() || value.is_null() || !value.is_wholly_known() {
        return;
    }

    let field = match F::from_value(value) {
        Ok(field) => field,
        Err(error) => return checks.unfit(error),
    };
    let Some(known) = field.known() else { return };

    for validator in validators {
        if let Err(reason) = validator(known) {
            checks.refuse(&reason);
        }
    }
}

/// A constraint between a field and other fields of its model.
#[derive(Clone, Copy, Debug)]
pub enum Relation {
    /// If the field is set, the others are not.
    ConflictsWith,
    /// If the field is set, so are the others.
    AlsoRequires,
    /// Exactly one of the field and the others is set.
    ExactlyOneOf,
    /// At least one of the field and the others is set.
    AtLeastOneOf,
}

impl Relation {
    /// Checks the constraint. An unknown value may become null, so it counts as neither set nor unset.
    pub fn check<M: super::Model>(self, object: &Value, name: &'static str, others: &[&str], checks: &mut Checks) {
        // Returns `None` for an unknown value. An omitted block is an empty collection rather than null.
        let is_set = |name: &str| {
            let value = object.attribute(name).filter(|value| value.is_known())?;
            let is_empty_block =
                || is_empty_collection(value) && M::definition().blocks.iter().any(|block| *block.name == *name);
            Some(!value.is_null() && !is_empty_block())
        };

        let field_is_set = is_set(name);
        let others: Vec<&str> = others.iter().copied().filter(|other| *other != name).collect();
        let set: Vec<&str> = others.iter().copied().filter(|other| is_set(other) == Some(true)).collect();
        let unset: Vec<&str> = others.iter().copied().filter(|other| is_set(other) == Some(false)).collect();

        let reason = match self {
            Self::ConflictsWith | Self::ExactlyOneOf if field_is_set == Some(true) && !set.is_empty() => {
                format!("cannot be set together with {}", join_names(&set, "or"))
            }
            // The other fields conflict with each other, regardless of this field.
            Self::ExactlyOneOf if set.len() > 1 => format!("allows only one of {}", join_names(&set, "and")),
            Self::AlsoRequires if field_is_set == Some(true) && !unset.is_empty() => {
                format!("also requires {}", join_names(&unset, "and"))
            }
            // Report a missing value only if every field is known to be unset.
            Self::ExactlyOneOf | Self::AtLeastOneOf if field_is_set == Some(false) && unset == others => {
                format!("or {} must be set", join_names(&others, "or"))
            }
            _ => return,
        };
        with_field(object, name, checks, |_, checks| checks.refuse(&reason));
    }
}

fn join_names(names: &[&str], conjunction: &str) -> String {
    let quoted: Vec<String> = names.iter().map(|name| format!("\"{name}\"")).collect();
    quoted.join(&format!(" {conjunction} "))
}
