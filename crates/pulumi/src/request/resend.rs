//! Sends the values again that a failed update may have overwritten, if no read can show whether it has.
//!
//! A provider only sends the values that differ from the prior state. The state keeps the values from before the
//! failure, so a reverted program would send nothing. The next plan therefore starts from a state that lacks them.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::{Field, PropertyPath, PropertyStep, Shape};

use super::EngineRequest;
use super::recovery::recovers_from_failure;
use crate::changes::is_zero;
use crate::errors::RequestError;
use crate::resource::{PriorState, Resend, ResourceEdit, ResourcePlan, is_same_attribute};
use crate::state::unconfirmed_inputs;
use crate::translate::{inputs, outputs};

/// Adds the attributes that a failed update has left unconfirmed to `plan`. Never causes a replacement.
pub(crate) async fn with_unconfirmed_inputs(
    request: &EngineRequest,
    plan: ResourcePlan,
    edit: &ResourceEdit<'_>,
) -> Result<ResourcePlan, RequestError> {
    let recorded = unconfirmed_inputs::read(edit.outputs)?;
    if recorded.is_empty() || plan.action == Action::Replace || request.follows_go_bridge() || request.is_unconfigured()
    {
        return Ok(plan);
    }

    let mut prior = plan.prior.clone();
    let mut stored = Vec::new();
    for field in recorded.iter().filter_map(|name| request.fields().by_terraform(name)) {
        let name = &field.terraform;

        // A changed scalar is sent anyway, and its provider may need the old value.
        let is_scalar = matches!(field.shape, Shape::String | Shape::Number | Shape::Bool);
        let is_changed = !is_same_attribute(name, &plan.prior.value, &plan.planned);
        if (is_scalar && is_changed) || is_ignored(field, edit.ignored) {
            continue;
        }

        let Some(value) = plan.prior.value.attribute(name) else { continue };
        let unread = match unread_value(request, &plan.prior, field).await {
            Ok(Some(unread)) => unread,
            // Sending a secret again is harmless, but any other attribute may select the object.
            Err(_) if field.sensitive => inputs::unset_value(field),
            Ok(None) | Err(_) => continue,
        };

        // A provider finds the elements to remove in the prior state.
        if is_changed && unread.children().count() < value.children().count() {
            continue;
        }

        let candidate =
            PriorState { value: prior.value.clone().with_attribute(Arc::clone(name), unread), ..prior.clone() };

        let trial = request.speculative().plan(candidate.clone(), plan.config.clone()).await;
        let sends = |trial: ResourcePlan| !is_same_attribute(name, &candidate.value, &trial.planned);
        if trial.ok().filter(|trial| trial.action == Action::Update).is_some_and(sends) {
            prior = candidate;
            stored.push((Arc::clone(name), value.clone()));
        }
    }

    let timeouts = plan.timeouts.clone();
    let plan = if stored.is_empty() { plan } else { request.plan(prior, plan.config).await? };
    Ok(ResourcePlan { resend: Resend { recorded, stored }, timeouts, ..plan })
}

/// Returns the attributes to record after `plan` has failed, and has left the object in `state`.
pub(super) async fn find_unconfirmed_inputs(
    request: &EngineRequest,
    plan: &ResourcePlan,
    state: &PriorState,
) -> BTreeSet<String> {
    if plan.action != Action::Update || request.follows_go_bridge() || request.is_state_only() {
        return BTreeSet::new();
    }

    let is_attempted = |field: &&Field| {
        let is_known = plan.planned.attribute(&field.terraform).is_some_and(Value::is_known);
        field.is_input() && is_known && !is_same_attribute(&field.terraform, &plan.planned, &state.value)
    };

    // If the server does not respond, the next update finds out which attributes the provider can read.
    let mut names = plan.resend.recorded.clone();
    let mut is_reachable = true;
    for field in request.fields().fields().filter(is_attempted) {
        if is_reachable {
            match unread_value(request, state, field).await {
                Ok(None) => continue,
                Ok(Some(_)) => {}
                Err(_) => is_reachable = false,
            }
        }
        names.insert(field.terraform.to_string());
    }

    names
}

/// Returns a value that differs from the one in `state` wherever the provider cannot read the attribute. Returns
/// `None` if it can read all of it.
async fn unread_value(
    request: &EngineRequest,
    state: &PriorState,
    field: &Field,
) -> Result<Option<Value>, RequestError> {
    let name = &field.terraform;

    // A script declares its unreadable props, and its methods may reject any other prop that is missing.
    if !recovers_from_failure(request, Action::Update) {
        let stored = state.value.attribute(name);
        return Ok(stored.and_then(|value| without_unreadable(field, value)));
    }

    // Other providers echo the values that they cannot read, so read the object from another value.
    let property = outputs::property_in(request.fields(), field, &state.value);
    let is_blank = property.is_none_or(|property| is_zero(&property, &field.shape));
    let other = match field.shape {
        Shape::Bool => Value::bool(is_blank),
        Shape::Number if is_blank => Value::number(1),
        // The model of a Rust provider cannot hold a missing required value.
        Shape::String if is_blank || (field.required && !request.is_bridged()) => Value::string("unconfirmed"),
        _ if is_blank => return Ok(None),
        _ => inputs::unset_value(field),
    };

    let value = state.value.clone().with_attribute(Arc::clone(name), other.clone());
    let Some(read) = request.speculative().read_state(&PriorState { value, ..state.clone() }).await? else {
        return Ok(None);
    };
    let Some(returned) = read.value.attribute(name) else { return Ok(None) };

    // An attribute that selects the object leads to another one, whose values prove nothing.
    let is_other_object = request.id_attribute(&read.value) != request.id_attribute(&state.value);
    let is_restored = is_same_attribute(name, &read.value, &state.value);
    Ok((!is_other_object && !is_restored).then(|| returned.clone()))
}

/// Removes the unreadable parts of a script's prop. Returns `None` if it has none.
fn without_unreadable(field: &Field, value: &Value) -> Option<Value> {
    if field.annotations.as_ref().is_some_and(|annotations| annotations.unreadable) {
        return Some(inputs::unset_value(field));
    }

    let rest = without_unreadable_fields(&field.shape, value);
    (!same_value(&rest, value)).then_some(rest)
}

fn without_unreadable_fields(shape: &Shape, value: &Value) -> Value {
    let rest = match (shape, value.ty()) {
        _ if value.is_null() => return value.clone(),
        (Shape::Object(names), _) => names.fields().fold(value.clone(), |object, field| {
            match value.attribute(&field.terraform).and_then(|inner| without_unreadable(field, inner)) {
                Some(rest) => object.with_attribute(Arc::clone(&field.terraform), rest),
                None => object,
            }
        }),
        (Shape::List(shape), Type::List(ty)) => {
            Value::list(Type::clone(&ty), value.children().map(|item| without_unreadable_fields(shape, item)))
        }
        (Shape::Set(shape), Type::Set(ty)) => {
            Value::set(Type::clone(&ty), value.children().map(|item| without_unreadable_fields(shape, item)))
        }
        (Shape::Map(shape), Type::Map(ty)) => {
            let entries = value.as_entries().into_iter().flatten();
            Value::map(Type::clone(&ty), entries.map(|(key, item)| (key, without_unreadable_fields(shape, item))))
        }
        _ => return value.clone(),
    };

    rest.with_marks(value.marks())
}

/// Returns `true` if any part of the property is ignored. Such a part takes its value from the prior state.
fn is_ignored(field: &Field, ignored: &[PropertyPath]) -> bool {
    let is_first_step =
        |step: &PropertyStep| matches!(step, PropertyStep::Name(name) if *name == field.pulumi || &**name == "*");
    ignored.iter().any(|path| path.steps().first().is_some_and(is_first_step))
}
