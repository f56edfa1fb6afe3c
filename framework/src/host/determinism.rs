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

/// The parts of a diagnostic that must repeat. The detail may vary, for example with a timestamp.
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

    /// Compares a validation with the last one of the same configuration.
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
        let mut known = self.validations.lock();
        let same = known.iter().find(|earlier| {
            earlier.procedure == procedure && earlier.type_name == type_name && earlier.config == *config
        });
        match same {
            Some(earlier) if earlier.verdict == verdict => Vec::new(),
            Some(earlier) => {
                let message = format!(
                    "validating the same configuration twice returned different results: first {}, then {}",
                    format_diagnostics(&earlier.verdict),
                    format_diagnostics(&verdict)
                );
                vec![Violation::new(Rule::Validation, Path::root(), message)]
            }
            None => {
                push_bounded(
                    &mut known,
                    ValidationRecord { procedure, type_name: type_name.to_owned(), config: config.clone(), verdict },
                );
                Vec::new()
            }
        }
    }

    /// Compares a function's result with the last one for the same arguments.
    pub(super) fn check_call(&self, function: &str, arguments: &[Value], result: &Value) -> Vec<Violation> {
        let mut known = self.results.lock();
        let same = known.iter().find(|earlier| earlier.function == function && earlier.arguments == arguments);
        match same {
            Some(earlier) if earlier.result == *result => Vec::new(),
            Some(earlier) => {
                let message = format!(
                    "the function returned different results for the same arguments: first {:?}, then {result:?}",
                    earlier.result
                );
                vec![Violation::new(Rule::Protocol, Path::root(), message)]
            }
            None => {
                let (function, arguments) = (function.to_owned(), arguments.to_vec());
                push_bounded(&mut known, FunctionCallRecord { function, arguments, result: result.clone() });
                Vec::new()
            }
        }
    }
}

fn push_bounded<T>(known: &mut Vec<T>, new: T) {
    if known.len() == MAX_RESULTS {
        known.remove(0);
    }
    known.push(new);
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
