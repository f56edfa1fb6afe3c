//! Prints a program in Python.

use std::fmt::Write as _;

use denobridge_sdk_gen::python_name;

use super::formatting::{
    comment_lines, format_bracketed, format_multiline, is_multiline, json_literals, number_literal, string_literal,
    uses,
};
use super::{
    Accessor, ConfigInput, ConfigType, Declaration, Expression, FileFunction, Import, OutputReference, Program,
};

/// The `runtime` of a new project. Without a virtual environment, Pulumi would install into the Python on `PATH`.
pub(super) const RUNTIME_CONFIG: &str = "\n  name: python\n  options:\n    toolchain: pip\n    virtualenv: venv";

const STANDARD_IMPORTS: [(&str, &str); 3] = [
    ("hashlib.", "import hashlib\n"),
    ("pathlib.", "import pathlib\n"),
    ("b64encode(", "from base64 import b64encode\n"),
];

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

/// The suggested command always encrypts the copy, since the user may have encrypted the key after the migration.
const GUARD_HELPER: &str = r#"

def ensure_unchanged(key: str, frozen_key: str, places: list[str]) -> None:
    """Stops if a key differs from the value that frozen values were computed from."""
    if config.get(frozen_key) is not None and config.get(key) == config.get(frozen_key):
        return

    stack = pulumi.get_stack()
    lines = [
        f"`{key}` must have the same value as `{frozen_key}`, because these frozen values do not follow it:",
        *(f"  {place}" for place in places),
        "Update them in the program or its configuration. Then accept the new value:",
        f"  pulumi config get -s {stack} {key} | pulumi config set -s {stack} --secret {frozen_key}",
    ]
    raise pulumi.RunError("\n".join(lines))

"#;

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
        let _ = writeln!(body, "{}{}", comment_lines(&input.comments, "#"), render_input(input));
    }

    if !program.guards.is_empty() {
        let _ = writeln!(body, "{GUARD_HELPER}");
    }
    for guard in &program.guards {
        let arguments = guard.arguments().map(|argument| render_expression(&argument));
        let _ = writeln!(body, "{}", format_bracketed("ensure_unchanged(", arguments, ")"));
    }

    for (heading, declaration) in program.sections() {
        if let Some(heading) = heading {
            let _ = writeln!(body, "\n# {heading}");
        }
        let module = &program.imports[declaration.package].identifier;
        let statement = render_declaration(declaration, module);
        let _ = writeln!(body, "\n{}{statement}", comment_lines(&declaration.comments, "#"));
    }

    for output in &program.outputs {
        let arguments = [string_literal(&output.name), render_expression(&output.value)];
        let statement = format_bracketed("pulumi.export(", arguments, ")");
        let _ = writeln!(body, "\n{}{statement}", comment_lines(&output.comments, "#"));
    }

    // Add only the helpers and imports that the body uses. Helpers come first, since they need imports too.
    for (call, helper) in [("jsonencode(", JSON_ENCODE_HELPER), ("base64encode(", BASE64_ENCODE_HELPER)] {
        if uses(&body, "#", call) {
            body.insert_str(0, helper);
        }
    }

    let mut imports = String::new();
    for (name, statement) in STANDARD_IMPORTS {
        if uses(&body, "#", name) {
            imports.push_str(statement);
        }
    }
    if !imports.is_empty() {
        imports.push('\n');
    }

    if body.contains("pulumi.") {
        imports.push_str("import pulumi\n");
    }
    for Import { package, identifier } in program.used_imports() {
        let _ = writeln!(imports, "import pulumi_{} as {identifier}", package.replace('-', "_"));
    }

    imports + &body
}

fn render_input(input: &ConfigInput) -> String {
    let kind = match input.kind {
        ConfigType::String => "",
        ConfigType::Integer => "_int",
        ConfigType::Number => "_float",
        ConfigType::Bool => "_bool",
        ConfigType::Json => "_object",
    };
    let secret = if input.is_secret { "_secret" } else { "" };
    let method = if input.default.is_some() { "get" } else { "require" };

    let mut arguments = vec![string_literal(&input.key)];
    arguments.extend(input.default.as_ref().map(render_expression));
    format_bracketed(&format!("{} = config.{method}{secret}{kind}(", input.identifier), arguments, ")")
}

fn render_declaration(declaration: &Declaration, module: &str) -> String {
    let (suffix, options_class) =
        if declaration.is_call { ("_output", "InvokeOutputOptions") } else { ("", "ResourceOptions") };

    let mut arguments = Vec::new();
    if !declaration.is_call {
        arguments.push(string_literal(&declaration.name));
    }
    arguments.extend(keyword_arguments(&declaration.properties));

    let options = keyword_arguments(&declaration.options());
    if !options.is_empty() {
        arguments.push(format_bracketed(&format!("opts=pulumi.{options_class}("), options, ")"));
    }

    let call = format!("{} = {module}.{}{suffix}(", declaration.identifier, declaration.class_path(python_name));
    if arguments.len() > 1 { format_multiline(&call, &arguments, ")") } else { format_bracketed(&call, arguments, ")") }
}

/// Renders a file function. The file is read as bytes, since text mode would convert its line endings.
fn render_file(function: FileFunction, path: &str) -> String {
    let bytes = format!("pathlib.Path({}).read_bytes()", string_literal(path));
    match function {
        FileFunction::Text => format!("{bytes}.decode()"),
        FileFunction::Chomped => format!(r#"{bytes}.decode().rstrip("\r\n")"#),
        FileFunction::Trimmed => format!("{bytes}.decode().strip()"),
        FileFunction::Base64 => format!("b64encode({bytes}).decode()"),
        FileFunction::Base64Sha256 => format!("b64encode(hashlib.sha256({bytes}).digest()).decode()"),
        FileFunction::Sha256 => format!("hashlib.sha256({bytes}).hexdigest()"),
        FileFunction::Md5 => format!("hashlib.md5({bytes}).hexdigest()"),
    }
}

fn keyword_arguments(properties: &[(String, Expression)]) -> Vec<String> {
    properties.iter().map(|(name, value)| format!("{}={}", python_name(name), render_expression(value))).collect()
}

fn render_expression(value: &Expression) -> String {
    let dictionary = |entries: &[(String, Expression)], rename: fn(&str) -> String| {
        let items = entries
            .iter()
            .map(|(key, entry)| format!("{}: {}", string_literal(&rename(key)), render_expression(entry)));
        format_bracketed("{", items, "}")
    };

    match value {
        Expression::Null => "None".to_owned(),
        Expression::Bool(true) => "True".to_owned(),
        Expression::Bool(false) => "False".to_owned(),
        Expression::Number(value) => number_literal(*value),
        Expression::String(text) if is_multiline(text) => {
            // Python concatenates adjacent literals, so write one literal per line.
            let lines: String =
                text.split_inclusive('\n').map(|line| format!("\n    {}", string_literal(line))).collect();
            format!("({lines}\n)")
        }
        Expression::String(text) => match json_literals(text) {
            Some(literals) => format!("(\n    {}\n)", literals.join("\n    ")),
            None => string_literal(text),
        },
        Expression::List(items) => format_bracketed("[", items.iter().map(render_expression), "]"),
        // Property names follow the SDK's Python naming, while map keys are data and stay unchanged.
        Expression::Object(entries) => dictionary(entries, python_name),
        Expression::Map(entries) => dictionary(entries, str::to_owned),
        Expression::Identifier(name) => name.clone(),
        // A function's result is itself an `Output`, while a resource takes one property access to reach an `Output`.
        Expression::Result(OutputReference { resource: name, path, .. }) => render_path(name, path, 0),
        Expression::Output(OutputReference { resource, path, .. }) => render_path(resource, path, 1),
        Expression::Field(OutputReference { resource, path, .. }) => render_path(resource, path, path.len()),
        Expression::File(function, path) => render_file(*function, path),
        Expression::Template(parts) => {
            format_bracketed("pulumi.Output.concat(", parts.iter().map(render_expression), ")")
        }
        Expression::Digits(number) => {
            // An integer can arrive as a float, which `str` would render with a trailing `.0`.
            format!("pulumi.Output.from_input({}).apply(lambda value: f\"{{value:.15g}}\")", render_expression(number))
        }
        Expression::Json(value) => format!("jsonencode({})", render_expression(value)),
        Expression::Base64(value) => format!("base64encode({})", render_expression(value)),
        Expression::Secret(value) => format!("pulumi.Output.secret({})", render_expression(value)),
    }
}

/// Renders an access to `path` on `resource`, using `apply` if a member of `Output` would shadow a property.
fn render_path(resource: &str, path: &[Accessor], steps_to_output: usize) -> String {
    /// The members of Python's `Output` class. An `Output` forwards all other attribute names to its value.
    const OUTPUT_MEMBERS: &str = "all apply concat format from_input future get is_known is_secret json_dumps json_loads \
                           recover resources secret unsecret";

    let steps: Vec<_> = path
        .iter()
        .map(|step| match step {
            Accessor::Property(name) => format!(".{}", python_name(name)),
            Accessor::Key(key) => format!("[{}]", string_literal(key)),
            Accessor::Index(index) => format!("[{index}]"),
        })
        .collect();

    let (output, rest) = steps.split_at(steps_to_output.min(steps.len()));
    let needs_apply = rest
        .iter()
        .filter_map(|step| step.strip_prefix('.'))
        .any(|property| OUTPUT_MEMBERS.split(' ').any(|member| member == property));
    if needs_apply {
        format!("{resource}{}.apply(lambda value: value{})", output.concat(), rest.concat())
    } else {
        format!("{resource}{}", steps.concat())
    }
}
