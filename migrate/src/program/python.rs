//! Prints a program in Python.

use std::fmt::Write as _;

use denobridge_sdk_gen::python_name;

use super::formatting::{format_bracketed, format_multiline, is_multiline, number_literal, string_literal};
use super::{Accessor, ConfigType, Expression, Import, OutputReference, Program};

/// Without a virtual environment, Pulumi would install packages into the Python on PATH.
pub(super) const RUNTIME_CONFIG: &str = "\n  name: python\n  options:\n    toolchain: pip\n    virtualenv: venv";

const JSON_ENCODE_HELPER: &str = r#"

def jsonencode(value: object) -> pulumi.Output[str]:
    """Encodes a value as Terraform does."""
    escapes = {ord(character): f"\\u{ord(character):04x}" for character in "<>&\u2028\u2029"}
    encoded = pulumi.Output.json_dumps(value, ensure_ascii=False, separators=(",", ":"))
    return encoded.apply(lambda text: text.translate(escapes))

"#;

const BASE64_ENCODE_HELPER: &str = r"

def base64encode(value: pulumi.Input[str]) -> pulumi.Output[str]:
    return pulumi.Output.from_input(value).apply(lambda text: b64encode(text.encode()).decode())

";

pub(super) fn project_files(program: &Program) -> Vec<(&'static str, String)> {
    vec![
        ("__main__.py", render_program(program)),
        // Pulumi appends each SDK after it has generated it.
        ("requirements.txt", "pulumi>=3.0.0,<4.0.0\n".to_owned()),
        (".gitignore", "__pycache__/\nvenv/\n".to_owned()),
    ]
}

fn render_program(program: &Program) -> String {
    let mut body = String::new();
    if !program.inputs.is_empty() {
        body.push_str("\nconfig = pulumi.Config()\n");
    }
    for input in &program.inputs {
        let kind = match input.kind {
            ConfigType::String => "",
            ConfigType::Number => "_float",
            ConfigType::Bool => "_bool",
            ConfigType::Json => "_object",
        };
        let secret = if input.is_secret { "_secret" } else { "" };
        let _ = writeln!(body, "{} = config.require{secret}{kind}({})", input.identifier, string_literal(&input.key));
    }
    for (heading, declaration) in program.sections() {
        body.extend(heading.map(|heading| format!("\n# {heading}\n")));
        let mut arguments = vec![string_literal(&declaration.name)];
        arguments.extend(keyword_arguments(&declaration.properties));
        let options = keyword_arguments(&declaration.options());
        arguments.extend((!options.is_empty()).then(|| format_bracketed("opts=pulumi.ResourceOptions(", options, ")")));
        let (identifier, module) = (&declaration.identifier, &program.imports[declaration.package].identifier);
        let call = format!("{identifier} = {module}.{}(", declaration.class_path(python_name));
        let call = if arguments.len() > 1 {
            format_multiline(&call, &arguments, ")")
        } else {
            format_bracketed(&call, arguments, ")")
        };
        let _ = writeln!(body, "\n{call}");
    }
    if body.contains("jsonencode(") {
        body.insert_str(0, JSON_ENCODE_HELPER);
    }
    let mut imports = String::new();
    if body.contains("base64encode(") {
        body.insert_str(0, BASE64_ENCODE_HELPER);
        imports.push_str("from base64 import b64encode\n\n");
    }
    imports.extend(body.contains("pulumi.").then_some("import pulumi\n"));
    for Import { package, identifier } in program.used_imports() {
        let _ = writeln!(imports, "import pulumi_{} as {identifier}", package.replace('-', "_"));
    }
    imports + &body
}

fn keyword_arguments(properties: &[(String, Expression)]) -> Vec<String> {
    properties.iter().map(|(name, value)| format!("{}={}", python_name(name), render_expression(value))).collect()
}

fn render_expression(value: &Expression) -> String {
    let dictionary = |entries: &[(String, Expression)], rename: fn(&str) -> String| {
        format_bracketed(
            "{",
            entries
                .iter()
                .map(|(key, entry)| format!("{}: {}", string_literal(&rename(key)), render_expression(entry))),
            "}",
        )
    };
    match value {
        Expression::Null => "None".to_owned(),
        Expression::Bool(flag) => if *flag { "True" } else { "False" }.to_owned(),
        Expression::Number(value) => number_literal(*value),
        Expression::String(text) if is_multiline(text) => {
            format!(
                "({}\n)",
                text.split_inclusive('\n').map(|line| format!("\n    {}", string_literal(line))).collect::<String>()
            )
        }
        Expression::String(text) => string_literal(text),
        Expression::List(items) => format_bracketed("[", items.iter().map(render_expression), "]"),
        Expression::Object(entries) => dictionary(entries, python_name),
        Expression::Map(entries) => dictionary(entries, str::to_owned),
        Expression::Identifier(name) => name.clone(),
        Expression::Output(reference) => render_output(reference),
        Expression::Template(parts) => {
            format_bracketed("pulumi.Output.concat(", parts.iter().map(render_expression), ")")
        }
        Expression::Digits(reference) => format!("{}.apply(lambda value: str(int(value)))", render_output(reference)),
        Expression::Json(value) => format!("jsonencode({})", render_expression(value)),
        Expression::Base64(value) => format!("base64encode({})", render_expression(value)),
        Expression::Secret(value) => format!("pulumi.Output.secret({})", render_expression(value)),
    }
}

fn render_output(OutputReference { resource, path, .. }: &OutputReference) -> String {
    /// An `Output` forwards only the attributes that it does not have itself.
    const OUTPUT_MEMBERS: &str = "all apply concat format from_input future get is_known is_secret json_dumps json_loads \
                           recover resources secret unsecret";
    let step = |step: &Accessor| match step {
        Accessor::Property(name) => format!(".{}", python_name(name)),
        Accessor::Key(key) => format!("[{}]", string_literal(key)),
        Accessor::Index(index) => format!("[{index}]"),
    };
    let steps: Vec<_> = path.iter().map(step).collect();
    let Some((first, rest)) = steps.split_first() else { return resource.clone() };
    match rest.iter().any(|step| OUTPUT_MEMBERS.split(' ').any(|field| step[1..] == *field)) {
        true => format!("{resource}{first}.apply(lambda value: value{})", rest.concat()),
        false => format!("{resource}{}", steps.concat()),
    }
}
