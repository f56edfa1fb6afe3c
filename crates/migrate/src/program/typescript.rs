//! Prints a program in TypeScript.

use std::fmt::Write as _;

use serde_json::json;

use super::formatting::{
    comment_lines, escape_string, format_bracketed, format_multiline, is_identifier, is_multiline, json_literals,
    number_literal, string_literal, uses,
};
use super::{
    Accessor, ConfigInput, ConfigType, Declaration, Expression, FileFunction, Import, OutputReference, Program,
};

const STANDARD_IMPORTS: [(&str, &str); 3] = [
    ("crypto.createHash(", "import * as crypto from \"crypto\";\n"),
    ("fs.readFileSync(", "import * as fs from \"fs\";\n"),
    ("pulumi.", "import * as pulumi from \"@pulumi/pulumi\";\n"),
];

const JSON_ENCODE_HELPER: &str = r#"
/** Encodes a value as Terraform does. */
function jsonencode(value: unknown): pulumi.Output<string> {
    const escape = (character: string) => "\\u" + character.charCodeAt(0).toString(16).padStart(4, "0");
    return pulumi.jsonStringify(value).apply((text) => text.replace(/[<>&\u2028\u2029]/g, escape));
}
"#;

const BASE64_ENCODE_HELPER: &str = r#"
function base64encode(value: pulumi.Input<string>): pulumi.Output<string> {
    return pulumi.output(value).apply((text) => Buffer.from(text).toString("base64"));
}
"#;

/// The suggested command always encrypts the copy, since the user may have encrypted the key after the migration.
const GUARD_HELPER: &str = r#"
/** Stops if a key differs from the value that frozen values were computed from. */
function ensureUnchanged(key: string, frozenKey: string, places: string[]): void {
    if (config.get(frozenKey) !== undefined && config.get(key) === config.get(frozenKey)) {
        return;
    }

    const stack = pulumi.getStack();
    const lines = [
        `\`${key}\` must have the same value as \`${frozenKey}\`, because these frozen values do not follow it:`,
        ...places.map((place) => `  ${place}`),
        "Update them in the program or its configuration. Then accept the new value:",
        `  pulumi config get -s ${stack} ${key} | pulumi config set -s ${stack} --secret ${frozenKey}`,
    ];
    throw new pulumi.RunError(lines.join("\n"));
}
"#;

pub(super) fn project_files(project: &str, program: &Program) -> Vec<(&'static str, String)> {
    let manifest = json!({
        "name": project.to_lowercase(),
        "private": true,
        "main": "index.ts",
        "dependencies": {"@pulumi/pulumi": "^3.0.0"},
        "devDependencies": {"@types/node": "^20.0.0", "typescript": "^5.0.0"},
    });
    let options = json!({
        "strict": true,
        "target": "es2020",
        "module": "commonjs",
        "moduleResolution": "node",
        "outDir": "bin",
        "skipLibCheck": true,
        "sourceMap": true,
    });

    vec![
        ("index.ts", render_program(program)),
        ("package.json", format!("{manifest:#}\n")),
        ("tsconfig.json", format!("{:#}\n", json!({"compilerOptions": options, "files": ["index.ts"]}))),
        (".gitignore", "/bin/\n/node_modules/\n".to_owned()),
    ]
}

fn render_program(program: &Program) -> String {
    let mut body = String::new();
    if !program.inputs.is_empty() {
        body.push_str("\nconst config = new pulumi.Config();\n");
    }
    for input in &program.inputs {
        let _ = writeln!(body, "{}{}", comment_lines(&input.comments, "//"), render_input(input));
    }

    if !program.guards.is_empty() {
        let _ = writeln!(body, "{GUARD_HELPER}");
    }
    for guard in &program.guards {
        let arguments = guard.arguments().map(|argument| render_expression(&argument));
        let _ = writeln!(body, "{};", format_bracketed("ensureUnchanged(", arguments, ")"));
    }

    for (heading, declaration) in program.sections() {
        if let Some(heading) = heading {
            let _ = writeln!(body, "\n// {heading}");
        }
        let module = &program.imports[declaration.package].identifier;
        let statement = render_declaration(declaration, module);
        let _ = writeln!(body, "\n{}{statement}", comment_lines(&declaration.comments, "//"));
    }

    for output in &program.outputs {
        // Other stacks read an output by its name, which need not be an available identifier.
        let target = if output.identifier == output.name {
            format!("export const {}", output.name)
        } else {
            format!("exports[{}]", string_literal(&output.name))
        };
        let value = render_expression(&output.value);
        let _ = writeln!(body, "\n{}{target} = {value};", comment_lines(&output.comments, "//"));
    }

    // Add only the helpers and imports that the body uses. Helpers come first, since they need imports too.
    for (call, helper) in [("jsonencode(", JSON_ENCODE_HELPER), ("base64encode(", BASE64_ENCODE_HELPER)] {
        if uses(&body, "//", call) {
            body.insert_str(0, helper);
        }
    }

    let mut imports = String::new();
    for (name, statement) in STANDARD_IMPORTS {
        if uses(&body, "//", name) {
            imports.push_str(statement);
        }
    }
    for Import { package, identifier } in program.used_imports() {
        let _ = writeln!(imports, "import * as {identifier} from \"@pulumi/{package}\";");
    }

    imports + &body
}

fn render_input(input: &ConfigInput) -> String {
    let kind = match input.kind {
        ConfigType::String => "",
        ConfigType::Integer | ConfigType::Number => "Number",
        ConfigType::Bool => "Boolean",
        ConfigType::Json => "Object<any>",
    };
    let secret = if input.is_secret { "Secret" } else { "" };
    let key = string_literal(&input.key);

    let value = match input.default.as_ref().map(render_expression) {
        None => format!("config.require{secret}{kind}({key})"),
        Some(default) if input.is_secret => format!("config.getSecret{kind}({key}) ?? pulumi.secret<any>({default})"),
        Some(default) => format!("config.get{kind}({key}) ?? {default}"),
    };
    format!("const {} = {value};", input.identifier)
}

fn render_declaration(declaration: &Declaration, module: &str) -> String {
    let mut arguments = Vec::new();
    if !declaration.is_call {
        arguments.push(string_literal(&declaration.name));
    }

    match declaration.properties.as_slice() {
        [] if declaration.has_no_parameters => {}
        [] => arguments.push("{}".to_owned()),
        properties => arguments.push(format_multiline("{", &render_entries(properties), "}")),
    }

    let options = declaration.options();
    if !options.is_empty() {
        arguments.push(render_object(&options));
    }

    let path = declaration.class_path(str::to_owned);
    let callee = if declaration.is_call { format!("{module}.{path}Output") } else { format!("new {module}.{path}") };
    format!("const {} = {callee}({});", declaration.identifier, arguments.join(", "))
}

fn render_file(function: FileFunction, path: &str) -> String {
    let bytes = format!("fs.readFileSync({})", string_literal(path));
    let hash =
        |algorithm, encoding| format!("crypto.createHash(\"{algorithm}\").update({bytes}).digest(\"{encoding}\")");

    match function {
        FileFunction::Text => format!("{bytes}.toString()"),
        FileFunction::Chomped => format!(r#"{bytes}.toString().replace(/[\r\n]+$/, "")"#),
        FileFunction::Trimmed => format!("{bytes}.toString().trim()"),
        FileFunction::Base64 => format!("{bytes}.toString(\"base64\")"),
        FileFunction::Base64Sha256 => hash("sha256", "base64"),
        FileFunction::Sha256 => hash("sha256", "hex"),
        FileFunction::Md5 => hash("md5", "hex"),
    }
}

fn render_entries(entries: &[(String, Expression)]) -> Vec<String> {
    entries
        .iter()
        .map(|(key, value)| match key.as_str() {
            // Use a computed key, since a literal `__proto__` key would set the prototype.
            "__proto__" => format!("[{}]: {}", string_literal(key), render_expression(value)),
            _ if is_identifier(key) => format!("{key}: {}", render_expression(value)),
            _ => format!("{}: {}", string_literal(key), render_expression(value)),
        })
        .collect()
}

fn render_object(fields: &[(String, Expression)]) -> String {
    if fields.is_empty() { "{}".to_owned() } else { format_bracketed("{ ", render_entries(fields), " }") }
}

fn render_expression(value: &Expression) -> String {
    match value {
        // The SDK's types do not allow null elements, so cast to pass the type check.
        Expression::Null => "null as any".to_owned(),
        Expression::Bool(flag) => flag.to_string(),
        Expression::Number(value) => number_literal(*value),
        Expression::String(text) if is_multiline(text) => {
            let lines: Vec<_> = text.split('\n').map(string_literal).collect();
            format_multiline("[", &lines, "].join(\"\\n\")")
        }
        Expression::String(text) => match json_literals(text) {
            Some(literals) => format_multiline("[", &literals, "].join(\"\")"),
            None => string_literal(text),
        },
        Expression::List(items) => format_bracketed("[", items.iter().map(render_expression), "]"),
        Expression::Object(fields) | Expression::Map(fields) => render_object(fields),
        Expression::Identifier(name) => name.clone(),
        // A resource takes one property access to reach an `Output`, while a function's result is itself an `Output`.
        Expression::Output(reference) => render_output(reference, 1),
        Expression::Result(reference) => render_output(reference, 0),
        Expression::Field(reference) => render_output(reference, reference.path.len()),
        Expression::File(function, path) => render_file(*function, path),
        // Concatenate the parts, so that multiline text is still rendered with one literal per line.
        Expression::Template(parts)
            if parts.iter().any(|part| matches!(part, Expression::String(text) if is_multiline(text))) =>
        {
            format_bracketed("pulumi.concat(", parts.iter().map(render_expression), ")")
        }
        Expression::Template(parts) => {
            let content: String = parts
                .iter()
                .map(|part| match part {
                    Expression::String(text) => escape_string(text, '`').replace("${", "\\${"),
                    other => format!("${{{}}}", render_expression(other)),
                })
                .collect();
            format!("pulumi.interpolate`{content}`")
        }
        Expression::Json(value) => format!("jsonencode({})", render_expression(value)),
        Expression::Digits(number) => format!("pulumi.output({}).apply(String)", render_expression(number)),
        Expression::Base64(value) => format!("base64encode({})", render_expression(value)),
        Expression::Secret(value) => format!("pulumi.secret({})", render_expression(value)),
    }
}

fn render_step(step: &Accessor) -> String {
    match step {
        Accessor::Property(name) if is_identifier(name) => format!(".{name}"),
        Accessor::Property(key) | Accessor::Key(key) => format!("[{}]", string_literal(key)),
        Accessor::Index(index) => format!("[{index}]"),
    }
}

/// Renders a reference to an output, using `apply` to access the values inside the `Output`.
fn render_output(OutputReference { resource, path, is_optional }: &OutputReference, steps_to_output: usize) -> String {
    let output: String = path.iter().take(steps_to_output).map(render_step).collect();
    if !is_optional && path.len() <= steps_to_output {
        return format!("{resource}{output}");
    }

    let non_null_assertion = if *is_optional { "!" } else { "" };
    let rest: String = path.iter().skip(steps_to_output).map(|step| render_step(step) + non_null_assertion).collect();
    format!("{resource}{output}.apply((value) => value{non_null_assertion}{rest})")
}
