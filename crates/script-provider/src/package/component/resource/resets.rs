//! Plans and applies `x-reset`, by treating a removed prop as if it were configured with the keyword's value.
//!
//! The removal of a server-chosen prop that cannot be reset gets a warning.

use denobridge_core::cty::Value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::{Context, PlanEdit, PlanKind, PrivateData};

use super::super::diagnostics;
use super::{TypedResource, hidden_values};
use crate::lifecycle::{self, PRIVATE};
use crate::package::rules::{Comparator, KeptRecord, ResetRecord, Resetter, SchemaNode};

impl TypedResource {
    /// Plans a change, including the resets of removed props.
    pub(super) async fn plan(&self, context: &Context, plan: &mut PlanEdit) -> Result<Diagnostics, Diagnostics> {
        let config = plan.config().clone();
        let is_takeover = lifecycle::takeover::pending_id(plan.prior(), &plan.private).is_some();

        if plan.kind() == PlanKind::Update
            && !is_takeover
            && let Some(desired) = self.config_with_resets(context, &config, plan.prior(), &plan.private).await?
        {
            let mut attempt = plan.clone();
            let diagnostics = self.plan_with_warning(context, &mut attempt, desired).await?;

            // A reset never replaces an object, even if only `modifyPlan` knows that the prop is immutable.
            if attempt.requires_replace().is_empty() {
                PRIVATE.planned_resets.store(&mut attempt.private, &true)?;
                *plan = attempt;
                return Ok(diagnostics);
            }
        }

        self.plan_with_warning(context, plan, config).await
    }

    /// Plans the change to `config`, and warns about the removed props that it does not reset.
    async fn plan_with_warning(
        &self,
        context: &Context,
        plan: &mut PlanEdit,
        config: Value,
    ) -> Result<Diagnostics, Diagnostics> {
        let layout = &self.component.layout;
        let record = KeptRecord(PRIVATE.configured_computed.load_or_default(&plan.private));
        if plan.kind() != PlanKind::Update || record.is_empty() {
            return self.plan_config(context, plan, config).await;
        }

        let configured = layout.to_fields(&config);
        let stored = hidden_values::load_fields(layout, plan.prior(), &plan.private);
        let find = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            record.removed_props(comparator, root, &stored, &configured)
        };
        let removed = self.evaluate_with_fallback(context, &[&config, plan.prior()], find).await;

        let mut diagnostics = self.plan_config(context, plan, config).await?;
        if plan.requires_replace().is_empty() {
            diagnostics.extend(removed.iter().map(|name| diagnostics::kept_value_warning(name)));
        }
        Ok(diagnostics)
    }

    /// Returns `config` with the `x-reset` values of the removed props, or `None` if nothing needs a reset.
    pub(super) async fn config_with_resets(
        &self,
        context: &Context,
        config: &Value,
        prior: &Value,
        private: &PrivateData,
    ) -> Result<Option<Value>, Diagnostics> {
        let layout = &self.component.layout;
        if !layout.has_resets() {
            return Ok(None);
        }

        let configured = layout.to_fields(config);
        let stored = hidden_values::load_fields(layout, prior, private);
        let record = ResetRecord(PRIVATE.configured_resets.load_or_default(private));

        // This list also covers an object that is older than the keyword.
        let omitted = PRIVATE.omitted_props.load_or_default(private);

        let reset = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let resetter = Resetter { comparator, record: &record, was_omitted: &|name| omitted.contains(name) };
            resetter.with_resets(root, &stored, &configured)
        };
        let fields = self.component.evaluate(context, &self.schema, &[config, prior], reset).await?;

        Ok((fields != configured).then(|| layout.with_fields(config, &fields)))
    }

    /// Records the server-chosen props that `config` sets. `fields` is the result of applying it.
    pub(super) async fn store_records(
        &self,
        context: &Context,
        config: &Value,
        fields: &Value,
        private: &mut PrivateData,
    ) -> Result<(), Diagnostic> {
        let layout = &self.component.layout;
        let configured = layout.to_fields(config);
        let build = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let resets = layout.has_resets().then(|| ResetRecord::new(comparator, root, fields, &configured));
            (resets.unwrap_or_default(), KeptRecord::new(comparator, root, fields, &configured))
        };
        let object = layout.with_fields(config, fields);
        let (record, kept) = self.evaluate_with_fallback(context, &[config, &object], build).await;

        PRIVATE.configured_computed.store_or_remove(private, &kept.0)?;
        PRIVATE.configured_resets.store_or_remove(private, &record.0)
    }
}
