//! Detects an undeclared rename whose old value the host stripped before the state upgrade.
//!
//! The host leaves private data alone, so each apply and refresh records the names of the props there.

use std::collections::BTreeSet;

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::{Context, Outcome, PrivateData};

use super::TypedResource;
use super::lost_props::{LOST_PROPS_SUMMARY, LostProps, split_path};
use super::renamed_records::rename_position;
use super::renames::{RENAMES_VARIABLE, normalize};
use crate::client;
use crate::client::values;
use crate::lifecycle::private_data::PropRecord;
use crate::lifecycle::{self, PRIVATE};

impl TypedResource {
    /// Records the props of the object that an operation returns.
    pub(super) fn record_props(&self, mut outcome: Outcome, private: &mut PrivateData) -> Outcome {
        if let Some(state) = outcome.state.as_ref().filter(|_| self.host_strips_attributes) {
            let LostProps { present, missing, unset, .. } = self.list_props(state);
            let outputs = self.output_names(|output| !client::attribute(state, &output.terraform).is_null());

            let record = PropRecord { version: self.schema.version, present, unset: &unset | &missing, outputs };
            outcome.diagnostics.extend(PRIVATE.prop_names.store(private, &record).err());
        }
        outcome
    }

    /// Fails if `state` has lost one prop and lacks another, unless `read` confirms the object.
    ///
    /// Returns the state with any values that were read.
    pub(super) async fn check_stripped_props(
        &self,
        context: &Context,
        state: &Value,
        private: &PrivateData,
    ) -> Result<Value, Diagnostics> {
        let Some(record) = self.load_record(private) else { return Ok(state.clone()) };

        match self.find_stripped_props(state, &record).or_else(|| self.find_stripped_outputs(state, &record)) {
            Some(lost) => self.confirm_object(context, state.clone(), &lost).await,
            None => Ok(state.clone()),
        }
    }

    fn load_record(&self, private: &PrivateData) -> Option<PropRecord> {
        let record = PRIVATE.prop_names.load(private)?;

        // After a change of version, the upgrade received the whole state.
        (self.host_strips_attributes && record.version == self.schema.version).then_some(record)
    }

    fn find_stripped_outputs(&self, state: &Value, record: &PropRecord) -> Option<LostProps> {
        let is_lost = |name: &&String| self.schema.block.attribute(name).is_none() && !self.may_discard(name);
        self.lost_outputs(record.outputs.iter().filter(is_lost).cloned().collect(), state)
    }

    fn find_stripped_props(&self, state: &Value, record: &PropRecord) -> Option<LostProps> {
        let LostProps { present, mut missing, unset, .. } = self.list_props(state);
        let current_key = |path: &String| normalize(&rename_position(self.component.layout.rules.shape(), path));

        let was_unset: BTreeSet<_> = record.unset.iter().map(current_key).collect();
        missing.extend(unset.into_iter().filter(|path| !was_unset.contains(&current_key(path))));
        if missing.is_empty() {
            return None;
        }

        // An empty apply without a refresh renames a value but keeps the record. If the prop is then renamed again, its
        // recorded name is still declared although the value is gone.
        let emptied: BTreeSet<_> = missing.difference(&present).map(current_key).collect();
        let ty = self.schema.implied_type();
        let is_lost = |path: &String| {
            let is_former = !missing.contains(path);
            is_stripped(&ty, path) || self.is_output(path) || (is_former && emptied.contains(&current_key(path)))
        };

        let mut discarded = record.present.clone();
        discarded.retain(|path| is_lost(path) && !self.may_discard(path));
        (!discarded.is_empty()).then(|| LostProps { discarded, missing, ..LostProps::default() })
    }

    /// Fails if `read` may have missed an object because of a new prop, and the state is too old to have a record.
    pub(super) fn check_unrecorded_absence(&self, state: &Value, private: &PrivateData) -> Result<(), Diagnostic> {
        if !self.host_strips_attributes || PRIVATE.prop_names.exists(private) || lifecycle::is_imported(private) {
            return Ok(());
        }

        let missing = self.list_props(state).missing;
        let Some(path) = missing.iter().find(|path| !self.may_discard(path)) else { return Ok(()) };

        let type_name = &self.name.terraform;
        let message = format!(
            "\"read\" in {} did not find the object, but the new prop `{path}` has no stored value.",
            self.component.script.file
        );
        let hint = format!(
            "if the prop was renamed, add `\"x-renamed-from\": \"OLD\"` to its schema, or apply once with \
             {RENAMES_VARIABLE}={type_name}.OLD={}. If the object is gone, apply once with \
             {RENAMES_VARIABLE}={type_name}.{path}=",
            split_path(path).1
        );
        Err(Diagnostic::error(LOST_PROPS_SUMMARY, Hinted::new(message).or_hint(hint).spaced()))
    }

    /// Warns if `read` did not find an object after a prop was only added or only removed. The object may still exist.
    pub(super) fn absence_warning(&self, state: &Value, private: &PrivateData) -> Option<Diagnostic> {
        if lifecycle::is_imported(private) {
            return None;
        }

        let ty = self.schema.implied_type();
        let recorded = self.load_record(private).into_iter().flat_map(|record| record.present);
        let removed = recorded.filter(|path| is_stripped(&ty, path));

        let required = self.component.layout.props.iter().filter(|prop| prop.is_required_in_config());
        let added =
            required.map(|prop| prop.terraform.to_string()).filter(|name| client::attribute(state, name).is_null());

        // The user has already decided about this type's lost values.
        let path = removed.chain(added).next().filter(|_| !self.has_requested_renames())?;

        let file = &self.component.script.file;
        let message =
            format!("\"read\" in {file} did not find the object, but a schema change left it without `{path}`.");
        let hint = "if the script needs that value to find the object, do not apply this change. Supply the value with \
                    `x-renamed-from` or `migrateState` first";
        Some(Diagnostic::warning("The object may still exist", Hinted::new(message).or_hint(hint).spaced()))
    }

    pub(super) fn list_props(&self, state: &Value) -> LostProps {
        let attributes = values::to_json(state);
        self.compare_props(&attributes, &attributes)
    }
}

/// Returns `true` if `ty` has the parent of a dotted path, but not its last attribute.
fn is_stripped(ty: &Type, path: &str) -> bool {
    match (ty, path.split_once('.')) {
        (Type::List(element) | Type::Map(element), _) => is_stripped(element, path),
        (Type::Object(object), Some((name, rest))) => {
            object.attributes.get(name).is_some_and(|ty| is_stripped(ty, rest))
        }
        (Type::Object(object), None) => !object.attributes.contains_key(path),
        _ => false,
    }
}
