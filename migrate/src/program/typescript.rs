//! Prints a program in TypeScript.

use std::fmt::Write as _;

use serde_json::json;

use super::text::{bracketed, escaped, is_multiline, lines, number, string};
use super::{Access, Expression, Import, Kind, Output, Program};

const JSONENCODE: &str = r#"
/** Encodes a value as Terraform does. */
function jsonencode(value: unknown): pulumi.Output<string> {
    const escape = (character: string) => "\\u" + character.charCodeAt(0).toString(16).padStart(4, "0");
    return pulumi.jsonStringify(value).apply((text) => text.replace(/[<>&\u2028\u2029]/g, escape));
}
"#;

const BASE64ENCODE: &str = r#"
function base64encode(value: pulumi.Input<string>): pulumi.Output<string> {
    return pulumi.output(value).apply((text) => Buffer.from(text).toString("base64"));
}
"#;

pub(super) fn files(project: &str, program: &Program) -> Vec<(&'static str, String)> {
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
        ("index.ts", source(program)),
        ("package.json", format!("{manifest:#}\n")),
        ("tsconfig.json", format!("{:#}\n", json!({"compilerOptions": options, "files": ["index.ts"]}))),
        (".gitignore", "/bin/\n/node_modules/\n".to_owned()),
    ]
}

fn source(program: &Program) -> String {
    let mut body = String::new();
    if !program.inputs.is_empty() {
        body.push_str("\nconst config = new pulumi.Config();\n");
    }
    for input in &program.inputs {
        let kind = match input.kind {
            Kind::String => "",
            Kind::Number => "Number",
            Kind::Bool => "Boolean",
            Kind::Json => "Object<any>",
        };
        let secret = if input.is_secret { "Secret" } else { "" };
        let _ = writeln!(body, "const {} = config.require{secret}{kind}({});", input.identifier, string(&input.key));
    }
    for (heading, declaration) in program.sections() {
        body.extend(heading.map(|heading| format!("\n// {heading}\n")));
        let properties = match declaration.properties.as_slice() {
            [] => "{}".to_owned(),
            properties => lines("{", &entries(properties), "}"),
        };
        let options = Some(declaration.options()).filter(|options| !options.is_empty());
        let options = options.map(|options| format!(", {}", object(&options))).unwrap_or_default();
        let (identifier, module) = (&declaration.identifier, &program.imports[declaration.package].identifier);
        let (class, name) = (declaration.class(str::to_owned), string(&declaration.name));
        let _ = writeln!(body, "\nconst {identifier} = new {module}.{class}({name}, {properties}{options});");
    }
    if body.contains("jsonencode(") {
        body.insert_str(0, JSONENCODE);
    }
    if body.contains("base64encode(") {
        body.insert_str(0, BASE64ENCODE);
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

fn entries(entries: &[(String, Expression)]) -> Vec<String> {
    let entry = |(key, value): &(String, Expression)| match key.as_str() {
        // Unless it is computed, this key sets the prototype.
        "__proto__" => format!("[{}]: {}", string(key), expression(value)),
        _ if is_identifier(key) => format!("{key}: {}", expression(value)),
        _ => format!("{}: {}", string(key), expression(value)),
    };
    entries.iter().map(entry).collect()
}

fn object(fields: &[(String, Expression)]) -> String {
    if fields.is_empty() { "{}".to_owned() } else { bracketed("{ ", entries(fields), " }") }
}

fn expression(value: &Expression) -> String {
    match value {
        // The SDK's types have no null elements.
        Expression::Null => "null as any".to_owned(),
        Expression::Bool(flag) => flag.to_string(),
        Expression::Number(value) => number(*value),
        Expression::String(text) if is_multiline(text) => {
            lines("[", &text.split('\n').map(string).collect::<Vec<_>>(), "].join(\"\\n\")")
        }
        Expression::String(text) => string(text),
        Expression::List(items) => bracketed("[", items.iter().map(expression), "]"),
        Expression::Object(fields) | Expression::Map(fields) => object(fields),
        Expression::Identifier(name) => name.clone(),
        Expression::Output(reference) => output(reference),
        Expression::Template(parts)
            if parts.iter().any(|it| matches!(it, Expression::String(it) if is_multiline(it))) =>
        {
            bracketed("pulumi.concat(", parts.iter().map(expression), ")")
        }
        Expression::Template(parts) => {
            let part = |part: &Expression| match part {
                Expression::String(text) => escaped(text, '`').replace("${", "\\${"),
                other => format!("${{{}}}", expression(other)),
            };
            format!("pulumi.interpolate`{}`", parts.iter().map(part).collect::<String>())
        }
        Expression::Json(value) => format!("jsonencode({})", expression(value)),
        Expression::Digits(reference) => format!("{}.apply(String)", output(reference)),
        Expression::Base64(value) => format!("base64encode({})", expression(value)),
        Expression::Secret(value) => format!("pulumi.secret({})", expression(value)),
    }
}

fn output(Output { resource, path, is_optional }: &Output) -> String {
    let step = |step: &Access| match step {
        Access::Property(name) if is_identifier(name) => format!(".{name}"),
        Access::Property(key) | Access::Key(key) => format!("[{}]", string(key)),
        Access::Index(index) => format!("[{index}]"),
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
