//! A managed resource that stores the planned object in the cloud, with attributes computed by their rules. Configured
//! responses take precedence.

use std::sync::Arc;

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use denobridge_core::cty::{Type, Value, json};
use denobridge_core::schema::{IdentitySchema, Schema};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{Create, Delete, Import, ImportIdentity, ImportTarget, Read, StateUpgrades, Update};
use denobridge_framework::{Context, ErasedResource, Outcome, PlanEdit, PlanKind, PlanModifier, PrivateData};
use serde_json::Value as Json;

use crate::cloud::FakeCloud;
use crate::format::{ResourceSpec, ResponseSpec, UpgradeSpec};
use crate::responses::{apply_overrides, await_response, error_diagnostic, response_diagnostics, set_private_data};
use crate::rules::{RuleContext, to_path};
use crate::schema;

/// A resource of the file.
pub(crate) struct Resource {
    spec: Arc<ResourceSpec>,
    schema: Schema,
    ty: Type,
    identity: Option<IdentitySchema>,
    cloud: Arc<FakeCloud>,
}

impl Resource {
    /// The resource that `spec` describes.
    ///
    /// # Errors
    /// The schema is invalid.
    pub(crate) fn new(spec: Arc<ResourceSpec>, cloud: Arc<FakeCloud>) -> Result<Self> {
        let schema = schema::build_schema(spec.version, &spec.schema)?;
        let identity = schema::build_identity_schema(&spec.identity)?;
        Ok(Self { ty: schema.implied_type(), spec, schema, identity, cloud })
    }

    fn scope<'s>(&'s self, private: &'s PrivateData, root: &Value) -> RuleContext<'s> {
        RuleContext { cloud: &self.cloud, private, root: root.clone() }
    }

    /// The object's key, if it has one.
    fn object_key(&self, object: &Value) -> Result<Option<String>> {
        let text = match &self.spec.key {
            _ if self.spec.stateless => return Ok(None),
            Some(text) => text,
            None if self.schema.block.attribute("id").is_some() => "{id}",
            None => return Ok(None),
        };
        let private = PrivateData::default();
        self.scope(&private, object).interpolate(text, object).map(Some)
    }

    /// The object after a create or update.
    fn build_state(
        &self,
        reply: Option<&ResponseSpec>,
        planned: &Value,
        config: &Value,
        private: &mut PrivateData,
    ) -> Result<Value> {
        set_private_data(reply, private)?;
        // Rules may refer to values outside the plan, such as write-only attributes.
        let scope = self.scope(private, config);
        let state = scope.compute_unknowns(&self.spec.schema, &self.schema.block, planned)?;
        let state = apply_overrides(reply, &scope, &self.ty, state)?;
        Ok(denobridge_core::planning::write_only_nulled(&self.schema.block, &state))
    }

    fn store(&self, type_name: &str, state: &Value) -> Result<()> {
        let Some(key) = self.object_key(state)? else { return Ok(()) };
        self.cloud.store(type_name, &key, &json::to_json(state, &self.ty)?)
    }

    fn load(&self, type_name: &str, key: &str) -> Result<Option<Value>> {
        let Some(json) = self.cloud.load(type_name, key)? else { return Ok(None) };
        json::from_json(&json, &self.ty).map(Some).with_context(|| format!("the object {key} of {type_name}"))
    }

    async fn handle_create(&self, context: &Context, request: Create<'_>) -> Result<Outcome> {
        let type_name = context.type_name();
        let reply =
            await_response(&self.cloud, &format!("create {type_name}"), &self.spec.create, &request.config).await;
        let diagnostics = response_diagnostics(reply);
        if reply.is_some_and(|reply| reply.gone) {
            return Ok(Outcome { state: None, diagnostics });
        }
        let state = self.build_state(reply, &request.planned, &request.config, request.private)?;
        let key = self.object_key(&state)?;
        if let Some(key) = key.filter(|key| matches!(self.cloud.load(type_name, key), Ok(Some(_)))) {
            let detail = format!("There is a {type_name} called {key:?} in the cloud.");
            return Ok(Outcome::failed(Diagnostic::error("The object exists already", detail)));
        }
        self.store(type_name, &state)?;
        Ok(Outcome { state: Some(state), diagnostics })
    }

    async fn handle_read(&self, context: &Context, request: Read<'_>) -> Result<Outcome> {
        let type_name = context.type_name();
        let reply = await_response(&self.cloud, &format!("read {type_name}"), &self.spec.read, &request.state).await;
        let diagnostics = response_diagnostics(reply);
        if reply.is_some_and(|reply| reply.gone) {
            return Ok(Outcome { state: None, diagnostics });
        }
        let mut state = request.state;
        if self.cloud.is_persistent()
            && let Some(key) = self.object_key(&state)?
        {
            match self.load(type_name, &key)? {
                Some(found) => state = found,
                None => return Ok(Outcome { state: None, diagnostics }),
            }
        }
        set_private_data(reply, request.private)?;
        let scope = self.scope(request.private, &state);
        let state = apply_overrides(reply, &scope, &self.ty, state.clone())?;
        Ok(Outcome { state: Some(state), diagnostics })
    }

    async fn handle_update(&self, context: &Context, request: Update<'_>) -> Result<Outcome> {
        let type_name = context.type_name();
        let reply =
            await_response(&self.cloud, &format!("update {type_name}"), &self.spec.update, &request.config).await;
        let diagnostics = response_diagnostics(reply);
        if reply.is_some_and(|reply| reply.unchanged) {
            return Ok(Outcome { state: Some(request.prior), diagnostics });
        }
        let state = self.build_state(reply, &request.planned, &request.config, request.private)?;
        if let Some(key) = self.object_key(&request.prior)? {
            self.cloud.remove(type_name, &key);
        }
        self.store(type_name, &state)?;
        Ok(Outcome { state: Some(state), diagnostics })
    }

    async fn handle_import(&self, context: &Context, key: &str, private: &mut PrivateData) -> Result<Outcome> {
        let type_name = context.type_name();
        let reply =
            await_response(&self.cloud, &format!("import {type_name}"), &self.spec.import, &Value::null(Type::Dynamic))
                .await;
        let diagnostics = response_diagnostics(reply);
        let state = match self.load(type_name, key)? {
            Some(state) if !reply.is_some_and(|reply| reply.gone) => state,
            _ if diagnostics.has_errors() => return Ok(Outcome { state: None, diagnostics }),
            _ => {
                let detail = format!("There is no {type_name} called {key:?} in the cloud.");
                return Ok(Outcome::failed(Diagnostic::error("Cannot import what does not exist", detail)));
            }
        };
        set_private_data(reply, private)?;
        let scope = self.scope(private, &state);
        let state = apply_overrides(reply, &scope, &self.ty, state.clone())?;
        Ok(Outcome { state: Some(state), diagnostics })
    }

    async fn handle_plan(&self, context: &Context, plan: &mut PlanEdit) -> Result<Diagnostics> {
        if plan.kind() == PlanKind::Delete {
            return Ok(Diagnostics::new());
        }
        for (name, spec) in self.spec.schema.attributes.iter().filter(|(_, spec)| spec.planned) {
            let (Some(rule), Some(value)) = (&spec.value, plan.planned().attribute(name)) else { continue };
            if !value.is_known() {
                let value = self.scope(&plan.private, plan.config()).evaluate(rule, &value.ty(), plan.planned())?;
                plan.set(name, value);
            }
        }
        let config = plan.config().clone();
        let reply =
            await_response(&self.cloud, &format!("plan {}", context.type_name()), &self.spec.plan, &config).await;
        set_private_data(reply, &mut plan.private)?;
        let state = apply_overrides(reply, &self.scope(&plan.private, &config), &self.ty, plan.planned().clone())?;
        for name in reply.into_iter().flat_map(|reply| reply.set.keys()) {
            plan.set(name, state.attribute(name).cloned().unwrap_or(Value::null(Type::Dynamic)));
        }
        for steps in reply.into_iter().flat_map(|reply| &reply.replace) {
            plan.require_replace(to_path(steps));
        }
        Ok(response_diagnostics(reply))
    }
}

#[async_trait]
impl ErasedResource for Resource {
    fn schema(&self) -> Schema {
        self.schema.clone()
    }

    fn plan_modifiers(&self) -> Vec<PlanModifier> {
        Vec::new()
    }

    fn identity_schema(&self) -> Option<IdentitySchema> {
        self.identity.clone()
    }

    fn state_upgrades(&self) -> StateUpgrades {
        self.spec.upgrades.iter().fold(StateUpgrades::default(), |steps, (from, spec)| {
            let (from, spec) = (*from, spec.clone());
            steps.from_version(from, move |stored| upgrade_state(from, &spec, stored))
        })
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        response_diagnostics(
            await_response(&self.cloud, &format!("validate {}", context.type_name()), &self.spec.validate, config)
                .await,
        )
    }

    async fn modify_plan(&self, context: &Context, plan: &mut PlanEdit) -> Diagnostics {
        self.handle_plan(context, plan).await.unwrap_or_else(|error| error_diagnostic(&error).into())
    }

    async fn create(&self, context: &Context, request: Create<'_>) -> Outcome {
        self.handle_create(context, request).await.unwrap_or_else(|error| Outcome::failed(error_diagnostic(&error)))
    }

    async fn read(&self, context: &Context, request: Read<'_>) -> Outcome {
        self.handle_read(context, request).await.unwrap_or_else(|error| Outcome::failed(error_diagnostic(&error)))
    }

    async fn update(&self, context: &Context, request: Update<'_>) -> Outcome {
        self.handle_update(context, request).await.unwrap_or_else(|error| Outcome::failed(error_diagnostic(&error)))
    }

    async fn delete(&self, context: &Context, request: Delete<'_>) -> Diagnostics {
        let type_name = context.type_name();
        let reply =
            await_response(&self.cloud, &format!("delete {type_name}"), &self.spec.delete, &request.prior).await;
        let diagnostics = response_diagnostics(reply);
        if !diagnostics.has_errors() {
            match self.object_key(&request.prior) {
                Ok(Some(key)) => self.cloud.remove(type_name, &key),
                Ok(None) => {}
                Err(error) => return error_diagnostic(&error).into(),
            }
        }
        diagnostics
    }

    async fn import(&self, context: &Context, request: Import<'_>) -> Outcome {
        let ImportTarget::Id(id) = request.target;
        self.handle_import(context, id, request.private)
            .await
            .unwrap_or_else(|error| Outcome::failed(error_diagnostic(&error)))
    }

    async fn import_by_identity(&self, context: &Context, request: ImportIdentity<'_>) -> Outcome {
        let imported = async {
            let key = self.object_key(&request.identity)?.context("an import needs a `key`")?;
            self.handle_import(context, &key, request.private).await
        };
        imported.await.unwrap_or_else(|error| Outcome::failed(error_diagnostic(&error)))
    }
}

/// A state upgrade from one version to the next.
fn upgrade_state(from: i64, spec: &UpgradeSpec, stored: Json) -> Result<Json, Diagnostics> {
    let errors =
        |detail: String| Diagnostics::from(Diagnostic::error("The stored state is not as it was written", detail));
    if let Some(expected) = &spec.expect
        && *expected != stored
    {
        return Err(errors(format!("Version {from} wrote {expected}, but {stored} was sent.")));
    }
    let Json::Object(mut attributes) = stored else { return Err(errors(format!("{stored} is no object."))) };
    for name in &spec.remove {
        attributes.remove(name);
    }
    for (old, new) in &spec.rename {
        let value = attributes.remove(old).ok_or_else(|| errors(format!("There is no {old:?} in it.")))?;
        attributes.insert(new.clone(), value);
    }
    attributes.extend(spec.set.clone());
    Ok(Json::Object(attributes))
}
