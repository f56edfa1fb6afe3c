//! Stops a run if the provider's settings select another server, on which an object is not recognized.
//!
//! A setting selects a script's server if the script's `net` permission names it. Its value can also change for the same
//! server, so `read` decides. [`account`] handles the settings whose change always stops a run.

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::Read;
use denobridge_framework::{Context, PrivateData};
use serde_json::Value as Json;

use super::super::PackageData;
use super::account::{self, AccountSetting, SettingsRecord};
use super::{TypedResource, attribute, hidden_values};
use crate::client::ScriptMethod;
use crate::client::values;
use crate::lifecycle::recovery::{Comparison, needs_replacement};
use crate::lifecycle::{self, PRIVATE};
use crate::package::rules::{Comparator, SchemaNode, merge_remote};
use crate::package::schema::Property;

impl TypedResource {
    /// Fails if the provider's settings have changed, so that the object's ID may name another object.
    pub(super) async fn check_settings(
        &self,
        context: &Context,
        state: &Value,
        private: &mut PrivateData,
    ) -> Result<(), Diagnostics> {
        account::check(context, state, private)?;

        let Some(data) = context.provider_data::<PackageData>().filter(|_| !state.is_null()) else { return Ok(()) };
        let settings = self.server_settings(&data);

        // With unknown settings, the script cannot run. The apply checks again.
        let changed = SettingsRecord::SERVER.find_changed(settings, private);
        if changed.is_empty() || data.scripts.has_unknown_settings() {
            return Ok(());
        }

        if !changed.iter().all(|setting| setting.is_accepted) && !self.is_recognized(context, state, private).await? {
            let tool = data.scripts.ownership.tool();
            let message = format!(
                "The object was stored with another value of the provider setting `{}`. With the new value, it is \
                 missing or different, so its ID could name someone else's object.",
                account::names(&changed, tool).join("` and `")
            );
            let detail = Hinted::new(message).or_hint(account::accept_hint(&changed, tool)).spaced();
            return Err(Diagnostic::error(account::CHANGED_SUMMARY, detail).into());
        }
        Ok(SettingsRecord::SERVER.store(settings, private)?)
    }

    /// Records the current settings of the provider.
    pub(super) fn store_settings(&self, context: &Context, private: &mut PrivateData) -> Result<(), Diagnostic> {
        let Some(data) = context.provider_data::<PackageData>() else { return Ok(()) };

        SettingsRecord::ACCOUNT.store(&data.account, private)?;
        SettingsRecord::SERVER.store(self.server_settings(&data), private)
    }

    fn server_settings<'d>(&self, data: &'d PackageData) -> &'d [AccountSetting] {
        let settings = data.servers.get(&self.component.script.file).filter(|_| self.lifecycle().reads);
        settings.map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns `true` if `read` finds the object with its stored `x-stable` outputs and props. If one of those outputs
    /// identifies the object, only the replacing props count.
    async fn is_recognized(
        &self,
        context: &Context,
        state: &Value,
        private: &PrivateData,
    ) -> Result<bool, Diagnostics> {
        let layout = &self.component.layout;
        let omitted = PRIVATE.omitted_props.load_or_default(private);
        let object = self.stored_to_object(state, private, &omitted);

        let script = self.component.script.configured(context, ScriptMethod::Read)?;
        let outcome =
            lifecycle::read(context, &script, Read { state: object.clone(), private: &mut private.clone() }).await;
        if outcome.diagnostics.has_errors() {
            return Err(layout.remap_diagnostics(outcome.diagnostics));
        }
        let Some(found) = outcome.state else { return Ok(false) };

        let stored = hidden_values::load_fields(layout, state, private).without_marks_deep();
        let compare = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let remote = self.remote_fields(comparator, &found, &omitted);
            let actual = merge_remote(comparator, root, &stored, &remote).without_marks_deep();

            let is_unchanged =
                |field: &Property| same_value(attribute(&stored, &field.script), attribute(&actual, &field.script));

            // A failed create has stored no outputs.
            let mut outputs = layout.state.iter().chain(&layout.sensitive).filter(|output| {
                root.nested_attribute(&output.script).is_stable() && !attribute(&stored, &output.script).is_null()
            });
            if !outputs.clone().all(is_unchanged) {
                return Likeness::Different;
            }
            if layout.props.iter().all(is_unchanged) {
                return Likeness::Same;
            }

            // An output that the read lacks has only kept its stored value.
            let props = Vec::from_iter(layout.props.iter().map(|prop| attribute(&stored, &prop.script)));
            let is_identified = outputs.any(|output| {
                let is_read = !root.nested_attribute(&output.script).is_unreadable()
                    && !attribute(&remote, &output.script).is_null();
                is_read && identifies(attribute(&stored, &output.script), &props, attribute(state, "id"))
            });

            // Without `update`, every prop replaces the object.
            let is_editable = self.lifecycle().updates && comparator.replace_paths(root, &actual, &stored).is_empty();
            if is_identified && is_editable { Likeness::Edited } else { Likeness::Different }
        };

        match self.component.evaluate(context, &self.schema, &[state, &self.to_attributes(&found)], compare).await? {
            Likeness::Same => Ok(true),
            Likeness::Different => Ok(false),
            // `modifyPlan` can name further props that force replacement.
            Likeness::Edited => {
                let comparison = Comparison::of_props(&found, &object);
                let is_replaced = needs_replacement(context, &script, &found, &comparison, &object).await;
                Ok(!is_replaced.map_err(|errors| layout.remap_diagnostics(errors))?)
            }
        }
    }
}

/// How an object on the selected server compares with the stored one.
enum Likeness {
    Same,
    /// Its outputs identify it, and it differs in props that the schema lets an update change.
    Edited,
    Different,
}

/// Returns `true` if an object with the same ID and props would have another `output` on another server.
fn identifies(output: &Value, props: &[&Value], id: &Value) -> bool {
    let parts = scalars(&values::to_json(output));
    let texts = Vec::from_iter(parts.iter().map(lowercase_text));
    let id = lowercase_text(&values::to_json(id));

    // Digits occur in any timestamp, so a number only counts as a whole segment of a path.
    let has_segment = |segment: &str| texts.iter().flat_map(|text| text.split('/')).any(|part| part == segment);
    let is_repeated = |prop: Json| match &prop {
        Json::String(text) => texts.iter().any(|output| output.contains(&text.to_lowercase())),
        _ => has_segment(&prop.to_string()),
    };

    let mut props = props.iter().flat_map(|prop| scalars(&values::to_json(prop)));

    // Each server counts its own IDs.
    let mut serials = id.split('/').filter(|part| part.parse::<u64>().is_ok());
    !texts.is_empty() && !props.any(is_repeated) && !serials.any(has_segment)
}

/// Returns the strings and numbers in a value, except for empty strings and zeros.
fn scalars(value: &Json) -> Vec<Json> {
    match value {
        Json::Array(items) => items.iter().flat_map(scalars).collect(),
        Json::Object(fields) => fields.values().flat_map(scalars).collect(),
        Json::String(text) if !text.is_empty() => vec![value.clone()],
        Json::Number(number) if number.as_f64() != Some(0.0) => vec![value.clone()],
        _ => Vec::new(),
    }
}

fn lowercase_text(scalar: &Json) -> String {
    scalar.as_str().map_or_else(|| scalar.to_string(), str::to_lowercase)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_independent_outputs_identify() {
        let props = values::from_json(&json!({ "name": "Shop", "note": "", "size": 2, "port": 8080 })).unwrap();

        for (output, is_identifying) in [
            (json!("2027-01-07T10:00:02Z"), true),
            (json!(1_799_000_000), true),
            (json!({ "uid": "9f3c", "locked": false }), true),
            (json!("acme/shop.git"), false),
            (json!({ "uid": "9f3c", "slug": "shop" }), false),
            (json!(8080), false),
            (json!(7), false),
            (json!("/projects/7"), false),
            (json!(""), false),
            (json!(true), false),
        ] {
            let value = values::from_json(&output).unwrap();
            assert_eq!(identifies(&value, &[&props], &Value::string("7")), is_identifying, "{output}");
        }
    }
}
