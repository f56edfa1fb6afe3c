//! Finds inputs that would not mean the same in the destination.

use std::path::Path;

use denobridge_core::cty::Value;
use denobridge_pulumi::translate::inputs::exact;

/// Whether `is_found` accepts the value or any part of it.
pub(crate) fn contains(value: &Value, is_found: &impl Fn(&Value) -> bool) -> bool {
    is_found(value) || value.children().any(|part| contains(part, is_found))
}

/// Describes a path that a provider would not find from the destination folder.
pub(crate) fn stranded_path(value: &Value, source: &Path, destination: &Path) -> Option<&'static str> {
    let is_stranded =
        |text: &str| text.contains('.') && source.join(text).is_file() && !destination.join(text).is_file();
    let found = source != destination
        && contains(value, &|part| part.as_str().is_some_and(|it| Path::new(it).is_relative() && is_stranded(it)));
    found.then_some("is a relative path to a file that the destination folder lacks")
}

/// Describes a number that a double cannot represent.
pub(crate) fn inexact_number(value: &Value) -> Option<&'static str> {
    let found = contains(value, &|part| part.as_number().is_some_and(|it| exact(it.to_f64()).as_ref() != Some(it)));
    found.then_some(
        "has more digits than a Pulumi program can hold; the state is exact, but a replacement would round it",
    )
}
