//! Finds the outputs in which the server returns a secret of the configuration.

use denobridge_core::cty::{Path, PathStep, Value, ValueKind};
use denobridge_framework::host::ResourceState;
use denobridge_script_provider::package::attribute_names::declared_attributes;

use super::Run;
use crate::Cause;
use crate::problem::Problem;

/// The length from which a secret is unlikely to equal another string by chance.
const MIN_EQUAL: usize = 4;

/// The length from which a secret is unlikely to occur inside another string by chance.
const MIN_CONTAINED: usize = 8;

impl Run<'_, '_> {
    /// Warns about each output that is not sensitive, and has the value of a sensitive or write-only prop.
    pub(super) fn find_copied_secrets(&mut self, config: &Value, state: &ResourceState) {
        if self.target.is_in_upgrade {
            return;
        }

        let block = &self.resource.schema().block;
        let marked = self.resource.marked(&state.value);
        let outputs = declared_attributes(block, &marked, |attribute| attribute.computed && !attribute.optional);

        for (output, prop) in find_copies(&self.props_of(config), &outputs) {
            let (Some(output), Some(prop)) = (self.field_path(&output), self.field_path(&prop)) else { continue };
            if !self.target.is_public_output(&output) {
                let message = format!("the output `{output}` reveals the secret of `{prop}`");
                self.record(Problem::warning(Cause::CopiedSecret, message).at(output));
            }
        }
    }
}

/// Returns the path of each unmarked string in `outputs` that repeats a marked one in `props`, and that one's path.
fn find_copies(props: &Value, outputs: &Value) -> Vec<(Path, Path)> {
    let (mut secrets, public): (Vec<_>, Vec<_>) = strings(Path::root(), props).into_iter().partition(|it| it.is_secret);

    // The output may repeat another prop that has the same text.
    secrets.retain(|secret| !public.iter().any(|prop| prop.repeats(secret)));

    let mut copies = Vec::new();
    for output in strings(Path::root(), outputs).into_iter().filter(|output| !output.is_secret) {
        if let Some(secret) = secrets.iter().find(|secret| output.repeats(secret)) {
            copies.push((output.path, secret.path.clone()));
        }
    }
    copies
}

/// A string inside a value.
struct Text<'v> {
    /// The path of the string, or of the sensitive value that holds it.
    path: Path,
    text: &'v str,
    is_secret: bool,
}

impl Text<'_> {
    fn repeats(&self, secret: &Text<'_>) -> bool {
        match secret.text.len() {
            MIN_CONTAINED.. => self.text.contains(secret.text),
            MIN_EQUAL.. => self.text == secret.text,
            _ => false,
        }
    }
}

fn strings(path: Path, value: &Value) -> Vec<Text<'_>> {
    let mut found = Vec::from_iter(value.as_str().map(|text| Text { path: path.clone(), text, is_secret: false }));

    for (index, element) in (0_i64..).zip(value.as_elements().unwrap_or_default()) {
        found.extend(strings(path.clone().index(index), element));
    }
    for (name, entry) in value.as_entries().into_iter().flatten() {
        let is_map = matches!(value.kind(), ValueKind::Map(..));
        let step = if is_map { PathStep::Key(name.clone()) } else { PathStep::Attribute(name.clone()) };
        found.extend(strings(path.clone().then(step), entry));
    }

    if !value.marks().is_empty() {
        for text in &mut found {
            text.path = path.clone();
            text.is_secret = true;
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Marks;
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::target::to_value;

    fn copies(name: &str, secret: &str, output: &Json) -> usize {
        let secret = to_value(&json!({ "value": secret })).unwrap().with_marks(Marks::SENSITIVE);
        let props = to_value(&json!({ "name": name })).unwrap().with_attribute("token", secret);

        find_copies(&props, &to_value(&json!({ "output": output })).unwrap()).len()
    }

    #[test]
    fn finds_equal_and_embedded_secrets() {
        assert_eq!(copies("web", "s3cret", &json!("s3cret")), 1);
        assert_eq!(copies("web", "long-s3cret", &json!([{ "url": "https://ada:long-s3cret@example.org" }])), 1);
    }

    #[test]
    fn ignores_chance_matches() {
        assert_eq!(copies("web", "secret", &json!("/secrets/1")), 0);
        assert_eq!(copies("web", "1", &json!("1")), 0);
        assert_eq!(copies("check", "check", &json!("check")), 0);
    }
}
