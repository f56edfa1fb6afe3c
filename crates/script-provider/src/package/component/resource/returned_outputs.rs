//! Stores an output that differs from the prop of the same name.
//!
//! Both share one attribute, which must show the configured value. The script still receives the one that it returned.

use std::collections::BTreeMap;

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::{Context, PrivateData};
use serde_json::Value as Json;

use super::renamed_records::find_property;
use super::{TypedResource, attribute, hidden_values};
use crate::client::values;
use crate::lifecycle::PRIVATE;
use crate::lifecycle::private_data::ReturnedOutput;
use crate::package::rules::{Comparator, SchemaNode, is_blank_secret, with_fallback, with_omitted_secrets};
use crate::package::schema::Property;

/// A call that has returned outputs.
#[derive(Clone, Copy)]
pub(super) struct Exchange<'v> {
    /// The fields before the call.
    pub stored: &'v Value,
    /// The script's object after the call.
    pub result: &'v Value,
    /// The new state.
    pub object: &'v Value,
    pub is_write: bool,
}

impl TypedResource {
    /// Puts the recorded outputs into a script's `object`, whose stored fields are `fields`.
    pub(super) fn with_returned_outputs(&self, mut object: Value, fields: &Value, private: &PrivateData) -> Value {
        let recorded = self.load_returned_outputs(fields, private);

        for (group, output) in self.shared_outputs() {
            let Some(json) = recorded.get(&*output.script) else { continue };
            let outputs = attribute(&object, group).clone();
            let shown = attribute(&outputs, &output.script).clone();

            if let Ok(returned) = values::reconcile(&shown, json) {
                let outputs = outputs.with_attribute(&*output.script, returned.with_marks(shown.marks_deep()));
                object = object.with_attribute(group, outputs);
            }
        }
        object
    }

    /// Completes the props of a read's `result` whose output is still the recorded one, so that it is no drift.
    pub(super) fn with_shown_props(&self, result: Value, stored: &Value, private: &PrivateData) -> Value {
        let outputs = self.output_fields(&result);
        let mut props = attribute(&result, "props").clone();

        for (name, recorded) in self.load_returned_outputs(stored, private) {
            if attribute(&props, &name).is_null() && values::equals_json(attribute(&outputs, &name), &recorded) {
                let fields =
                    props.as_entries().into_iter().flatten().map(|(name, value)| (name.clone(), value.clone()));
                props = Value::object(fields.chain([(name.as_str().into(), attribute(stored, &name).clone())]));
            }
        }
        result.with_attribute("props", props)
    }

    /// Records each output that the new state cannot show, and warns about those that had no record.
    pub(super) async fn record_returned_outputs(
        &self,
        context: &Context,
        exchange: Exchange<'_>,
        private: &mut PrivateData,
    ) -> Diagnostics {
        let layout = &self.component.layout;
        if self.shared_outputs().next().is_none() {
            PRIVATE.returned_outputs.remove(private);
            return Diagnostics::new();
        }

        let earlier = self.load_returned_outputs(exchange.stored, private);
        let fields = hidden_values::load_fields(layout, exchange.object, private);

        let compare = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let mut records = BTreeMap::new();
            let mut warnings = Diagnostics::new();

            for (group, output) in self.shared_outputs() {
                let name = &*output.script;
                let node = root.nested_attribute(name);
                let (stored, shown) = (attribute(exchange.stored, name), attribute(&fields, name));
                let returned = attribute(attribute(exchange.result, group), name);
                let returned = &with_omitted_secrets(comparator, &node, shown, returned);

                // A script often returns the state that it received, which says nothing about an edit.
                let received = earlier.get(name).cloned().unwrap_or_else(|| values::to_json(stored));
                let is_placeholder = is_blank_secret(&node, returned)
                    || (node.is_unreadable() && (!exchange.is_write || returned.as_str() == Some("")));
                let is_new = !returned.is_null()
                    && !shown.is_null()
                    && !is_placeholder
                    && !values::equals_json(returned, &received);
                let is_edited = exchange.is_write && values::to_json(stored) != values::to_json(shown);

                let value = with_fallback(comparator, &node, returned, shown);
                let json = match earlier.get(name) {
                    _ if is_new => values::to_json(&value),
                    Some(json) if !is_edited => json.clone(),
                    _ => continue,
                };
                if values::equals_json(shown, &json) {
                    continue;
                }

                if !earlier.contains_key(name) && !comparator.equal(&node, shown, &value) {
                    warnings.push(self.hidden_output_warning(output));
                }
                records.insert(name.to_owned(), ReturnedOutput { shown: values::to_json(shown), returned: json });
            }
            (records, warnings)
        };

        let secrets = [exchange.object, &self.to_attributes(exchange.result)];
        let (records, mut diagnostics) = self.evaluate_with_fallback(context, &secrets, compare).await;
        diagnostics.extend(PRIVATE.returned_outputs.store_or_remove(private, &records).err());
        diagnostics
    }

    /// Returns the recorded outputs that still belong to `fields`, by their current names.
    fn load_returned_outputs(&self, fields: &Value, private: &PrivateData) -> BTreeMap<String, Json> {
        let load = |(name, record): (String, ReturnedOutput)| {
            let name = &find_property(self.component.layout.rules.shape(), &name)?.script;
            values::equals_json(attribute(fields, name), &record.shown).then(|| (name.to_string(), record.returned))
        };
        PRIVATE.returned_outputs.load_or_default(private).into_iter().filter_map(load).collect()
    }

    /// Returns each output that has a prop's name, with the attribute of a script's object that holds it.
    fn shared_outputs(&self) -> impl Iterator<Item = (&'static str, &Property)> {
        let layout = &self.component.layout;

        let groups = layout.output_properties().into_iter();
        let outputs = groups.flat_map(|(group, outputs)| outputs.iter().map(move |output| (group, output)));
        outputs.filter(|(_, output)| layout.props.iter().any(|prop| prop.script == output.script))
    }

    fn hidden_output_warning(&self, output: &Property) -> Diagnostic {
        let message = format!(
            "Script {} returned another `{}` than the configured one. The attribute shows the configured value, and \
             only the script receives the returned one.",
            self.component.script.file, output.terraform
        );
        let hint = "to show the returned value, the script needs an output with another name";
        Diagnostic::warning("An output differs from its prop", Hinted::new(message).or_hint(hint).spaced())
    }
}
