//! Plan modification. The framework transforms the host's proposed new state in this order:
//!
//! 1. Apply defaults, `use_state_for_unknown` and semantic equality, and set write-only attributes to null.
//! 2. If the plan differs from the prior state in more than its timeouts, or the object is partly created, find the
//!    changes that force replacement, mark unconfigured computed attributes as unknown and apply each [`PlanModifier`].
//! 3. Call the resource's `modify_plan`.
//! 4. Sort and deduplicate the paths that require replacement.

mod defaults;
mod equality;
mod generate_config;
mod hook_edits;
mod replacement;
pub(crate) mod traversal;
mod unknowns;

use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::{same_value, write_only_nulled};
use denobridge_core::schema::Block;

pub(crate) use defaults::with_defaults;
pub(crate) use equality::normalize_to_request;
pub use generate_config::config_of;
use unknowns::UnknownMarker;
pub(crate) use unknowns::assume_unchanged;

use crate::model::FieldRules;
use crate::private::{PARTIAL_CREATE_KEY, PrivateData};

/// Modifies the plan for one attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlanModifier {
    /// Plans the prior value of a computed attribute instead of an unknown value. Use it for stable values such as IDs.
    KeepState(Path),
    /// Forces replacement when the attribute changes. It has no effect on a write-only attribute.
    RequiresReplace(Path),
}

/// The operation being planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlanKind {
    /// The object does not exist yet.
    Create,
    /// The object exists and remains configured. The plan may be empty or force replacement.
    Update,
    /// The object will be deleted.
    Delete,
}

/// A plan that a resource can edit in `modify_plan`.
#[derive(Clone, Debug)]
pub struct PlanEdit {
    kind: PlanKind,
    config: Value,
    prior: Value,
    /// The private state to pass to apply.
    pub private: PrivateData,
    planned: Value,
    requires_replace: Vec<Path>,
    /// The schema and modifiers for recomputing unknown values.
    rules: PlanRules,
}

/// The schema information that planning needs.
#[derive(Clone, Debug, Default)]
pub(crate) struct PlanRules {
    block: Arc<Block>,
    modifiers: Arc<[PlanModifier]>,
    pub fields: Arc<FieldRules>,
}

impl PlanRules {
    pub(crate) fn new(block: &Block, modifiers: Vec<PlanModifier>) -> Self {
        Self::with_fields(block, modifiers, FieldRules::default())
    }

    pub(crate) fn with_fields(block: &Block, modifiers: Vec<PlanModifier>, fields: FieldRules) -> Self {
        let mut fields = fields.with_schema(block);
        for modifier in &modifiers {
            if let PlanModifier::RequiresReplace(path) = modifier {
                fields.add_replace_modifier(path.steps());
            }
        }

        Self { block: Arc::new(block.clone()), modifiers: modifiers.into(), fields: Arc::new(fields) }
    }

    /// Whether two states differ in their timeouts and in nothing else.
    pub(crate) fn changes_only_timeouts(&self, prior: &Value, planned: &Value) -> bool {
        let Some(name) = self.fields.timeouts_field() else { return false };
        let Some(prior_timeouts) = prior.attribute(name) else { return false };
        if same_value(prior, planned) {
            return false;
        }

        let with_prior_timeouts = planned.clone().with_attribute(Arc::clone(name), prior_timeouts.clone());
        same_value(prior, &with_prior_timeouts)
    }
}

/// The inputs of a plan.
pub(crate) struct PlanInput {
    pub config: Value,
    pub prior: Value,
    pub proposed: Value,
    pub private: PrivateData,
}

impl PlanEdit {
    /// Prepares a plan up to the `modify_plan` step, for a resource that delegates to another.
    #[must_use]
    pub fn of(
        block: &Block,
        modifiers: Vec<PlanModifier>,
        config: Value,
        prior: Value,
        proposed: Value,
        private: PrivateData,
    ) -> Self {
        Self::start(&PlanRules::new(block, modifiers), PlanInput { config, prior, proposed, private })
    }

    /// Returns the paths that require replacement so far.
    #[must_use]
    pub fn requires_replace(&self) -> &[Path] {
        &self.requires_replace
    }

    /// Runs the steps that precede `modify_plan`.
    pub(crate) fn start(rules: &PlanRules, input: PlanInput) -> Self {
        let PlanInput { config, prior, proposed, private } = input;
        let kind = if proposed.is_null() {
            PlanKind::Delete
        } else if prior.is_null() {
            PlanKind::Create
        } else {
            PlanKind::Update
        };

        // Fill in the defaults and prior values that the host's proposal lacks. Write-only values are never planned.
        let planned = defaults::apply(&rules.fields, Some(&prior), &config, &proposed);
        let planned = write_only_nulled(&rules.block, &planned);
        let mut edit =
            Self { kind, config, prior, private, planned, requires_replace: Vec::new(), rules: rules.clone() };

        // Changing only the timeouts leaves the remote object alone. A partly created object always needs an update.
        let changes_object = edit.has_changes() && !rules.changes_only_timeouts(&edit.prior, &edit.planned);
        if changes_object || edit.private.contains(PARTIAL_CREATE_KEY) {
            if kind == PlanKind::Update {
                edit.requires_replace = replacement::find_replace_paths(&rules.fields, &edit.prior, &edit.planned);
            }

            // The change may affect any unconfigured computed attribute, so mark those as unknown.
            edit.expect_changes();
        }

        edit
    }

    /// Withdraws the replacements that `modify_plan` required for giving a null field its default. Pulumi sends a new
    /// field as null, which [`crate::stored_state`] only corrects for the replacements that fields declare.
    pub(crate) fn update_new_defaults_in_place(&mut self) {
        if self.kind != PlanKind::Update || self.requires_replace.is_empty() {
            return;
        }

        let is_null_in = |value: &Value, path: &Path| path.find(value).is_some_and(Value::is_null);
        let declared = replacement::find_replace_paths(&self.rules.fields, &self.prior, &self.planned);
        let is_new_default = |path: &Path| {
            let rules = path.steps().iter().fold(&*self.rules.fields, FieldRules::child);
            rules.default.is_some() && is_null_in(&self.prior, path) && is_null_in(&self.config, path)
        };

        self.requires_replace.retain(|path| declared.contains(path) || !is_new_default(path));
    }

    /// The name of the timeouts attribute or block.
    pub(crate) fn timeouts_field(&self) -> Option<&Arc<str>> {
        self.rules.fields.timeouts_field()
    }

    /// Returns the planned state, the sorted paths that require replacement, and the private state.
    pub(crate) fn finish(self) -> (Value, Vec<Path>, PrivateData) {
        let mut paths = self.requires_replace;
        paths.sort_by_cached_key(ToString::to_string);
        paths.dedup();

        // Drop constraints on unknown values, such as a known string prefix. The plan during apply may substitute a
        // semantically equal prior value that does not satisfy them.
        let has_equality = self.rules.fields.contains.equality;
        let planned = if has_equality { unknowns::without_refinements(&self.planned) } else { self.planned };
        (planned, paths, self.private)
    }

    /// Returns whether this plan is a create, update or delete.
    #[must_use]
    pub fn kind(&self) -> PlanKind {
        self.kind
    }

    /// The configuration, including write-only attributes. Null for a delete.
    #[must_use]
    pub fn config(&self) -> &Value {
        &self.config
    }

    /// The prior state. Null for a create.
    #[must_use]
    pub fn prior(&self) -> &Value {
        &self.prior
    }

    /// The planned state, which may contain unknown values. Null for a delete.
    #[must_use]
    pub fn planned(&self) -> &Value {
        &self.planned
    }

    /// Returns whether the planned state differs from the prior state.
    #[must_use]
    pub fn has_changes(&self) -> bool {
        !same_value(&self.planned, &self.prior)
    }

    /// Sets one attribute of the planned state.
    pub fn set(&mut self, attribute: &str, value: Value) {
        // Swap in a placeholder to take the value without cloning it.
        let planned = std::mem::replace(&mut self.planned, Value::bool(false));
        self.planned = planned.with_attribute(attribute, value);
    }

    /// Resets the plan to the prior state, so that nothing changes.
    pub fn keep_prior(&mut self) {
        self.planned = self.prior.clone();
        self.requires_replace.clear();
    }

    /// Forces replacement for `path`. This only affects updates in which the value changes, is unknown or is
    /// write-only.
    pub fn require_replace(&mut self, path: Path) {
        self.requires_replace.push(path);
    }

    /// Marks unconfigured computed attributes as unknown. The framework does this when the configuration differs from
    /// the prior state. To force an update for another reason, call this before setting any planned values.
    pub fn expect_changes(&mut self) {
        if self.planned.is_null() {
            return;
        }

        let marker = UnknownMarker { rules: &self.rules.fields };
        self.planned = marker.mark_block(&self.rules.block, &self.planned, &self.config);
        self.planned = equality::normalize_set_elements(&self.rules.fields, &self.planned, &self.prior);

        let modifiers = Arc::clone(&self.rules.modifiers);
        for modifier in &*modifiers {
            self.apply_modifier(modifier);
        }
    }

    fn apply_modifier(&mut self, modifier: &PlanModifier) {
        match modifier {
            PlanModifier::KeepState(path) => {
                let is_unknown = path.find(&self.planned).is_some_and(|value| !value.is_known());
                let is_unset = path.find(&self.config).is_none_or(Value::is_null);

                if is_unknown
                    && is_unset
                    && let Some(prior) = path.find(&self.prior)
                    && !prior.is_null()
                {
                    self.planned = unknowns::replace_at(&self.planned, path.steps(), prior.clone());
                }
            }
            PlanModifier::RequiresReplace(path) => {
                let differs = match (path.find(&self.prior), path.find(&self.planned)) {
                    (Some(prior), Some(planned)) => !same_value(prior, planned),
                    // A value inside an unknown parent may change. Declare the replacement now, because Terraform
                    // rejects a plan that becomes a replacement during apply.
                    (_, None) if has_unknown_ancestor(&self.planned, path) => true,
                    (prior, planned) => prior.is_some() != planned.is_some(),
                };

                if self.kind == PlanKind::Update && differs {
                    self.requires_replace.push(path.clone());
                }
            }
        }
    }
}

/// Whether the path passes through an unknown value.
fn has_unknown_ancestor(value: &Value, path: &Path) -> bool {
    let mut current = value;
    for step in path.steps() {
        match current.step(step) {
            Some(part) => current = part,
            None => return !current.is_known(),
        }
    }
    false
}

#[cfg(test)]
mod tests;
