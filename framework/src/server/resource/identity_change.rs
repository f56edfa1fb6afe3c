//! Guards the identity of an existing object.
//!
//! The stored identity always follows the state. A plan may only change it to revert drift, because Terraform also
//! plans that update before a destroy.

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;

use super::ResourceEntry;
use super::identity::derive_identity;
use crate::context::Context;
use crate::panic_guard::HandlerLabel;
use crate::plan::assume_unchanged;
use crate::private::{IDENTITY_DRIFT_KEY, PARTIAL_CREATE_KEY, PrivateData};

const PROVIDER_FIX: &str =
    "set `MUTABLE_IDENTITY`, or add `requires_replace` to the attributes that identify the object";

/// A stored identity that must not change.
pub(super) struct FixedIdentity<'r> {
    entry: &'r ResourceEntry,
    operation: HandlerLabel<'r>,
    context: &'r Context,
    stored: &'r Value,
}

impl<'r> FixedIdentity<'r> {
    /// Returns `None` if the host stores no identity, or if the identity may change.
    pub(super) fn of(
        entry: &'r ResourceEntry,
        operation: HandlerLabel<'r>,
        context: &'r Context,
        private: &PrivateData,
    ) -> Option<Self> {
        let is_unsettled = private.contains(IDENTITY_DRIFT_KEY) || private.contains(PARTIAL_CREATE_KEY);
        if is_unsettled || entry.resource.has_mutable_identity() {
            return None;
        }

        let stored = context.identity().filter(|identity| identity.is_wholly_known())?;
        Some(Self { entry, operation, context, stored })
    }

    /// Returns an error if an update in place would change the identity. The host plans again during apply, so an
    /// argument that is unknown now is still checked before the write.
    pub(super) fn check_plan(&self, prior: &Value, planned: &Value) -> Option<Diagnostic> {
        let expected = self.derive(&assume_unchanged(planned, prior))?;

        // Without a refresh, the stored identity can differ from that of the prior state. Either is valid.
        if expected == *self.stored || expected == self.derive(prior)? {
            return None;
        }

        let detail = format!(
            "The update would change {} in the identity of this {}. Revert the change, or replace the object with \
             `terraform taint` or `pulumi state taint`.\n\nTo support this change, the provider must {PROVIDER_FIX}.",
            self.changed_names(&expected),
            self.operation.component,
        );
        Some(Diagnostic::error("The identity of an existing object cannot change", detail))
    }

    /// Returns an error if an update changed the identity through a value that was unknown in its plan.
    pub(super) fn check_update(&self, prior: &Value, planned: &Value, identity: &Value) -> Option<Diagnostic> {
        if self.is_completed_by(identity) || *identity == self.derive(&assume_unchanged(planned, prior))? {
            return None;
        }

        Some(self.operation.internal_error(format_args!(
            "The update succeeded, but changed {} in the identity of the object. The provider must {PROVIDER_FIX}.",
            self.changed_names(identity),
        )))
    }

    /// Lets the next update revert a change that no plan has shown. Returns a warning about that change.
    pub(super) fn record_drift(&self, identity: &Value, private: &mut PrivateData) -> Option<Diagnostic> {
        if identity != self.stored {
            private.set_flag(IDENTITY_DRIFT_KEY);
        }
        if self.is_completed_by(identity) {
            return None;
        }

        let detail = format!(
            "The identity of this {} differs from the stored one in {}. Check that it is still the same object.",
            self.operation.component,
            self.changed_names(identity),
        );
        Some(Diagnostic::warning("The identity of an existing object has changed", detail))
    }

    fn derive(&self, state: &Value) -> Option<Value> {
        derive_identity(self.entry, self.operation, self.context, state).ok().flatten()
    }

    /// Whether `identity` keeps every stored value that is not null.
    fn is_completed_by(&self, identity: &Value) -> bool {
        self.stored.children().zip(identity.children()).all(|(stored, value)| stored.is_null() || stored == value)
    }

    fn changed_names(&self, identity: &Value) -> String {
        let changes = crate::typed::changes(self.stored, identity);
        let names: Vec<String> = changes.iter().map(|change| format!("\"{}\"", change.name)).collect();
        names.join(", ")
    }
}
