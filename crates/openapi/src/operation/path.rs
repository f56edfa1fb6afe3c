//! Parses and normalizes path templates.

/// The names of a path's parameters, in order.
pub(crate) fn placeholders(path: &str) -> Vec<&str> {
    // Splitting at braces yields literal text and parameter names in turn.
    path.split(['{', '}']).skip(1).step_by(2).collect()
}

/// Replaces the parameter names in `path` with `names`, in order.
pub(crate) fn with_placeholders(path: &str, names: &[String]) -> String {
    let mut names = names.iter();
    let mut renamed = String::new();

    // Splitting at braces yields literal text and parameter names in turn.
    for (index, part) in path.split(['{', '}']).enumerate() {
        if index % 2 == 0 {
            renamed.push_str(part);
        } else {
            renamed.push('{');
            renamed.push_str(names.next().map_or("", String::as_str));
            renamed.push('}');
        }
    }

    renamed
}

/// Normalizes a path for lookups by removing its parameter names, any trailing slash and any `.json` suffix.
pub(crate) fn path_key(path: &str) -> String {
    with_placeholders(path, &[]).trim_end_matches('/').trim_end_matches(".json").to_owned()
}

/// The key of the path without its last segment.
pub(crate) fn parent_key(path: &str) -> String {
    path_key(path).rsplit_once('/').map(|(parent, _)| parent.to_owned()).unwrap_or_default()
}

/// The segments of a path that have no parameter.
pub(crate) fn literal_segments(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    path.trim_end_matches(".json").split('/').filter(|segment| !segment.is_empty() && !segment.contains('{'))
}
