//! Typed plan modification.

use std::marker::PhantomData;

use denobridge_core::Diagnostics;
use denobridge_core::cty::{Path, Value};

use crate::model::{Model, ModelError, ModelValue, Tf, ToValue, support};
use crate::plan::{PlanEdit, PlanKind};
use crate::typed::diff::{FieldChange, changes};
use crate::typed::failure::Failure;
use crate::typed::precision::ExactValue;

/// The plan passed to [`super::Resource::modify_plan`]. Defaults, unknown values and plan modifiers are already
/// applied.
pub struct ModifyPlanRequest<'p, M> {
    edit: &'p mut PlanEdit,
    model: PhantomData<fn() -> M>,
}

impl<'p, M: Model> ModifyPlanRequest<'p, M> {
    pub(super) fn new(edit: &'p mut PlanEdit) -> Self {
        Self { edit, model: PhantomData }
    }

    /// Returns whether this plan is a create, update or delete.
    #[must_use]
    pub fn kind(&self) -> PlanKind {
        self.edit.kind()
    }

    /// Returns the configuration, including write-only attributes, or `None` for a delete.
    ///
    /// # Errors
    /// Fails if the model cannot represent an unknown value.
    pub fn config(&self) -> Result<Option<M>, ModelError> {
        decode_optional(self.edit.config())
    }

    /// Returns the prior state, or `None` for a create.
    ///
    /// # Errors
    /// Fails if the model cannot represent a value, such as a null left by an import.
    pub fn prior(&self) -> Result<Option<M>, ModelError> {
        decode_optional(self.edit.prior())
    }

    /// Returns the planned state, or `None` for a delete.
    ///
    /// # Errors
    /// See [`ModifyPlanRequest::config`].
    pub fn plan(&self) -> Result<Option<M>, ModelError> {
        decode_optional(self.edit.planned())
    }

    /// Returns one attribute of the planned state, even if the model cannot represent an unknown value in another one.
    /// The result is null for a delete.
    ///
    /// # Errors
    /// Fails if the attribute does not exist or has a different type.
    pub fn get<T: ModelValue>(&self, attribute: &'static str) -> Result<Tf<T>, ModelError> {
        let planned = self.edit.planned();
        if planned.is_null() {
            return Ok(Tf::Null);
        }
        support::field(planned, attribute)
    }

    /// The attributes and blocks that would change.
    #[must_use]
    pub fn changes(&self) -> Vec<FieldChange> {
        changes(self.edit.prior(), self.edit.planned())
    }

    /// Returns whether the planned state differs from the prior state.
    #[must_use]
    pub fn has_changes(&self) -> bool {
        self.edit.has_changes()
    }

    /// Sets the planned value of a computed attribute.
    ///
    /// # Errors
    /// Fails if the attribute does not exist or has a different type.
    #[allow(clippy::needless_pass_by_value)] // Lets callers write `plan.set("size", 1)` without a borrow.
    pub fn set(&mut self, attribute: &str, value: impl ToValue) -> Result<(), Failure> {
        let mut value = value.to_value();
        let ty = M::ty();

        let Some(target) = ty.as_object().and_then(|object| object.attributes.get(attribute)) else {
            let detail = format!(
                "The model {} has no attribute \"{attribute}\". Report this to the provider developers.",
                M::NAME
            );
            return Err(Failure::new("The provider planned an attribute that does not exist", detail));
        };
        if !value.ty().conforms_to(target) {
            let error = ModelError::mismatch(&value, target.clone());
            return Err(error.within(denobridge_core::cty::PathStep::Attribute(attribute.into())).into());
        }

        // Restore numbers that were rounded by the model.
        if let Ok(Some(state)) = self.plan() {
            value = ExactValue::new(self.edit.planned(), &state).restore_attribute(attribute, value);
        }

        self.edit.set(attribute, value);
        Ok(())
    }

    /// Marks a computed attribute as unknown until apply.
    ///
    /// # Errors
    /// Fails if the attribute does not exist.
    pub fn unknown(&mut self, attribute: &str) -> Result<(), Failure> {
        // If the attribute does not exist, any type will do, because `set` reports the error.
        let ty = M::ty()
            .as_object()
            .and_then(|object| object.attributes.get(attribute))
            .cloned()
            .unwrap_or(denobridge_core::cty::Type::Dynamic);
        self.set(attribute, Value::unknown(ty))
    }

    /// Forces replacement for `path`. This only affects updates in which the value changes, is unknown or is
    /// write-only.
    pub fn require_replace(&mut self, path: Path) {
        self.edit.require_replace(path);
    }

    /// Returns the underlying untyped plan.
    pub fn untyped(&mut self) -> &mut PlanEdit {
        self.edit
    }
}

/// Adds the remedies to the failure of a `modify_plan` that cannot handle an unknown value.
pub(super) fn explain_unknown_value(failure: Failure) -> Diagnostics {
    let explained = failure.into_diagnostics().into_iter().map(|mut diagnostic| {
        diagnostic.summary = "The provider cannot plan an update with an unknown value".to_owned();
        diagnostic.detail.push_str(
            "\n\nApply the resources that the value depends on first, with `-target` in Terraform or `--target` in \
             Pulumi.\n\nThis is a bug in the provider. Report it to the provider developers: `modify_plan` must handle \
             unknown values. Declare the field as `Tf<T>`, or read single attributes with `request.get`.",
        );
        diagnostic
    });

    explained.collect()
}

fn decode_optional<M: Model>(value: &Value) -> Result<Option<M>, ModelError> {
    if value.is_null() { Ok(None) } else { M::from_value(value).map(Some) }
}
