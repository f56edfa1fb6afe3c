//! Finds existing objects and derives their configuration, with a configured provider. No call changes an object.

use std::sync::Arc;

use denobridge_core::call::PulumiMethod;
use denobridge_core::cty::Value;
use denobridge_core::planning::{Action, same_value};
use denobridge_core::schema::{IdentitySchema, SchemaKind};
use denobridge_core::{Diagnostics, Severity};
use denobridge_sdk_gen::{ComponentKind, Field, ObjectNames};
use serde_json::Value as Json;

use super::missing_secrets::MissingSecret;
use super::unreadable::{Completion, IgnoredArgument};
use super::{ConversionError, Converter, ResourceConverter, TerraformObject};
use crate::changes::is_zero;
use crate::errors::{RequestError, format_diagnostic, join_messages};
use crate::lifecycle::{self, has_result};
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;
use crate::resource::{PriorState, ResourcePlan, Subject};
use crate::state::StateMetadata;

/// Identifies the object to import.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportKey {
    /// An import ID.
    Id(String),
    /// A resource identity.
    Identity(serde_json::Map<String, Json>),
}

/// The result of a list resource. It is incomplete if there is an error.
#[non_exhaustive]
pub struct Listing {
    /// The key and the display name of each object.
    pub objects: Vec<(ImportKey, String)>,
    /// The provider's errors.
    pub error: Option<String>,
    /// The provider's warnings.
    pub warnings: Vec<String>,
}

/// A valid configuration for an existing object, and its plan. Attributes have their Terraform names.
#[derive(Clone)]
#[non_exhaustive]
pub struct Verification {
    /// The configuration.
    pub config: Value,
    /// The planned state.
    pub planned: Value,
    /// Whether the plan replaces the object.
    pub replaces: bool,
    /// The attributes that the plan changes, or that force the replacement.
    pub changes: Vec<String>,
    /// The attributes that the configuration omits, because the provider rejects their values.
    pub rejected: Vec<String>,
    /// The values that the plan ignores.
    pub ignored: Vec<IgnoredArgument>,
    /// The secrets that the provider cannot read. `changes` does not include them.
    pub missing_secrets: Vec<MissingSecret>,
}

impl Converter {
    /// Returns the Terraform names of the package's managed resources.
    pub fn resource_types(&self) -> impl Iterator<Item = &Arc<str>> {
        let names = &self.package().package.names;
        self.package
            .schema
            .names(SchemaKind::Resource)
            .filter(|name| names.token(ComponentKind::Resource, name).is_some())
    }

    /// Returns the identity schema of a resource type, if it has one.
    #[must_use]
    pub fn identity_schema(&self, type_name: &str) -> Option<&IdentitySchema> {
        self.package.schema.identities().get(type_name)
    }

    /// Returns the converter for a Terraform resource type. Its errors use Terraform's names.
    pub fn resource_type(&self, type_name: &str) -> Result<ResourceConverter, ConversionError> {
        if let Some(token) = self.package().package.names.token(ComponentKind::Resource, type_name)
            && let Some(ResourceConverter(request)) = self.resource(token, type_name)?
        {
            return Ok(ResourceConverter(request.with_plain_messages()));
        }

        Err(ConversionError(format!("the provider has no resource type {type_name}")))
    }

    /// Returns the arguments of a type's list resource, or `None` if the type cannot be listed.
    pub fn list_arguments(&self, type_name: &str) -> Result<Option<Arc<ObjectNames>>, ConversionError> {
        let Some(request) = self.list_request(type_name)? else { return Ok(None) };
        Ok(request.component().map(|component| Arc::clone(&component.fields)))
    }

    /// Lists up to `limit` objects of a type.
    pub async fn list(&self, type_name: &str, arguments: &PropertyMap, limit: i64) -> Result<Listing, ConversionError> {
        let Some(request) = self.list_request(type_name)? else {
            return Err(ConversionError(format!("the provider cannot list {type_name}")));
        };
        let checked = request
            .check_inputs(arguments)
            .await?
            .map_err(|failures| ConversionError(describe_failures(&request, &failures)))?;

        let include_resource = false;
        let events = lifecycle::list_events(&request, checked.config, include_resource, limit).await?;
        let diagnostics: Diagnostics = events.iter().flat_map(|event| event.diagnostics.iter().cloned()).collect();

        // Collect errors instead of failing, so that the caller still gets the objects that were listed.
        let mut objects = Vec::new();
        let mut errors = request.format_errors(&diagnostics);
        for event in events.iter().filter(|event| has_result(event)) {
            match request.listed_identity(event) {
                Ok(identity) => objects.push((ImportKey::Identity(identity), event.display_name.clone())),
                Err(error) => errors.push(error.to_string()),
            }
        }

        let error = if errors.is_empty() { None } else { Some(request.translate_message(&join_messages(&errors))) };
        let warnings = diagnostics
            .iter()
            .filter(|diagnostic| diagnostic.severity == Severity::Warning)
            .map(|warning| request.translate_message(&format_diagnostic(warning, &ObjectNames::default())))
            .collect();
        Ok(Listing { objects, error, warnings })
    }

    /// Returns `true` if the provider still responds to requests.
    pub async fn is_responding(&self, settings: PropertyMap) -> bool {
        let package = Arc::clone(&self.package);
        let context = self.context.clone();
        let request = EngineRequest::for_provider(PulumiMethod::CheckConfig, package, Subject::default(), context);
        lifecycle::check_config(&request.speculative(), settings).await.is_ok()
    }

    fn list_request(&self, type_name: &str) -> Result<Option<EngineRequest>, RequestError> {
        let request = EngineRequest::for_list(Arc::clone(&self.package), type_name, self.context.clone())?;
        Ok(request.map(|request| request.speculative().with_plain_messages()))
    }
}

impl ResourceConverter {
    /// Imports and reads an object. Returns `None` if it does not exist.
    pub async fn import(&self, key: &ImportKey) -> Result<Option<TerraformObject>, ConversionError> {
        let request = &self.0;
        let imported = match key {
            ImportKey::Id(id) => request.import_state(id, None).await?,
            ImportKey::Identity(fields) => {
                let identity = request.parse_identity(fields.clone())?;
                request.import_state("", Some(identity)).await?
            }
        };
        let Some(imported) = imported else { return Ok(None) };

        let Some(PriorState { value, private, identity, .. }) = request.read_state(&imported).await? else {
            return Ok(None);
        };
        request.register_value_secrets(&value);

        let schema_version = request.schema()?.version;
        let identity = request.encode_identity(identity.as_ref());
        let kept = StateMetadata { schema_version, private, private_is_secret: false, identity };
        Ok(Some(TerraformObject { value, kept, tainted: false }))
    }

    /// Returns the provider's defaults by planning a new object like `example`, since the schema does not declare them.
    /// Returns `None` if the provider cannot plan such an object.
    pub async fn defaults(&self, example: &Value) -> Option<Value> {
        let request = &self.0;
        let names = self.names();
        let all = self.settable(example);

        let has_value = |field: &&Field| all.get(&*field.pulumi).is_some_and(|value| !is_zero(value, &field.shape));
        let optional: Vec<_> = names.fields().filter(|field| !field.required).filter(has_value).collect();
        let configured: Vec<_> = optional.iter().copied().filter(|field| !field.computed).collect();

        // Try the required attributes alone first. Some types also need one of several optional attributes, so then add
        // each optional attribute in turn, and finally all those that are not computed.
        let mut additions: Vec<&[&Field]> = vec![&[]];
        additions.extend(optional.chunks(1));
        additions.push(&configured);

        for added in additions {
            let mut inputs = all.clone();
            inputs
                .retain(|name, _| names.by_pulumi(name).is_some_and(|field| field.required || added.contains(&field)));
            if !request.check_inputs(&inputs).await.is_ok_and(|checked| checked.is_ok()) {
                continue;
            }

            let prior = request.null_state().ok()?;
            let Ok(plan) = request.speculative_plan(&prior, inputs.clone(), &[]).await else { continue };

            // The provider chose the planned value of every attribute that the inputs omit.
            let defaults = names.fields().filter(|field| !inputs.contains_key(&*field.pulumi)).filter_map(|field| {
                let default = plan.planned.attribute(&field.terraform)?;
                Some((Arc::clone(&field.terraform), default.clone()))
            });
            return Some(Value::object(defaults));
        }

        None
    }

    /// Finds a minimal, valid configuration for an object, and plans it. The configuration never sets the `omitted`
    /// attributes, and only repeats the [`defaults`](Self::defaults) if the plan needs them.
    pub async fn verify(
        &self,
        object: &TerraformObject,
        defaults: Option<&Value>,
        omitted: &[Arc<str>],
    ) -> Result<Verification, ConversionError> {
        let request = &self.0;
        let names = self.names();
        let identity = request.load_identity(object.kept.identity.clone()).await?;
        let prior = PriorState { identity, ..PriorState::new(object.value.clone(), object.kept.private.clone()) };

        let mut all = self.settable(&object.value);
        all.retain(|name, _| names.by_pulumi(name).is_none_or(|field| !omitted.contains(&field.terraform)));

        let is_default = |field: &Field| {
            let name = &*field.terraform;

            // Treat two kinds of computed attribute as defaults. An object's own `arn`, like its `id`, is optional in
            // some schemas. A configured checksum would cause an update as soon as another tool deploys new content.
            if field.computed && (name == "arn" || name.ends_with("_sha256")) {
                return true;
            }

            let default = defaults.and_then(|defaults| defaults.attribute(name));
            default.zip(object.value.attribute(name)).is_some_and(|(default, value)| same_value(default, value))
        };

        let mut completion = Completion {
            request,
            prior: &prior,
            is_default: &is_default,
            ignored: Vec::new(),
            secret_slots: Vec::new(),
        };
        let mut best = completion.search(all).await?;

        // The search returns its best attempt, which may still be incomplete or invalid.
        let missing: Vec<_> = names
            .fields()
            .filter(|field| field.required && !best.inputs.contains_key(&*field.pulumi))
            .map(|field| format!("`{}`", field.terraform))
            .collect();
        if !missing.is_empty() {
            return Err(ConversionError(format!("the provider cannot read the required {}", missing.join(", "))));
        }
        if !best.trial.errors.is_empty() {
            let reasons = describe_failures(request, &best.trial.errors);
            return Err(ConversionError(format!(
                "the values that the provider read are not valid arguments: {reasons}"
            )));
        }

        let plan = match best.trial.plan {
            Some(plan) => plan,
            // The search discards plan errors, so plan again to report the error.
            None => request.speculative_plan(&prior, best.inputs.clone(), &completion.ignored_paths()).await?,
        };
        let changes = changed_attributes(&plan);
        let missing_secrets = completion.require_secrets(&mut best.inputs).await?;

        // The plan's configuration has the stored values in place of the ignored ones.
        let config = if completion.ignored.is_empty() && missing_secrets.is_empty() {
            plan.config
        } else {
            request.config_with_prior(best.inputs, &prior.value, &[])?
        };

        let rejected = best.rejected.iter().filter_map(|(path, _)| names.by_pulumi(path.first_property()?));
        Ok(Verification {
            replaces: !matches!(plan.action, Action::NoOp | Action::Update),
            changes,
            rejected: rejected.map(|field| field.terraform.to_string()).collect(),
            ignored: completion.ignored,
            missing_secrets,
            config,
            planned: plan.planned,
        })
    }
}

fn describe_failures(request: &EngineRequest, failures: &[CheckFailure]) -> String {
    let messages: Vec<_> = failures
        .iter()
        .map(|CheckFailure { property, reason }| match request.fields().by_pulumi(property) {
            Some(field) => format!("`{}`: {reason}", field.terraform),
            None => reason.clone(),
        })
        .collect();
    join_messages(&messages)
}

fn changed_attributes(plan: &ResourcePlan) -> Vec<String> {
    if plan.action == Action::NoOp {
        return Vec::new();
    }

    let mut changed: Vec<_> = plan.planned.as_entries().into_iter().flatten().collect();
    changed.retain(|(name, new)| plan.prior.value.attribute(name).is_none_or(|old| !same_value(old, new)));

    let forces_replacement = |name: &str| plan.requires_replace.iter().any(|path| path.first_attribute() == Some(name));
    if changed.iter().any(|(name, _)| forces_replacement(name)) {
        changed.retain(|(name, _)| forces_replacement(name));
    } else if changed.iter().any(|(_, new)| new.is_known()) {
        // Unknown values usually follow from another change.
        changed.retain(|(_, new)| new.is_known());
    }

    changed.into_iter().map(|(name, _)| name.to_string()).collect()
}
