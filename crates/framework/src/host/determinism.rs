//! Records validation and function results to check that they are deterministic.

use denobridge_core::cty::{Path, Value};
use denobridge_core::diagnostics::{Diagnostics, Severity};
use denobridge_core::planning::rules::{Rule, Violation};
use parking_lot::Mutex;

/// The maximum number of results of each kind. The oldest is evicted first.
const MAX_RESULTS: usize = 256;

#[derive(Default)]
pub(super) struct ResultHistory {
    validations: Mutex<Vec<ValidationRecord>>,
    results: Mutex<Vec<FunctionCallRecord>>,
}

struct ValidationRecord {
    procedure: &'static str,
    type_name: String,
    config: Value,
    verdict: Vec<DiagnosticKey>,
}

/// The parts of a diagnostic that must be deterministic. The detail is excluded, since it may contain a timestamp.
type DiagnosticKey = (Severity, String, Path);

struct FunctionCallRecord {
    function: String,
    arguments: Vec<Value>,
    result: Value,
}

impl ResultHistory {
    /// Clears the validation results, which may depend on the provider configuration.
    pub(super) fn clear_validations(&self) {
        self.validations.lock().clear();
    }

    /// Returns a violation if an earlier validation of the same configuration produced different diagnostics.
    pub(super) fn check_validation(
        &self,
        procedure: &'static str,
        type_name: &str,
        config: &Value,
        diagnostics: &Diagnostics,
    ) -> Vec<Violation> {
        let verdict: Vec<DiagnosticKey> = diagnostics
            .iter()
            .map(|diagnostic| (diagnostic.severity, diagnostic.summary.clone(), diagnostic.attribute.clone()))
            .collect();

        let mut records = self.validations.lock();
        let earlier = records
            .iter()
            .find(|record| record.procedure == procedure && record.type_name == type_name && record.config == *config);
        let Some(earlier) = earlier else {
            // The first validation of a configuration sets the baseline for later ones.
            let record =
                ValidationRecord { procedure, type_name: type_name.to_owned(), config: config.clone(), verdict };
            push_bounded(&mut records, record);
            return Vec::new();
        };

        if earlier.verdict == verdict {
            return Vec::new();
        }

        let message = format!(
            "validating the same configuration twice returned different results: first {}, then {}",
            format_diagnostics(&earlier.verdict),
            format_diagnostics(&verdict)
        );
        vec![Violation::new(Rule::Validation, Path::root(), message)]
    }

    /// Returns a violation if an earlier call with the same arguments produced a different result.
    pub(super) fn check_call(&self, function: &str, arguments: &[Value], result: &Value) -> Vec<Violation> {
        let mut records = self.results.lock();
        let earlier = records.iter().find(|record| record.function == function && record.arguments == arguments);
        let Some(earlier) = earlier else {
            // The first call with these arguments sets the baseline for later ones.
            let record = FunctionCallRecord {
                function: function.to_owned(),
                arguments: arguments.to_vec(),
                result: result.clone(),
            };
            push_bounded(&mut records, record);
            return Vec::new();
        };

        if earlier.result == *result {
            return Vec::new();
        }

        let message = format!(
            "the function returned different results for the same arguments: first {:?}, then {result:?}",
            earlier.result
        );
        vec![Violation::new(Rule::Protocol, Path::root(), message)]
    }
}

fn push_bounded<T>(records: &mut Vec<T>, record: T) {
    if records.len() == MAX_RESULTS {
        records.remove(0);
    }
    records.push(record);
}

fn format_diagnostics(verdict: &[DiagnosticKey]) -> String {
    if verdict.is_empty() {
        return "no diagnostics".to_owned();
    }

    let messages: Vec<String> = verdict
        .iter()
        .map(|(_, summary, path)| if path.is_root() { summary.clone() } else { format!("{summary} (at {path})") })
        .collect();
    messages.join("; ")
}
