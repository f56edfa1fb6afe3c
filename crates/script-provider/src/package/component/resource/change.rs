//! Converts a typed resource's planned change to the script's format.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::{mark_sensitive, unknowns_as_null};
use denobridge_framework::PrivateData;

use super::{TypedResource, attribute, hidden_values};
use crate::client::{DETECT_WRITE_ONLY_CHANGES, values};
use crate::lifecycle::{self, PRIVATE, object};
use crate::package::component::layout::{OmittedProps, WRITE_ONLY_VERSION};
use crate::package::rules::{strip_pending_fields, with_readable_nested_defaults, with_static_defaults};
use crate::package::schema::Property;

/// The objects, in the script's format, of a create or an update.
pub(super) struct ObjectChange {
    pub config: Value,
    pub prior: Value,
    pub planned: Value,
    /// The top-level props that are omitted so that the server chooses their values.
    pub omitted: OmittedProps,
}

impl TypedResource {
    /// Converts a typed object to the script's format.
    pub(super) fn to_object(&self, object: &Value, omitted: &OmittedProps) -> Value {
        let layout = &self.component.layout;
        let marked = mark_sensitive(&self.schema.block, object);
        let version = if layout.tracks_write_only_props() {
            attribute(object, WRITE_ONLY_VERSION).clone()
        } else {
            Value::number(1)
        };

        let attributes = [
            ("props", layout.script_props(&marked, omitted)),
            ("state", layout.script_state(&marked)),
            ("sensitive_state", layout.script_sensitive_state(&marked)),
            (lifecycle::object::WRITE_ONLY_VERSION, version),
            ("id", attribute(object, "id").clone()),
        ];
        object::new(attributes)
    }

    /// Converts a stored object to the script's format, including the fields kept in private data.
    pub(super) fn stored_to_object(&self, object: &Value, private: &PrivateData, omitted: &OmittedProps) -> Value {
        let layout = &self.component.layout;
        let fields = hidden_values::load_fields(layout, object, private);
        let object = layout.with_fields(object, &fields);
        self.with_returned_outputs(self.to_object(&object, omitted), &fields, private)
    }

    /// Returns the props that are sensitive or have a sensitive part.
    pub(super) fn secret_props(&self) -> impl Iterator<Item = &Property> {
        let layout = &self.component.layout;
        layout.props.iter().filter(|prop| layout.rules.root().nested_attribute(&prop.script).holds_secret())
    }

    /// Returns each prop of `restored` with a secret that the script's props lack. The server may not return it again.
    pub(super) fn chosen_secrets(&self, planned: &Value, restored: &Value, omitted: &OmittedProps) -> Option<Value> {
        let marked = mark_sensitive(&self.schema.block, restored);
        let props = self.component.layout.script_props(&marked, &OmittedProps::new());

        let is_restored = |name: &str| {
            values::to_json(&unknowns_as_null(attribute(planned, name))) != values::to_json(attribute(restored, name))
        };
        let chosen =
            self.secret_props().filter(|prop| omitted.contains(&*prop.terraform) || is_restored(&prop.terraform));
        let values = chosen.map(|prop| (prop.script.clone(), attribute(&props, &prop.script).clone()));
        let secrets = Vec::from_iter(values.filter(|(_, value)| !value.is_null()));
        (!secrets.is_empty()).then(|| Value::object(secrets))
    }

    /// Converts a create or an update to the script's format.
    ///
    /// The current and next props omit the same server-chosen values, so a script does not mistake them for changes.
    pub(super) fn object_change(
        &self,
        config: &Value,
        prior: &Value,
        planned: &Value,
        private: &PrivateData,
    ) -> ObjectChange {
        let layout = &self.component.layout;
        let root = layout.rules.root();

        // Leave an unconfigured prop to the server if its planned value is unknown, or if the server has always chosen
        // it and `modifyPlan` supplied no default.
        let prior_omitted = PRIVATE.omitted_props.load_or_default(private);
        let defaults = lifecycle::planned_defaults(private).apply_to(&Value::null(Type::Dynamic));
        let without_default = layout.missing_props(&defaults);
        let mut omitted = layout.omitted_props(config);
        omitted.retain(|name| {
            let prop = layout.props.iter().find(|prop| *prop.terraform == **name);
            let is_issued = prop.is_some_and(|prop| root.nested_attribute(&prop.script).is_issued_once())
                && !attribute(prior, name).is_null();

            let was_server_chosen = !is_issued && (prior.is_null() || prior_omitted.contains(name));
            !attribute(planned, name).is_wholly_known() || (was_server_chosen && without_default.contains(name))
        });

        let omits_unreadable = self.omits_unreadable_defaults(prior, private);
        let convert = |object: &Value, omitted: &OmittedProps| {
            let converted = self.to_object(object, omitted);
            if !omits_unreadable {
                return converted;
            }

            let marked = mark_sensitive(&self.schema.block, object);
            converted.with_attribute("props", layout.script_props_with(&marked, omitted, with_readable_nested_defaults))
        };

        // Strip the nested fields that the server has yet to choose from both the prior and the planned props.
        let configured = with_static_defaults(&root, &layout.to_fields(config));
        let next = convert(planned, &omitted);
        let strip_pending = |object: Value| {
            let props =
                strip_pending_fields(&root, attribute(&object, "props"), attribute(&next, "props"), &configured);
            object.with_attribute("props", props)
        };

        let marked = mark_sensitive(&self.schema.block, config);
        let attributes = [
            ("props", layout.script_props(&marked, &omitted)),
            ("write_only_props", layout.write_only_props(&marked)),
            (DETECT_WRITE_ONLY_CHANGES, layout.change_detection_flag(config)),
            (object::WRITE_ONLY_VERSION, layout.configured_version(config)),
        ];
        let config = object::new(attributes);

        let prior = if prior.is_null() {
            object::null()
        } else {
            // Keep a prop that the user configured before or configures now, so that the script sees its old value.
            let still_omitted = &prior_omitted & &omitted;
            let fields = hidden_values::load_fields(layout, prior, private);
            let stored = convert(&layout.with_fields(prior, &fields), &still_omitted);
            strip_pending(self.with_returned_outputs(stored, &fields, private))
        };

        ObjectChange { config, prior, planned: strip_pending(next.clone()), omitted }
    }
}
