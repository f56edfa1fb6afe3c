//! Applies an integration's `attributes` allowlist.

/// The attribute paths within a value that an integration may see.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Allowlist<'a> {
    /// The whole value is visible.
    All,
    /// Only the listed paths are visible. Each is non-empty and relative to the current value.
    Only(Vec<&'a str>),
}

impl<'a> Allowlist<'a> {
    pub(super) fn new(attributes: Option<&'a [String]>) -> Self {
        match attributes {
            None => Self::All,
            Some(paths) => Self::Only(paths.iter().map(String::as_str).filter(|path| !path.is_empty()).collect()),
        }
    }

    /// Returns the allowlist that applies within the attribute `name`.
    pub(super) fn for_attribute(&self, name: &str) -> Self {
        self.descend(|path| strip_segment(path, name).into_iter().collect())
    }

    /// Returns the allowlist that applies within the map element `key`.
    ///
    /// A path may include or omit the key: both `http.port` and `port` select the port of the element `http`.
    pub(super) fn for_key(&self, key: &str) -> Self {
        self.descend(|path| match strip_segment(path, key) {
            Some(rest) => vec![rest, path],
            None => vec![path],
        })
    }

    /// Returns `true` if the value is entirely hidden.
    pub(super) fn is_hidden(&self) -> bool {
        matches!(self, Self::Only(paths) if paths.is_empty())
    }

    /// Returns `true` if the whole value is visible. A primitive is only sent if it is fully visible.
    pub(super) fn is_fully_visible(&self) -> bool {
        *self == Self::All
    }

    fn descend(&self, step: impl Fn(&'a str) -> Vec<&'a str>) -> Self {
        let Self::Only(paths) = self else { return Self::All };
        let rest: Vec<&str> = paths.iter().flat_map(|path| step(path)).collect();

        // A path that ends here selects the whole value.
        if rest.contains(&"") { Self::All } else { Self::Only(rest) }
    }
}

/// Strips a leading `name` from `path`. The name may contain dots.
fn strip_segment<'a>(path: &'a str, name: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(name)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('.') }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_allows_nested_values() {
        let paths = ["tags".to_owned(), "rule.port".to_owned()];
        let root = Allowlist::new(Some(&paths));
        assert!(root.for_attribute("tags").is_fully_visible());
        assert!(root.for_attribute("tags").for_key("any").for_attribute("thing").is_fully_visible());
        assert!(root.for_attribute("tag").is_hidden());
        assert!(root.for_attribute("tagsx").is_hidden());
        let rule = root.for_attribute("rule");
        assert!(!rule.is_fully_visible() && !rule.is_hidden());
        assert!(rule.for_attribute("port").is_fully_visible());
        assert!(rule.for_attribute("protocol").is_hidden());
        assert!(Allowlist::new(Some(&[])).for_attribute("tags").is_hidden());
        assert!(Allowlist::new(None).is_fully_visible());
    }

    #[test]
    fn map_keys_are_optional_in_paths() {
        let paths = ["listeners.http.port".to_owned(), "listeners.host".to_owned(), "labels.a.b/c".to_owned()];
        let root = Allowlist::new(Some(&paths));
        let http = root.for_attribute("listeners").for_key("http");
        assert!(http.for_attribute("port").is_fully_visible() && http.for_attribute("host").is_fully_visible());
        let https = root.for_attribute("listeners").for_key("https");
        assert!(https.for_attribute("port").is_hidden() && https.for_attribute("host").is_fully_visible());
        assert!(root.for_attribute("labels").for_key("a.b/c").is_fully_visible());
    }
}
