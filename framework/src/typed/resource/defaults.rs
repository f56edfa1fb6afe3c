//! Default import and upgrade implementations, which match attributes by name.

use std::sync::Arc;

use denobridge_core::cty::{Path, Type, Value, json};
use denobridge_core::planning::empty_block;
use denobridge_core::schema::Schema;

use super::Resource;
use crate::model::{FieldRules, Model, ModelError, ModelValue};
use crate::plan::PlanRules;
use crate::server::resource::conform_json;
use crate::stored_state::add_missing_fields;
use crate::typed::failure::Failure;
use crate::typed::identity::Identity;

/// Builds a state in which only `id` is set.
pub(super) fn state_from_id<M: Model>(schema: &Schema, type_name: &str, id: &str) -> Result<M, Failure> {
    if schema.block.attribute("id").is_none_or(|attribute| attribute.implied_type() != Type::String) {
        let detail = format!(
            "Resource type {type_name} cannot be imported by ID because it has no string attribute named \"id\"."
        );
        return Err(Failure::new("Import is not supported", detail));
    }

    state_from_attributes(schema, type_name, "id", [("id".into(), Value::string(id))])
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
    state_from_attributes(schema, type_name, "identity", attributes)
}

fn state_from_attributes<M: Model>(
    schema: &Schema,
    type_name: &str,
    by: &str,
    attributes: impl IntoIterator<Item = (Arc<str>, Value)>,
) -> Result<M, Failure> {
    let mut state = empty_block(&schema.block);
    for (name, value) in attributes {
        state = state.with_attribute(name, value);
    }

    M::from_value(&state).map_err(|error: ModelError| {
        let detail = format!(
            "The {by} alone is not enough to import {type_name}: {error}. The provider must implement import for \
             this resource, or declare the field with `Tf` or `Option`."
        );
        Failure::new("Import is not supported", detail).at(error.path())
    })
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
