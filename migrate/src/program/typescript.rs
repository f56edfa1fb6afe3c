//! Prints a program in TypeScript.

use std::fmt::Write as _;

use serde_json::json;

use super::formatting::{
    escape_string, format_bracketed, format_multiline, is_multiline, number_literal, string_literal,
};
use super::{Accessor, ConfigType, Expression, Import, OutputReference, Program};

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
        let kind = match input.kind {
            ConfigType::String => "",
            ConfigType::Number => "Number",
            ConfigType::Bool => "Boolean",
            ConfigType::Json => "Object<any>",
        };
        let secret = if input.is_secret { "Secret" } else { "" };
        let _ = writeln!(
            body,
            "const {} = config.require{secret}{kind}({});",
            input.identifier,
            string_literal(&input.key)
        );
    }
    for (heading, declaration) in program.sections() {
        body.extend(heading.map(|heading| format!("\n// {heading}\n")));
        let properties = match declaration.properties.as_slice() {
            [] => "{}".to_owned(),
            properties => format_multiline("{", &render_entries(properties), "}"),
        };
        let options = Some(declaration.options()).filter(|options| !options.is_empty());
        let options = options.map(|options| format!(", {}", render_object(&options))).unwrap_or_default();
        let (identifier, module) = (&declaration.identifier, &program.imports[declaration.package].identifier);
        let (class, name) = (declaration.class_path(str::to_owned), string_literal(&declaration.name));
        let _ = writeln!(body, "\nconst {identifier} = new {module}.{class}({name}, {properties}{options});");
    }
    if body.contains("jsonencode(") {
        body.insert_str(0, JSON_ENCODE_HELPER);
    }
    if body.contains("base64encode(") {
        body.insert_str(0, BASE64_ENCODE_HELPER);
    }
    let mut imports =
        String::from(if body.contains("pulumi.") { "import * as pulumi from \"@pulumi/pulumi\";\n" } else { "" });
    for Import { package, identifier } in program.used_imports() {
        let _ = writeln!(imports, "import * as {identifier} from \"@pulumi/{package}\";");
    }
    imports + &body
}

fn is_identifier(text: &str) -> bool {
    text.starts_with(|first: char| !first.is_ascii_digit())
        && text.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
}

fn render_entries(entries: &[(String, Expression)]) -> Vec<String> {
    let entry = |(key, value): &(String, Expression)| match key.as_str() {
        // Unless it is computed, this key sets the prototype.
        "__proto__" => format!("[{}]: {}", string_literal(key), render_expression(value)),
        _ if is_identifier(key) => format!("{key}: {}", render_expression(value)),
        _ => format!("{}: {}", string_literal(key), render_expression(value)),
    };
    entries.iter().map(entry).collect()
}

fn render_object(fields: &[(String, Expression)]) -> String {
    if fields.is_empty() { "{}".to_owned() } else { format_bracketed("{ ", render_entries(fields), " }") }
}

fn render_expression(value: &Expression) -> String {
    match value {
        // The SDK's types have no null elements.
        Expression::Null => "null as any".to_owned(),
        Expression::Bool(flag) => flag.to_string(),
        Expression::Number(value) => number_literal(*value),
        Expression::String(text) if is_multiline(text) => {
            format_multiline("[", &text.split('\n').map(string_literal).collect::<Vec<_>>(), "].join(\"\\n\")")
        }
        Expression::String(text) => string_literal(text),
        Expression::List(items) => format_bracketed("[", items.iter().map(render_expression), "]"),
        Expression::Object(fields) | Expression::Map(fields) => render_object(fields),
        Expression::Identifier(name) => name.clone(),
        Expression::Output(reference) => render_output(reference),
        Expression::Template(parts)
            if parts.iter().any(|it| matches!(it, Expression::String(it) if is_multiline(it))) =>
        {
            format_bracketed("pulumi.concat(", parts.iter().map(render_expression), ")")
        }
        Expression::Template(parts) => {
            let part = |part: &Expression| match part {
                Expression::String(text) => escape_string(text, '`').replace("${", "\\${"),
                other => format!("${{{}}}", render_expression(other)),
            };
            format!("pulumi.interpolate`{}`", parts.iter().map(part).collect::<String>())
        }
        Expression::Json(value) => format!("jsonencode({})", render_expression(value)),
        Expression::Digits(reference) => format!("{}.apply(String)", render_output(reference)),
        Expression::Base64(value) => format!("base64encode({})", render_expression(value)),
        Expression::Secret(value) => format!("pulumi.secret({})", render_expression(value)),
    }
}

fn render_output(OutputReference { resource, path, is_optional }: &OutputReference) -> String {
    let step = |step: &Accessor| match step {
        Accessor::Property(name) if is_identifier(name) => format!(".{name}"),
        Accessor::Property(key) | Accessor::Key(key) => format!("[{}]", string_literal(key)),
        Accessor::Index(index) => format!("[{index}]"),
    };
    let steps: Vec<_> = path.iter().map(step).collect();
    let present = if *is_optional { "!" } else { "" };
    match steps.split_first() {
        Some((first, rest)) if *is_optional || !rest.is_empty() => {
            let rest: String = rest.iter().map(|step| format!("{step}{present}")).collect();
            format!("{resource}{first}.apply((value) => value{present}{rest})")
        }
        _ => format!("{resource}{}", steps.concat()),
    }
}
