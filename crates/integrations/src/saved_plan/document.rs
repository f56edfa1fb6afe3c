//! Decodes the output of `show -json` for a plan file.

use std::collections::HashMap;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::same_value;
use denobridge_core::schema::Block;
use denobridge_hosts::terraform_plan::{ActionInvocation, Change, Plan, PlanAction, ResourceChange};
use serde_json::Value as Json;

use super::schemas::{ProviderSchemas, dynamic_block, inferred_block};
use super::values::{self, EncodedValue};
use super::{DeletionOrder, InstanceChange, PreviousAddress, ProviderSettings, SavedPlan};
use crate::enforcement::is_at_least;
use crate::protocol::{Action, AddressSource, Resource};
use crate::redaction::ConfiguredNames;

/// The address suffixes of Terraform's built-in provider and of the generic provider, whose inputs have no schema.
const DYNAMIC_PROVIDERS: [&str; 2] = ["/builtin/terraform", "/denobridge"];

/// The first version that accepts variable flags together with a plan file.
const VARIABLE_FLAGS_VERSION: [u32; 2] = [1, 10];

impl SavedPlan {
    pub(crate) fn decode_without_schemas(plan: &Plan) -> Result<Self, String> {
        Self::decode(plan, &ProviderSchemas::default())
    }

    /// Decodes the plan. An unsupported format or action is an error, because policies could miss a change.
    pub(super) fn decode(plan: &Plan, schemas: &ProviderSchemas) -> Result<Self, String> {
        plan.validate().map_err(|error| error.to_string())?;

        let changes = decode_changes(plan, schemas)?;
        let (other_values, prior_values) = other_values(plan);
        let invocations = plan.action_invocations.iter().map(|invocation| decode_invocation(invocation, schemas));
        let providers = plan.provider_blocks().filter_map(|(_, block)| block["full_name"].as_str().map(Arc::from));

        Ok(Self {
            version: plan.terraform_version.clone(),
            providers: providers.chain(changes.iter().map(|change| Arc::clone(&change.resource.provider))).collect(),
            changes,
            invocations: invocations.collect::<Result<_, _>>()?,
            other_values,
            prior_values,
            types: schemas.type_names(),
            needs_variables: accepts_variable_flags(plan),
            has_changes: plan.has_changes(),
            has_drift: !plan.resource_drift.is_empty(),
            ..Self::default()
        })
    }
}

fn decode_changes(plan: &Plan, schemas: &ProviderSchemas) -> Result<Vec<Arc<InstanceChange>>, String> {
    let mut declarations = HashMap::new();
    index_resources(&plan.configuration["root_module"], "", &mut declarations);

    let mut settings = HashMap::new();
    for (key, provider) in plan.provider_blocks() {
        let schema = provider["full_name"].as_str().and_then(|name| schemas.provider_block(name));
        let decoded = ProviderSettings::from_expressions(&provider["expressions"], schema.as_ref());
        settings.insert(key.as_str(), Arc::new(decoded));
    }

    // Decode each type's schema only once. Without a schema, infer one from the values of each resource.
    let mut blocks = HashMap::new();
    let mut changes = Vec::new();
    for resource in &plan.resource_changes {
        let ResourceChange { provider_name, type_name, mode, .. } = resource;
        let schema = blocks
            .entry((provider_name, type_name, mode))
            .or_insert_with(|| schemas.block(provider_name, type_name, mode != "managed").map(Arc::new))
            .clone();

        // All instances of a resource share one declaration, which has their expressions and names their provider
        // block.
        let declaration = declarations.get(&without_instance_keys(&resource.address));
        let mut change = decode_resource(resource, schema, declaration.map(|declaration| &declaration["expressions"]))?;

        let provider_key = declaration.and_then(|declaration| declaration["provider_config_key"].as_str());
        if let Some(settings) = provider_key.and_then(|key| settings.get(key)) {
            change.provider_settings = Arc::clone(settings);
        }
        changes.push(Arc::new(change));
    }

    // Sort deposed objects first, so that an integration that stores changes by address keeps the current object.
    changes.sort_by_key(|change| change.resource.deposed_key.is_none());
    Ok(changes)
}

/// Returns `true` if the version that wrote the plan accepts `-var` and `-var-file` together with a plan file.
///
/// These versions also require the flags: a plan omits ephemeral variables, and OpenTofu rejects a plan whose other
/// variables differ from those in `terraform.tfvars` and the environment.
fn accepts_variable_flags(plan: &Plan) -> bool {
    plan.terraform_version.as_ref().is_some_and(|version| is_at_least(version, VARIABLE_FLAGS_VERSION))
}

/// Decodes the input variables, outputs and prior state with their sensitivity marks, to find the secrets in them.
///
/// Returns the current values, then the prior ones.
fn other_values(plan: &Plan) -> (Vec<Value>, Vec<Value>) {
    let decode =
        |known, flags| EncodedValue { known, unknown: &Json::Null, sensitive: [flags; 2] }.decode(&Type::Dynamic);
    let mut values = Vec::new();
    let mut prior = Vec::new();

    let declarations = &plan.configuration["root_module"]["variables"];
    for (name, variable) in &plan.variables {
        values.push(decode(&variable["value"], &declarations[name]["sensitive"]));
    }

    // Collect only string outputs. An object output must be declared sensitive if any of its fields is, so its
    // other fields may not be secrets.
    for output in plan.output_changes.values() {
        if output.before.is_string() {
            prior.push(decode(&output.before, &output.before_sensitive));
        }
        if output.after.is_string() {
            values.push(decode(&output.after, &output.after_sensitive));
        }
    }

    let mut modules = vec![&plan.prior_state["values"]["root_module"]];
    while let Some(module) = modules.pop() {
        modules.extend(module["child_modules"].as_array().into_iter().flatten());
        for resource in module["resources"].as_array().into_iter().flatten() {
            // Terraform lists a data source here after reading it for this plan.
            let list = if resource["mode"] == "data" { &mut values } else { &mut prior };
            list.push(decode(&resource["values"], &resource["sensitive_values"]));
        }
    }

    (values, prior)
}

fn decode_invocation(invocation: &ActionInvocation, schemas: &ProviderSchemas) -> Result<InstanceChange, String> {
    let block = schemas
        .action_block(&invocation.provider_name, &invocation.type_name)
        .unwrap_or_else(|| dynamic_block(&[&invocation.config_values, &invocation.config_unknown]));

    // Represent the invocation as a resource change whose planned state is the action's configuration.
    let change = ResourceChange {
        address: Arc::clone(&invocation.address),
        previous_address: None,
        module_address: invocation.address.rsplit_once(".action.").map(|(module, _)| module.into()),
        mode: "action".to_owned(),
        type_name: Arc::clone(&invocation.type_name),
        name: Arc::clone(&invocation.name),
        provider_name: Arc::clone(&invocation.provider_name),
        deposed: None,
        action_reason: None,
        change: Change {
            after: invocation.config_values.clone(),
            after_unknown: invocation.config_unknown.clone(),
            after_sensitive: invocation.config_sensitive.clone(),
            ..Change::default()
        },
    };

    decode_resource(&change, Some(Arc::new(block)), None)
}

fn infer_block(resource: &ResourceChange) -> Block {
    let change = &resource.change;

    // Old versions of Terraform mark no sensitive values. Treat their attributes as dynamic, so that secrets are
    // still recognized by name.
    let has_marks = !change.before_sensitive.is_null() || !change.after_sensitive.is_null();
    let is_dynamic = !has_marks || DYNAMIC_PROVIDERS.iter().any(|suffix| resource.provider_name.ends_with(suffix));

    inferred_block(&[&change.before, &change.after, &change.after_unknown], |_| is_dynamic)
}

fn decode_resource(
    resource: &ResourceChange,
    schema: Option<Arc<Block>>,
    expressions: Option<&Json>,
) -> Result<InstanceChange, String> {
    let diff = &resource.change;
    if [&diff.before, &diff.after].iter().any(|state| !state.is_object() && !state.is_null()) {
        return Err(format!("the values of {} are not an object", resource.address));
    }

    let has_schema = schema.is_some();
    let block = schema.unwrap_or_else(|| Arc::new(infer_block(resource)));
    let ty = block.implied_type();

    let sensitive = [&diff.before_sensitive, &diff.after_sensitive];
    let is_removal = diff.action() == Some(PlanAction::Forget);
    let prior = EncodedValue { known: &diff.before, unknown: &Json::Null, sensitive }.decode(&ty);
    let decode_after =
        |sensitive| EncodedValue { known: &diff.after, unknown: &diff.after_unknown, sensitive }.decode(&ty);
    let after = decode_after([&diff.after_sensitive; 2]);
    let configured = expressions.and_then(ConfiguredNames::from_expressions);

    // A removed object only leaves the state. It is not destroyed, so its values stay the same.
    let mut planned = if is_removal { prior.clone() } else { decode_after(sensitive) };

    // Outputs inherit the marks of the prior state, but arguments do not.
    for (name, value) in after.as_entries().into_iter().flatten().filter(|_| !is_removal && after.marks().is_empty()) {
        let may_be_output = !has_schema || block.attribute(name).is_some_and(|attribute| attribute.computed);
        if configured.as_ref().is_some_and(|names| !may_be_output || names.get(name).is_some()) {
            planned = planned.with_attribute(Arc::clone(name), value.clone());
        }
    }

    // Terraform plans a replacement again just before it creates the new object.
    let deletes_first = diff.actions == ["delete", "create"];
    let deletion_order = if deletes_first { DeletionOrder::BeforePlan } else { DeletionOrder::AfterCreation };

    Ok(InstanceChange {
        resource: Resource {
            type_name: Arc::clone(&resource.type_name),
            name: Some(Arc::clone(&resource.name)),
            address: Some(Arc::clone(&resource.address)),
            address_source: AddressSource::Stream,
            module_path: resource.module_address.clone(),
            deposed_key: resource.deposed.clone(),
            urn: None,
            id: None,
            identity: None,
            provider: Arc::clone(&resource.provider_name),
        },
        // Data sources and action invocations do not change a resource.
        action: if resource.mode == "managed" { Some(decode_action(resource)?) } else { None },
        reason: resource.action_reason.clone(),
        proposed: reconstruct_proposed_state(&block, has_schema, &prior, &planned, expressions),
        requires_replace: diff.replace_paths.iter().map(|steps| values::decode_path(steps, &ty)).collect(),
        previous: resource.previous_address.as_deref().map(PreviousAddress::parse),
        former: Vec::new(),
        is_import: diff.importing.is_some(),
        is_removal,
        is_component: false,
        deletion_order,
        // `decode_changes` fills in the settings if it finds the provider block.
        provider_settings: Arc::new(ProviderSettings::unknown()),
        block,
        prior,
        planned,
        after,
        configured,
        unset: None,
    })
}

fn decode_action(resource: &ResourceChange) -> Result<Action, String> {
    match resource.change.action() {
        Some(PlanAction::NoOp | PlanAction::Forget) => Ok(Action::NoOp),
        Some(PlanAction::Create) => Ok(Action::Create),
        Some(PlanAction::Update) => Ok(Action::Update),
        Some(PlanAction::Delete) => Ok(Action::Delete),
        Some(PlanAction::Replace) => Ok(Action::Replace),
        Some(PlanAction::Read | PlanAction::Open) | None => {
            Err(format!("the planned action {:?} for {} is not supported", resource.change.actions, resource.address))
        }
    }
}

/// Reconstructs the proposed state, which a plan file lacks: the planned state without the top-level attributes that the
/// provider filled in.
fn reconstruct_proposed_state(
    block: &Block,
    has_schema: bool,
    prior: &Value,
    planned: &Value,
    expressions: Option<&Json>,
) -> Value {
    let mut proposed = planned.clone();
    let Some(expressions) = expressions else { return proposed };
    if planned.is_null() {
        return proposed;
    }

    for attribute in &block.attributes {
        // An attribute that the configuration sets keeps its planned value.
        if expressions.get(&*attribute.name).is_some() {
            continue;
        }

        // Keep a collection of objects too: a `dynamic` block may have set it, and `expressions` omits such blocks.
        let planned_value = planned.attribute(&attribute.name);
        let elements = planned_value.and_then(Value::as_elements).unwrap_or_default();
        if elements.iter().any(|element| element.as_entries().is_some()) {
            continue;
        }

        // As in Terraform, an unset attribute keeps its prior value if it is computed, and is null otherwise.
        let value = match (prior.attribute(&attribute.name), planned_value) {
            (prior_value, Some(planned_value)) if !has_schema => infer_unset_value(prior_value, planned_value),
            (Some(value), _) if attribute.computed => value.clone(),
            _ => Value::null(attribute.implied_type()),
        };
        proposed = proposed.with_attribute(Arc::clone(&attribute.name), value);
    }

    proposed
}

/// Returns the proposed value of an attribute that the configuration does not set, and that may or may not be computed.
fn infer_unset_value(prior: Option<&Value>, planned: &Value) -> Value {
    // An absent block is an empty list.
    if planned.is_null() || planned.as_elements().is_some_and(<[Value]>::is_empty) {
        return planned.clone();
    }

    match prior.filter(|prior| !prior.is_null()) {
        None => Value::null(planned.ty()),
        Some(prior) if same_value(prior, planned) => prior.clone(),
        // This is either a removed argument or a result that is computed again.
        Some(_) => Value::unknown(planned.ty()).with_marks(planned.marks()),
    }
}

/// Collects every resource block, by address.
pub(super) fn index_resources<'a>(module: &'a Json, prefix: &str, index: &mut HashMap<String, &'a Json>) {
    for resource in module["resources"].as_array().into_iter().flatten() {
        let address = resource["address"].as_str().unwrap_or_default();
        index.insert(format!("{prefix}{address}"), resource);
    }

    for (name, call) in module["module_calls"].as_object().into_iter().flatten() {
        index_resources(&call["module"], &format!("{prefix}module.{name}."), index);
    }
}

/// Turns `module.a["x"].b.c[0]` into `module.a.b.c`.
pub(crate) fn without_instance_keys(address: &str) -> String {
    let unescaped = address.replace(r"\\", "").replace("\\\"", "");

    // Splitting on a delimiter alternates between text outside and inside a pair, so keep every second piece. Drop
    // quoted keys first, since they can contain brackets.
    let unquoted: String = unescaped.split('"').step_by(2).collect();
    unquoted.split(['[', ']']).step_by(2).collect()
}
