//! Converts Terraform's native syntax to its JSON syntax.

use std::collections::HashMap;
use std::ops::Range;

use denobridge_core::hcl::escape_templates;
use denobridge_hosts::terraform_syntax::{self, Content, Item};
use hcl_edit::Decorate as _;
use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::template::{Element, StringTemplate};
use serde_json::{Map, Value as Json, json};

type Spans = HashMap<Vec<String>, Range<usize>>;

/// Parses native syntax.
pub(crate) fn parse(text: &str) -> Result<Json, String> {
    terraform_syntax::parse(text).map(convert_body)
}

/// Returns the position of each argument and block, by the labels of the blocks around it and its own name. The blocks
/// of one type share a position, whether or not they are `dynamic`.
pub(crate) fn find_spans(text: &str) -> Spans {
    let mut spans = Spans::new();
    collect_spans(&terraform_syntax::parse(text).unwrap_or_default(), &[], &mut spans);
    spans
}

fn collect_spans(items: &[Item], parent: &[String], spans: &mut Spans) {
    for item in items {
        let mut path = parent.to_vec();
        for name in std::iter::once(&item.name).chain(&item.labels).filter(|name| *name != "dynamic") {
            path.push(name.clone());
            spans.entry(path.clone()).or_insert_with(|| item.span.clone()).end = item.span.end;
        }

        if let Content::Body(body) = &item.content {
            collect_spans(body, &path, spans);
        }
    }
}

/// Converts a body to an object, in which the blocks of one type form an array.
fn convert_body(items: Vec<Item>) -> Json {
    let mut object = Map::new();
    for Item { name, labels, content, .. } in items {
        match content {
            Content::Expression(expression) => {
                object.insert(name, to_json(&expression));
            }
            Content::Unparsed(source) => {
                object.insert(name, format!("${{{source}}}").into());
            }
            Content::Body(body) => {
                let block = labels.into_iter().rfold(convert_body(body), |inner, label| json!({label: inner}));
                if let Json::Array(blocks) = object.entry(name).or_insert_with(|| json!([])) {
                    blocks.push(block);
                }
            }
        }
    }
    object.into()
}

fn to_json(expression: &Expression) -> Json {
    let structured = match expression {
        Expression::Null(_) => Some(Json::Null),
        Expression::Bool(value) => Some((*value.value()).into()),
        Expression::Number(number) => number.value().to_string().parse().ok().map(Json::Number),
        Expression::String(text) => Some(escape_templates(text).into()),
        // Remove the parentheses that the scanner adds.
        Expression::Parenthesis(inner) if inner.inner().is_heredoc_template() => Some(to_json(inner.inner())),
        Expression::HeredocTemplate(heredoc) => Some(match literal_text(heredoc.template.iter()) {
            Some(text) => escape_templates(&text).into(),
            None => to_json(&StringTemplate::from_iter(heredoc.template.iter().cloned()).into()),
        }),
        Expression::Array(items) => Some(items.iter().map(to_json).collect()),
        Expression::Object(entries) => entries
            .iter()
            .map(|(key, value)| match key {
                ObjectKey::Ident(name) => Some((name.as_str(), to_json(value.expr()))),
                // With a key that is not a string literal, the whole object falls back to an interpolation.
                ObjectKey::Expression(key) => Some((key.as_str()?, to_json(value.expr()))),
            })
            .collect(),
        _ => None,
    };

    // JSON syntax represents any other expression as an interpolated string.
    structured.unwrap_or_else(|| format!("${{{}}}", expression_source(expression)).into())
}

/// Returns the native syntax of an expression, without the space around it.
pub(crate) fn expression_source(expression: &Expression) -> String {
    let mut bare = expression.clone();
    bare.decor_mut().clear();
    bare.to_string()
}

pub(super) fn literal_text<'e>(elements: impl Iterator<Item = &'e Element>) -> Option<String> {
    elements.map(|element| element.as_literal().map(|text| text.as_str())).collect()
}
