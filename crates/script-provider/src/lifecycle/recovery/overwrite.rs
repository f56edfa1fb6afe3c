//! Notices a create that has overwritten the object of another entry: after the create, and before that entry's delete.
//!
//! Both entries would then have one object, and the delete of either would remove it. Equal IDs alone prove nothing,
//! because a script may use a constant ID, or one name in two regions.

use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::Finds;
use denobridge_framework::erased::Read;
use denobridge_framework::{Context, PrivateData};
use serde_json::Value as Json;

use super::resume::Subject;
use super::search::needs_replacement;
use super::{Comparison, messages};
use crate::client::{Script, attribute};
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
        let Ok(Some(current)) = read_current(self.context, self.script, other).await else { return false };
        let Ok(comparison) = (self.compare)(current.clone()).await else { return false };

        Observation { stored: other, current: &current }.shows(object, self.planned, &comparison)
    }

    /// Returns `true` if `other` has the same replacing props, or `None` if the comparison fails.
    async fn may_be_shared(&self, other: &Value) -> Option<bool> {
        let comparison = (self.compare)(other.clone()).await.ok()?;
        let can_update = self.lifecycle.updates || comparison.changed.is_empty();

        Some(can_update && !needs_replacement(self.context, self.script, other, &comparison, self.planned).await.ok()?)
    }
}

/// Returns a warning if the delete of `stored` must be skipped, because a create of this run has returned its object.
/// `compare` receives the object that `read` returns, and the created one.
pub(crate) async fn check_delete<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    stored: &Value,
    compare: impl Fn(Value, Value) -> F,
) -> Result<Option<Diagnostic>, Diagnostics> {
    let Some(id) = attribute(stored, "id").as_str() else { return Ok(None) };
    let created = script.runner.ownership.finished_objects(context.call(), script, id);
    if created.is_empty() {
        return Ok(None);
    }

    let explain = |errors| Diagnostics::from_iter([messages::unchecked_delete_error(id)].into_iter().chain(errors));
    let Some(current) = read_current(context, script, stored).await.map_err(explain)? else { return Ok(None) };

    for object in created {
        let comparison = compare(current.clone(), object.clone()).await.map_err(explain)?;
        let observation = Observation { stored, current: &current };

        // A server that respells a value returns neither entry's props, but the same ones for both.
        let is_same = observation.shows(&object, &object, &comparison)
            || (observation.has_differing_props(&object)
                && read_current(context, script, &object)
                    .await
                    .map_err(explain)?
                    .is_some_and(|it| has_same_values(&it, &current)));
        if is_same {
            return Ok(Some(messages::skipped_delete_warning(id)));
        }
    }
    Ok(None)
}

/// Reads the object of an entry. Returns `None` if it is missing.
async fn read_current(context: &Context, script: &Script, stored: &Value) -> Result<Option<Value>, Diagnostics> {
    let outcome = read(context, script, Read { state: stored.clone(), private: &mut PrivateData::default() }).await?;
    if outcome.diagnostics.has_errors() { Err(outcome.diagnostics) } else { Ok(outcome.state) }
}

/// The object of an entry, as it is stored and as `read` returns it.
struct Observation<'o> {
    stored: &'o Value,
    current: &'o Value,
}

impl Observation<'_> {
    /// Returns `true` if the read has returned the new `object`. `comparison` is that of the read with `planned`.
    fn shows(&self, object: &Value, planned: &Value, comparison: &Comparison) -> bool {
        let Self { stored, current } = *self;
        let [stored_props, planned_props] = [stored, planned].map(|object| plain(object, "props"));

        // No read returns an unreadable prop, so a difference in one can mean another object.
        let is_equal = |name: &str| same_value(attribute(&stored_props, name), attribute(&planned_props, name));
        if !comparison.changed.is_empty() || !comparison.unreadable.iter().all(|prop| is_equal(&prop.script_name)) {
            return false;
        }

        // If the read has not changed, it is only evidence if nothing tells the two objects apart.
        has_same_values(current, object) || !same_value(&plain(current, "props"), &plain(stored, "props"))
    }

    /// Returns `true` if the read has a value for each prop in which the entry differs from `object`.
    fn has_differing_props(&self, object: &Value) -> bool {
        let [stored, current, other] = [self.stored, self.current, object].map(|object| plain(object, "props"));

        let mut names = [&stored, &other].into_iter().filter_map(Value::as_entries).flat_map(|props| props.keys());
        names.all(|name| {
            same_value(attribute(&stored, name), attribute(&other, name)) || !attribute(&current, name).is_null()
        })
    }
}

/// Returns `true` if two objects have the same props and outputs.
fn has_same_values(left: &Value, right: &Value) -> bool {
    STATE_ATTRIBUTES.into_iter().chain(["props"]).all(|name| same_value(&plain(left, name), &plain(right, name)))
}

fn plain(object: &Value, name: &str) -> Value {
    attribute(object, name).clone().without_marks_deep()
}
