//! Resource identities: the attributes that uniquely identify an object. They are stored with the state, sent back to
//! the provider with it, and can be used for imports.
//!
//! A Pulumi import only has an ID. If a bridged resource has an identity schema, a JSON object ID is parsed as its
//! identity: `pulumi import aws:index/bucket:Bucket name '{"account": "1", "bucket": "b"}'`. Keys can use Terraform
//! names or camel case. The ID of a native resource can be a JSON object itself, so its identity needs a wrapper:
//! `{"identity": {"name": "a"}}`.

use std::sync::Arc;

use denobridge_core::DynamicValue;
use denobridge_core::cty::{Path, Value, convert, json};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::rules::{self, Rule, Violation};
use denobridge_core::provider::{ListResourceEvent, RawState, UpgradeResourceIdentityRequest};
use denobridge_core::schema::IdentitySchema;
use denobridge_sdk_gen::ResourceId;
use serde_json::{Map, Value as Json};

use super::EngineRequest;
use crate::errors::RequestError;
use crate::state::StoredIdentity;
use crate::translate::similar;

const WRAPPER: &str = "identity";

impl EngineRequest {
    pub(crate) fn identity_schema(&self) -> Option<&IdentitySchema> {
        self.package.schema.identities().get(&self.type_name)
    }

    /// Decodes and validates the identity in a response. Set `may_be_unknown` if the object does not exist yet.
    pub(crate) fn decode_identity(
        &self,
        response: Option<&DynamicValue>,
        may_be_unknown: bool,
    ) -> (Option<Value>, Vec<Violation>) {
        let Some(schema) = self.identity_schema() else { return (None, Vec::new()) };
        let Some(response) = response else { return (None, Vec::new()) };

        let identity = match response.decode(&schema.implied_type()) {
            Ok(identity) => identity,
            Err(error) => {
                let message = format!("failed to decode the resource identity: {error}");
                return (None, vec![Violation::new(Rule::Identity, Path::root(), message)]);
            }
        };

        let violations = rules::identity_result(schema, &identity, may_be_unknown);
        let is_valid = !identity.is_null() && violations.is_empty();
        (is_valid.then_some(identity), violations)
    }

    /// Like [`Self::decode_identity`], but fails on an invalid identity.
    pub(super) fn decode_valid_identity(
        &self,
        response: Option<&DynamicValue>,
        may_be_unknown: bool,
    ) -> Result<Option<Value>, RequestError> {
        let (identity, violations) = self.decode_identity(response, may_be_unknown);
        self.ensure_no_violations(&violations)?;
        Ok(identity)
    }

    pub(crate) fn encode_identity(&self, identity: Option<&Value>) -> Option<StoredIdentity> {
        let schema = self.identity_schema()?;
        let raw = json::to_json(identity?, &schema.implied_type()).ok()?;
        Some(StoredIdentity { schema_version: schema.version, raw })
    }

    /// Reads the stored identity and upgrades it to the current schema.
    pub(crate) async fn load_identity(&self, stored: Option<StoredIdentity>) -> Result<Option<Value>, RequestError> {
        let Some(schema) = self.identity_schema() else { return Ok(None) };
        let Some(stored) = stored else { return Ok(None) };

        if stored.schema_version == schema.version {
            let identity = json::from_json(&stored.raw, &schema.implied_type()).map_err(|error| {
                let message = format!("failed to decode the resource identity in the stored state: {error}");
                self.hinted_error(Hinted::new(message).or_hint("check the state for manual edits"))
            })?;
            return Ok(Some(identity));
        }
        self.ensure_version_supported("the identity in the stored state", stored.schema_version, schema.version)?;

        let request = UpgradeResourceIdentityRequest {
            type_name: Arc::clone(&self.type_name),
            version: stored.schema_version,
            raw_identity: RawState { json: stored.raw.to_string().into(), ..RawState::default() },
        };
        let response = self.call_provider(|provider, call| provider.upgrade_resource_identity(call, request)).await?;
        self.check_diagnostics(&response.diagnostics)?;

        let may_be_unknown = false;
        self.decode_valid_identity(Some(&response.upgraded_identity), may_be_unknown)
    }

    /// Parses an import ID as an identity. Returns `None` for an ordinary ID.
    pub(crate) fn parse_import_identity(&self, id: &str) -> Result<Option<DynamicValue>, RequestError> {
        if self.identity_schema().is_none() {
            return Ok(None);
        }

        let Ok(Json::Object(mut fields)) = json::parse(id.as_bytes()) else { return Ok(None) };
        if self.conventions().parses_identity_import_ids() {
            return self.parse_identity(fields).map(Some);
        }

        match fields.remove(WRAPPER) {
            Some(Json::Object(wrapped)) if fields.is_empty() => self.parse_identity(wrapped).map(Some),
            _ => Ok(None),
        }
    }

    pub(crate) fn parse_identity(&self, fields: Map<String, Json>) -> Result<DynamicValue, RequestError> {
        let result = match self.identity_schema() {
            Some(schema) => identity_from_json(schema, fields),
            None => Err("the resource type has no identity".to_owned()),
        };

        let value = result.map_err(|problem| {
            self.provider_error(&[format!("failed to parse the JSON import ID as a resource identity: {problem}")])
        })?;
        Ok(value.into())
    }

    /// Formats an identity as an import ID that [`Self::parse_import_identity`] accepts.
    ///
    /// If `id` is the only attribute of a native resource's identity, returns that ID alone, unless the resource takes
    /// its IDs from identities.
    pub(crate) fn format_import_id(&self, identity: Map<String, Json>) -> String {
        if self.conventions().parses_identity_import_ids() {
            return Json::Object(identity).to_string();
        }

        // Without an `id` attribute, an import by ID need not accept the identity's `id`.
        let lacks_id = self.component().is_some_and(|component| component.id == ResourceId::Absent);
        let needs_wrapper = lacks_id && !self.is_bridged();

        match identity.get("id") {
            Some(Json::String(id)) if identity.len() == 1 && !needs_wrapper => id.clone(),
            _ => serde_json::json!({WRAPPER: identity}).to_string(),
        }
    }

    /// Returns the non-null attributes of a listed object's identity.
    pub(crate) fn listed_identity(&self, event: &ListResourceEvent) -> Result<Map<String, Json>, RequestError> {
        if let Some(ty) = self.identity_schema().map(IdentitySchema::implied_type)
            && let Ok(identity) = event.identity.decode(&ty)
            && let Ok(Json::Object(mut fields)) = json::to_json(&identity, &ty)
        {
            fields.retain(|_, value| !value.is_null());
            return Ok(fields);
        }

        Err(self.provider_error(&["the provider listed an object without a valid identity".to_owned()]))
    }
}

fn identity_from_json(schema: &IdentitySchema, mut fields: Map<String, Json>) -> Result<Value, String> {
    let mut attributes = Vec::new();
    for attribute in &schema.attributes {
        // Accept both the Terraform and the Pulumi spelling. Any field that is not removed here is reported below.
        let camel = camel_case(&attribute.name);
        let field = fields.remove(&*attribute.name).or_else(|| fields.remove(&camel));

        // Also accept a string that converts to the attribute's type, such as `"1"` for a number.
        let value = match field.filter(|field| !field.is_null()) {
            Some(field) => json::from_json(&field, &attribute.ty)
                .ok()
                .or_else(|| convert::convert(&Value::string(field.as_str()?), &attribute.ty).ok())
                .ok_or_else(|| format!("`{}` must be a {}", attribute.name, attribute.ty))?,
            None if attribute.required_for_import => {
                return Err(format!("missing required attribute `{}`", attribute.name));
            }
            None => Value::null(attribute.ty.clone()),
        };
        attributes.push((Arc::clone(&attribute.name), value));
    }

    if let Some(name) = fields.keys().next() {
        let known = schema.attributes.iter().map(|attribute| &*attribute.name);
        let hint = similar(name, known).map(|known| format!("; did you mean `{known}`?")).unwrap_or_default();
        return Err(format!("unknown attribute `{name}`{hint}"));
    }

    Ok(Value::object(attributes))
}

fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut result = words.next().unwrap_or_default().to_owned();

    for word in words {
        let mut letters = word.chars();
        if let Some(first) = letters.next() {
            result.push(first.to_ascii_uppercase());
            result.push_str(letters.as_str());
        }
    }

    result
}
