//! Lists the attributes that a plan changes.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep, Value, ValueKind};
use denobridge_core::planning::same_value;

use super::display;

#[derive(Debug, PartialEq)]
pub(super) struct AttributeChange {
    /// `+`, `-` or `~`.
    pub sign: char,
    /// The attribute path.
    pub path: Path,
    /// The old value, or null if the attribute is added.
    pub before: String,
    /// The new value, or null if the attribute is removed.
    pub after: String,
}

impl AttributeChange {
    /// The added or removed value, or `before -> after`. Each value passes through `shorten`.
    pub(super) fn render(&self, shorten: impl Fn(&str) -> String) -> String {
        match self.sign {
            '+' => shorten(&self.after),
            '-' => shorten(&self.before),
            _ => format!("{} -> {}", shorten(&self.before), shorten(&self.after)),
        }
    }
}

/// The differences between two values, sorted by name. Null counts as absent. Sensitive values are compared but never
/// shown.
pub(super) fn attribute_changes(before: &Value, after: &Value) -> Vec<AttributeChange> {
    let mut changes = Vec::new();
    collect_changes(before, after, &mut Path::root(), &mut changes);
    changes
}

fn collect_changes(before: &Value, after: &Value, path: &mut Path, changes: &mut Vec<AttributeChange>) {
    if same_value(before, after) || (before.is_null() && after.is_null()) {
        return;
    }

    // Compare children individually, unless either value is sensitive and its contents must stay hidden.
    let is_marked = !before.marks().is_empty() || !after.marks().is_empty();
    if !is_marked && let Some(steps) = common_steps(before, after) {
        let null = Value::null(denobridge_core::cty::Type::Dynamic);
        for step in steps {
            let child_before = child_at(before, &step).unwrap_or(&null);
            let child_after = child_at(after, &step).unwrap_or(&null);

            path.push(step.clone());
            collect_changes(child_before, child_after, path, changes);
            path.pop();
        }
        return;
    }

    let sign = if before.is_null() {
        '+'
    } else if after.is_null() {
        '-'
    } else {
        '~'
    };
    changes.push(AttributeChange {
        sign,
        path: path.clone(),
        before: display::format_untruncated(before),
        after: display::format_untruncated(after),
    });
}

/// The path steps to the children of two values, if they can be compared individually. An added or removed object is
/// expanded too, unless it is empty.
fn common_steps(before: &Value, after: &Value) -> Option<Vec<PathStep>> {
    match (child_keys(before), child_keys(after)) {
        (Some(ChildKeys::Named(before)), Some(ChildKeys::Named(after))) => {
            let names: BTreeSet<Arc<str>> = before.into_iter().chain(after).collect();
            Some(names.into_iter().map(PathStep::Attribute).collect())
        }
        (Some(ChildKeys::Indexed(before)), Some(ChildKeys::Indexed(after))) => Some(indexed_steps(before.max(after))),
        (Some(ChildKeys::Named(names)), None) if after.is_null() && !names.is_empty() => Some(named_steps(names)),
        (None, Some(ChildKeys::Named(names))) if before.is_null() && !names.is_empty() => Some(named_steps(names)),
        _ => None,
    }
}

enum ChildKeys {
    Named(Vec<Arc<str>>),
    Indexed(usize),
}

fn named_steps(names: Vec<Arc<str>>) -> Vec<PathStep> {
    names.into_iter().map(PathStep::Attribute).collect()
}

fn indexed_steps(length: usize) -> Vec<PathStep> {
    (0..i64::try_from(length).unwrap_or(i64::MAX)).map(PathStep::Index).collect()
}

fn child_keys(value: &Value) -> Option<ChildKeys> {
    match value.kind() {
        ValueKind::Object(entries) | ValueKind::Map(_, entries) => {
            Some(ChildKeys::Named(entries.keys().cloned().collect()))
        }
        ValueKind::List(_, items) | ValueKind::Tuple(items) => Some(ChildKeys::Indexed(items.len())),
        _ => None,
    }
}

fn child_at<'v>(value: &'v Value, step: &PathStep) -> Option<&'v Value> {
    match step {
        PathStep::Attribute(name) => value.as_entries()?.get(name),
        step => value.step(step),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use denobridge_core::cty::{Marks, Type};

    fn diff_lines(before: &Value, after: &Value) -> Vec<String> {
        attribute_changes(before, after)
            .iter()
            .map(|part| format!("{} {} = {}", part.sign, part.path, part.render(display::truncate)))
            .collect()
    }

    fn state(id: Value, props: Value) -> Value {
        Value::object([("id", id), ("props", props)])
    }

    #[test]
    fn create_lists_added_attributes() {
        let null = Value::null(Type::Dynamic);
        let props = Value::object([("path", Value::string("/x")), ("none", Value::null(Type::String))]);
        let after = state(Value::unknown(Type::String), props);
        assert_eq!(diff_lines(&null, &after), ["+ id = (known after apply)", r#"+ props.path = "/x""#]);
        assert_eq!(diff_lines(&after, &null).len(), 2);
    }

    #[test]
    fn update_lists_only_changed_attributes() {
        let id = || Value::string("1");
        let props = |content: &str, tags: Vec<Value>| {
            state(id(), Value::object([("content", Value::string(content)), ("tags", Value::tuple(tags))]))
        };
        let (a, b) = (Value::string("a"), Value::string("b"));
        assert_eq!(
            diff_lines(&props("x", vec![a.clone()]), &props("y", vec![a, b])),
            [r#"~ props.content = "x" -> "y""#, r#"+ props.tags[1] = "b""#]
        );
    }

    #[test]
    fn hides_changed_sensitive_values() {
        let secret = |text: &str| state(Value::null(Type::String), Value::string(text).with_marks(Marks::SENSITIVE));
        assert_eq!(diff_lines(&secret("hunter2"), &secret("hunter3")), ["~ props = (sensitive) -> (sensitive)"]);
        assert!(diff_lines(&secret("hunter2"), &secret("hunter2")).is_empty());
    }
}
