//! Default import and upgrade implementations, which match attributes by name.

use std::sync::Arc;

use denobridge_core::cty::{Path, Type, Value, convert, json};
use denobridge_core::planning::empty_block;
use denobridge_core::schema::Schema;

use super::Resource;
use crate::model::{FieldRules, Model, ModelError, ModelProblem, ModelValue};
use crate::plan::PlanRules;
use crate::server::resource::conform_json;
use crate::stored_state::add_missing_fields;
use crate::typed::failure::Failure;
use crate::typed::identity::Identity;

/// Builds a state in which only `id` is set.
pub(super) fn state_from_id<M: Model>(schema: &Schema, type_name: &str, id: &str) -> Result<M, Failure> {
    if !has_string_id(schema) {
        let detail = format!(
            "Resource type {type_name} cannot be imported by ID because it has no string attribute named \"id\". \
             The provider must add one, or implement `import`."
        );
        return Err(Failure::new("Import is not supported", detail));
    }

    state_from_attributes(schema, [("id".into(), Value::string(id))])
        .map_err(|error| import_failure(type_name, &error, "import"))
}

fn has_string_id(schema: &Schema) -> bool {
    schema.block.attribute("id").is_some_and(|attribute| attribute.implied_type() == Type::String)
}

/// Parses an import ID as the identity, if that has one attribute and the resource has no string `id`.
pub(super) fn identity_from_id<R: Resource>(schema: &Schema, id: &str) -> Result<Option<R::Identity>, Failure> {
    let identity = R::Identity::identity_schema(R::IDENTITY_VERSION).filter(|_| !has_string_id(schema));
    let Some([attribute]) = identity.as_ref().map(|identity| &identity.attributes[..]) else { return Ok(None) };

    let name = &attribute.name;
    let value = convert::convert(&Value::string(id), &attribute.ty).map_err(|error| {
        Failure::new("Invalid import ID", format!("The ID must be the value of \"{name}\": {error}."))
    })?;

    Ok(Some(R::Identity::from_identity(&Value::object([(Arc::clone(name), value)]))?))
}

/// Describes a field that a default import method leaves null, although the model cannot hold null there.
pub(super) fn import_problem<R: Resource>(schema: &Schema) -> Option<String> {
    let sample = Value::string("1");
    let check = |attributes: Vec<(Arc<str>, Value)>, method: &str| {
        let error = state_from_attributes::<R::Model>(schema, attributes).err()?;
        (*error.problem() == ModelProblem::Null).then(|| describe_null_field(&error, method))
    };

    if !R::HAS_IMPORT_METHOD
        && has_string_id(schema)
        && let Some(problem) = check(vec![("id".into(), sample.clone())], "import")
    {
        return Some(problem);
    }

    let identity = R::Identity::identity_schema(R::IDENTITY_VERSION).filter(|_| !R::HAS_IDENTITY_IMPORT_METHOD)?;
    let mut attributes = Vec::new();
    for attribute in &identity.attributes {
        attributes.push((Arc::clone(&attribute.name), convert::convert(&sample, &attribute.ty).ok()?));
    }
    check(attributes, "import_by_identity")
}

/// Builds a state from the identity attributes with matching names.
pub(super) fn state_from_identity<M: Model>(schema: &Schema, type_name: &str, identity: &Value) -> Result<M, Failure> {
    let entries = || identity.as_entries().into_iter().flatten();

    for (name, value) in entries() {
        let attribute = schema.block.attribute(name);
        if !attribute.is_some_and(|attribute| value.ty().conforms_to(&attribute.implied_type())) {
            let detail = format!(
                "Identity attribute \"{name}\" has no matching attribute in {type_name}. The provider must implement \
                 `import_by_identity` for this resource."
            );
            return Err(Failure::new("Import by identity is not supported", detail));
        }
    }

    let attributes = entries().map(|(name, value)| (Arc::clone(name), value.clone()));
    state_from_attributes(schema, attributes).map_err(|error| import_failure(type_name, &error, "import_by_identity"))
}

fn state_from_attributes<M: Model>(
    schema: &Schema,
    attributes: impl IntoIterator<Item = (Arc<str>, Value)>,
) -> Result<M, ModelError> {
    let mut state = empty_block(&schema.block);
    for (name, value) in attributes {
        state = state.with_attribute(name, value);
    }

    M::from_value(&state)
}

fn import_failure(type_name: &str, error: &ModelError, method: &str) -> Failure {
    if *error.problem() != ModelProblem::Null {
        return error.clone().into();
    }

    let detail = format!("Resource type {type_name} cannot be imported. {}", describe_null_field(error, method));
    Failure::new("Import is not supported", detail).at(error.path())
}

fn describe_null_field(error: &ModelError, method: &str) -> String {
    format!(
        "\"{}\" is null until `read` runs. The provider must declare the field with `Tf` or `Option`, or implement \
         `{method}`.",
        error.path()
    )
}

/// Converts a stored state to the current schema.
pub(super) fn upgrade_state<R: Resource>(
    resource: &R,
    type_name: &str,
    version: i64,
    state: serde_json::Value,
) -> Result<R::Model, Failure> {
    let schema = resource.schema();
    let incompatible = |reason: String, path: Path| {
        let detail = format!(
            "The state of {type_name} has schema version {version} and is incompatible with version {}: {reason}.",
            schema.version
        );
        Failure::new("Unable to upgrade resource state", detail).at(path)
    };

    let fields = FieldRules { is_immutable: !R::UPDATES, ..R::Model::rules() };
    let rules = PlanRules::with_fields(&schema.block, resource.plan_modifiers(), fields);
    let state = add_missing_fields(&schema.block, &rules.fields, state);

    let state = decode_stored(state, &schema.implied_type()).map_err(|(reason, path)| incompatible(reason, path))?;
    R::Model::from_value(&state).map_err(|error| incompatible(error.to_string(), error.path()))
}

/// Converts a stored identity to the current schema.
pub(super) fn upgrade_identity<R: Resource>(
    type_name: &str,
    version: i64,
    identity: serde_json::Value,
) -> Result<R::Identity, Failure> {
    let incompatible = |reason: String| {
        let detail = format!(
            "The identity of {type_name} has schema version {version} and is incompatible with version {}: \
             {reason}.",
            R::IDENTITY_VERSION
        );
        Failure::new("Unable to upgrade resource identity", detail)
    };

    let ty = R::Identity::identity_schema(R::IDENTITY_VERSION).map_or(Type::Dynamic, |schema| schema.implied_type());
    let identity = decode_stored(identity, &ty).map_err(|(reason, _)| incompatible(reason))?;
    R::Identity::from_identity(&identity).map_err(|error| incompatible(error.to_string()))
}

/// Like [`decode_stored`], and adds the blocks and defaults of model `M` that the JSON lacks.
pub(super) fn decode_stored_model<M: Model>(stored: serde_json::Value) -> Result<Value, (String, Path)> {
    let block = M::schema(0).block;
    let rules = M::rules().with_schema(&block);
    decode_stored(add_missing_fields(&block, &rules, stored), &M::ty())
}

/// Decodes stored JSON with exactly the attributes of `ty`. An error has a reason and a path.
fn decode_stored(stored: serde_json::Value, ty: &Type) -> Result<Value, (String, Path)> {
    json::from_json(&conform_json(stored, ty), ty).map_err(|error| {
        let reason =
            if error.path.is_root() { error.message } else { format!("\"{}\": {}", error.path, error.message) };
        (reason, error.path)
    })
}
