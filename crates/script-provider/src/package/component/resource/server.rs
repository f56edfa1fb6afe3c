//! Stops a run if the provider's settings select another server, on which an object is not as it was stored.
//!
//! A setting selects a script's server if the script's `net` permission names it. Its value can also change for the same
//! server, so `read` decides. [`account`] handles the settings whose change always stops a run.

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::Read;
use denobridge_framework::{Context, PrivateData};

use super::super::PackageData;
use super::account::{self, AccountSetting, SettingsRecord};
use super::{TypedResource, attribute, hidden_values};
use crate::client::ScriptMethod;
use crate::lifecycle::{self, PRIVATE};
use crate::package::rules::{Comparator, SchemaNode, merge_remote};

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

        if !changed.iter().all(|setting| setting.is_accepted) && !self.is_as_stored(context, state, private).await? {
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

    /// Returns `true` if `read` finds the object with its stored props and `x-stable` outputs.
    async fn is_as_stored(&self, context: &Context, state: &Value, private: &PrivateData) -> Result<bool, Diagnostics> {
        let layout = &self.component.layout;
        let omitted = PRIVATE.omitted_props.load_or_default(private);
        let object = self.stored_to_object(state, private, &omitted);

        let script = self.component.script.configured(context, ScriptMethod::Read)?;
        let outcome = lifecycle::read(context, &script, Read { state: object, private: &mut private.clone() }).await;
        if outcome.diagnostics.has_errors() {
            return Err(layout.remap_diagnostics(outcome.diagnostics));
        }
        let Some(found) = outcome.state else { return Ok(false) };

        let stored = hidden_values::load_fields(layout, state, private).without_marks_deep();
        let compare = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let remote = self.remote_fields(comparator, &found, &omitted);
            let actual = merge_remote(comparator, root, &stored, &remote).without_marks_deep();

            // A failed create has stored no outputs.
            let outputs = layout.state.iter().chain(&layout.sensitive).filter(|output| {
                root.nested_attribute(&output.script).is_stable() && !attribute(&stored, &output.script).is_null()
            });
            let mut compared = layout.props.iter().chain(outputs);
            compared.all(|field| same_value(attribute(&stored, &field.script), attribute(&actual, &field.script)))
        };
        self.component.evaluate(context, &self.schema, &[state, &self.to_attributes(&found)], compare).await
    }
}
