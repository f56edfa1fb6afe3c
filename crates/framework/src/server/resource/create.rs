//! Runs a `create` handler, and keeps the object that it recorded if it returns none.

use std::collections::BTreeSet;
use std::time::Duration;

use denobridge_core::cty::Value;
use denobridge_core::{Call, Diagnostic, Diagnostics, Severity};
use tokio::sync::watch;

use super::apply::ApplyOperation;
use super::{configured_write_only, quote_all};
use crate::context::Context;
use crate::erased::{Create, Outcome};
use crate::model::FieldKind;
use crate::server::timeouts::GRACE_PERIOD;

impl ApplyOperation<'_> {
    pub(super) async fn create(
        &mut self,
        config: Value,
        planned: Value,
        timeout: Option<Duration>,
        context: &impl Fn(Call) -> Context,
    ) -> Outcome {
        let entry = self.entry;
        let has_write_only = !configured_write_only(entry, &config).is_empty();
        let (recorder, mut record) = watch::channel(None);

        let request = Create { config, planned, private: &mut self.private };
        let handler = |call| async {
            let context = context(call).with_recorder(recorder.clone());
            let outcome = entry.resource.create(&context, request).await;
            (outcome, context.call().cancellation().is_cancelled())
        };

        // A handler that ignores Ctrl-C would be killed along with its record. Without a record, its response is the
        // only way to learn about the object, so keep waiting.
        let stop = self.server.stop_token();
        let interrupted = async {
            stop.run_until_cancelled(self.call.cancellation().cancelled()).await;
            let _ = record.changed().await;
            tokio::time::sleep(GRACE_PERIOD).await;
        };

        let result = tokio::select! {
            biased;
            result = self.server.run_with_timeout(timeout, self.call, self.operation, &self.secrets, handler) => result,
            () = interrupted => Err(Diagnostic::error(self.operation.failure_summary(), "The operation was cancelled.")),
        };

        let (mut outcome, mut may_exist) = match result {
            // Scripts, which have no model, explain their own cancellation.
            Ok((outcome, was_cancelled)) => (outcome, was_cancelled && entry.rules.fields.kind == FieldKind::Model),
            Err(error) => (Outcome::failed(error), true),
        };

        // Check the record after a success too, so that the author sees a mistake before it loses an object.
        let mut recorded = recorder.send_replace(None);
        if recorded.take_if(|state| !state.ty().conforms_to(&entry.ty)).is_some() {
            let error = self.operation.internal_error("`record_created` did not receive the resource's model.");
            outcome.diagnostics.push(Diagnostic::warning("The provider recorded an invalid object", error.detail));
            may_exist = true;
        }
        outcome.diagnostics.extend(recorded.as_ref().and_then(|state| self.missing_id_warning(state)));

        if outcome.state.as_ref().is_some_and(|state| !state.is_null()) {
            return outcome;
        }

        match recorded {
            Some(state) => self.use_record(state, has_write_only, outcome.diagnostics),
            None if may_exist => Outcome::failed(with_existence_notice(outcome.diagnostics)),
            None => outcome,
        }
    }

    /// Returns a warning if the ID or a required part of the identity is still unknown in a record.
    fn missing_id_warning(&self, record: &Value) -> Option<Diagnostic> {
        let attributes = self.entry.identity.iter().flat_map(|identity| &identity.schema.attributes);
        let required = attributes.filter(|attribute| attribute.required_for_import).map(|attribute| &*attribute.name);

        let mut missing: BTreeSet<String> = required.chain(["id"]).map(str::to_owned).collect();
        missing.retain(|name| record.attribute(name).is_some_and(|value| !value.is_known()));

        let detail = format!(
            "The model that `record_created` received has no value for {}. If a failed create leaves an object that \
             cannot be read or deleted, remove it from the state and import it. Report this to the provider developers.",
            quote_all(&missing)?,
        );
        Some(Diagnostic::warning("The provider recorded an object without its ID", detail))
    }

    fn use_record(&mut self, state: Value, has_write_only: bool, mut diagnostics: Diagnostics) -> Outcome {
        if !diagnostics.has_errors() {
            diagnostics.push(self.operation.internal_error("The provider returned neither an object nor an error."));
        }

        self.private.mark_failed_create(!self.entry.rules.fields.is_immutable);

        // The record has the planned version of a write-only value, so an update would assume that the value was sent.
        if has_write_only {
            self.private.mark_unrepairable();
        }

        Outcome { state: Some(state), diagnostics }
    }
}

fn with_existence_notice(diagnostics: Diagnostics) -> Diagnostics {
    let add_notice = |mut diagnostic: Diagnostic| {
        if diagnostic.severity == Severity::Error {
            diagnostic.detail +=
                "\n\nThe object may exist without being in the state. Import or delete it before you retry.";
        }
        diagnostic
    };

    diagnostics.into_iter().map(add_notice).collect()
}
