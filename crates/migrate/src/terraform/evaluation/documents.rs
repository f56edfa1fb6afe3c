//! Decodes JSON, YAML and CSV documents field by field, so that one credential does not make the other fields private.

use serde_json::Value as Json;

use super::Evaluator;
use super::exposure::{Exposure, PartExposures};
use super::inputs::Inputs;
use super::term::{Form, Term};
use crate::credentials::credential_paths;
use crate::terraform::origins::Selector;

struct Document {
    inputs: Inputs,
    credentials: PartExposures,
    is_yaml: bool,
}

impl Evaluator<'_> {
    /// Evaluates `jsondecode`, `yamldecode` or `csvdecode`.
    pub(super) fn decode(&mut self, function: &str, source: &Term) -> Option<Term> {
        let text = source.text()?;
        let value = match function {
            "jsondecode" => serde_json::from_str(&text).ok()?,
            "yamldecode" => parse_yaml(&text)?,
            _ => parse_csv(&text)?,
        };

        let mut inputs = source.inputs();
        if let Form::File(_, file, _) = &source.form
            && (value.is_object() || value.is_array())
            && self.is_published(&self.root.join(file))
        {
            inputs.exposure = Exposure::Committed;
        }

        let is_yaml = function == "yamldecode";
        if !inputs.exposure.is_plain_data() {
            return (!is_yaml).then(|| Term::computed(Some(value), [source]));
        }

        let credentials = PartExposures::of_credentials(credential_paths(&value));
        Some(Document { inputs, credentials, is_yaml }.term(&value, &[]))
    }
}

impl Document {
    fn term(&self, value: &Json, path: &[Selector]) -> Term {
        let child = |step, value| self.term(value, &[path, &[step]].concat());
        let is_known = !self.is_yaml || !is_ambiguous(value);

        let collection = match value {
            Json::Array(items) => {
                Term::list((0..).zip(items).map(|(index, item)| child(Selector::Index(index), item)).collect())
            }
            Json::Object(entries) if is_known => Term::map(
                entries.iter().map(|(key, entry)| (key.clone(), child(Selector::Name(key.clone()), entry))).collect(),
            ),
            _ => {
                let exposure = self.credentials.at(path, self.inputs.exposure);
                let inputs = Inputs { exposure, ..self.inputs.clone() };
                return Term::computed(is_known.then(|| value.clone()), []).depending_on(&inputs);
            }
        };

        // The last apply may have read other entries, which only a plan can rule out.
        let structure = Inputs { is_uncertain: true, ..self.inputs.clone() };
        Term { structure, ..collection }.depending_on(&self.inputs)
    }
}

fn parse_yaml(text: &str) -> Option<Json> {
    // Parsers disagree about tags such as `!!binary`.
    if text.contains(" !!") {
        return None;
    }

    let mut document: yaml_serde::Value = yaml_serde::from_str(text).ok()?;
    document.apply_merge().ok()?;
    serde_json::to_value(document).ok()
}

/// Returns `true` if Terraform's YAML parser may read a scalar or a key differently, as with `no`, `0640` or a date.
fn is_ambiguous(value: &Json) -> bool {
    let may_convert = |text: &String| {
        let is_numeric = text.starts_with(|first: char| first.is_ascii_digit() || "+-.".contains(first))
            && text.chars().all(|next| next.is_ascii_hexdigit() || "+-._: TZotx".contains(next))
            && text.matches('.').count() < 2;
        is_numeric || matches!(text.to_lowercase().as_str(), "y" | "n" | "yes" | "no" | "on" | "off" | "<<")
    };

    match value {
        Json::Number(number) => !number.is_i64(),
        Json::String(text) => may_convert(text),
        Json::Object(entries) => entries.keys().any(may_convert),
        _ => false,
    }
}

/// Parses a table without quoted fields.
fn parse_csv(text: &str) -> Option<Json> {
    if text.contains('"') {
        return None;
    }

    let mut lines = text.lines().filter(|line| !line.is_empty());
    let header = lines.next()?;
    Some(lines.map(|line| header.split(',').zip(line.split(',')).collect::<Json>()).collect())
}
