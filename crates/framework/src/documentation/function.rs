//! Renders the signature and the arguments of a provider function.

use denobridge_core::schema::{FunctionParameter, FunctionSignature};

use super::types;

/// Renders the Signature and Arguments sections.
pub(super) fn render_sections(name: &str, signature: &FunctionSignature) -> String {
    let mut text = format!("## Signature\n\n```text\n{}\n```\n", render_signature(name, signature));
    if signature.parameters.is_empty() && signature.variadic.is_none() {
        return text;
    }

    text.push_str("\n## Arguments\n\n");
    for parameter in &signature.parameters {
        text.push_str(&render_argument(parameter, ""));
    }
    if let Some(variadic) = &signature.variadic {
        text.push_str(&render_argument(variadic, "Variadic, "));
    }
    text
}

fn render_signature(name: &str, signature: &FunctionSignature) -> String {
    let mut parameters = Vec::new();
    for parameter in &signature.parameters {
        parameters.push(format!("{} {}", parameter.name, types::signature_type_name(&parameter.ty)));
    }
    if let Some(variadic) = &signature.variadic {
        parameters.push(format!("{} {}...", variadic.name, types::signature_type_name(&variadic.ty)));
    }

    format!("{name}({}) {}", parameters.join(", "), types::signature_type_name(&signature.returns))
}

fn render_argument(parameter: &FunctionParameter, variadic: &str) -> String {
    let nullable = if parameter.allow_null { ", Nullable" } else { "" };
    let ty = types::attribute_type_name(&parameter.ty);
    let head = format!("1. `{}` ({variadic}{ty}{nullable})", parameter.name);
    format!("{}\n", super::schema::append_description(head, &parameter.description.text))
}
