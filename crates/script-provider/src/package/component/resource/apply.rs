//! Creates and updates the objects of a typed resource.

use std::time::Duration;

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::{same_value, unknowns_as_null};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{Create, Read, Update};
use denobridge_framework::{Context, Outcome, PrivateData};

use super::super::diagnostics;
use super::super::layout::{OmittedProps, WRITE_ONLY_VERSION};
use super::change::ObjectChange;
use super::read::{has_library_issues, into_warning};
use super::returned_outputs::Exchange;
use super::{TypedResource, attribute, hidden_values};
use crate::client::protocol::Origin;
use crate::client::{Script, ScriptMethod};
use crate::lifecycle::object::CHOSEN_PROPS;
use crate::lifecycle::recovery::{self, Comparison, Created};
use crate::lifecycle::write_only::{lacks_record, store_hash};
use crate::lifecycle::{self, PRIVATE};
use crate::package::rules::{
    Comparator, FunctionCache, Planner, SchemaNode, is_blank_secret, merge_outputs, restore_omitted_values,
    visible_part, with_generated_defaults,
};

/// The pauses between attempts to read an object that was just written.
const READ_DELAYS_MS: [u64; 5] = [100, 200, 400, 800, 1500];

/// The result of merging a script's response into the planned fields.
struct MergedFields {
    fields: Value,
    /// Values that the plan showed as known, but that the script returned differently.
    mispredicted: Vec<Path>,
    /// The missing server-chosen props that only `read` returns.
    unread: Vec<Path>,
}

/// The source of the values that fill a plan.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    /// The outputs of a write. They must also match the known values of the plan.
    Outputs,
    /// The props that a create returns.
    NewProps,
    /// The props that an update or a read returns. They may have a mask in place of an unreadable value.
    LaterProps,
}

/// A create or update that calls the script.
struct Operation {
    /// The configuration as the user wrote it.
    user_config: Value,
    /// The configuration with the value of each prop that the plan resets.
    config: Value,
    /// The prior object, which is null for a create.
    prior: Value,
    planned: Value,
    /// The fields of the prior object, including those that only its private data holds.
    stored_fields: Value,
    /// The planned fields, with generated defaults.
    next_fields: Value,
}

impl Operation {
    fn method(&self) -> ScriptMethod {
        if self.prior.is_null() { ScriptMethod::Create } else { ScriptMethod::Update }
    }
}

impl TypedResource {
    /// Applies a plan. `prior` is null for a create.
    pub(super) async fn apply(&self, context: &Context, mut request: Update<'_>) -> Result<Outcome, Diagnostics> {
        self.ignore_timeouts_in_retry(&mut request);

        // Pulumi retries a failed create with an update that has no changes.
        let is_retry = same_value(&request.planned, &request.prior);
        let has_new_contents = self.resolve_hashes(context, &mut request).await?;

        if let Some(id) = lifecycle::takeover::pending_id(&request.prior, request.private) {
            return self.apply_takeover(context, request, id).await;
        }

        let Update { config: user_config, prior, planned, private } = request;
        let config = self.repeat_resets(context, &user_config, &prior, private).await?;

        if !prior.is_null() && !self.lifecycle().updates {
            return self.apply_without_update(&config, &prior, &planned, private);
        }
        if !is_retry && !has_new_contents && !self.needs_script(&planned, &prior) {
            return Ok(Outcome::of(planned));
        }

        let layout = &self.component.layout;
        let stored_fields = hidden_values::load_fields(layout, &prior, private);
        let next_fields = layout.to_fields(&planned);
        let mut operation = Operation { user_config, config, prior, planned, stored_fields, next_fields };

        operation.next_fields = self.generate_defaults(context, &operation, is_retry, private).await?;
        self.run_operation(context, &operation, private).await
    }

    /// Repeats the resets of the plan in `config`, so that the script receives their values.
    async fn repeat_resets(
        &self,
        context: &Context,
        config: &Value,
        prior: &Value,
        private: &mut PrivateData,
    ) -> Result<Value, Diagnostics> {
        let has_resets = PRIVATE.planned_resets.exists(private);
        PRIVATE.planned_resets.remove(private);
        if !has_resets {
            return Ok(config.clone());
        }

        let with_resets = self.config_with_resets(context, config, prior, private).await?;
        Ok(with_resets.unwrap_or_else(|| config.clone()))
    }

    /// Updates only the state. For a script without `update`, a change that affects the object is a replacement.
    fn apply_without_update(
        &self,
        config: &Value,
        prior: &Value,
        planned: &Value,
        private: &mut PrivateData,
    ) -> Result<Outcome, Diagnostics> {
        let object = unknowns_as_null(planned);
        if lacks_record(prior) && !lacks_record(&object) {
            let write_only = self.component.layout.write_only_props(config);
            store_hash(private, &write_only).map_err(|error| ScriptMethod::Update.error(error.to_string()))?;
        }

        Ok(Outcome::of(object))
    }

    /// Returns `true` if the script would see a change, or has requested an update in the plan.
    fn needs_script(&self, planned: &Value, prior: &Value) -> bool {
        let is_requested = !attribute(planned, "id").is_known();
        let same_version = same_value(attribute(planned, WRITE_ONLY_VERSION), attribute(prior, WRITE_ONLY_VERSION));

        is_requested || !same_version || !self.has_same_fields(planned, prior)
    }

    /// Returns the next fields with the defaults that the plan left unknown.
    async fn generate_defaults(
        &self,
        context: &Context,
        operation: &Operation,
        is_retry: bool,
        private: &PrivateData,
    ) -> Result<Value, Diagnostics> {
        let Operation { config, prior, stored_fields, next_fields, .. } = operation;
        let configured_fields = self.component.layout.to_fields(config);
        let omits_unreadable = self.omits_unreadable_defaults(prior, private);

        let generate = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let planner = Planner { comparator, applies: true, trusts_nulls: false, omits_unreadable };
            let replanned = is_retry.then(|| planner.plan(root, next_fields, stored_fields, &configured_fields));
            let fields = replanned.as_ref().unwrap_or(next_fields);

            with_generated_defaults(comparator, root, stored_fields, fields, omits_unreadable)
        };
        self.component.evaluate(context, &self.schema, &[config, prior], generate).await
    }

    /// Calls `create` or `update`, and builds the new state from its result.
    async fn run_operation(
        &self,
        context: &Context,
        operation: &Operation,
        private: &mut PrivateData,
    ) -> Result<Outcome, Diagnostics> {
        let Operation { config, prior, planned, next_fields, .. } = operation;
        let layout = &self.component.layout;

        let next_object = layout.with_fields(planned, next_fields);
        let mut change = self.object_change(config, prior, &next_object, private);
        if prior.is_null() {
            change.config = self.without_autonames(context, &change.config);
        } else if self.secret_props().next().is_some() {
            let restored = layout.with_fields(planned, &self.complete_fields(context, operation, next_fields).await);
            if let Some(secrets) = self.chosen_secrets(&next_object, &restored, &change.omitted) {
                change.prior = change.prior.with_attribute(CHOSEN_PROPS, secrets);
            }
        }

        let script = self.component.script.configured(context, operation.method())?;
        let compare = |found| self.compare_found(context, config, &next_object, &change, found);
        let restore = |attributes: &serde_json::Value| self.restore_entry(attributes);
        let Created { outcome, adopted } = write(context, &script, &change, private, compare, &restore).await;

        let mut diagnostics = layout.remap_diagnostics(outcome.diagnostics);
        let Some(result) = outcome.state else { return Ok(Outcome { state: None, diagnostics }) };

        // A new object must be stored in the state even if a later step fails.
        if prior.is_null() {
            self.record_creation(adopted.is_some(), private, &mut diagnostics);
        }

        self.check_response(&result, &change.omitted, operation.method().name(), &mut diagnostics);
        if let Some(id) = &adopted
            && (diagnostics.has_errors() || self.lacks_unreadable_output(&result))
        {
            return Err(self.lost_output_errors(id, &result, &change.omitted));
        }

        let merged = self.collect_fields(context, operation, &script, &result, private, &mut diagnostics).await;
        let fields = self.complete_fields(context, operation, &merged).await;
        let visible = self.store_fields(context, operation, &fields, &change.omitted, private, &mut diagnostics).await;

        let object = layout.with_fields(&self.with_builtin_attributes(planned.clone(), &result), &visible);
        let exchange = Exchange { stored: &operation.stored_fields, result: &result, object: &object, is_write: true };
        diagnostics.extend(self.record_returned_outputs(context, exchange, private).await);

        // An adopted object would be tainted by an error, and then replaced.
        if adopted.is_some() && diagnostics.has_errors() {
            return Err(diagnostics);
        }
        Ok(Outcome { state: Some(object), diagnostics })
    }

    /// Starts the private data of a created or adopted object.
    fn record_creation(&self, is_adopted: bool, private: &mut PrivateData, diagnostics: &mut Diagnostics) {
        let origin = if is_adopted { Origin::Import } else { Origin::Create };
        diagnostics.extend(PRIVATE.origin.store(private, &origin).err());
        diagnostics.extend(self.record_unreadable_props(is_adopted, private).err());
        diagnostics.extend(self.start_created_props(is_adopted, private).err());
    }

    /// Fills the next fields from the script's outputs, then from `read`, then from the props of the result.
    async fn collect_fields(
        &self,
        context: &Context,
        operation: &Operation,
        script: &Script,
        result: &Value,
        private: &PrivateData,
        diagnostics: &mut Diagnostics,
    ) -> Value {
        let Operation { config, next_fields, .. } = operation;
        let method = operation.method().name();

        let outputs = self.output_fields(result);
        let mut merged = self.merge_response(context, config, next_fields, &outputs, Source::Outputs).await;
        if !diagnostics.has_errors() {
            diagnostics.extend(merged.mispredicted.iter().map(|path| self.inconsistent_result_error(path, method)));
        }

        let mut has_failed_read = false;
        if !merged.unread.is_empty() && !diagnostics.has_errors() {
            // The write succeeded, so read errors become warnings.
            let outcome = self.read_back(context, script, result, private).await;
            let read_diagnostics = self.component.layout.remap_diagnostics(outcome.diagnostics);
            diagnostics.extend(read_diagnostics.into_iter().map(into_warning));

            has_failed_read = outcome.state.is_none();
            if let Some(remote) = outcome.state {
                let props = attribute(&remote, "props");
                merged = self.merge_response(context, config, &merged.fields, props, Source::LaterProps).await;
            }
        }

        if let Some(props) = result.attribute(CHOSEN_PROPS) {
            let source = if operation.prior.is_null() { Source::NewProps } else { Source::LaterProps };
            merged = self.merge_response(context, config, &merged.fields, props, source).await;
        }
        if has_failed_read && !merged.unread.is_empty() {
            diagnostics.push(diagnostics::failed_read_warning(&merged.unread, &self.component.script.file, method));
        }
        merged.fields
    }

    /// Fills in the values that no response contained.
    async fn complete_fields(&self, context: &Context, operation: &Operation, fields: &Value) -> Value {
        let Operation { config, prior, stored_fields, .. } = operation;
        let object = self.component.layout.with_fields(config, fields);
        let configured = self.component.layout.to_fields(config);

        let restore = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            restore_omitted_values(comparator, root, stored_fields, fields, &configured)
        };
        let restored = self.evaluate_with_fallback(context, &[config, prior, &object], restore).await;

        self.resolve_unknowns(&restored, stored_fields)
    }

    /// Writes the private data, and returns the part of `fields` that the plan lets the attributes show.
    async fn store_fields(
        &self,
        context: &Context,
        operation: &Operation,
        fields: &Value,
        omitted: &OmittedProps,
        private: &mut PrivateData,
        diagnostics: &mut Diagnostics,
    ) -> Value {
        let Operation { user_config, config, planned, .. } = operation;
        let layout = &self.component.layout;

        let visible = visible_part(&layout.rules.root(), &layout.to_fields(planned), fields);
        diagnostics.extend(hidden_values::store(private, &visible, fields).err());

        // After a reset, the server chooses the prop's value again.
        let reset_props = &layout.omitted_props(user_config) - &layout.omitted_props(config);
        diagnostics.extend(PRIVATE.omitted_props.store_or_remove(private, &(omitted | &reset_props)).err());
        diagnostics.extend(self.store_records(context, user_config, fields, private).await.err());

        visible
    }

    fn lost_output_errors(&self, id: &str, result: &Value, omitted: &OmittedProps) -> Diagnostics {
        let method = if self.lifecycle().updates { "update" } else { "read" };
        let mismatches = self.state_mismatches(result, omitted);

        let cause = diagnostics::mismatch_error(&mismatches, &self.component.script.file, method, "");
        [recovery::lost_output_error(id)].into_iter().chain(cause).collect()
    }

    /// Reads an object that was just written, with retries, because many APIs are eventually consistent.
    async fn read_back(&self, context: &Context, script: &Script, object: &Value, private: &PrivateData) -> Outcome {
        let mut delays = READ_DELAYS_MS.into_iter();

        loop {
            let request = Read { state: object.clone(), private: &mut private.clone() };
            let outcome = lifecycle::read(context, script, request).await;
            if outcome.state.is_some() || outcome.diagnostics.has_errors() {
                return outcome;
            }

            // The object is not visible yet.
            let Some(delay) = delays.next() else { return outcome };
            let pause = tokio::time::sleep(Duration::from_millis(delay));
            if context.call().cancellation().run_until_cancelled(pause).await.is_none() {
                return outcome;
            }
        }
    }

    /// Applies a rule that must not fail.
    ///
    /// If the script's equality functions cannot run, they count as returning `false`.
    pub(super) async fn evaluate_with_fallback<T>(
        &self,
        context: &Context,
        secrets: &[&Value],
        rule: impl Fn(Comparator<'_>, &SchemaNode<'_>) -> T,
    ) -> T {
        if let Ok(result) = self.component.evaluate(context, &self.schema, secrets, &rule).await {
            return result;
        }

        let functions = FunctionCache::default();
        let comparator = Comparator::new(&functions);
        rule(comparator, &self.component.layout.rules.root())
    }

    /// Validates the returned state against the schema.
    ///
    /// An invalid state fails a create. After an update it is a warning, so that an object can always be corrected.
    fn check_response(&self, result: &Value, omitted: &OmittedProps, method: &str, diagnostics: &mut Diagnostics) {
        if !diagnostics.has_errors() && !has_library_issues(diagnostics) {
            let is_create = method == "create";
            let note = if is_create { "\n\nThe object was stored without the invalid values." } else { "" };

            let mismatches = self.state_mismatches(result, omitted);
            if let Some(error) = diagnostics::mismatch_error(&mismatches, &self.component.script.file, method, note) {
                diagnostics.push(if is_create { error } else { into_warning(error) });
            }
        }

        if let Some(warning) = self.check_undeclared_fields(result, method) {
            diagnostics.push(warning);
        }
    }

    /// Fills the unknown values of `planned` from `returned`.
    async fn merge_response(
        &self,
        context: &Context,
        config: &Value,
        planned: &Value,
        returned: &Value,
        source: Source,
    ) -> MergedFields {
        let layout = &self.component.layout;
        let configured = layout.to_fields(config);

        let merge = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let mut mispredicted = Vec::new();
            let mut unread = Vec::new();
            let fields =
                merge_outputs(comparator, root, planned, &configured, returned, &mut |node, planned, returned| {
                    // Inside a dynamic attribute, which has no shape, the plan must repeat the configuration exactly.
                    // A value that the server has yet to choose is therefore null there instead of unknown.
                    let is_pending = !planned.is_wholly_known() || (node.shape.is_none() && planned.is_null());

                    // A later value of an unreadable field is not the real one, and neither is a blank secret.
                    let is_later = source == Source::LaterProps;
                    let is_placeholder = |returned: &Value| {
                        (node.is_unreadable() && (is_later || returned.as_str() == Some("")))
                            || (is_blank_secret(node, returned) && (is_later || !is_pending))
                    };

                    if let Some(returned) = returned
                        && !returned.is_null()
                        && !is_placeholder(returned)
                    {
                        if is_pending {
                            return returned.clone();
                        }
                        if source == Source::Outputs && !comparator.equal(node, planned, returned) {
                            mispredicted.push(node.path.clone());
                            return returned.clone();
                        }
                    }

                    // Only an explicit null removes a stored secret.
                    if let Some(null) = returned.filter(|value| value.is_null() && source == Source::Outputs)
                        && is_pending
                        && node.holds_secret()
                        && !node.is_required_output()
                    {
                        return null.clone();
                    }

                    // The response lacks this server-chosen prop, but `read` may return it.
                    if is_pending && !node.is_output && !node.is_unreadable() {
                        unread.push(node.path.clone());
                    }
                    planned.clone()
                });
            MergedFields { fields, mispredicted, unread }
        };

        let secrets = [config, &layout.with_fields(config, planned), &layout.with_fields(config, returned)];
        self.evaluate_with_fallback(context, &secrets, merge).await
    }

    /// Resolves the values that no response contained. A required output keeps its stored value, and the rest is null.
    fn resolve_unknowns(&self, fields: &Value, stored: &Value) -> Value {
        let root = self.component.layout.rules.root();

        let mut resolved = fields.clone();
        for (name, value) in stored.as_entries().into_iter().flatten() {
            if !attribute(fields, name).is_known() && root.nested_attribute(name).is_required_output() {
                resolved = resolved.with_attribute(name.clone(), value.clone());
            }
        }
        unknowns_as_null(&resolved)
    }

    /// Copies the ID and the write-only version from a script's object to `object`.
    pub(super) fn with_builtin_attributes(&self, object: Value, script_object: &Value) -> Value {
        let object = object.with_attribute("id", attribute(script_object, "id").clone());
        if self.component.layout.tracks_write_only_props() {
            object.with_attribute(
                WRITE_ONLY_VERSION,
                attribute(script_object, lifecycle::object::WRITE_ONLY_VERSION).clone(),
            )
        } else {
            object
        }
    }

    fn inconsistent_result_error(&self, path: &Path, method: &str) -> Diagnostic {
        let message = format!(
            "Script {} returned a different `{path}` from \"{method}\" than the plan showed. The new value is \
             stored, but dependent resources were planned with the old one.",
            self.component.script.file
        );
        let hint = "use `x-stable` and `plannedState` only for values that cannot change during apply";
        let detail = Hinted::new(message).or_hint(hint).spaced();
        Diagnostic::error("The result differs from the plan", detail)
    }
}

/// Calls `create` or `update`. `compare` receives an existing object that a create would duplicate.
async fn write<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    change: &ObjectChange,
    private: &mut PrivateData,
    compare: impl Fn(Value) -> F,
    restore: recovery::Restore<'_>,
) -> Created {
    let config = change.config.clone();
    let unknown = Value::unknown(Type::Dynamic);
    let planned =
        change.planned.clone().with_attribute("state", unknown.clone()).with_attribute("sensitive_state", unknown);

    if change.prior.is_null() {
        return recovery::create(context, script, Create { config, planned, private }, compare, restore).await;
    }

    let request = Update { config, prior: change.prior.clone(), planned, private };
    Created { outcome: lifecycle::update(context, script, request, false).await, adopted: None }
}
