//! Translates templates, encodings and the contents of files.

use std::path::Path;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_process::files::relative;
use denobridge_pulumi::property_value::json;
use denobridge_sdk_gen::Shape;

use super::secrecy::{has_private_file, is_separator};
use super::{ExpressionBuilder, InputPath, secret_if};
use crate::credentials::{MIN_TOKEN_LENGTH, find_in_text};
use crate::portability::{MAX_INLINE_JSON_LENGTH, encode_json, parse_json_document};
use crate::program::{Expression, FileFunction};
use crate::terraform::evaluation::{Exposure, Form, Term};

impl ExpressionBuilder<'_> {
    pub(super) fn translate_string(&mut self, term: &Term, text: &str, at: &InputPath) -> Option<Expression> {
        // A string with nothing to follow is still split, so that its public parts stay in the program.
        if !term.has_reads() && term.inputs().exposure <= Exposure::Committed {
            return None;
        }

        // If no input explains why the string is secret, any of its parts may be the secret.
        let is_explained = term.inputs().is_secret || term.reads_secret(&self.secrets);
        let inside = at.with_secrecy(at.is_secret && !is_explained);

        let expression = match &term.form {
            // Only read the file if doing so reproduces the expected text.
            Form::File(function, path, result) if **result == *text => self.read_file(*function, path)?,
            Form::Template(_) => self.convert_template(term, text, &inside)?,
            Form::Json(inner) => self.convert_json(&Term::clone(inner).inside(term), text, &inside)?,
            Form::Base64(inner) => {
                let bytes = STANDARD.decode(text).ok()?;
                let decoded = String::from_utf8(bytes).ok()?;
                let argument = self.convert_part(&Term::clone(inner).inside(term), &decoded, &inside);
                Expression::Base64(Box::new(argument))
            }
            _ => return None,
        };

        let reads_file = expression.contains(&|part| matches!(part, Expression::File(..)));
        Some(secret_if(expression, at.is_secret || (reads_file && has_private_file(term))))
    }

    /// Translates a file function. Files of downloaded modules are excluded, since a checkout without Terraform would
    /// lack them.
    fn read_file(&self, function: FileFunction, path: &Path) -> Option<Expression> {
        let file = self.source.root.join(path);
        if !self.language.supports(function) || self.source.tracer.configuration.is_downloaded(&file) {
            return None;
        }

        let path = if path.is_absolute() { path.to_str()?.to_owned() } else { relative(&file, self.source.project)? };
        Some(Expression::File(function, path.trim_start_matches("./").to_owned()))
    }

    fn convert_part(&mut self, part: &Term, text: &str, at: &InputPath) -> Expression {
        let is_public = matches!(part.form, Form::Constant(_)) && is_separator(text);
        let at = at.with_secrecy(!is_public && (at.is_secret || part.inputs().is_secret));

        // Unwrap a secret part, since the caller marks the whole string as secret.
        match self.convert_value(part, &mut text.into(), &Shape::String, &at) {
            Expression::Secret(inner) => *inner,
            other => other,
        }
    }

    fn convert_template(&mut self, template: &Term, text: &str, at: &InputPath) -> Option<Expression> {
        let parts = split_text(template, text)?;

        // A URL or a list of settings only mentions its parts, apart from those in the position of a credential.
        let credentials = find_in_text(text);
        let is_structured = text.contains("://") || text.trim_end_matches('=').contains('=');

        let mut expressions = Vec::new();
        for (part, text) in &parts {
            let is_token = text.len() >= MIN_TOKEN_LENGTH;
            let is_found = credentials.iter().any(|found| found == text || (is_token && found.contains(text)));
            let is_credential = is_found || (at.is_credential && !is_structured);
            expressions.push(self.convert_part(
                part,
                text,
                &InputPath { is_credential, is_marked: false, ..at.clone() },
            ));
        }

        expressions.retain(|expression| !matches!(expression, Expression::String(text) if text.is_empty()));
        if expressions.len() < 2 {
            return expressions.pop();
        }
        Some(self.join_parts(template, Expression::Template(expressions), &mut text.into(), at))
    }

    fn convert_json(&mut self, document: &Term, text: &str, at: &InputPath) -> Option<Expression> {
        // Encode the document at run time only if every language reproduces `text` exactly. For other collections,
        // build the text from a template.
        let parsed = if let Some(parsed) = parse_json_document(text) {
            parsed
        } else if matches!(document.form, Form::List(_) | Form::Set(_) | Form::Map(_)) {
            return self.convert_template(&json_template(document), text, at);
        } else if document.text().is_some() {
            document.value().filter(|scalar| encode_json(scalar.clone()) == text)?
        } else {
            return None;
        };

        let at = InputPath { is_encoded: true, ..at.clone() };
        let mut value = json::decode_value(parsed).ok()?;
        let argument = self.convert_value(document, &mut value, &Shape::Dynamic, &at);
        Some(Expression::Json(Box::new(argument)))
    }
}

/// Splits `text` among the parts of a template. Everything from the first to the last unknown part is merged.
fn split_text(template: &Term, text: &str) -> Option<Vec<(Term, String)>> {
    let parts = template.template_parts();
    let with_text = |part: &Term| Some((part.clone(), part.text()?));

    // Strip the known parts from both ends, which leaves the text of the unknown parts.
    let mut leading: Vec<_> = parts.iter().map_while(with_text).collect();
    let trailing: Vec<_> = parts[leading.len()..].iter().rev().map_while(with_text).collect();
    let rest = leading.iter().try_fold(text, |rest, (_, text)| rest.strip_prefix(text))?;
    let rest = trailing.iter().try_fold(rest, |rest, (_, text)| rest.strip_suffix(text))?;

    match &parts[leading.len()..parts.len() - trailing.len()] {
        [] if rest.is_empty() => {}
        // All parts are known, but they do not account for the whole text.
        [] => return None,
        [part] => leading.push((part.clone(), rest.to_owned())),
        // The boundaries between several unknown parts cannot be recovered from the text.
        middle @ [first, ..] => {
            let merged = Term::computed(None, middle).inside(template).inside(first);
            leading.push((merged, rest.to_owned()));
        }
    }

    leading.extend(trailing.into_iter().rev());
    Some(leading)
}

/// Converts a JSON document to a string template, for documents that the languages would encode differently.
fn json_template(term: &Term) -> Term {
    let separator = |position| if position == 0 { "" } else { "," };

    let mut parts = Vec::new();
    match &term.form {
        Form::List(items) | Form::Set(items) => {
            parts.push(Term::constant("["));
            for (position, item) in items.iter().enumerate() {
                parts.push(Term::constant(separator(position)));
                parts.push(json_template(item));
            }
            parts.push(Term::constant("]"));
        }
        Form::Map(entries) => {
            parts.push(Term::constant("{"));
            for (position, (key, entry)) in entries.iter().enumerate() {
                let key = encode_json(key.as_str().into());
                parts.push(Term::constant(format!("{}{key}:", separator(position))));
                parts.push(json_template(entry));
            }
            parts.push(Term::constant("}"));
        }
        Form::Constant(value) => return Term::constant(encode_json(value.clone())).inside(term),
        _ => return Term::from(Form::Json(Arc::new(term.clone()))).inside(term),
    }

    Term::template(parts).inside(term).depending_on(&term.structure)
}

/// Converts a non-secret string to a literal. A long JSON document becomes a structure, which is easier to edit.
pub(super) fn literal(text: &str) -> Expression {
    if text.len() > MAX_INLINE_JSON_LENGTH
        && let Some(document) = parse_json_document(text)
    {
        return Expression::Json(Box::new(Expression::from_json(document)));
    }

    Expression::String(text.to_owned())
}
