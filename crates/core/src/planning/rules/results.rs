//! Rules that check a single response.

use super::plan::plan_result;
use super::{Rule, Violation};
use crate::cty::{Path, Type, Value};
use crate::planning::compare::unknown_paths;
use crate::planning::conformance::{Mismatch, block_mismatches, type_mismatches};
use crate::planning::write_only::write_only_paths;
use crate::planning::{Action, compare};
use crate::provider::{Deferred, ImportedResource};
use crate::schema::{Block, IdentitySchema};

/// Checks that an object has its schema's type and all its attributes. Null always conforms. This covers in-process
/// values, which no decoder has checked.
#[must_use]
pub fn object_conforms(block: &Block, object: &Value) -> Vec<Violation> {
    mismatch_violations(Rule::Conformance, block_mismatches(block, object))
}

/// Checks that a value, such as a function result, has type `ty`. Null always conforms.
#[must_use]
pub fn value_conforms(ty: &Type, value: &Value) -> Vec<Violation> {
    mismatch_violations(Rule::Conformance, type_mismatches(value, ty))
}

fn mismatch_violations(rule: Rule, mismatches: Vec<Mismatch>) -> Vec<Violation> {
    mismatches.into_iter().map(|mismatch| Violation::new(rule, mismatch.path, mismatch.message)).collect()
}

/// Checks that write-only attributes are null, like Terraform's `ephemeral.ValidateWriteOnlyAttributes`.
#[must_use]
pub fn write_only_null(block: &Block, object: &Value) -> Vec<Violation> {
    write_only_paths(block, object)
        .into_iter()
        .filter(|path| compare::apply_path(object, path).is_some_and(|value| !value.is_null()))
        .map(|path| Violation::new(Rule::WriteOnly, path, "write-only attributes must be null in every response"))
        .collect()
}

/// Checks that the new state is fully known, and null only after a delete, like Terraform's
/// `NodeAbstractResourceInstance.apply`. Store invalid state with [`crate::planning::unknowns_as_null`].
#[must_use]
pub fn known_after_apply(action: Action, actual: &Value) -> Vec<Violation> {
    let mut violations = unknown_violations(
        Rule::KnownAfterApply,
        actual,
        "after the apply operation, the provider still indicated an unknown value; all values must be known after apply",
    );

    let message = match (action, actual.is_null()) {
        (Action::Delete, false) => "after a delete, the provider returned a non-null object",
        (Action::Create | Action::Update | Action::Replace, true) => {
            "the provider returned a null object after a create or update"
        }
        _ => return violations,
    };

    violations.push(Violation::new(Rule::KnownAfterApply, Path::root(), message));
    violations
}

fn unknown_violations(rule: Rule, value: &Value, message: &str) -> Vec<Violation> {
    unknown_paths(value).into_iter().map(|path| Violation::new(rule, path, message)).collect()
}

/// Checks a read result, like Terraform's `NodeAbstractResourceInstance.refresh`. It must conform, be fully known and
/// have no write-only values. Null means that the object no longer exists.
#[must_use]
pub fn read_result(block: &Block, state: &Value) -> Vec<Violation> {
    check_stored_state(Rule::ReadResult, "the returned state contains an unknown value", block, state)
}

/// Checks upgraded state as for [`read_result`], like Terraform's `upgradeResourceState`.
#[must_use]
pub fn upgraded_state(block: &Block, state: &Value) -> Vec<Violation> {
    check_stored_state(Rule::Upgrade, "the upgraded state contains an unknown value", block, state)
}

/// Checks moved state as for [`read_result`] and rejects null, like Terraform's `crossTypeMover`.
#[must_use]
pub fn moved_state(block: &Block, state: &Value) -> Vec<Violation> {
    if state.is_null() {
        return vec![Violation::new(Rule::Upgrade, Path::root(), "the move returned no state")];
    }
    check_stored_state(Rule::Upgrade, "the moved state contains an unknown value", block, state)
}

fn check_stored_state(rule: Rule, unknown: &str, block: &Block, state: &Value) -> Vec<Violation> {
    let mut violations = object_conforms(block, state);
    violations.extend(unknown_violations(rule, state, unknown));
    violations.extend(write_only_null(block, state));
    violations
}

/// Checks that an import returned an object with a type name, like Terraform's
/// `NodePlannableResourceInstance.importState`. `state` is its decoded value. Set `exactly_one` for import blocks,
/// which reject the additional objects that `terraform import` allows.
#[must_use]
pub fn imported(
    block: &Block,
    found: &[ImportedResource],
    state: &Value,
    exactly_one: bool,
    by_identity: bool,
) -> Vec<Violation> {
    let violation = |message: &str| Violation::new(Rule::Import, Path::root(), message);
    let Some(first) = found.first() else { return vec![violation("the import returned no resources")] };

    let mut violations = Vec::new();
    if exactly_one && found.len() > 1 {
        violations.push(violation("the import returned more than one resource"));
    }
    if first.type_name.is_empty() {
        violations.push(violation("the import returned a resource without a type name"));
    }
    if by_identity && first.identity.is_none() {
        violations.push(violation("the import by identity returned no identity"));
    }
    if state.is_null() {
        violations.push(violation("the import returned a null resource"));
    }

    violations.extend(object_conforms(block, state));
    violations.extend(write_only_null(block, state));
    violations
}

/// Checks a data source result, like Terraform's `readDataSource`.
#[must_use]
pub fn data_result(block: &Block, result: &Value) -> Vec<Violation> {
    if result.is_null() {
        return vec![Violation::new(Rule::DataSource, Path::root(), "the provider returned a null object")];
    }

    let mut violations = object_conforms(block, result);
    violations.extend(unknown_violations(
        Rule::DataSource,
        result,
        "the provider returned an unknown value; all data source values must be known",
    ));
    violations
}

/// Checks an ephemeral resource result against its configuration as for a create plan, like Terraform's
/// `openEphemeralResourceInstance`.
#[must_use]
pub fn ephemeral_result(block: &Block, config: &Value, result: &Value) -> Vec<Violation> {
    let mut violations = object_conforms(block, result);
    if violations.is_empty() {
        let prior = Value::null(block.implied_type());
        let plan = plan_result(block, &prior, config, result);
        violations.extend(plan.into_iter().map(|violation| Violation { rule: Rule::Ephemeral, ..violation }));
    }
    violations
}

/// Checks an identity, like Terraform's `validateIdentity` and `validateIdentityKnown`. Null is always valid. Set
/// `may_be_unknown` when planning a create or replacement.
#[must_use]
pub fn identity_result(schema: &IdentitySchema, identity: &Value, may_be_unknown: bool) -> Vec<Violation> {
    let mut violations = mismatch_violations(Rule::Identity, type_mismatches(identity, &schema.implied_type()));

    if !may_be_unknown {
        violations.extend(unknown_violations(Rule::Identity, identity, "the identity contains an unknown value"));
    }
    if !identity.marks_deep().is_empty() {
        violations.push(Violation::new(Rule::Identity, Path::root(), "an identity cannot be sensitive"));
    }

    violations
}

/// Checks that an existing identity is unchanged. Terraform leaves this check to the provider SDKs.
#[must_use]
pub fn identity_kept(before: Option<&Value>, after: Option<&Value>) -> Vec<Violation> {
    match (before, after) {
        (Some(before), Some(after)) if before != after => {
            vec![Violation::new(Rule::Identity, Path::root(), "the identity of an existing object has changed")]
        }
        _ => Vec::new(),
    }
}

/// Checks that a deferral was allowed, like Terraform's `deferring.UnexpectedProviderDeferralDiagnostic`.
#[must_use]
pub fn deferral(allowed: bool, deferred: Option<Deferred>) -> Vec<Violation> {
    let Some(deferred) = deferred else { return Vec::new() };
    if allowed {
        return Vec::new();
    }

    let reason = match deferred {
        Deferred::Unknown => "no reason given",
        Deferred::ResourceConfigUnknown => "the resource configuration is unknown",
        Deferred::ProviderConfigUnknown => "the provider configuration is unknown",
        Deferred::AbsentPrerequisite => "a prerequisite does not exist yet",
    };
    let message = format!("the provider deferred the operation ({reason}), but the client does not allow deferrals");

    vec![Violation::new(Rule::Deferral, Path::root(), message)]
}
