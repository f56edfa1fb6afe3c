//! Converts a typed resource's planned change to the format of the generic resource.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::mark_sensitive;
use denobridge_framework::{Context, PrivateData};

use super::{GENERIC_SCHEMA, TypedResource, attribute, private_data};
use crate::generic;
use crate::lifecycle;
use crate::package::component::layout::{OmittedProps, WRITE_ONLY_VERSION};
use crate::package::rules::{strip_pending_fields, with_static_defaults};

/// The objects of the generic resource for a create or an update.
pub(super) struct GenericChange {
    pub config: Value,
    pub prior: Value,
    pub planned: Value,
    /// The top-level props that are omitted so that the server chooses their values.
    pub omitted: OmittedProps,
}

impl TypedResource {
    /// Converts a typed object to the format of the generic resource.
    pub(super) fn to_generic(&self, context: &Context, object: &Value, omitted: &OmittedProps) -> Value {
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
            (generic::WRITE_ONLY_VERSION, version),
            ("id", attribute(object, "id").clone()),
        ];
        self.component.script.build_input(context, &GENERIC_SCHEMA, attributes)
    }

    /// Converts a stored object to the format of the generic resource, including the fields kept in private data.
    pub(super) fn stored_to_generic(
        &self,
        context: &Context,
        object: &Value,
        private: &PrivateData,
        omitted: &OmittedProps,
    ) -> Value {
        let layout = &self.component.layout;
        let fields = private_data::load_fields(layout, object, private);
        let object = layout.with_fields(object, &fields);
        self.to_generic(context, &object, omitted)
    }

    /// Converts a create or an update to the format of the generic resource.
    ///
    /// The current and next props omit the same server-chosen values, so a script does not mistake them for changes.
    pub(super) fn generic_change(
        &self,
        context: &Context,
        config: &Value,
        prior: &Value,
        planned: &Value,
        private: &PrivateData,
    ) -> GenericChange {
        let layout = &self.component.layout;
        let root = layout.rules.root();

        // Leave an unconfigured prop to the server if its planned value is unknown, or if the server has always chosen
        // it and `modifyPlan` supplied no default.
        let prior_omitted = private_data::load_omitted_props(private);
        let defaults = lifecycle::planned_defaults(private).apply_to(&Value::null(Type::Dynamic));
        let without_default = layout.missing_props(&defaults);
        let mut omitted = layout.omitted_props(config);
        omitted.retain(|name| {
            let was_server_chosen = prior.is_null() || prior_omitted.contains(name);
            !attribute(planned, name).is_wholly_known() || (was_server_chosen && without_default.contains(name))
        });

        // Strip the nested fields that the server has yet to choose from both the prior and the planned props.
        let configured = with_static_defaults(&root, &layout.to_fields(config));
        let next = self.to_generic(context, planned, &omitted);
        let strip_pending = |object: Value| {
            let props =
                strip_pending_fields(&root, attribute(&object, "props"), attribute(&next, "props"), &configured);
            object.with_attribute("props", props)
        };

        let marked = mark_sensitive(&self.schema.block, config);
        let attributes = [
            ("props", layout.script_props(&marked, &omitted)),
            ("write_only_props", layout.write_only_props(&marked)),
            (lifecycle::DETECT_WRITE_ONLY_CHANGES, layout.change_detection_flag(config)),
        ];
        let config = self.component.script.build_input(context, &GENERIC_SCHEMA, attributes);

        let prior = if prior.is_null() {
            Value::null(GENERIC_SCHEMA.implied_type())
        } else {
            // Keep a prop that the user configured before or configures now, so that the script sees its old value.
            let still_omitted = &prior_omitted & &omitted;
            strip_pending(self.stored_to_generic(context, prior, private, &still_omitted))
        };

        GenericChange { config, prior, planned: strip_pending(next.clone()), omitted }
    }
}
