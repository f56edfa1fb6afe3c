//! Records that an object was created before its script had write-only props.
//!
//! Such an object has no write-only version, like an imported one. Unlike an imported one, it lacks the values on the
//! server too, unless a stored prop has moved into `writeOnly` since.

use std::collections::BTreeSet;

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_framework::{PlanEdit, PrivateData};

use super::TypedResource;
use super::renamed_records::find_property;
use crate::lifecycle::PRIVATE;

impl TypedResource {
    /// Starts the record of a new object. A replacement may have received the record of the old one.
    pub(super) fn start_created_props(&self, is_adopted: bool, private: &mut PrivateData) -> Result<(), Diagnostic> {
        PRIVATE.created_props.remove(private);
        if is_adopted || self.component.layout.tracks_write_only_props() {
            return Ok(());
        }
        PRIVATE.created_props.store(private, &BTreeSet::new())
    }

    /// Adds the props of a written object to its record, if it has one.
    pub(super) fn extend_created_props(&self, object: &Value, private: &mut PrivateData) -> Result<(), Diagnostic> {
        let Some(mut paths) = PRIVATE.created_props.load(private) else { return Ok(()) };

        paths.extend(self.list_props(object).present);
        PRIVATE.created_props.store(private, &paths)
    }

    /// Returns `true` if the configuration has a write-only value, and the object was created without one.
    pub(super) fn adds_write_only_props(&self, plan: &PlanEdit) -> bool {
        if self.component.layout.write_only_props(plan.config()).is_null() {
            return false;
        }
        PRIVATE
            .created_props
            .load(&plan.private)
            .is_some_and(|paths| paths.iter().all(|path| self.is_stored_prop(path)))
    }

    /// Returns `true` if a dotted path is the current or former name of a prop outside `writeOnly`.
    fn is_stored_prop(&self, path: &str) -> bool {
        let layout = &self.component.layout;
        let mut names = path.split('.');

        let field = names.next().and_then(|name| find_property(layout.rules.shape(), name));
        let prop = field.filter(|field| layout.props.iter().any(|prop| prop.script == field.script));
        prop.and_then(|prop| names.try_fold(prop, |parent, name| find_property(&parent.shape, name))).is_some()
    }
}
