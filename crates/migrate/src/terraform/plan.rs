//! Runs a plan, and finds the attributes that it changes.

use denobridge_hosts::terraform_backend::Backend;
use denobridge_hosts::terraform_plan::{Plan, PlanAction, ResourceChange};
use serde_json::Value as Json;

use super::Workspace;
use super::scratch::ScratchBackend;
use crate::address::Address;
use crate::command::Command;
use crate::rehearsal::PlannedChange;
use crate::work_dir::private_temp_dir;
use crate::{Error, Result};

impl Workspace<'_> {
    /// Runs a plan with these flags. `prepare` adds to the environment of each command.
    pub(crate) async fn plan(
        &self,
        flags: &[String],
        prepare: impl Fn(Command) -> Command,
    ) -> Result<Vec<PlannedChange>> {
        // Plan against a local copy of the state. Otherwise, the configuration would be uploaded to HCP Terraform for a
        // run.
        if matches!(self.backend(), Backend::Cloud) {
            return ScratchBackend::from_current_state(self).await?.plan_with(flags, prepare).await;
        }

        self.run_plan(flags, prepare).await
    }

    pub(super) async fn run_plan(
        &self,
        flags: &[String],
        prepare: impl Fn(Command) -> Command,
    ) -> Result<Vec<PlannedChange>> {
        // The plan holds secrets, so it is saved in a private folder.
        let dir = private_temp_dir()?;
        let file = dir.path().join("plan");

        let plan = self.command("plan").args(["-input=false", "-lock=false", "-json", "-out"]).args([&file]);
        let output = prepare(plan.args(self.variable_flags()).args(flags)).output().await?;

        let events: Vec<Json> = output.stdout.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
        if !output.succeeded {
            // With `-json`, errors arrive as events on stdout. Also record the resource that each error belongs to.
            let mut message = String::new();
            let mut resources = Vec::new();
            for event in &events {
                let diagnostic = &event["diagnostic"];
                if diagnostic["severity"] != "error" {
                    continue;
                }

                let line = format_diagnostic(diagnostic);
                message.push_str(&line);
                if let Some(address) = diagnostic["address"].as_str().and_then(Address::parse) {
                    resources.push((address.to_string(), line));
                }
            }
            return Err(output.to_error(&message).with_resources(resources));
        }

        let has_changes =
            events.iter().any(|event| event["type"] == "planned_change" && event["change"]["action"] != "read");
        if !has_changes {
            return Ok(Vec::new());
        }

        // The events have no attribute values, so read those from the saved plan.
        let show = self.command("show").args(["-json"]).args(self.early_variable_flags()).args([&file]);
        let json = prepare(show).run().await?;
        let saved: Plan = serde_json::from_str(&json).map_err(|error| Error::invalid_json("the plan", &error))?;
        saved.validate().map_err(Error::new)?;

        Ok(saved.resource_changes.into_iter().filter_map(convert_change).collect())
    }
}

/// Formats a diagnostic as the line `ADDRESS: SUMMARY: DETAIL`, omitting empty parts.
fn format_diagnostic(diagnostic: &Json) -> String {
    let parts: Vec<_> = ["address", "summary", "detail"]
        .into_iter()
        .filter_map(|field| diagnostic[field].as_str())
        .filter(|part| !part.is_empty())
        .collect();
    format!("{}\n", parts.join(": "))
}

fn convert_change(ResourceChange { address, change, .. }: ResourceChange) -> Option<PlannedChange> {
    let action = match change.action() {
        Some(PlanAction::NoOp | PlanAction::Read | PlanAction::Open) => return None,
        Some(PlanAction::Replace) => "replace".to_owned(),
        _ => change.actions.join(", "),
    };

    // Attributes can only be compared if the object exists both before and after the change.
    let mut properties = Vec::new();
    if let Some(before) = change.before.as_object()
        && change.after.is_object()
    {
        for (name, value) in before {
            // The unknown attributes of a new object do not explain its replacement.
            if action != "update" && change.after_unknown[name] == true {
                continue;
            }
            if *value != change.after[name] || has_flag(&change.after_unknown[name]) {
                properties.push(name.clone());
            }
        }
    }

    // `true` marks a wholly unknown attribute. A partly unknown one has nested marks instead.
    let marks = change.after_unknown.as_object().into_iter().flatten();
    let unknown = marks.filter(|(_, mark)| **mark == true).map(|(name, _)| name.clone()).collect();

    // Normalize the address, since callers look up changes by a formatted `Address`.
    let id = match Address::parse(&address) {
        Some(parsed) => parsed.to_string(),
        None => address.to_string(),
    };

    let mut before = change.before;
    if let Some(attributes) = before.as_object_mut() {
        attributes
            .retain(|name, _| !has_flag(&change.before_sensitive[name]) && !has_flag(&change.after_sensitive[name]));
    }
    Some(PlannedChange { action, id, title: address.to_string(), properties, before, after: change.after, unknown })
}

fn has_flag(marks: &Json) -> bool {
    match marks {
        Json::Array(items) => items.iter().any(has_flag),
        Json::Object(entries) => entries.values().any(has_flag),
        other => *other == true,
    }
}
