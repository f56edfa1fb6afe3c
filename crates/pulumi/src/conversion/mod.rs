//! Converts resources between Terraform state and Pulumi state, without an engine.
//!
//! The conversions need no configured provider. They only validate inputs and upgrade outdated state.

mod discovery;
mod missing_secrets;
mod slots;
mod substitution;
mod unreadable;

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::call::PulumiMethod;
use denobridge_core::cty::{Value, json};
use denobridge_core::provider::{RawState, UpgradeResourceStateRequest};
use denobridge_core::schema::Block;
use denobridge_sdk_gen::{ComponentKind, ObjectNames, PropertyPath, Shape};
use serde_json::Value as Json;
use thiserror::Error;
use tokio_util::sync::CancellationToken;

use crate::changes::write_only::version_field;
use crate::engine::EngineLog;
use crate::errors::RequestError;
use crate::import_inputs::defaults::default_inputs;
use crate::import_inputs::search::{RejectedInput, find_valid_inputs};
use crate::inputs::derived::derived_inputs;
use crate::lifecycle;
use crate::naming::legacy_names;
use crate::package::{LoadedPackage, ServedPackage};
use crate::property_value::{AssetContent, PropertyMap, PropertyValue};
use crate::request::apply::has_write_only;
use crate::request::former_type::former_type;
use crate::request::{EngineRequest, OperationContext, Timeouts};
use crate::resource::{PriorState, Subject};
use crate::secrets::sensitive_inputs::mark_secret_inputs;
use crate::state::{self, ResourceStatus, StateMetadata};
use crate::translate::align;

pub use discovery::{ImportKey, Listing, Verification};
pub use missing_secrets::MissingSecret;
pub use unreadable::IgnoredArgument;

/// The reason why a resource cannot be converted. The message contains no secret.
#[derive(Debug, Error)]
#[error("{0}")]
pub struct ConversionError(String);

impl From<RequestError> for ConversionError {
    fn from(failure: RequestError) -> Self {
        Self(failure.to_string())
    }
}

/// A resource instance as Terraform stores it.
#[derive(Clone, Debug)]
pub struct TerraformObject {
    /// The attributes in the current schema, with marks on the secret ones.
    pub value: Value,
    /// The schema version, private data and identity.
    pub kept: StateMetadata,
    /// Whether the object must be replaced.
    pub tainted: bool,
}

/// A resource as Pulumi stores it.
#[derive(Clone, Debug, Default)]
pub struct PulumiObject {
    /// The resource's ID.
    pub id: String,
    /// The inputs that the program last set.
    pub inputs: PropertyMap,
    /// The outputs, including the metadata records.
    pub outputs: PropertyMap,
}

/// Converts the resources and the configuration of one package.
pub struct Converter {
    package: Arc<LoadedPackage>,
    context: OperationContext,
}

impl Converter {
    /// Loads the provider's schema.
    ///
    /// # Errors
    /// The provider returns no schema.
    pub async fn new(call: &Call, served: ServedPackage) -> Result<Self, ConversionError> {
        let is_recorded = false;
        let package = LoadedPackage::load(call, served, is_recorded).await.map_err(RequestError::from)?;

        let context = OperationContext {
            engine: EngineLog::new(None),
            deployment: Arc::default(),
            cancellation: CancellationToken::new(),
            interrupt: CancellationToken::new(),
            limits: Timeouts { timeout: None, grace: Duration::ZERO },
        };
        Ok(Self { package: Arc::new(package), context })
    }

    /// Returns the package whose resources are converted.
    #[must_use]
    pub fn package(&self) -> &ServedPackage {
        &self.package.served
    }

    /// Returns the converter for the managed resource `name` of type `token`, or `None` if the token is an action.
    ///
    /// # Errors
    /// The package has no such type.
    pub fn resource(&self, token: &str, name: &str) -> Result<Option<ResourceConverter>, ConversionError> {
        if self.package.component(token).map_err(RequestError::from)?.is_none() {
            return Err(ConversionError(format!("the package {} has no type {token}", self.package().name)));
        }

        let subject = Subject::new(String::new(), name.to_owned(), token.to_owned());
        let package = Arc::clone(&self.package);
        let context = self.context.clone();
        let request = EngineRequest::for_resource(PulumiMethod::Read, package, subject, context)?.speculative();
        if request.kind() != Some(ComponentKind::Resource) {
            return Ok(None);
        }

        Ok(Some(ResourceConverter(request)))
    }

    /// Configures the provider, so that it can plan.
    pub async fn configure(&self, settings: PropertyMap) -> Result<(), ConversionError> {
        let package = Arc::clone(&self.package);
        let context = self.context.clone();
        let request = EngineRequest::for_provider(PulumiMethod::Configure, package, Subject::default(), context);

        let (settings, failures) = lifecycle::check_config(&request.speculative(), settings).await?;
        if let Some(failure) = failures.first() {
            return Err(ConversionError(failure.reason.clone()));
        }

        Ok(lifecycle::configure(&request.speculative(), settings).await?)
    }

    /// Converts the inputs of a provider resource to the provider's configuration.
    ///
    /// # Errors
    /// An input does not match the schema.
    pub async fn settings(&self, inputs: &PropertyMap) -> Result<Value, ConversionError> {
        let package = Arc::clone(&self.package);
        let context = self.context.clone();
        let request = EngineRequest::for_provider(PulumiMethod::CheckConfig, package, Subject::default(), context);

        let (config, errors) = lifecycle::provider_config(&request, inputs).await?;
        match errors.first() {
            Some(error) => Err(ConversionError(format!("invalid provider setting `{}`: {error}", error.path()))),
            None => Ok(config),
        }
    }
}

/// Converts one resource. Every method fails if the state does not match the provider's schema.
pub struct ResourceConverter(EngineRequest);

impl ResourceConverter {
    /// Returns the resource type's Terraform name.
    #[must_use]
    pub fn type_name(&self) -> &Arc<str> {
        &self.0.type_name
    }

    /// Returns the names of the resource's attributes.
    #[must_use]
    pub fn names(&self) -> &ObjectNames {
        self.0.fields()
    }

    /// Returns the resource's schema.
    pub fn block(&self) -> Result<&Block, ConversionError> {
        Ok(&self.0.schema()?.block)
    }

    /// Decodes the `attributes` of a Terraform instance. Returns them with the current schema version.
    pub async fn decode(&self, version: i64, attributes: &Json) -> Result<(Value, i64), ConversionError> {
        let request = &self.0;
        let schema = request.schema()?;
        let ty = request.state_type(schema);

        request.ensure_version_supported("the state", version, schema.version)?;
        if version == schema.version
            && let Ok(value) = json::from_json(attributes, &ty)
        {
            return Ok((value, version));
        }

        // The attributes do not match the current schema, so the provider has to upgrade them.
        request.engine_log().register_state_secrets(&schema.block, attributes);
        let raw_state = RawState { json: attributes.to_string().into(), ..RawState::default() };
        let upgrade = UpgradeResourceStateRequest { type_name: Arc::clone(&request.type_name), version, raw_state };
        let response = request.call_provider(|provider, call| provider.upgrade_resource_state(call, upgrade)).await?;
        request.check_diagnostics(&response.diagnostics)?;

        Ok((request.decode(&response.upgraded_state, &ty)?, schema.version))
    }

    /// Encodes the attributes for Terraform state.
    pub fn encode(&self, value: &Value) -> Result<Json, ConversionError> {
        let request = &self.0;
        let ty = request.state_type(request.schema()?);
        Ok(json::to_json(value, &ty).map_err(|error| RequestError::State(error.into()))?)
    }

    /// Returns the values in `state` that a program can set as inputs.
    #[must_use]
    pub fn settable(&self, state: &Value) -> PropertyMap {
        derived_inputs(state, self.names())
    }

    /// Converts a Terraform instance. `configured` has the [settable](Self::settable) values that its configuration
    /// sets, if the configuration is available. Values that the provider rejects are omitted from the inputs.
    pub async fn to_pulumi(
        &self,
        object: &TerraformObject,
        configured: Option<PropertyMap>,
    ) -> Result<PulumiObject, ConversionError> {
        let (object, _rejected) = self.to_pulumi_with_rejected(object, configured).await?;
        Ok(object)
    }

    /// Like [`Self::to_pulumi`], but also returns the values that are lost, with the provider's reasons.
    pub async fn to_pulumi_with_rejected(
        &self,
        object: &TerraformObject,
        configured: Option<PropertyMap>,
    ) -> Result<(PulumiObject, Vec<RejectedInput>), ConversionError> {
        let request = &self.0;
        let is_configured = configured.is_some();

        let mut inputs = configured.unwrap_or_else(|| self.settable(&object.value));

        // The stored version is usually a counter. As an input, it would stop the detection of new write-only values.
        if !is_configured && let Some(version) = version_field(self.names(), request.conventions()) {
            inputs.remove(&*version.pulumi);
        }

        let mut rejected = Vec::new();
        if request.is_bridged() {
            // A third-party provider may store values that it rejects as inputs, so remove those.
            (inputs, rejected) = find_valid_inputs(request, &inputs, is_configured).await?;
        }

        // Protect the secret inputs and their copies in the state. Private data may also reveal a write-only value.
        let inputs = mark_secret_inputs(inputs, self.names());
        let (config, _) = request.inputs_to_config(&inputs);
        let value = request.secrets().mark_copies(object.value.clone(), &config);
        let private_is_secret = has_write_only(self.block()?, &config);

        let metadata = StateMetadata { private_is_secret, ..object.kept.clone() };
        let settings = request.secrets().settings.read().long().clone();
        let state::EncodedState { mut outputs, left_out } =
            state::write(request.conventions(), &value, self.names(), &metadata, &settings);
        if let Some(name) = left_out.first() {
            return Err(ConversionError(format!("`{name}` is nested too deeply for Pulumi")));
        }
        if object.tainted {
            ResourceStatus::Tainted.write_to(&mut outputs).map_err(RequestError::from)?;
        }

        // Pulumi stores IDs in plaintext, so use the resource's name if the ID is missing or would reveal a secret.
        let id = request
            .id_attribute(&value)
            .filter(|id| !request.secrets().is_revealed_by(id, &value))
            .unwrap_or_else(|| request.subject.name.clone());
        Ok((PulumiObject { id, inputs, outputs }, rejected))
    }

    /// Removes each candidate from `inputs` if it equals its default. Requires a configured, bridged provider.
    pub async fn omit_defaults(
        &self,
        object: &TerraformObject,
        inputs: &mut PropertyMap,
        candidates: &[String],
    ) -> Result<(), ConversionError> {
        let request = &self.0;
        let names = self.names();
        if !request.is_bridged() {
            return Ok(());
        }

        let mut known = inputs.clone();
        known.retain(|name, _| names.by_pulumi(name).is_some());

        let stored = PriorState::new(object.value.clone(), object.kept.private.clone());
        let candidates = candidates.iter().filter_map(|name| names.by_pulumi(name)).collect();
        for field in default_inputs(request, &stored, &known, candidates).await? {
            inputs.remove(&*field.pulumi);
        }

        Ok(())
    }

    /// Converts a Pulumi resource. Returns the instance and the configuration that its inputs stand for.
    pub async fn to_terraform(
        &self,
        object: &PulumiObject,
        ignored: &[PropertyPath],
    ) -> Result<(TerraformObject, Value), ConversionError> {
        let request = &self.0;
        let schema = request.schema()?;
        let stored = state::read(request.conventions(), &object.outputs, self.names()).map_err(RequestError::from)?;

        // Decode state that matches the current schema directly. Any other state has to be upgraded first.
        let is_current = stored.kept.schema_version == schema.version
            && stored.problems.is_empty()
            && former_type(request, &object.outputs).is_none();
        let (value, kept) = if is_current && let Ok(value) = json::decode(&stored.raw, &request.state_type(schema)) {
            (align::with_marks_of(&value, &stored.value), stored.kept)
        } else {
            request.register_secrets(&[&object.inputs, &object.outputs]);
            let prior = request.prior_state(&object.outputs, &PropertyMap::new()).await?;
            let identity = request.encode_identity(prior.identity.as_ref());
            let metadata =
                StateMetadata { schema_version: schema.version, private: prior.private, identity, ..stored.kept };
            (prior.value, metadata)
        };

        // Files may have changed since the last update, so the contents of assets must come from the state.
        let mut inputs = object.inputs.clone();
        for input in inputs.values_mut() {
            clear_asset_paths(input);
        }
        let ignored = legacy_names::migrate_paths(request.fields(), ignored);
        let mut config = request.config_with_prior(inputs, &value, &ignored)?;

        // An ignored property takes its stored value, but only the program may set the version.
        if let Some(version) = version_field(self.names(), request.conventions())
            && !object.inputs.contains_key(&*version.pulumi)
        {
            config = config.with_attribute(Arc::clone(&version.terraform), Value::null(version.ty.clone()));
        }

        let status = ResourceStatus::from_outputs(&object.outputs).map_err(RequestError::from)?;
        Ok((TerraformObject { value, kept, tainted: status == ResourceStatus::Tainted }, config))
    }
}

/// Returns `true` if a value is the one that many providers store for an unset attribute.
#[must_use]
pub fn is_zero(value: &PropertyValue, shape: &Shape) -> bool {
    super::changes::is_zero(value, shape)
}

/// Clears the paths of file assets. The files may have changed since the last update, so their contents must come from
/// the state.
fn clear_asset_paths(value: &mut PropertyValue) {
    match value {
        PropertyValue::Asset(asset) if matches!(asset.content, Some(AssetContent::Path(_))) => asset.content = None,
        PropertyValue::Secret(inner) => clear_asset_paths(inner),
        PropertyValue::Array(items) => {
            for child in items {
                clear_asset_paths(child);
            }
        }
        PropertyValue::Object(entries) => {
            for child in entries.values_mut() {
                clear_asset_paths(child);
            }
        }
        _ => {}
    }
}
