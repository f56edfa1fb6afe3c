//! Prints a program in Pulumi YAML. A YAML library cannot write the comments that mark sections.

use std::fmt::Write as _;

use serde_json::Value as Json;

use super::formatting::{comment_lines, escape_string, is_identifier, is_multiline, needs_escape, number_literal};
use super::{Accessor, ConfigInput, ConfigType, Declaration, Expression, OutputReference, Program};

/// The longest key that YAML allows before a colon.
const MAX_KEY_LENGTH: usize = 1000;

pub(super) fn render_program(program: &Program) -> String {
    let mut text = String::new();

    // Declare each scalar input under an identifier that differs from its key. Otherwise, the YAML runtime would parse
    // strings that look like numbers or JSON.
    let mut declared = Vec::new();
    let mut aliases = Vec::new();
    for input in &program.inputs {
        let comments = comment_lines(&input.comments, "#");
        match config_declaration(input) {
            Some(declaration) => declared.push(comments + &render_entry(&input.identifier, &declaration)),
            None => {
                aliases.push(comments + &render_entry(&input.identifier, &Expression::Identifier(input.key.clone())));
            }
        }
    }
    if !declared.is_empty() {
        let _ = writeln!(text, "config:\n  {}\n", indent_continuation(&declared.join("\n")));
    }

    // Undeclared inputs and function calls go in the `variables` section.
    let calls = program.declarations.iter().filter(|declaration| declaration.is_call).map(render_declaration);
    let variables: Vec<_> = aliases.into_iter().chain(calls).collect();
    if !variables.is_empty() {
        let _ = writeln!(text, "variables:\n  {}\n", indent_continuation(&variables.join("\n\n")));
    }

    text.push_str("resources:");
    for (heading, declaration) in program.sections() {
        if let Some(heading) = heading {
            let _ = writeln!(text, "\n  # {heading}");
        }
        if !declaration.is_call {
            let _ = writeln!(text, "\n  {}", indent_continuation(&render_declaration(declaration)));
        }
    }

    if !program.outputs.is_empty() {
        text.push_str("\noutputs:\n");
    }
    for output in &program.outputs {
        let entry = comment_lines(&output.comments, "#") + &render_entry(&output.name, &output.value);
        let _ = writeln!(text, "  {}", indent_continuation(&entry));
    }
    text
}

fn render_declaration(declaration: &Declaration) -> String {
    let (token_key, inputs_key) = if declaration.is_call { ("function", "arguments") } else { ("type", "properties") };

    let mut fields = vec![(token_key, Expression::String(declaration.token.clone()))];
    if !declaration.is_call && declaration.name != declaration.identifier {
        fields.push(("name", Expression::String(declaration.name.clone())));
    }

    let mut inputs = declaration.properties.clone();
    let mut options = declaration.options();
    if declaration.is_call && !declaration.depends_on.is_empty() {
        delay_arguments(&mut inputs, &declaration.depends_on);
        options.retain(|(name, _)| name != "dependsOn");
    }

    if !inputs.is_empty() {
        fields.push((inputs_key, Expression::Map(inputs)));
    }
    if !options.is_empty() {
        fields.push(("options", Expression::Map(options)));
    }

    if declaration.is_call {
        fields = vec![("fn::invoke", map_expression(fields))];
    }

    comment_lines(&declaration.comments, "#") + &render_entry(&declaration.identifier, &map_expression(fields))
}

/// Makes one argument depend on the IDs of `resources`, since the runtime does not wait for a call's `dependsOn`.
fn delay_arguments(arguments: &mut Vec<(String, Expression)>, resources: &[String]) {
    // The provider never sees a null argument.
    if arguments.is_empty() {
        arguments.push(("waitFor".to_owned(), Expression::Null));
    }
    let (_, value) = &mut arguments[0];

    let mut choices = vec![value.clone()];
    choices.extend(resources.iter().map(|resource| Expression::Identifier(format!("{resource}.id"))));

    let selection = Expression::List(vec![Expression::Number(0.0), Expression::List(choices)]);
    *value = map_expression(vec![("fn::select", selection)]);
}

/// Returns the `config` declaration of an input. Declarations cannot describe every list and object, so those are only
/// declared for the sake of a default. The runtime parses them correctly when they are undeclared.
fn config_declaration(input: &ConfigInput) -> Option<Expression> {
    let kind = match input.kind {
        ConfigType::String => "string",
        ConfigType::Integer | ConfigType::Number => "number",
        ConfigType::Bool => "boolean",
        ConfigType::Json if matches!(input.default.as_ref()?, Expression::List(_)) => "List<String>",
        ConfigType::Json => "object",
    };

    let mut fields = vec![("name", Expression::String(input.key.clone())), ("type", Expression::String(kind.into()))];
    if input.is_secret {
        fields.push(("secret", Expression::Bool(true)));
    }
    if let Some(default) = &input.default {
        fields.push(("default", default.clone()));
    }
    Some(map_expression(fields))
}

/// Returns `true` if a declaration can have this collection as its default, and also accept the `current` value. The
/// runtime rejects an empty list and a list of objects.
pub(super) fn can_declare(default: &Json, current: &Json) -> bool {
    match (default, current) {
        (Json::Array(default), Json::Array(current)) => {
            !default.is_empty() && default.iter().chain(current).all(Json::is_string)
        }
        (Json::Object(entries), Json::Object(_)) => {
            let is_function = |key: &str| key.to_lowercase().starts_with("fn::");
            entries.iter().all(|(key, entry)| !is_function(key) && entry.is_string())
        }
        _ => false,
    }
}

fn map_expression(fields: Vec<(&str, Expression)>) -> Expression {
    Expression::Map(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}

/// Indents each line but the first.
fn indent_continuation(text: &str) -> String {
    let mut indented = String::new();
    for line in text.split_inclusive('\n') {
        if !indented.is_empty() && line != "\n" {
            indented.push_str("  ");
        }
        indented.push_str(line);
    }
    indented
}

fn render_entry(key: &str, value: &Expression) -> String {
    let key = render_scalar(&escape_literal(key));
    // A very long key requires YAML's explicit `? KEY` syntax.
    let key = if key.len() > MAX_KEY_LENGTH { format!("? {key}\n") } else { key };

    match render_node(value) {
        Node::Scalar(text) => format!("{key}: {text}"),
        Node::Collection(text) => format!("{key}:\n  {}", indent_continuation(&text)),
    }
}

enum Node {
    /// A value that starts on the same line as its key. The lines of a block scalar are already indented.
    Scalar(String),
    Collection(String),
}

fn render_node(value: &Expression) -> Node {
    let call = |function: &str, argument: &Expression| Node::Collection(render_entry(function, argument));

    match value {
        Expression::Null => Node::Scalar("null".to_owned()),
        Expression::Bool(flag) => Node::Scalar(flag.to_string()),
        Expression::Number(value) => Node::Scalar(number_literal(*value)),
        // YAML's block style cannot express an empty collection.
        Expression::List(items) if items.is_empty() => Node::Scalar("[]".to_owned()),
        Expression::Object(entries) | Expression::Map(entries) if entries.is_empty() => Node::Scalar("{}".to_owned()),
        Expression::List(items) => {
            let lines: Vec<_> = items
                .iter()
                .map(|item| match render_node(item) {
                    Node::Scalar(text) => format!("- {text}"),
                    Node::Collection(text) => format!("- {}", indent_continuation(&text)),
                })
                .collect();
            Node::Collection(lines.join("\n"))
        }
        Expression::Object(entries) | Expression::Map(entries) => {
            let lines: Vec<_> = entries.iter().map(|(key, value)| render_entry(key, value)).collect();
            Node::Collection(lines.join("\n"))
        }
        Expression::File(function, path) => {
            call(&format!("fn::{}", function.pulumi_name()), &Expression::String(path.clone()))
        }
        // `${...}` accepts only references, so join any other parts with an empty separator.
        Expression::Template(parts) if !parts.iter().all(can_interpolate) => {
            let arguments = vec![Expression::String(String::new()), Expression::List(parts.clone())];
            call("fn::join", &Expression::List(arguments))
        }
        Expression::Digits(value) | Expression::Json(value) => call("fn::toJSON", value),
        Expression::Base64(value) => call("fn::toBase64", value),
        Expression::Secret(value) => call("fn::secret", value),
        // Only strings, references and templates of those remain.
        text => {
            let text = render_interpolation(text);
            let lines = block_scalar(&text).or_else(|| quoted_lines(&text));
            Node::Scalar(lines.unwrap_or_else(|| render_scalar(&text)))
        }
    }
}

/// Escapes `$` where needed, since the runtime reads `$$` as `$`, and `${` as the start of a reference.
fn escape_literal(text: &str) -> String {
    let is_ambiguous = text.contains("$$") || text.contains("${");
    if is_ambiguous { text.replace('$', "$$") } else { text.to_owned() }
}

fn can_interpolate(value: &Expression) -> bool {
    use Expression::{Field, Identifier, Output, Result, String};
    matches!(value, String(_) | Identifier(_) | Output(_) | Result(_) | Field(_))
}

fn render_interpolation(value: &Expression) -> String {
    match value {
        Expression::String(text) => escape_literal(text),
        Expression::Identifier(name) => format!("${{{name}}}"),
        Expression::Output(OutputReference { resource, path, .. })
        | Expression::Field(OutputReference { resource, path, .. })
        | Expression::Result(OutputReference { resource, path, .. }) => {
            let steps: String = path
                .iter()
                .map(|step| match step {
                    Accessor::Property(name) => format!(".{name}"),
                    Accessor::Key(key) if matches!(value, Expression::Field(_)) && is_identifier(key) => {
                        format!(".{key}")
                    }
                    Accessor::Key(key) => format!("[\"{}\"]", key.replace('"', "\\\"")),
                    Accessor::Index(index) => format!("[{index}]"),
                })
                .collect();
            format!("${{{resource}{steps}}}")
        }
        Expression::Template(parts) => parts
            .iter()
            .map(|part| match part {
                // Escape every `$`, since a trailing one would combine with the `${` of the next part.
                Expression::String(text) => text.replace('$', "$$"),
                other => render_interpolation(other),
            })
            .collect(),
        // `render_node` handles all other expressions itself.
        _ => String::new(),
    }
}

/// Renders `text` as a literal block if it has several lines and no whitespace that an editor or parser could change.
fn block_scalar(text: &str) -> Option<String> {
    let (content, header) = match text.strip_suffix('\n') {
        Some(content) => (content, "|"),
        None => (text, "|-"),
    };

    if !content.contains('\n') || content.trim() != content {
        return None;
    }
    if content.split('\n').any(|line| line.contains(|c| c != '\t' && needs_escape(c)) || line.ends_with([' ', '\t'])) {
        return None;
    }

    Some(indent_continuation(&format!("{header}\n{content}")))
}

/// Renders a quoted scalar that continues after each line of `text`, if there are several.
fn quoted_lines(text: &str) -> Option<String> {
    if !is_multiline(text) {
        return None;
    }

    let mut scalar = String::from('"');
    for line in text.split_inclusive('\n') {
        // YAML ignores an escaped line break, and the spaces after it up to an escaped one.
        scalar.push_str("\\\n  ");
        if line.starts_with(' ') {
            scalar.push('\\');
        }
        scalar.push_str(&escape_string(line, '"'));
    }
    Some(scalar + "\"")
}

/// Renders a single-line scalar, which is quoted unless every version of YAML reads it as a string.
pub(super) fn render_scalar(text: &str) -> String {
    const KEYWORDS: [&str; 9] = ["false", "n", "no", "null", "off", "on", "true", "y", "yes"];

    let is_plain = text.starts_with(|first: char| first.is_ascii_alphabetic() || "$/".contains(first))
        && text.chars().all(|c| c.is_ascii_alphanumeric() || " -_./:@$*=+{}[]()".contains(c))
        && !text.ends_with([' ', ':'])
        && !text.contains(": ")
        && !KEYWORDS.contains(&text.to_lowercase().as_str());

    if is_plain {
        text.to_owned()
    } else if text.contains(['"', '\\']) && !text.contains(needs_escape) {
        format!("'{}'", text.replace('\'', "''"))
    } else {
        format!("\"{}\"", escape_string(text, '"'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_round_trip() {
        let long = "k".repeat(2000);
        let pieces = [
            "", "a", "a\n", "\t", " ", "\n", "\r", "'", "\"", "\\", ": ", " #", "- ", "1", "no", "\u{2028}",
            "\u{feff}", &long,
        ];
        for text in pieces.iter().flat_map(|a| pieces.iter().flat_map(move |b| pieces.map(|c| format!("{a}{b}{c}")))) {
            let string = || Expression::String(text.clone());
            let value = Expression::List(vec![Expression::Map(vec![(text.clone(), string())]), string()]);
            let parsed: serde_json::Value = yaml_serde::from_str(&(render_entry("a", &value) + "\n")).unwrap();
            assert_eq!(parsed, serde_json::json!({"a": [{&text: text}, text]}));
        }
    }
}
