//! Terraform Core's rules for provider responses. Each function returns the violations in one kind of response. An
//! empty list means that Terraform would accept it.
//!
//! The codes R1 to R19 are specific to denobridge. Four have no function here and are implemented by the framework's
//! `host`: R8 (plan a replacement again as a create) and R12 (keep the state of a failed apply) describe host
//! behaviour, and [`Rule::Validation`] and [`Rule::Protocol`] span several responses.
//!
//! Terraform tolerates violations of R3, R4, R5 and R11 from providers that set `legacy_type_system`. The caller
//! decides whether to do the same.

mod apply;
mod plan;
mod results;

use crate::cty::Path;
use crate::diagnostics::Diagnostic;

pub use apply::{apply_result, final_plan};
pub use plan::plan_result;
pub use results::{
    data_result, deferral, ephemeral_result, identity_kept, identity_result, imported, known_after_apply, moved_state,
    object_conforms, read_result, upgraded_state, value_conforms, write_only_null,
};

/// A rule that a response can violate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Rule {
    /// R1: a returned object matches its schema's type.
    Conformance,
    /// R2: the plan is null exactly when the configuration is null.
    PlanExistence,
    /// R3: a planned attribute equals its configured or prior value, unless the provider computes it.
    PlanAttribute,
    /// R4: nested attributes are planned in the configured number and under the configured keys.
    PlanNestedAttribute,
    /// R5: nested blocks are planned in the configured number and under the configured keys, and never null or unknown.
    PlanBlock,
    /// R6: write-only attributes are null in every response.
    WriteOnly,
    /// R7: a path that requires replacement exists.
    RequiresReplacePath,
    /// R9: the apply-time plan is consistent with the original plan.
    FinalPlan,
    /// R10: the state after apply is fully known, and is null only after a delete.
    KnownAfterApply,
    /// R11: the state after apply matches the plan.
    AppliedAsPlanned,
    /// R13: the state from a read is fully known.
    ReadResult,
    /// R13: an import finds an object that can be read.
    Import,
    /// R14: upgraded state is known and of the current schema.
    Upgrade,
    /// R15: a data source result is non-null and fully known.
    DataSource,
    /// R15: an ephemeral resource result matches its configuration.
    Ephemeral,
    /// R16: an identity is of its schema's type, and known once the object exists.
    Identity,
    /// R17: a provider defers only if the client allows it.
    Deferral,
    /// R18: validation is deterministic. Terraform validates a configuration several times per run.
    Validation,
    /// R19: a response is well-formed. A function returns a deterministic result or an error. An action ends with one
    /// completion event. List results have identities and respect the limit. State chunks are contiguous and have the
    /// negotiated size.
    Protocol,
}

impl Rule {
    /// Returns the rule's code, such as `R3`.
    #[must_use]
    pub fn code(self) -> &'static str {
        match self {
            Self::Conformance => "R1",
            Self::PlanExistence => "R2",
            Self::PlanAttribute => "R3",
            Self::PlanNestedAttribute => "R4",
            Self::PlanBlock => "R5",
            Self::WriteOnly => "R6",
            Self::RequiresReplacePath => "R7",
            Self::FinalPlan => "R9",
            Self::KnownAfterApply => "R10",
            Self::AppliedAsPlanned => "R11",
            Self::ReadResult | Self::Import => "R13",
            Self::Upgrade => "R14",
            Self::DataSource | Self::Ephemeral => "R15",
            Self::Identity => "R16",
            Self::Deferral => "R17",
            Self::Validation => "R18",
            Self::Protocol => "R19",
        }
    }

    /// Returns the diagnostic summary for a violation.
    #[must_use]
    pub fn summary(self) -> &'static str {
        match self {
            Self::Conformance | Self::ReadResult | Self::Upgrade | Self::DataSource => {
                "Provider produced invalid object"
            }
            Self::PlanExistence
            | Self::PlanAttribute
            | Self::PlanNestedAttribute
            | Self::PlanBlock
            | Self::RequiresReplacePath => "Provider produced invalid plan",
            Self::WriteOnly => "Provider returned a value for a write-only attribute",
            Self::FinalPlan => "Provider produced inconsistent final plan",
            Self::KnownAfterApply => "Provider returned invalid result object after apply",
            Self::AppliedAsPlanned => "Provider produced inconsistent result after apply",
            Self::Import => "Provider produced invalid import result",
            Self::Ephemeral => "Provider produced invalid ephemeral resource instance",
            Self::Identity => "Provider produced invalid identity",
            Self::Deferral => "Provider returned an unexpected deferral",
            Self::Validation => "Provider produced inconsistent validation results",
            Self::Protocol => "Provider returned an invalid response",
        }
    }
}

/// A rule violation in a response.
#[derive(Clone, Debug, PartialEq)]
pub struct Violation {
    /// The violated rule.
    pub rule: Rule,
    /// The affected attribute. Empty for the whole resource.
    pub path: Path,
    /// The error message. Never includes a sensitive value.
    pub message: String,
}

impl Violation {
    /// Creates a violation of `rule` at `path`. The message must not contain a sensitive value.
    #[must_use]
    pub fn new(rule: Rule, path: Path, message: impl Into<String>) -> Self {
        Self { rule, path, message: message.into() }
    }

    /// Converts the violation to an error for the resource address `subject`.
    #[must_use]
    pub fn to_diagnostic(&self, subject: &str) -> Diagnostic {
        let detail =
            format!("{subject}: {self}.\n\nThis is a bug in the provider. Report it to the provider developers.");
        Diagnostic::error(self.rule.summary(), detail).at(self.path.clone())
    }
}

impl std::fmt::Display for Violation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.path.is_root() { f.write_str(&self.message) } else { write!(f, "{}: {}", self.path, self.message) }
    }
}

/// Collects violations while traversing a value.
#[derive(Default)]
struct ViolationCollector {
    path: Path,
    violations: Vec<Violation>,
}

impl ViolationCollector {
    fn add(&mut self, rule: Rule, message: impl Into<String>) {
        self.violations.push(Violation::new(rule, self.path.clone(), message));
    }

    fn with_step(&mut self, step: crate::cty::PathStep, check: impl FnOnce(&mut Self)) {
        self.path.push(step);
        check(self);
        self.path.pop();
    }

    fn with_attribute(&mut self, name: &std::sync::Arc<str>, check: impl FnOnce(&mut Self)) {
        self.with_step(crate::cty::PathStep::Attribute(std::sync::Arc::clone(name)), check);
    }
}
