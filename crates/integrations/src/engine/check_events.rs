//! Builds the events of `denobridge integrations check` as `denobridge run` would send them to one integration.

use std::path::Path;

use denobridge_hosts::terraform_plan::Plan;
use serde::Deserialize as _;
use serde_json::{Value as Json, json};

use super::CallContext;
use super::blind_spots::HiddenPaths;
use super::waiting::ends_at_unknown_value;
use crate::configuration::{BlindSpotMode, Configuration, Inclusion, Integration, ValueMode};
use crate::protocol::HostKind;
use crate::redaction::{self, KnownSecrets, View};
use crate::saved_plan::SavedPlan;
use crate::unit::Unit;
use crate::{Hook, HookSubject};

/// The plan that creates the resource of the sample events.
const SAMPLE_PLAN: &str = include_str!("sample_plan.json");

/// The sensitive attribute of the sample resource.
const SAMPLE_SECRET: &str = "password";

/// Adapts sample and recorded events to the settings of each integration.
pub struct CheckEvents {
    plan: SavedPlan,
    known: KnownSecrets,
}

impl CheckEvents {
    /// # Errors
    /// Returns an error if the built-in sample plan is invalid.
    pub fn new(configuration: &Configuration) -> Result<Self, String> {
        let document: Json = serde_json::from_str(SAMPLE_PLAN).map_err(|error| error.to_string())?;
        let parsed = Plan::deserialize(&document).map_err(|error| error.to_string())?;

        let unit = Unit::locate(HostKind::Terraform, Path::new("."), configuration);
        let plan = SavedPlan { unit, document, ..SavedPlan::decode_without_schemas(&parsed)? };

        let known = KnownSecrets::default();
        plan.register_secrets(&known);
        Ok(Self { plan, known })
    }

    /// Returns `true` if a run adds the plan document to this call.
    #[must_use]
    pub fn includes_plan(&self, integration: &Integration, hook: Hook) -> bool {
        hook == Hook::PlanStageComplete && integration.includes(Inclusion::Plan)
    }

    /// Returns the lines of the warning that a run prints if it withholds literals from the event `payload`.
    #[must_use]
    pub fn literals_warning(payload: &str) -> Option<Vec<String>> {
        HiddenPaths::of_event(payload).literals_warning().map(|warning| warning.to_lines())
    }

    /// Adapts one of the [samples](crate::protocol::samples), and adds the fields of a checked plan.
    #[must_use]
    pub fn sample(&self, integration: &Integration, hook: Hook, params: &Json) -> Json {
        let context = CallContext {
            unit: Some(&self.plan.unit),
            settings: self.plan.changes.first().map(|change| &*change.provider_settings),
            plan: self.includes_plan(integration, hook).then_some(&self.plan),
            ..CallContext::default()
        };
        let mut event = context.annotate(params);

        if hook.subject() == HookSubject::Stage {
            event["run"]["provider"] = Json::Null;
        }
        if hook == Hook::PlanStageComplete {
            event["changes"] = self.sample_changes();
            event["removals"] = json!([]);
        }
        if hook.subject() == HookSubject::Instance && integration.blind_spots == BlindSpotMode::UndecidedUnlessUnset {
            event["unknown_causes"] = json!({});
        }
        if ends_at_unknown_value(hook, integration) {
            event["can_wait"] = true.into();
        }
        if integration.values == ValueMode::Full {
            self.reveal_sample_secret(&mut event);
        }

        self.apply_settings(integration, context, event)
    }

    /// Adapts an event from a report, which stores neither the plan document nor the provider's settings.
    #[must_use]
    pub fn recorded(&self, integration: &Integration, params: &Json) -> Json {
        self.apply_settings(integration, CallContext::default(), params.clone())
    }

    fn apply_settings(&self, integration: &Integration, context: CallContext<'_>, mut event: Json) -> Json {
        redaction::restrict_event(&mut event, &View::from(integration));
        context.with_inclusions(integration, &self.known, || event.clone()).unwrap_or(event)
    }

    fn sample_changes(&self) -> Json {
        let root_module = &self.plan.unit.root_module;
        let changes = self.plan.changes.iter();

        changes
            .map(|change| json!({"address": change.address(), "action": change.action, "root_module": root_module}))
            .collect()
    }

    fn reveal_sample_secret(&self, event: &mut Json) {
        let secret = &self.plan.document["resource_changes"][0]["change"]["after"][SAMPLE_SECRET];
        let Some(Json::Object(redacted)) = event.get("redacted").cloned() else { return };

        for (state, paths) in redacted {
            if paths == json!([SAMPLE_SECRET]) {
                event[&state][SAMPLE_SECRET] = secret.clone();
                event["redacted"][&state] = json!([]);
            }
        }
    }
}
