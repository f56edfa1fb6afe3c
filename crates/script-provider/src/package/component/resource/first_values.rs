//! Records the unreadable props that a script had when it created an object.
//!
//! If the state lacks one of them, so does the object. A prop that the script gained later, or that was write-only,
//! may have a value on the server.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_framework::PrivateData;

use super::{TypedResource, attribute};
use crate::lifecycle::PRIVATE;
use crate::package::schema::Property;

impl TypedResource {
    /// Starts the record of a new object. A replacement may have received the record of the old one.
    pub(super) fn record_unreadable_props(
        &self,
        is_adopted: bool,
        private: &mut PrivateData,
    ) -> Result<(), Diagnostic> {
        PRIVATE.created_unreadable.remove(private);

        let names = BTreeSet::from_iter(self.component.layout.props.iter().flat_map(unreadable_names));
        if is_adopted || names.is_empty() {
            return Ok(());
        }
        PRIVATE.created_unreadable.store(private, &names.iter().map(ToString::to_string).collect())
    }

    /// Returns the names of the unreadable props whose first value counts as a change. `planned` has the defaults from
    /// `modifyPlan` besides the `configured` fields, and those do not count.
    pub(super) fn tracked_unreadable_props(
        &self,
        private: &PrivateData,
        configured: &Value,
        planned: &Value,
    ) -> Vec<Arc<str>> {
        let recorded = PRIVATE.created_unreadable.load_or_default(private);
        let is_configured = |prop: &&Property| {
            let value = attribute(planned, &prop.script);
            !value.is_wholly_known() || same_value(attribute(configured, &prop.script), value)
        };

        let props = self.component.layout.props.iter().filter(is_configured);
        props.flat_map(unreadable_names).filter(|name| recorded.contains(&**name)).collect()
    }
}

fn unreadable_names(property: &Property) -> Vec<Arc<str>> {
    let nested = property.shape.properties().into_iter().flat_map(|properties| properties.iter());
    let own = property.metadata.unreadable.then(|| Arc::clone(&property.script));
    own.into_iter().chain(nested.flat_map(unreadable_names)).collect()
}
