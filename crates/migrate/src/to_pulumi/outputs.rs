//! Selects the outputs of the root module that become stack outputs.

use denobridge_hosts::pulumi_state::{Deployment, STACK_TYPE};
use denobridge_pulumi::property_value::{PropertyValue, json};
use serde_json::Value as Json;

use super::source::SourceWorkspace;
use crate::address::ModulePath;
use crate::report::MigrationReport;
use crate::terraform::evaluation::{Exposure, Form, Term};
use crate::terraform::syntax::expression_source;

pub(super) struct RootOutput {
    pub name: String,
    pub description: Option<String>,
    pub term: Term,
    /// The stored value, which is secret if the output is sensitive.
    pub value: PropertyValue,
    /// Whether Terraform computes the stored value from the current variables.
    pub is_confirmed: bool,
}

/// Returns the stored outputs that the stack does not have yet.
pub(super) fn read_outputs(
    source: &SourceWorkspace<'_>,
    existing: Option<&Deployment>,
    report: &mut MigrationReport,
) -> Vec<RootOutput> {
    let root = existing.into_iter().flat_map(|stack| &stack.resources).find(|entry| entry.token == STACK_TYPE);

    let mut outputs = Vec::new();
    for (name, stored) in &source.state.outputs {
        if root.is_some_and(|root| root.outputs.contains_key(name)) {
            continue;
        }
        let Ok(value) = json::decode_value(without_null_entries(&stored["value"])) else {
            report.add_dropped("outputs whose value Pulumi cannot store", name);
            continue;
        };

        let block = source.configuration.block(&ModulePath::default(), &format!("output.{name}"));
        let is_sensitive = stored["sensitive"] == true || block.is_some_and(|block| block.is_sensitive());
        outputs.push(RootOutput {
            name: name.clone(),
            description: source.evaluation.output_descriptions.get(name).cloned(),
            term: source.evaluation.outputs.get(name).cloned().unwrap_or_else(Term::unknown),
            value: if is_sensitive { value.into_secret() } else { value },
            is_confirmed: false,
        });
    }

    // Terraform stores neither a null output nor one that has not been applied.
    for name in source.evaluation.outputs.keys().filter(|name| !source.state.outputs.contains_key(*name)) {
        report.add_dropped("outputs without a stored value", name);
    }
    outputs
}

/// Lets Terraform evaluate the outputs that are computed from defaults or files, in case the last apply had others.
pub(super) async fn confirm_outputs(outputs: &mut [RootOutput], source: &SourceWorkspace<'_>) {
    let mut candidates = Vec::new();
    let mut expressions = Vec::new();
    for output in outputs.iter_mut().filter(|output| needs_confirmation(&output.term)) {
        let block = source.configuration.block(&ModulePath::default(), &format!("output.{}", output.name));
        let expression = block.and_then(|block| block.argument("value")).map(expression_source);

        // The console reads one expression per line.
        if let Some(expression) = expression.filter(|expression| !expression.contains('\n')) {
            candidates.push(output);
            expressions.push(expression);
        }
    }
    if candidates.is_empty() || source.has_remote_variables() {
        return;
    }

    // If the console fails, the outputs stay unconfirmed and their values are encrypted.
    let expressions: Vec<_> = expressions.iter().map(String::as_str).collect();
    let Ok(values) = source.workspace.evaluate(&expressions).await else { return };
    for (output, evaluated) in candidates.into_iter().zip(values) {
        let stored = &source.state.outputs[&output.name]["value"];
        output.is_confirmed = evaluated.is_some_and(|evaluated| evaluated.value == *stored);
    }
}

/// Returns `true` if a part of `term` is only readable once Terraform confirms its stored value.
pub(super) fn needs_confirmation(term: &Term) -> bool {
    match term.form {
        Form::Computed(None) => term.frozen.may_be_outdated() && term.frozen.exposure != Exposure::Private,
        _ => term.children().into_iter().any(|child| needs_confirmation(&child.clone().inside(term))),
    }
}

/// Removes the null entries of maps, which a program omits.
fn without_null_entries(value: &Json) -> Json {
    match value {
        Json::Array(items) => items.iter().map(without_null_entries).collect(),
        Json::Object(entries) => {
            let present = entries.iter().filter(|(_, entry)| !entry.is_null());
            present.map(|(key, entry)| (key, without_null_entries(entry))).collect()
        }
        scalar => scalar.clone(),
    }
}
