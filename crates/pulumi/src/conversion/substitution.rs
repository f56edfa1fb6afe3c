//! Checks with the provider whether another spelling of an argument has the same plan.

use denobridge_core::cty::Value;
use denobridge_core::planning::{Action, same_value};

use super::{ResourceConverter, TerraformObject, Verification};
use crate::property_value::PropertyValue;
use crate::resource::PriorState;

impl ResourceConverter {
    /// Replaces each string that equals `old` in a verified configuration. Returns the new configuration if it is valid
    /// and has the same plan.
    pub async fn substitute(
        &self,
        object: &TerraformObject,
        verified: &Verification,
        old: &str,
        new: &str,
    ) -> Option<Value> {
        // A plan with an unknown secret confirms nothing.
        if !verified.missing_secrets.is_empty() {
            return None;
        }

        let request = &self.0;
        let names = self.names();
        let identity = request.load_identity(object.kept.identity.clone()).await.ok()?;
        let prior = PriorState { identity, ..PriorState::new(object.value.clone(), object.kept.private.clone()) };
        let ignored: Vec<_> = verified.ignored.iter().map(|argument| names.to_pulumi(&argument.path)).collect();

        // A plan confirms nothing about an ignored argument.
        let mut inputs = self.settable(&verified.config);
        for (name, value) in &mut inputs {
            if ignored.iter().all(|path| path.first_property() != Some(name.as_str())) {
                replace_strings(value, old, new);
            }
        }

        request.check_inputs(&inputs).await.ok()?.ok()?;
        let plan = request.speculative_plan(&prior, inputs.clone(), &ignored).await.ok()?;
        if !matches!(plan.action, Action::NoOp | Action::Update) || !same_value(&plan.planned, &verified.planned) {
            return None;
        }

        request.config_with_prior(inputs, &prior.value, &[]).ok()
    }
}

fn replace_strings(value: &mut PropertyValue, old: &str, new: &str) {
    match value {
        PropertyValue::String(text) if text == old => new.clone_into(text),
        PropertyValue::Array(items) => items.iter_mut().for_each(|item| replace_strings(item, old, new)),
        PropertyValue::Object(entries) => entries.values_mut().for_each(|entry| replace_strings(entry, old, new)),
        _ => {}
    }
}
