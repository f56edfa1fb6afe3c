//! Compares planned props with the server's, and infers why they differ.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep, Type, Value, ValueKind};
use denobridge_core::planning::same_value;
use denobridge_script_provider::package::is_equal_by_rule;

/// The `x-equality` values that compare whole values, most specific first.
const EQUALITY_MODES: [&str; 4] = ["empty-is-absent", "timestamp", "json", "case-insensitive"];

/// The likely reason for a difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum DiffCause {
    /// The values are equal under this `x-equality`.
    Equality(&'static str),
    /// The strings differ only in leading or trailing whitespace.
    Whitespace,
    /// The server filled in an omitted prop.
    ServerFilled,
    /// The server did not return a configured prop.
    NotReturned,
    /// No built-in rule explains the difference.
    Unexplained,
}

/// One differing attribute. Parts of a sensitive value are marked sensitive too.
#[derive(Clone, Debug)]
pub(super) struct Difference {
    pub path: Path,
    pub planned: Value,
    pub actual: Value,
    pub cause: DiffCause,
}

/// Returns the innermost differences between two values. Unknown planned values match anything.
pub(super) fn diff_values(planned: &Value, actual: &Value) -> Vec<Difference> {
    diff_at(&Path::root(), planned, actual)
}

fn diff_at(path: &Path, planned: &Value, actual: &Value) -> Vec<Difference> {
    // An unknown planned value allows any result, and nulls are equal regardless of their types.
    if !planned.is_known() || (planned.is_null() && actual.is_null()) || same_value(planned, actual) {
        return Vec::new();
    }

    let difference = |cause| Difference { path: path.clone(), planned: planned.clone(), actual: actual.clone(), cause };
    let is_map = matches!(planned.kind(), ValueKind::Map(..));

    // Compare objects and maps entry by entry. Maps with different keys are reported as a whole instead, because a
    // schema keyword cannot target a single key.
    if let (Some(left), Some(right)) = (planned.as_entries(), actual.as_entries())
        && (!is_map || left.keys().eq(right.keys()))
    {
        let is_sensitive = !planned.marks().is_empty() || !actual.marks().is_empty();
        let names: BTreeSet<_> = left.keys().chain(right.keys()).collect();

        let mut differences = Vec::new();
        for name in names {
            let step = if is_sensitive {
                // The keys of a sensitive value are sensitive too.
                PathStep::Key("*".into())
            } else if is_map {
                PathStep::Key(Arc::clone(name))
            } else {
                PathStep::Attribute(Arc::clone(name))
            };

            let planned_field = child_with_marks(planned, left.get(name));
            let actual_field = child_with_marks(actual, right.get(name));
            differences.extend(diff_at(&path.clone().then(step), &planned_field, &actual_field));
        }
        return differences;
    }

    // Compare lists element by element. If another pairing fits better, assume that the server reordered the list.
    if let (Some(left), Some(right)) = (planned.as_elements(), actual.as_elements())
        && left.len() == right.len()
    {
        let compare_items = |from: usize, to: usize| {
            let path = path.clone().index(i64::try_from(from).unwrap_or(i64::MAX));
            diff_at(&path, &child_with_marks(planned, left.get(from)), &child_with_marks(actual, right.get(to)))
        };

        let in_order: Vec<_> = (0..left.len()).flat_map(|index| compare_items(index, index)).collect();
        let reordered = diff_unordered(left.len(), compare_items);
        if diff_cost(&reordered) < diff_cost(&in_order) {
            return std::iter::once(difference(DiffCause::Equality("unordered"))).chain(reordered).collect();
        }
        return in_order;
    }

    // Report the value as a whole. Prefer an `x-equality` rule as the explanation, if one makes the values equal.
    let equality = EQUALITY_MODES.into_iter().find(|equality| is_equal_by_rule(equality, planned, actual));
    let cause = match equality {
        Some(equality) => DiffCause::Equality(equality),
        None if is_equal_when_trimmed(planned, actual) => DiffCause::Whitespace,
        None if planned.is_null() => DiffCause::ServerFilled,
        None if actual.is_null() => DiffCause::NotReturned,
        None => DiffCause::Unexplained,
    };
    vec![difference(cause)]
}

pub(super) fn is_equal_when_trimmed(left: &Value, right: &Value) -> bool {
    left.as_str().zip(right.as_str()).is_some_and(|(left, right)| left.trim() == right.trim())
}

/// Returns a field or element with the marks of its parent, or null if the child is missing.
fn child_with_marks(parent: &Value, child: Option<&Value>) -> Value {
    match child {
        Some(child) => child.clone().with_marks(parent.marks()),
        None => Value::null(Type::Dynamic),
    }
}

/// Pairs the items of two lists greedily, closest first, and returns the differences within the pairs.
fn diff_unordered(length: usize, compare: impl Fn(usize, usize) -> Vec<Difference>) -> Vec<Difference> {
    let mut pairs: Vec<_> = (0..length).flat_map(|from| (0..length).map(move |to| (from, to))).collect();
    pairs.sort_by_cached_key(|&(from, to)| diff_cost(&compare(from, to)));

    let mut paired_left = BTreeSet::new();
    let mut paired_right = BTreeSet::new();
    let mut differences = Vec::new();
    for (from, to) in pairs {
        if paired_left.contains(&from) || paired_right.contains(&to) {
            continue;
        }

        paired_left.insert(from);
        paired_right.insert(to);
        differences.extend(compare(from, to));
    }
    differences
}

/// Orders sets of differences: one unexplained difference outweighs any number of explained ones.
fn diff_cost(differences: &[Difference]) -> (usize, usize) {
    let unexplained = differences.iter().filter(|difference| difference.cause == DiffCause::Unexplained).count();
    (unexplained, differences.len())
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Marks;
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::target::to_value;

    fn diff_causes(planned: &Json, actual: &Json) -> Vec<(String, DiffCause)> {
        let object = |json| to_value(&json!({ "a": json })).unwrap();
        diff_values(&object(planned), &object(actual))
            .iter()
            .map(|found| (found.path.to_string(), found.cause))
            .collect()
    }

    #[test]
    fn detects_reordering_of_changed_items() {
        let planned = json!([{ "port": 443, "protocol": "TCP" }, { "port": 53 }]);
        let actual = json!([{ "port": 53, "id": 7 }, { "port": 443, "protocol": "tcp" }]);
        let expected = [
            ("a".to_owned(), DiffCause::Equality("unordered")),
            ("a[0].protocol".to_owned(), DiffCause::Equality("case-insensitive")),
            ("a[1].id".to_owned(), DiffCause::ServerFilled),
        ];
        assert_eq!(diff_causes(&planned, &actual), expected);
    }

    #[test]
    fn different_items_are_not_reordering() {
        assert_eq!(diff_causes(&json!([1, 1, 2]), &json!([1, 2, 2])), [("a[1]".to_owned(), DiffCause::Unexplained)]);
        assert_eq!(diff_causes(&json!([1, 1]), &json!([1])), [("a".to_owned(), DiffCause::Unexplained)]);
    }

    #[test]
    fn detects_only_surrounding_whitespace() {
        assert_eq!(diff_causes(&json!("a b\n"), &json!("a b"))[0].1, DiffCause::Whitespace);
        assert_eq!(diff_causes(&json!("a b"), &json!(" a b\r\n"))[0].1, DiffCause::Whitespace);
        assert_eq!(diff_causes(&json!("a b"), &json!("ab"))[0].1, DiffCause::Unexplained);
    }

    #[test]
    fn hides_sensitive_keys_and_values() {
        let secret = |text| to_value(&json!({ "canary": [text] })).unwrap().with_marks(Marks::SENSITIVE);
        let [found] = diff_values(&secret("A"), &secret("a")).try_into().unwrap();
        assert_eq!(found.cause, DiffCause::Equality("case-insensitive"));
        assert_eq!(found.path, Path::root().key("*").index(0));
        assert_eq!([found.planned.marks(), found.actual.marks()], [Marks::SENSITIVE; 2]);
    }
}
