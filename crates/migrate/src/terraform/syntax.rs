//! Converts configuration files to Terraform's JSON syntax, in which every string is a template.

mod native;

use std::path::Path;

use denobridge_process::user_file;
use hcl_edit::expr::Expression;
use hcl_edit::parser::parse_template;
use hcl_edit::template::{Element, StringTemplate};
use serde_json::Value as Json;

use self::native::literal_text;
pub(crate) use self::native::{expression_source, find_spans, parse};
use crate::hcl_writer::quoted;
use crate::{Error, Result};

/// Parses a file in native or JSON syntax. Errors do not quote the file, which may contain secrets.
pub(crate) fn parse_file(path: &Path) -> Result<Json> {
    let text = user_file::read_text(path).map_err(Error::io("read", path))?;
    parse_content(path, &text)
}

/// Like [`parse_file`], for a file that has been read.
pub(crate) fn parse_content(path: &Path, text: &str) -> Result<Json> {
    let is_json = path.extension().is_some_and(|extension| extension == "json");
    let parsed = if is_json { serde_json::from_str(text).map_err(|error| error.to_string()) } else { parse(text) };
    parsed.map_err(Error::io("parse", path))
}

/// Returns the value of a template that has no interpolation or directive.
pub(crate) fn literal_string(template: &str) -> Option<String> {
    if !template.contains("${") && !template.contains("%{") {
        return Some(template.to_owned());
    }
    literal_text(parse_template(template).ok()?.iter())
}

/// Returns the blocks of one type, which JSON syntax writes as an object or as an array.
pub(crate) fn iter_blocks(json: &Json) -> impl Iterator<Item = &Json> {
    let blocks = match json {
        Json::Array(blocks) => blocks.as_slice(),
        block => std::slice::from_ref(block),
    };
    blocks.iter().filter(|block| !block.is_null())
}

/// Returns the blocks of one type by their first label, or the arguments of a block. JSON syntax has comments under
/// `//`.
pub(crate) fn labeled_entries(json: &Json) -> impl Iterator<Item = (&String, &Json)> {
    iter_blocks(json).filter_map(Json::as_object).flatten().filter(|(name, _)| *name != "//")
}

/// Returns the `dynamic` blocks in `body`, with the block types that they generate.
pub(crate) fn dynamic_blocks(body: &Json) -> impl Iterator<Item = (&String, &Json)> {
    labeled_entries(&body["dynamic"])
        .flat_map(|(name, blocks)| iter_blocks(blocks).map(move |block| (name, block)))
        .filter(|(_, block)| block.get("for_each").is_some() && block.get("content").is_some())
}

/// Returns the names of the arguments and block types in `body`.
pub(crate) fn argument_names(body: &Json) -> Vec<&String> {
    let mut names: Vec<_> = dynamic_blocks(body).map(|(name, _)| name).collect();
    let has_generators = !names.is_empty();
    for (name, _) in labeled_entries(body) {
        if !has_generators || name != "dynamic" {
            names.push(name);
        }
    }

    names.sort();
    names.dedup();
    names
}

/// Returns one expression in native syntax for an argument, or for all blocks of a type.
pub(crate) fn argument_source(body: &Json, name: &str) -> String {
    // Rewrite each `dynamic` block as a `for` expression whose iterator has `key` and `value` attributes.
    let mut generated = Vec::new();
    for (_, generator) in dynamic_blocks(body).filter(|(label, _)| *label == name) {
        let iterator = generator["iterator"].as_str().map_or(name, strip_interpolation);
        let collection = to_native_syntax(&generator["for_each"]);
        let content = iter_blocks(&generator["content"]).next().map(to_native_syntax);

        let pairs = format!("[for k, v in {collection} : {{key = k, value = v}}]");
        generated.push(format!("[for {iterator} in {pairs} : {}]", content.as_deref().unwrap_or("{}")));
    }

    if generated.is_empty() {
        return to_native_syntax(&body[name]);
    }

    let static_blocks = iter_blocks(&body[name]).cloned().collect();
    format!("concat({}, {})", to_native_syntax(&static_blocks), generated.join(", "))
}

/// Converts a value in JSON syntax to native syntax.
pub(crate) fn to_native_syntax(json: &Json) -> String {
    match json {
        // Every string is a template in JSON syntax. A lone `${...}` stands for the expression inside it.
        Json::String(text) => match parse_template(text) {
            Ok(template) => match template.as_single_element().and_then(Element::as_interpolation) {
                Some(interpolation) => expression_source(&interpolation.expr),
                None => Expression::from(StringTemplate::from_iter(template.iter().cloned())).to_string(),
            },
            // The scanner stores an unparsable expression as an interpolation, so recover its source.
            Err(_) => strip_interpolation(text).to_owned(),
        },
        Json::Array(items) => {
            let items: Vec<_> = items.iter().map(to_native_syntax).collect();
            format!("[{}]", items.join(", "))
        }
        Json::Object(_) => {
            let entries: Vec<_> = argument_names(json)
                .into_iter()
                .map(|name| format!("{} = {}", quoted(name), argument_source(json, name)))
                .collect();
            format!("{{{}}}", entries.join(", "))
        }
        scalar => scalar.to_string(),
    }
}

/// Removes any `${}` around a keyword or static reference. JSON syntax writes these without it.
pub(crate) fn strip_interpolation(text: &str) -> &str {
    text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')).unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use hcl_edit::parser::parse_expr;
    use serde_json::json;

    use super::*;

    #[test]
    fn rejects_deep_nesting() {
        for (start, opening) in [("a = ", "["), ("a = ", "\"${"), ("", "b {")] {
            let error = parse(&(start.to_owned() + &opening.repeat(100_000))).unwrap_err();
            assert!(error.starts_with("line 1 exceeds denobridge's limit of 64 levels"), "{error}");
        }

        assert_eq!(parse(&"label ".repeat(100_000)).unwrap_err(), "invalid syntax on line 1");
        assert_eq!(parse(&"b {".repeat(64)).unwrap_err(), "invalid syntax on line 1");
        assert!(parse(&("b {".repeat(64) + &"}".repeat(64))).is_ok());
    }

    fn parse_argument(code: &str) -> String {
        let source = argument_source(&parse(code).unwrap(), "a");
        assert!(parse_expr(&source).is_ok(), "{source}");
        source.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn line_breaks_and_comments_are_removed() {
        for (code, expected) in [
            ("a = {\n for k in x : k =>\n k == 1 # }\n ? 2\n : 3\n}", "{for k in x : k => k == 1 ? 2 : 3 }"),
            ("a = f({ // \"\r\n b = 1,\r\n\r\n c = (x\n + 1) /* ) */\n})", "f({b = 1, c = (x + 1) ,})"),
            ("a = \"${f(\"}\",\n x)} # $${y}\"", "\"${f(\"}\", x)} # $${y}\""),
        ] {
            assert_eq!(parse_argument(code), expected);
        }
    }

    #[test]
    fn preserves_literal_text() {
        let body = parse("a = \"$${x} \\\" #\"\nb = <<-EOT\n  one }\n    \"two\n  EOT\nc { d = 1 }").unwrap();
        assert_eq!(literal_string(body["a"].as_str().unwrap()).unwrap(), "${x} \" #");
        assert_eq!(literal_string(body["b"].as_str().unwrap()).unwrap(), "one }\n  \"two\n");
        assert_eq!(body["c"], json!([{"d": 1}]));
    }

    #[test]
    fn heredocs_match_terraform() {
        for (lines, expected) in [
            ("  a\r\n    b\r\n", "a\r\n  b\r\n"),
            ("  a\r\n\r\n  b\r\n", "a\r\n\r\nb\r\n"),
            ("  a\n    \n \n  b\n", "a\n    \n \nb\n"),
            ("\ta\n\t\tb \n", "a\n\tb \n"),
            ("", ""),
        ] {
            let body = parse(&format!("a = <<-EOT\r\n{lines}  EOT\r\nb = 1\r\n")).unwrap();

            assert_eq!(body, json!({"a": expected, "b": 1}), "{lines:?}");
        }
    }

    #[test]
    fn preserves_heredoc_references() {
        assert_eq!(parse_argument("a = <<-EOT\n  \"${t.n.id}\n  EOT\n"), r#""\"${t.n.id}\n""#);
        assert!(parse_argument("a = f({\n b = <<EOT\n${t.n.id}\nEOT\n c = 1\n})").contains("t.n.id"));
    }

    #[test]
    fn dynamic_blocks_become_for_expressions() {
        let code = "a { b = 1 }\ndynamic \"a\" {\n for_each = x\n iterator = it\n content { b = it.value }\n}";
        let generated = "[for it in [for k, v in x : {key = k, value = v}] : {\"b\" = it.value}]";
        assert_eq!(parse_argument(code), format!("concat([{{\"b\" = 1}}], {generated})"));
    }

    #[test]
    fn preserves_unparsable_expressions() {
        assert_eq!(parse("a = x ?? y\nb = 1").unwrap(), json!({"a": "${x ?? y}", "b": 1}));
    }
}
