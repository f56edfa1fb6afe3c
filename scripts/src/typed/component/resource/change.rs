//! A planned change as the generic resource sees it.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::mark_sensitive;
use denobridge_framework::{Context, PrivateData};

use super::{GENERIC, TypedResource, part, private};
use crate::scripted;
use crate::typed::component::layout::{LeftOut, SECRETS_VERSION};
use crate::typed::rules::{with_static_defaults, without_pending};

/// The objects of the generic resource for a create or an update.
pub(super) struct GenericChange {
    pub config: Value,
    pub prior: Value,
    pub planned: Value,
    /// The top-level props that stay the server's choice.
    pub left_out: LeftOut,
}

impl TypedResource {
    /// An object as the generic resource stores it.
    pub(super) fn generic(&self, context: &Context, object: &Value, left_out: &LeftOut) -> Value {
        let layout = &self.component.layout;
        let marked = mark_sensitive(&self.schema.block, object);
        let version = match layout.tracks_secrets() {
            true => part(object, SECRETS_VERSION).clone(),
            false => Value::number(1),
        };
        let members = [
            ("props", layout.props_of(&marked, left_out)),
            ("state", layout.state_of(&marked)),
            ("sensitive_state", layout.sensitive_state_of(&marked)),
            (scripted::VERSION, version),
            ("id", part(object, "id").clone()),
        ];
        self.component.script.object(context, &GENERIC, members)
    }

    /// A stored object as the generic resource stores it, including the fields that its attributes cannot show.
    pub(super) fn generic_stored(
        &self,
        context: &Context,
        object: &Value,
        private: &PrivateData,
        left_out: &LeftOut,
    ) -> Value {
        let layout = &self.component.layout;
        self.generic(context, &layout.with_fields(object, &private::full_fields(layout, object, private)), left_out)
    }

    /// The current and next props omit the same server-chosen values, so a script that compares them sees no change there.
    pub(super) fn generic_change(
        &self,
        context: &Context,
        [config, prior, planned]: [&Value; 3],
        private: &PrivateData,
    ) -> GenericChange {
        let layout = &self.component.layout;
        let (root, before) = (layout.rules.root(), private::left_out(private));
        let filled = scripted::planned_defaults(private).added_to(&Value::null(Type::Dynamic));
        let unfilled = layout.left_out_of(&filled);
        let mut left_out = layout.left_out(config);
        left_out.retain(|name| {
            let was_chosen = prior.is_null() || before.contains(name);
            !part(planned, name).is_wholly_known() || (was_chosen && unfilled.contains(name))
        });
        let configured = with_static_defaults(&root, &layout.fields(config));
        let next = self.generic(context, planned, &left_out);
        let settled = |object: Value| {
            let props = without_pending(&root, part(&object, "props"), part(&next, "props"), &configured);
            object.with_attribute("props", props)
        };
        let marked = mark_sensitive(&self.schema.block, config);
        let members = [
            ("props", layout.props_of(&marked, &left_out)),
            ("write_only_props", layout.write_only_of(&marked)),
            (scripted::DETECT_WRITE_ONLY_CHANGES, layout.detects_write_only_changes(config)),
        ];
        GenericChange {
            config: self.component.script.object(context, &GENERIC, members),
            prior: match prior.is_null() {
                true => Value::null(GENERIC.implied_type()),
                false => settled(self.generic_stored(context, prior, private, &(&before & &left_out))),
            },
            planned: settled(next.clone()),
            left_out,
        }
    }
}
