//! Protects the unreadable props of an imported object, whose values the state lacks.
//!
//! A script that records origins receives no default for such a prop, and decides itself how to preserve the value. Any
//! other script receives the default, so the plan warns.

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::{Context, PlanEdit, PrivateData};

use super::TypedResource;
use crate::client::ScriptMethod;
use crate::client::protocol::Origin;
use crate::lifecycle::PRIVATE;
use crate::package::rules::{Comparator, SchemaNode, find_unrecorded_defaults};

impl TypedResource {
    /// Returns `true` if an update must not fill in the defaults of unreadable props.
    pub(super) fn omits_unreadable_defaults(&self, prior: &Value, private: &PrivateData) -> bool {
        self.needs_origin && !prior.is_null() && PRIVATE.origin.load(private) == Some(Origin::Import)
    }

    /// Records the user's declaration that an imported object has no values which the state lacks.
    pub(super) fn accept_missing_values(&self, context: &Context, plan: &mut PlanEdit) -> Result<(), Diagnostic> {
        if !self.omits_unreadable_defaults(plan.prior(), &plan.private) {
            return Ok(());
        }

        let script = self.component.script.configured(context, ScriptMethod::ModifyPlan)?;
        if script.has_no_secrets(plan.prior()) {
            PRIVATE.origin.store(&mut plan.private, &Origin::CompleteImport)
        } else {
            Ok(())
        }
    }

    /// Warns about each default that `update` will receive in place of a value that the state lacks.
    pub(super) async fn unrecorded_default_warnings(&self, context: &Context, plan: &PlanEdit) -> Diagnostics {
        let is_updated = !plan.prior().is_null() && plan.requires_replace().is_empty() && self.lifecycle().updates;
        let is_created =
            PRIVATE.origin.load(&plan.private) == Some(Origin::Create) || PRIVATE.created_props.exists(&plan.private);
        let may_be_imported = self.lifecycle().reads && !is_created;
        if !is_updated || !may_be_imported || self.needs_origin {
            return Diagnostics::new();
        }

        let layout = &self.component.layout;
        let prior = layout.to_fields(plan.prior());
        let config = layout.to_fields(plan.config());
        let find = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            find_unrecorded_defaults(comparator, root, &prior, &config)
        };

        let mut warnings = Diagnostics::new();
        for path in self.evaluate_with_fallback(context, &[plan.config(), plan.prior()], find).await {
            let message = format!(
                "`{path}` has no stored value, and cannot be read. \"update\" receives its default, which may overwrite \
                 the value on the server."
            );
            let detail = Hinted::new(message).or_hint("configure the value that the object should have").spaced();
            warnings.push(Diagnostic::warning("The update may change an unreadable prop", detail));
        }
        warnings
    }
}
