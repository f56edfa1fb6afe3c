//! Guards the identity of an existing object.
//!
//! The stored identity always follows the state. A plan may only change it to revert drift, because Terraform also
//! plans that update before a destroy.

use std::collections::BTreeSet;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Value, json};

use super::identity::derive_identity;
use super::plan::FAILED_PLAN_HINT;
use super::{ResourceEntry, quote_all};
use crate::context::Context;
use crate::panic_guard::HandlerLabel;
use crate::plan::assume_unchanged;
use crate::private::{IDENTITY_DRIFT_KEY, PARTIAL_CREATE_KEY, PrivateData};
use crate::typed::changes;

const PROVIDER_FIX: &str =
    "set `MUTABLE_IDENTITY`, or add `requires_replace` to the attributes that identify the object";

/// A stored identity that must not change.
pub(super) struct FixedIdentity<'r> {
    entry: &'r ResourceEntry,
    operation: HandlerLabel<'r>,
    context: &'r Context,
    stored: &'r Value,
    former: FormerValues,
    is_partly_created: bool,
}

impl<'r> FixedIdentity<'r> {
    /// Returns `None` if the host stores no identity, or if the identity may change.
    pub(super) fn of(
        entry: &'r ResourceEntry,
        operation: HandlerLabel<'r>,
        context: &'r Context,
        private: &PrivateData,
    ) -> Option<Self> {
        if entry.resource.has_mutable_identity() {
            return None;
        }

        let stored = context.identity().filter(|identity| identity.is_wholly_known())?;
        let former = FormerValues::load(private);
        let is_partly_created = private.contains(PARTIAL_CREATE_KEY);

        Some(Self { entry, operation, context, stored, former, is_partly_created })
    }

    /// Returns an error if an update in place would change the identity. The host plans again during apply, so an
    /// argument that is unknown now is still checked before the write.
    pub(super) fn check_plan(&self, prior: &Value, planned: &Value) -> Option<Diagnostic> {
        let expected = self.derive(&assume_unchanged(planned, prior))?;

        // The edit does not affect the identity, but the stored one can be outdated without a refresh.
        if expected == self.derive(prior)? {
            return self.drift_warning(&expected);
        }

        let changed = if self.is_partly_created { self.overwritten(&expected) } else { self.changed(&expected) };
        let names = quote_all(&self.former.without_restored(changed, &expected))?;

        let detail = format!(
            "The update would change {names} in the identity of this {}. Revert the change, or refresh the state if the \
             server already has it. {FAILED_PLAN_HINT}\n\nTo support this change, the provider must {PROVIDER_FIX}.",
            self.operation.component,
        );
        Some(Diagnostic::error("The identity of an existing object cannot change", detail))
    }

    /// Returns an error if an update changed the identity through a value that was unknown in its plan.
    pub(super) fn check_update(&self, prior: &Value, planned: &Value, identity: &Value) -> Option<Diagnostic> {
        let names = quote_all(&self.former.without_restored(self.overwritten(identity), identity))?;
        if self.is_partly_created || *identity == self.derive(&assume_unchanged(planned, prior))? {
            return None;
        }

        Some(self.operation.internal_error(format_args!(
            "The update succeeded, but changed {names} in the identity of the object. The provider must {PROVIDER_FIX}."
        )))
    }

    /// Lets the next update revert a change that no plan has shown. Returns a warning about that change.
    pub(super) fn record_drift(mut self, identity: &Value, private: &mut PrivateData) -> Option<Diagnostic> {
        self.former.add_replaced(self.stored, identity);
        self.former.store(private);

        self.drift_warning(identity)
    }

    fn drift_warning(&self, identity: &Value) -> Option<Diagnostic> {
        let names = quote_all(&self.overwritten(identity))?;

        let detail = format!(
            "The identity of this {} differs from the stored one in {names}. Check that it is still the same object.",
            self.operation.component,
        );
        Some(Diagnostic::warning("The identity of an existing object has changed", detail))
    }

    fn derive(&self, state: &Value) -> Option<Value> {
        derive_identity(self.entry, self.operation, self.context, state).ok().flatten()
    }

    /// Returns the attributes in which `identity` differs from the stored one.
    fn changed(&self, identity: &Value) -> BTreeSet<String> {
        changes(self.stored, identity).iter().map(|change| change.name.to_string()).collect()
    }

    /// Like [`Self::changed`], without the attributes that were null.
    fn overwritten(&self, identity: &Value) -> BTreeSet<String> {
        let mut names = self.changed(identity);
        names.retain(|name| !self.stored.attribute(name).is_some_and(Value::is_null));
        names
    }
}

/// The values that drift has replaced in an identity, each with the name of its attribute.
struct FormerValues(Vec<(String, serde_json::Value)>);

impl FormerValues {
    fn load(private: &PrivateData) -> Self {
        Self(private.get(IDENTITY_DRIFT_KEY).ok().flatten().unwrap_or_default())
    }

    fn store(&self, private: &mut PrivateData) {
        if !self.0.is_empty() {
            private.set_reserved(IDENTITY_DRIFT_KEY, &serde_json::json!(self.0));
        }
    }

    /// Adds the values of `before` that `after` no longer has.
    fn add_replaced(&mut self, before: &Value, after: &Value) {
        for change in changes(before, after) {
            if let Some(entry) = Self::entry(before, &change.name)
                && !self.0.contains(&entry)
            {
                self.0.push(entry);
            }
        }
    }

    /// Removes the attributes to which `identity` gives a former value.
    fn without_restored(&self, mut names: BTreeSet<String>, identity: &Value) -> BTreeSet<String> {
        names.retain(|name| Self::entry(identity, name).is_none_or(|entry| !self.0.contains(&entry)));
        names
    }

    fn entry(identity: &Value, name: &str) -> Option<(String, serde_json::Value)> {
        let value = identity.attribute(name)?.clone().without_marks_deep();
        let encoded = json::to_json(&value, &value.ty()).ok()?;

        Some((name.to_owned(), encoded))
    }
}
