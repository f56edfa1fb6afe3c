//! Notices a create that has overwritten the object of another entry.
//!
//! Both entries would then have one object, and the delete of either would remove it. Equal IDs alone prove nothing,
//! because a script may use a constant ID, or one name in two regions.

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::Finds;
use denobridge_framework::PrivateData;
use denobridge_framework::erased::Read;
use serde_json::Value as Json;

use super::resume::Subject;
use super::search::needs_replacement;
use super::{Comparison, messages};
use crate::client::attribute;
use crate::lifecycle::object::STATE_ATTRIBUTES;
use crate::lifecycle::read::read;

/// Converts the attributes of an entry in Terraform's state to the script's format.
pub(crate) type Restore<'r> = &'r (dyn Fn(&Json) -> Option<Value> + Sync);

impl<C: Fn(Value) -> F, F: Future<Output = Result<Comparison, Diagnostics>>> Subject<'_, C> {
    /// Compares a new object with those of the same ID: the ones that this run has created, and the one that it
    /// replaces, if `has_predecessor`. Fails if it has overwritten one. May return a warning.
    pub(super) async fn check_overwrite(
        &self,
        object: &Value,
        has_predecessor: bool,
        restore: Restore<'_>,
    ) -> Result<Option<Diagnostic>, Diagnostic> {
        let Self { script, lifecycle, .. } = *self;
        let ownership = &script.runner.ownership;
        let Some(id) = attribute(object, "id").as_str().filter(|_| lifecycle.reads) else { return Ok(None) };

        let earlier = ownership.record_creation(script, id, object);

        // `check` repeats creates on purpose.
        if lifecycle.deletes && !ownership.lacks_host() {
            for other in &earlier {
                if self.is_overwritten(other, object).await {
                    return Err(messages::twin_error(id));
                }
            }

            let stored = if has_predecessor { ownership.stored_attributes(script, id).await } else { Vec::new() };
            for other in stored.iter().filter_map(restore) {
                if self.is_overwritten(&other, object).await {
                    return Err(messages::stored_id_error(script, id));
                }
            }
        }

        for other in earlier.iter().filter(|_| lifecycle.finds == Finds::Always) {
            if self.may_be_shared(other).await == Some(true) {
                return Ok(Some(messages::shared_object_warning(id)));
            }
        }
        Ok(None)
    }

    /// Returns `true` if a read of `other` returns the props of the new `object`. A failed read shows nothing.
    async fn is_overwritten(&self, other: &Value, object: &Value) -> bool {
        let request = Read { state: other.clone(), private: &mut PrivateData::default() };
        let outcome = read(self.context, self.script, request).await.ok();
        let Some(current) = outcome.and_then(|outcome| outcome.state) else { return false };
        let Ok(comparison) = (self.compare)(current.clone()).await else { return false };

        let plain = |object: &Value, name| attribute(object, name).clone().without_marks_deep();
        let [stored, planned] = [other, self.planned].map(|object| plain(object, "props"));

        // No read returns an unreadable prop, so a difference in one can mean another object.
        let is_equal = |name: &str| same_value(attribute(&stored, name), attribute(&planned, name));
        if !comparison.changed.is_empty() || !comparison.unreadable.iter().all(|prop| is_equal(&prop.script_name)) {
            return false;
        }

        // If the read has not changed, it is only evidence if nothing tells the two objects apart.
        let is_same = |left, right, name| same_value(&plain(left, name), &plain(right, name));
        let has_same_values = STATE_ATTRIBUTES.into_iter().chain(["props"]).all(|name| is_same(&current, object, name));
        has_same_values || !is_same(&current, other, "props")
    }

    /// Returns `true` if `other` has the same replacing props, or `None` if the comparison fails.
    async fn may_be_shared(&self, other: &Value) -> Option<bool> {
        let comparison = (self.compare)(other.clone()).await.ok()?;
        let can_update = self.lifecycle.updates || comparison.changed.is_empty();

        Some(can_update && !needs_replacement(self.context, self.script, other, &comparison, self.planned).await.ok()?)
    }
}
