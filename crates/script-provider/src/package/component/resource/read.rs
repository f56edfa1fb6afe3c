//! Refreshes the objects of a typed resource. A response that violates the schema causes warnings, never an error.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::mask::carry_marks;
use denobridge_core::planning::empty_block;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::erased::Read;
use denobridge_framework::{Context, Outcome, PrivateData};

use super::super::diagnostics;
use super::super::layout::OmittedProps;
use super::returned_outputs::Exchange;
use super::{TypedResource, attribute, hidden_values};
use crate::client::protocol::Origin;
use crate::client::{self, Script, ScriptMethod};
use crate::lifecycle::object::STATE_ATTRIBUTES;
use crate::lifecycle::{self, PRIVATE};
use crate::package::rules::{
    Comparator, FunctionCache, SchemaNode, find_reset_props, merge_remote, visible_part, with_fallback,
    with_omitted_secrets,
};
use crate::package::schema::{OnMissing, Property, TypeMismatch, convert_field, convert_nested};

impl TypedResource {
    pub(super) async fn refresh(&self, context: &Context, request: Read<'_>) -> Result<Outcome, Diagnostics> {
        let Read { state, private } = request;
        let layout = &self.component.layout;
        let file = &self.component.script.file;
        let null = Value::null(Type::Dynamic);

        self.rename_records(private)?;
        self.check_settings(context, &state, private).await?;
        self.check_stripped_props(context, &state, private).await?;

        let is_imported = lifecycle::is_imported(private);
        let is_moved = lifecycle::takeover::pending_id(&state, private).is_some();
        if is_moved || !(is_imported || self.lifecycle().reads) {
            return Ok(Outcome::of(state));
        }

        let omitted = PRIVATE.omitted_props.load_or_default(private);
        let mut object = self.stored_to_object(&state, private, &omitted);
        if is_imported {
            // After an import, only the ID is known.
            for name in ["props", "state", "sensitive_state"] {
                object = object.with_attribute(name, null.clone());
            }
        }

        let mut script = self.component.script.configured(context, ScriptMethod::Read)?;
        script.shares_reads = self.shares_reads;

        let outcome = lifecycle::refresh(context, &script, Read { state: object, private }).await;
        let mut diagnostics = layout.remap_diagnostics(outcome.diagnostics);
        let Some(result) = outcome.state else {
            if !diagnostics.has_errors() {
                self.check_unrecorded_absence(&state, private)?;
                diagnostics.extend(self.absence_warning(&state, private));
            }
            return Ok(Outcome { state: None, diagnostics });
        };

        // The script is not called while provider settings are unknown, so there is nothing to merge.
        if (script.runner.has_unknown_settings() && !is_imported) || lifecycle::is_missed(private) {
            return Ok(Outcome { state: Some(state), diagnostics });
        }

        // Report schema violations as warnings, so that they do not block the refresh.
        let omitted = if is_imported { layout.missing_props(attribute(&result, "props")) } else { omitted };
        let mut mismatches = self.prop_mismatches(&result);
        if !has_library_issues(&diagnostics) {
            mismatches.extend(self.state_mismatches(&result, &omitted));
        }
        if let Some(error) = diagnostics::mismatch_error(&mismatches, file, "read", "") {
            diagnostics.push(into_warning(error));
        }
        if let Some(warning) = self.check_undeclared_fields(&result, "read") {
            diagnostics.push(warning);
        }

        // Merge the response into the stored fields, so that only real differences appear as drift.
        let prior_state = if is_imported { &null } else { &state };
        let prior = hidden_values::load_fields(layout, prior_state, private);
        let result = self.with_shown_props(result, &prior, private);
        let merge = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
            let remote = self.remote_fields(comparator, &result, &omitted);
            let remote = with_omitted_secrets(comparator, root, &prior, &remote);
            (merge_remote(comparator, root, &prior, &remote), find_reset_props(comparator, root, &prior, &remote))
        };
        let converted = self.to_attributes(&result);
        let (full, reset_props) = self.component.evaluate(context, &self.schema, &[&state, &converted], merge).await?;
        diagnostics.extend(diagnostics::reset_to_default_warning(&reset_props, file));

        let visible = visible_part(&layout.rules.root(), &layout.to_fields(prior_state), &full);
        self.store_settings(context, private)?;
        PRIVATE.omitted_props.store_or_remove(private, &omitted)?;
        hidden_values::store(private, &visible, &full)?;
        if is_imported {
            PRIVATE.origin.store(private, &Origin::Import)?;
        }

        let object = self.with_builtin_attributes(layout.with_fields(&state, &visible), &result);

        // A stored output may still have the declared names.
        let object = if is_imported {
            self.with_imported_hashes(context, layout.with_imported_names(object)).await
        } else {
            layout.with_output_names(object)
        };

        let exchange = Exchange { stored: &prior, result: &result, object: &object, is_write: false };
        diagnostics.extend(self.record_returned_outputs(context, exchange, private).await);

        // Drop the marks that were only added for redaction.
        Ok(Outcome { state: Some(carry_marks(&state, object.without_marks_deep())), diagnostics })
    }

    /// Reads the object from the server, without merging it into the stored state.
    pub(super) async fn fetch_remote(
        &self,
        context: &Context,
        object: &Value,
        private: &PrivateData,
    ) -> Result<Option<Value>, Diagnostics> {
        let omitted = PRIVATE.omitted_props.load_or_default(private);
        let state = self.stored_to_object(object, private, &omitted);

        let script = self.component.script.configured(context, ScriptMethod::Read)?;
        let outcome = lifecycle::read(context, &script, Read { state, private: &mut private.clone() }).await;
        if outcome.diagnostics.has_errors() {
            return Err(self.component.layout.remap_diagnostics(outcome.diagnostics));
        }

        Ok(outcome.state.map(|remote| self.to_attributes(&remote)))
    }

    /// Completes the outputs of a script's `object` with a read, if it has none or its create has failed.
    pub(super) async fn with_missing_outputs(
        &self,
        context: &Context,
        script: &Script,
        object: Value,
        private: &PrivateData,
    ) -> Value {
        let layout = &self.component.layout;
        let stored = self.output_fields(&object);

        // An output with a prop's name has the configured value, even after a failed create.
        let is_prop = |output: &&Property| layout.props.iter().any(|prop| prop.script == output.script);
        let outputs = layout.state.iter().chain(&layout.sensitive);
        let own_values =
            Vec::from_iter(outputs.clone().filter(|it| !is_prop(it)).map(|it| attribute(&stored, &it.script)));

        let is_empty = !own_values.is_empty() && own_values.into_iter().all(Value::is_null);
        let is_partial = outputs.count() > 0 && lifecycle::is_unseen(private);
        if !is_empty && !is_partial {
            return object;
        }
        let Some(found) = lifecycle::read_before_delete(context, script, &object, private).await else { return object };

        let functions = FunctionCache::default();
        let fields =
            with_fallback(Comparator::new(&functions), &layout.rules.root(), &self.output_fields(&found), &stored);
        let marked =
            self.to_object(&layout.with_fields(&empty_block(&self.schema.block), &fields), &OmittedProps::new());
        STATE_ATTRIBUTES
            .iter()
            .fold(object, |object, name| object.with_attribute(*name, attribute(&marked, name).clone()))
    }

    /// Combines the props and outputs of a script's object. For a server-chosen prop, the output takes precedence.
    pub(super) fn remote_fields(
        &self,
        comparator: Comparator<'_>,
        script_object: &Value,
        omitted: &OmittedProps,
    ) -> Value {
        let layout = &self.component.layout;
        let outputs = self.output_fields(script_object);

        let props = layout
            .props
            .iter()
            .filter(|property| {
                layout.is_configured(property, omitted) || attribute(&outputs, &property.script).is_null()
            })
            .filter_map(|property| {
                let value = attribute(script_object, "props").attribute(&property.script)?;
                Some((Arc::clone(&property.script), value.clone()))
            });

        // Only an explicit null removes a stored secret.
        let nulls = outputs.as_entries().into_iter().flatten().filter(|(_, value)| value.is_null());
        let fields = nulls.map(|(name, null)| (Arc::clone(name), null.clone())).chain(props);
        with_fallback(comparator, &layout.rules.root(), &Value::object(fields), &outputs)
    }

    /// Returns the declared fields of a script object's state and sensitive state.
    pub(super) fn output_fields(&self, script_object: &Value) -> Value {
        let mut fields = Vec::new();
        for (name, properties) in self.component.layout.output_properties() {
            let state = attribute(script_object, name);
            for property in properties {
                let value = state.attribute(&property.script).cloned();
                fields.extend(value.map(|value| (Arc::clone(&property.script), value)));
            }
        }
        Value::object(fields)
    }

    /// Converts a script's object to typed attributes, without any prior state.
    pub(super) fn to_attributes(&self, script_object: &Value) -> Value {
        let layout = &self.component.layout;
        let functions = FunctionCache::default();
        let comparator = Comparator::new(&functions);

        let remote = self.remote_fields(comparator, script_object, &OmittedProps::new());
        let fields = merge_remote(comparator, &layout.rules.root(), &Value::null(Type::Dynamic), &remote);
        let object = layout.with_fields(&empty_block(&self.schema.block), &fields);
        self.with_builtin_attributes(object, script_object)
    }

    /// Returns the attributes of a listed object, and its values that do not match the schema.
    pub(crate) fn convert_list_item(&self, script_object: &Value) -> (Value, Vec<TypeMismatch>) {
        let omitted = self.component.layout.missing_props(attribute(script_object, "props"));
        let object = self.component.layout.with_imported_names(self.to_attributes(script_object));

        let mut mismatches = self.prop_mismatches(script_object);
        mismatches.extend(self.state_mismatches(script_object, &omitted));
        (object, mismatches)
    }

    pub(super) fn prop_mismatches(&self, script_object: &Value) -> Vec<TypeMismatch> {
        let mut mismatches = Vec::new();
        for property in &self.component.layout.props {
            let value = attribute(script_object, "props").attribute(&property.script);
            convert_nested("props", &mut mismatches, |mismatches| {
                convert_field(property, value, OnMissing::UseNull, mismatches)
            });
        }
        mismatches
    }

    pub(super) fn state_mismatches(&self, script_object: &Value, omitted: &OmittedProps) -> Vec<TypeMismatch> {
        let states = [attribute(script_object, "state"), attribute(script_object, "sensitive_state")];
        let (_, mismatches) =
            self.component.layout.with_outputs(Value::null(Type::Dynamic), states, omitted, OnMissing::Report);
        mismatches
    }

    /// Warns about fields of the state that no attribute holds.
    pub(super) fn check_undeclared_fields(&self, script_object: &Value, method: &str) -> Option<Diagnostic> {
        let mut undeclared = Vec::new();
        for (name, properties) in self.component.layout.output_properties() {
            let Some(fields) = attribute(script_object, name).as_entries() else { continue };
            for (field, value) in fields {
                let is_declared = properties.iter().any(|property| property.script == *field);
                let repeats_id = &**field == "id" && is_same_id(value, attribute(script_object, "id"));
                if !is_declared && !repeats_id && !value.is_null() {
                    undeclared.push(format!("`{name}.{field}`"));
                }
            }
        }

        diagnostics::undeclared_fields_warning(&undeclared, &self.component.script.file, method)
    }
}

/// Returns `true` if a returned string or number equals an object's ID.
fn is_same_id(returned: &Value, id: &Value) -> bool {
    let number = returned.as_number().map(|number| number.to_string());
    returned.as_str().or(number.as_deref()).is_some_and(|returned| id.as_str() == Some(returned))
}

/// Returns `true` if the script's schema library has already reported the invalid outputs.
pub(super) fn has_library_issues(diagnostics: &Diagnostics) -> bool {
    diagnostics.iter().any(|diagnostic| diagnostic.summary == client::ZOD_ISSUE_SUMMARY)
}

pub(super) fn into_warning(diagnostic: Diagnostic) -> Diagnostic {
    Diagnostic { severity: Severity::Warning, ..diagnostic }
}
