//! Chooses the inputs of an imported bridged resource, from which Pulumi generates code.
//!
//! The protocol's schema has no defaults, conflicts or value constraints, and SDKv2 stores a zero value for every unset
//! attribute. The search therefore starts from the non-zero attributes, then adds or removes one attribute at a time
//! until the provider validates the inputs and plans no change. It only ever uses values that were read.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_core::matching::PathSet;
use denobridge_core::planning::Action;
use denobridge_sdk_gen::{Field, ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::changes::{is_zero, object_names};
use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;
use crate::resource::{PriorState, ResourcePlan};
use crate::translate::outputs::{self, element_shape};

/// The maximum number of candidates that one import sends to the provider.
const MAX_TRIALS: usize = 500;

/// An optional attribute, at any depth, that the inputs may include or omit.
struct OptionalInput {
    path: PropertyPath,
    computed: bool,
    is_zero: bool,
    is_empty_string: bool,
    included: bool,
}

/// A value that the inputs omit because the provider rejects it, and the provider's reason.
pub(crate) type RejectedInput = (PropertyPath, String);

/// The result of a search.
pub(crate) struct SearchResult {
    pub(crate) inputs: PropertyMap,
    pub(crate) trial: TrialResult,
    pub(crate) rejected: Vec<RejectedInput>,
}

/// The result of validating and planning a candidate.
pub(crate) struct TrialResult {
    pub(crate) errors: Vec<CheckFailure>,
    pub(crate) plan: Option<ResourcePlan>,
    /// The top-level property of each value that the plan changes, or `None` if there is no plan.
    changes: Option<Vec<String>>,
}

impl TrialResult {
    /// Returns the number of errors and the number of changes. A lower cost is better, and errors take precedence.
    fn cost(&self) -> (usize, usize) {
        (self.errors.len(), self.change_count())
    }

    /// Returns the number of planned changes, or `usize::MAX` if there is no plan.
    fn change_count(&self) -> usize {
        self.changes.as_ref().map_or(usize::MAX, Vec::len)
    }

    /// Returns the top-level properties that have an error or a change.
    pub(crate) fn failing_properties(&self) -> HashSet<&str> {
        self.errors
            .iter()
            .map(|error| &error.property)
            .chain(self.changes.iter().flatten())
            .map(String::as_str)
            .collect()
    }
}

/// Reduces the configurable values of an object to inputs that are valid and plan no change.
pub(crate) async fn minimize_inputs(
    request: &EngineRequest,
    prior: &PriorState,
    all_inputs: &PropertyMap,
) -> Result<PropertyMap, RequestError> {
    let outcome = search_minimal_inputs(request, prior, all_inputs, &|_| false, &[]).await?;

    // With the `import` option, the program may set these inputs, and the diff that follows shows any difference.
    if !request.deployment.command.is_update {
        warn_unreadable_inputs(request, &outcome);
    }

    Ok(outcome.inputs)
}

/// Like [`minimize_inputs`], but starts without the top-level inputs that have their default value. Its plans keep
/// the stored values at the `ignored` paths.
pub(crate) async fn search_minimal_inputs(
    request: &EngineRequest,
    prior: &PriorState,
    all_inputs: &PropertyMap,
    is_default: &(dyn Fn(&Field) -> bool + Sync),
    ignored: &[PropertyPath],
) -> Result<SearchResult, RequestError> {
    let mut choices = initial_choices(request, all_inputs)?;
    for choice in choices.iter_mut().filter(|choice| choice.path.steps().len() == 1) {
        let field = choice.path.first_property().and_then(|name| request.fields().by_pulumi(name));
        choice.included &= !field.is_some_and(is_default);
    }

    search_inputs(request, Some(prior), all_inputs, choices, ignored).await
}

/// Reduces `all_inputs` to valid inputs without planning, so the provider need not be configured. If the values are
/// known to be `configured`, only those that cause an error are removed.
pub(crate) async fn find_valid_inputs(
    request: &EngineRequest,
    all_inputs: &PropertyMap,
    configured: bool,
) -> Result<(PropertyMap, Vec<RejectedInput>), RequestError> {
    let mut choices = initial_choices(request, all_inputs)?;
    if configured {
        // Zero values often stand for an expression that returned null, so they are removed first.
        choices.sort_by_key(|choice| choice.included);
        for choice in &mut choices {
            choice.included = true;
        }
    }

    let SearchResult { inputs, rejected, .. } = search_inputs(request, None, all_inputs, choices, &[]).await?;
    Ok((inputs, rejected))
}

async fn search_inputs(
    request: &EngineRequest,
    prior: Option<&PriorState>,
    all_inputs: &PropertyMap,
    mut choices: Vec<OptionalInput>,
    ignored: &[PropertyPath],
) -> Result<SearchResult, RequestError> {
    let toggle = |choices: &mut [OptionalInput], group: &[usize]| {
        for &index in group {
            choices[index].included = !choices[index].included;
        }
    };

    let inputs = apply_choices(request.fields(), all_inputs, &choices);
    let mut best = try_inputs(request, prior, inputs, ignored, usize::MAX).await?;
    let mut trial_budget = 0..MAX_TRIALS;
    let mut rejected = Vec::new();

    // Apply one improvement per round, until no errors or changes remain or no toggle helps.
    while best.cost() != (0, 0) {
        let (errors, changes) = best.cost();
        let previous_errors = best.errors.clone();

        let mut improvement = None;
        for (group, _) in candidate_toggles(&choices, &best).into_iter().zip(&mut trial_budget) {
            // Try the inputs with this group toggled, then undo the toggle.
            toggle(&mut choices, &group);
            let inputs = apply_choices(request.fields(), all_inputs, &choices);
            let trial = try_inputs(request, prior, inputs, ignored, errors).await?;
            toggle(&mut choices, &group);

            // An empty string can satisfy "exactly one of" and hide that the real input cannot be read.
            let first = &choices[group[0]];
            let is_placeholder = first.is_empty_string && !first.included && trial.change_count() >= changes;
            if trial.cost() < best.cost() && !is_placeholder {
                best = trial;
                improvement = Some(group);

                // A fix that causes a change is a last resort: the other side of a conflict may be the one to drop.
                if best.change_count() <= changes {
                    break;
                }
            }
        }
        let Some(group) = improvement else { break };

        // If dropping a non-zero value resolved an error, report the value as rejected. A computed value that only
        // conflicts with another attribute is exempt, because the provider derives it from that attribute.
        let choice = &choices[group[0]];
        if choice.included && !choice.is_zero {
            let mut resolved = previous_errors.into_iter().filter(|error| !best.errors.contains(error));
            if let Some(error) = resolved.find(|error| !(choice.computed && is_conflict_error(&error.reason))) {
                rejected.push((choice.path.clone(), error.reason));
            }
        }
        toggle(&mut choices, &group);
    }

    Ok(SearchResult { inputs: apply_choices(request.fields(), all_inputs, &choices), trial: best, rejected })
}

fn initial_choices(request: &EngineRequest, all_inputs: &PropertyMap) -> Result<Vec<OptionalInput>, RequestError> {
    let block = &request.schema()?.block;

    // Redundant fields repeat other attributes or other resources, and would override them.
    let is_redundant = |field: &Field| {
        let deprecated = block.attribute(&field.terraform).is_some_and(|attribute| attribute.deprecation.is_some())
            || block.nested_block(&field.terraform).is_some_and(|nested| nested.block.deprecation.is_some());
        deprecated || (field.computed && matches!(&*field.terraform, "id" | "tags_all"))
    };

    // Use the filter only to visit every field. The search starts without zero values and redundant fields.
    let mut choices = Vec::new();
    filter_fields(all_inputs, request.fields(), &mut PropertyPath::root(), &mut |path, field, value| {
        if !field.required {
            let is_zero = is_zero(value, &field.shape);
            let omitted = is_zero || (path.steps().len() == 1 && is_redundant(field));
            choices.push(OptionalInput {
                path: path.clone(),
                computed: field.computed,
                is_zero,
                is_empty_string: *value.plain() == "".into(),
                included: !omitted,
            });
        }
        true
    });

    // Of two conflicting attributes, drop the computed one, then the longer name: `name_prefix` before `name`.
    choices.sort_by_cached_key(|choice| (!choice.computed, Reverse(choice.path.to_string().len())));
    Ok(choices)
}

fn apply_choices(fields: &ObjectNames, all_inputs: &PropertyMap, choices: &[OptionalInput]) -> PropertyMap {
    let omitted: HashSet<_> = choices.iter().filter(|choice| !choice.included).map(|choice| &choice.path).collect();
    filter_fields(all_inputs, fields, &mut PropertyPath::root(), &mut |path, _, _| !omitted.contains(path))
}

/// Validates a candidate, and plans it against `prior` unless it has more than `max_errors` errors.
pub(crate) async fn try_inputs(
    request: &EngineRequest,
    prior: Option<&PriorState>,
    mut inputs: PropertyMap,
    ignored: &[PropertyPath],
    max_errors: usize,
) -> Result<TrialResult, RequestError> {
    // Unknown placeholders let the provider validate the other inputs. They are not part of the result.
    for name in missing_inputs(request.fields(), &inputs) {
        inputs.insert(name, PropertyValue::Unknown);
    }

    let errors = match request.speculative().check_inputs(&inputs).await {
        Ok(checked) => checked.err().unwrap_or_default(),
        // The object has been read, so a provider that cannot validate does not fail the import.
        Err(RequestError::Provider(_)) => Vec::new(),
        Err(failure) => return Err(failure),
    };

    let Some(prior) = prior else { return Ok(TrialResult { errors, plan: None, changes: Some(Vec::new()) }) };
    let plan =
        if errors.len() <= max_errors { request.speculative_plan(prior, inputs, ignored).await.ok() } else { None };
    let Some(plan) = plan else { return Ok(TrialResult { errors, plan: None, changes: None }) };

    let mut changes = Vec::new();
    let mut recomputed = Vec::new();
    if plan.action != Action::NoOp {
        for field in request.fields().fields().filter(|field| field.is_input()) {
            let before = outputs::property_in(request.fields(), field, &prior.value);
            let after = outputs::property_in(request.fields(), field, &plan.planned);
            let count = count_changes(before.as_ref(), after.as_ref(), &field.shape);
            changes.extend(std::iter::repeat_n(field.pulumi.to_string(), count));
            if before != after {
                recomputed.push(field.pulumi.to_string());
            }
        }
    }

    // Recomputed values usually follow from another change, so count them only if nothing else changes.
    let changes = if changes.is_empty() { recomputed } else { changes };
    Ok(TrialResult { errors, plan: Some(plan), changes: Some(changes) })
}

fn missing_inputs(fields: &ObjectNames, inputs: &PropertyMap) -> Vec<String> {
    fields
        .fields()
        .filter(|field| field.required)
        .map(|field| field.pulumi.to_string())
        .filter(|name| !inputs.contains_key(name))
        .collect()
}

fn warn_unreadable_inputs(request: &EngineRequest, SearchResult { inputs, trial, rejected }: &SearchResult) {
    // Name every input that is missing, was rejected, is still invalid or would cause a change.
    let mut names: BTreeSet<_> = missing_inputs(request.fields(), inputs).into_iter().collect();
    names.extend(rejected.iter().map(|(path, _)| path.to_string()));
    names.extend(trial.errors.iter().map(|error| error.property.clone()).filter(|name| !name.is_empty()));
    names.extend(trial.changes.iter().flatten().cloned());

    // The cost counts errors and changes, including errors that name no input.
    if names.is_empty() && trial.cost() == (0, 0) {
        return;
    }

    let problem = if names.is_empty() {
        "rejected the imported inputs".to_owned()
    } else {
        let names: Vec<_> = names.iter().map(|name| format!("`{name}`")).collect();
        format!("cannot read back these inputs: {}", names.join(", "))
    };

    let reasons = trial.errors.iter().map(|error| &error.reason).chain(rejected.iter().map(|(_, reason)| reason));
    let errors: String = reasons.map(|reason| format!("\n- {reason}")).collect();
    let message = format!("the provider for resource {:?} {problem}{errors}", request.subject.name);
    let hint = "to manage the resource, set the affected inputs in the program or list them in `ignoreChanges`";
    request.warn_once(&Hinted::new(message).or_hint(hint));
}

/// Returns the groups of choices to toggle, in the order to try them. Zero values are removed before other values.
fn candidate_toggles(choices: &[OptionalInput], best: &TrialResult) -> Vec<Vec<usize>> {
    let names = best.failing_properties();
    let is_blamed = |index: &usize| choices[*index].path.first_property().is_some_and(|name| names.contains(name));
    let (blamed, others): (Vec<_>, Vec<_>) = (0..choices.len()).partition(is_blamed);

    // Without errors, only the properties that the plan changes are worth toggling. Otherwise every choice is a
    // candidate, because an error does not always name the attribute that causes it.
    if best.errors.is_empty() && best.changes.is_some() {
        return blamed.into_iter().map(|index| vec![index]).collect();
    }

    // Try restoring nested zero values, such as a rule's port 0. They may be required, which the schema does not
    // declare for the fields of an object type.
    let is_missing = |choice: &OptionalInput| {
        choice.is_zero && !choice.is_empty_string && !choice.included && choice.path.steps().len() > 1
    };
    let missing: Vec<_> = blamed.iter().copied().filter(|index| is_missing(&choices[*index])).collect();
    let mut later: Vec<_> = missing.iter().map(|index| vec![*index]).collect();
    if missing.len() > 1 {
        later.push(missing);
    }

    let is_removable = |index: &usize| choices[*index].is_zero && choices[*index].included;
    let mut groups = Vec::new();
    for candidates in [blamed, others] {
        let (zeros, rest): (Vec<_>, Vec<_>) = candidates.into_iter().partition(is_removable);
        groups.extend(zeros.iter().map(|index| vec![*index]));
        later.extend(rest.into_iter().map(|index| vec![index]));

        // Also try removing the values together: set elements can share one error, which stays until all are valid.
        let empty_strings = zeros.iter().copied().filter(|index| choices[*index].is_empty_string).collect();
        groups.extend([empty_strings, zeros].into_iter().filter(|group| group.len() > 1));
    }

    groups.extend(later);
    groups
}

/// Returns `true` if an error is about two attributes that exclude each other. The provider then derives one from the
/// other.
fn is_conflict_error(reason: &str) -> bool {
    let reason = reason.to_lowercase();
    reason.contains("conflict") || reason.contains("combination")
}

/// Counts the primitive values, objects and empty collections that a plan changes. Recomputed values do not count.
fn count_changes(before: Option<&PropertyValue>, after: Option<&PropertyValue>, shape: &Shape) -> usize {
    // Count each prior value as +1 and each planned value as -1, so that unchanged values cancel out.
    let mut balance = HashMap::new();
    let mut recomputed = Vec::new();
    for (value, weight) in [(before, 1_isize), (after, -1)] {
        let Some(value) = value else { continue };

        let mut pending = vec![(String::new(), value)];
        while let Some((path, value)) = pending.pop() {
            match value.plain() {
                PropertyValue::Unknown => recomputed.push(path),
                PropertyValue::Object(entries) => {
                    *balance.entry((path.clone(), String::new())).or_insert(0) += weight;
                    pending.extend(entries.iter().map(|(key, value)| (format!("{path}{key}."), value)));
                }
                // Indexes are left out, because the order of a set depends on its values.
                PropertyValue::Array(items) => pending.extend(items.iter().map(|item| (path.clone(), item))),
                leaf => *balance.entry((path, format!("{leaf:?}"))).or_insert(0) += weight,
            }
        }
    }

    let recomputed: PathSet<'_, u8> = recomputed.iter().map(String::as_bytes).collect();
    balance.retain(|(path, _), _| !recomputed.covers(path.as_bytes()));
    let changes: usize = balance.values().map(|count| count.unsigned_abs()).sum();

    // An empty collection that becomes null has no primitive values to count.
    let loses_empty = after.is_none() && before.is_some_and(|value| is_zero(value, shape));
    changes.max(usize::from(loses_empty))
}

type FieldFilter<'k> = dyn FnMut(&PropertyPath, &Field, &PropertyValue) -> bool + 'k;

/// Copies an object with only the attributes, at any depth, for which `keep` returns true.
fn filter_fields(
    object: &PropertyMap,
    names: &ObjectNames,
    path: &mut PropertyPath,
    keep: &mut FieldFilter<'_>,
) -> PropertyMap {
    let mut kept = PropertyMap::new();
    for (name, value) in object {
        let Some(field) = names.by_pulumi(name) else { continue };

        path.push(PropertyStep::Name(Arc::clone(&field.pulumi)));
        if keep(path, field, value) {
            kept.insert(name.clone(), filter_value(value, &field.shape, path, keep));
        }
        path.pop();
    }
    kept
}

fn filter_value(
    value: &PropertyValue,
    shape: &Shape,
    path: &mut PropertyPath,
    keep: &mut FieldFilter<'_>,
) -> PropertyValue {
    let mut element = |step: PropertyStep, index: usize, value: &PropertyValue| {
        path.push(step);
        let kept = filter_value(value, element_shape(shape, index), path, keep);
        path.pop();
        kept
    };

    match (value, object_names(shape)) {
        (PropertyValue::Array(items), _) => {
            let items = items.iter().enumerate().map(|(index, item)| element(PropertyStep::Index(index), index, item));
            PropertyValue::Array(items.collect())
        }
        (PropertyValue::Object(entries), None) => {
            let entries = entries.iter().map(|(key, item)| {
                let step = PropertyStep::Name(key.as_str().into());
                (key.clone(), element(step, 0, item))
            });
            PropertyValue::Object(entries.collect())
        }
        (PropertyValue::Object(entries), Some(names)) => {
            PropertyValue::Object(filter_fields(entries, names, path, keep))
        }
        (PropertyValue::Secret(inner), _) => filter_value(inner, shape, path, keep).into_secret(),
        (leaf, _) => leaf.clone(),
    }
}
