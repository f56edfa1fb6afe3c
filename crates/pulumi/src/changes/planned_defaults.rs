//! Describes the changes that the engine cannot display, because it takes every new value from the program's inputs.

use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep, Shape};

use super::matching::{array_items, is_zero, object_entry, object_names};
use super::write_only::WRITE_ONLY_VERSION;
use crate::property_value::{PropertyValue, json};
use crate::resource::{ResourceEdit, ResourcePlan};
use crate::translate::outputs::{self, element_shape};

/// The values at one path.
#[derive(Clone, Copy)]
struct Versions<'v> {
    before: Option<&'v PropertyValue>,
    after: Option<&'v PropertyValue>,
    old_input: Option<&'v PropertyValue>,
    input: Option<&'v PropertyValue>,
    is_secret: bool,
}

impl<'v> Versions<'v> {
    fn map(self, part: impl Fn(Option<&'v PropertyValue>) -> Option<&'v PropertyValue>) -> Self {
        let is_secret = [self.before, self.after, self.input].into_iter().flatten().any(PropertyValue::is_secret);
        let select =
            |side: Option<&'v PropertyValue>| part(side.map(PropertyValue::plain)).filter(|value| !value.is_null());

        Self {
            before: select(self.before),
            after: select(self.after),
            old_input: select(self.old_input),
            input: select(self.input),
            is_secret: self.is_secret || is_secret,
        }
    }
}

/// Returns a line such as `retention: 365 => 30` for each omitted input that gets another known value.
pub(crate) fn planned_defaults(fields: &ObjectNames, plan: &ResourcePlan, edit: &ResourceEdit<'_>) -> Vec<String> {
    let mut lines = Vec::new();

    // The engine displays the write-only value whose change increments the version.
    for field in fields.fields().filter(|field| field.is_input() && &*field.terraform != WRITE_ONLY_VERSION) {
        let before = outputs::property_in(fields, field, &plan.prior.value);
        let after = outputs::property_in(fields, field, &plan.planned);

        // Only the stored output shows that the program once passed a secret.
        let was_secret = edit.outputs.get(&*field.pulumi).is_some_and(PropertyValue::contains_secret);
        let versions = Versions {
            before: before.as_ref(),
            after: after.as_ref(),
            old_input: edit.old_inputs.get(&*field.pulumi),
            input: edit.inputs.get(&*field.pulumi),
            is_secret: field.sensitive || was_secret,
        };

        let mut path = [PropertyStep::Name(field.pulumi.clone())].into_iter().collect();
        describe(&mut path, versions.map(|side| side), &field.shape, &mut lines);
    }
    lines
}

fn describe(path: &mut PropertyPath, versions: Versions<'_>, shape: &Shape, lines: &mut Vec<String>) {
    let Versions { before, after, old_input, input, is_secret } = versions;

    // The engine displays the removal of an input.
    if before == after || (input.is_none() && old_input.is_some()) {
        return;
    }

    let Some(input) = input else {
        let is_blank = |side: Option<&PropertyValue>| side.is_none_or(|value| is_zero(value, shape));
        let is_unchanged = before.map(PropertyValue::without_secrets) == after.map(PropertyValue::without_secrets);
        let is_known = after.is_some_and(|value| !value.contains_unknown());

        if is_known && !is_unchanged && !(is_blank(before) && is_blank(after)) {
            lines.push(format!("{path}: {} => {}", format_value(before, is_secret), format_value(after, is_secret)));
        }
        return;
    };

    // The defaults of a new element come with that element, and the elements of a set have no fixed position.
    let mut visit = |step, child: Versions<'_>, shape| {
        path.push(step);
        describe(path, child, shape, lines);
        path.pop();
    };
    match (input.plain(), object_names(shape)) {
        _ if before.is_none() => {}
        (PropertyValue::Object(_), Some(names)) => {
            for field in names.fields().filter(|field| field.is_input()) {
                let child = versions.map(|side| object_entry(side, &field.pulumi));
                let child = Versions { is_secret: child.is_secret || field.sensitive, ..child };
                visit(PropertyStep::Name(field.pulumi.clone()), child, &field.shape);
            }
        }
        (PropertyValue::Object(entries), None) => {
            for key in entries.keys() {
                let child = versions.map(|side| object_entry(side, key));
                visit(PropertyStep::Name(key.as_str().into()), child, element_shape(shape, 0));
            }
        }
        (PropertyValue::Array(items), _) if matches!(shape, Shape::List(_)) => {
            for index in 0..items.len() {
                let child = versions.map(|side| array_items(side).get(index));
                visit(PropertyStep::Index(index), child, element_shape(shape, index));
            }
        }
        _ => {}
    }
}

fn format_value(value: Option<&PropertyValue>, is_secret: bool) -> String {
    match value {
        None => "null".to_owned(),
        Some(value) if is_secret || value.contains_secret() => "[secret]".to_owned(),
        Some(PropertyValue::Number(number)) => number.to_string(),
        Some(value) => json::encode_value(value).to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe_omitted(before: &PropertyValue, after: &PropertyValue) -> Vec<String> {
        let versions =
            Versions { before: Some(before), after: Some(after), old_input: None, input: None, is_secret: false };
        let mut path = [PropertyStep::Name("replicas".into())].into_iter().collect();

        let mut lines = Vec::new();
        describe(&mut path, versions, &Shape::Dynamic, &mut lines);
        lines
    }

    #[test]
    fn secret_marks_are_not_new_values() {
        let plain = PropertyValue::Number(1.0);
        let secret = plain.clone().into_secret();
        assert!(describe_omitted(&secret, &plain).is_empty());
        assert!(describe_omitted(&plain, &secret).is_empty());

        let [plain_list, secret_list] = [&plain, &secret].map(|item| PropertyValue::Array(vec![item.clone()]));
        assert!(describe_omitted(&secret_list, &plain_list).is_empty());

        let changed = PropertyValue::Number(2.0).into_secret();
        assert_eq!(describe_omitted(&secret, &changed), ["replicas: [secret] => [secret]"]);
    }
}
