//! Terraform version constraints, such as `>= 1.2, < 2.0` and `~> 3.1`.
//!
//! All comma-separated terms must match. `~>` allows only the last given component to increase. A pre-release matches
//! only an exact constraint.

use std::fmt;

use semver::Version;
use thiserror::Error;

/// A set of versions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VersionConstraint {
    terms: Vec<Comparator>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Comparator {
    operator: Operator,
    version: Version,
    /// The number of version components that the user wrote, from 1 to 3.
    written: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operator {
    Equal,
    NotEqual,
    Greater,
    GreaterOrEqual,
    Less,
    LessOrEqual,
    Pessimistic,
}

/// The operator symbols, ordered longest first so that `>=` is not parsed as `>`.
const OPERATORS: [(&str, Operator); 7] = [
    ("!=", Operator::NotEqual),
    (">=", Operator::GreaterOrEqual),
    ("<=", Operator::LessOrEqual),
    ("~>", Operator::Pessimistic),
    ("=", Operator::Equal),
    (">", Operator::Greater),
    ("<", Operator::Less),
];

/// An invalid version constraint.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("invalid version constraint {constraint:?}: {reason}")]
pub struct ConstraintError {
    constraint: String,
    reason: String,
}

impl VersionConstraint {
    /// Parses a constraint. An empty string allows every stable version.
    ///
    /// # Errors
    /// Fails if a term is not a version with an optional operator.
    pub fn parse(text: &str) -> Result<Self, ConstraintError> {
        if text.trim().is_empty() {
            return Ok(Self::default());
        }

        let terms = text
            .split(',')
            .map(|part| Comparator::parse(part.trim()))
            .collect::<Result<_, _>>()
            .map_err(|reason| ConstraintError { constraint: text.to_owned(), reason })?;
        Ok(Self { terms })
    }

    /// Creates a constraint that allows only `version`.
    #[must_use]
    pub fn exactly(version: &Version) -> Self {
        Self { terms: vec![Comparator { operator: Operator::Equal, version: version.clone(), written: 3 }] }
    }

    /// Returns the version, if the constraint is exact.
    #[must_use]
    pub fn exact(&self) -> Option<&Version> {
        match self.terms.as_slice() {
            [Comparator { operator: Operator::Equal, version, .. }] => Some(version),
            _ => None,
        }
    }

    /// Returns `true` if a version is in the set.
    #[must_use]
    pub fn allows(&self, version: &Version) -> bool {
        // A pre-release matches only an exact constraint.
        let is_pinned =
            self.terms.iter().any(|term| term.operator == Operator::Equal && is_same_version(&term.version, version));
        if !version.pre.is_empty() && !is_pinned {
            return false;
        }

        self.terms.iter().all(|term| term.allows(version))
    }

    /// Returns `true` if the constraint allows every stable version.
    #[must_use]
    pub(crate) fn is_any(&self) -> bool {
        self.terms.is_empty()
    }

    /// Returns the newest of `versions` that satisfies the constraint.
    #[must_use]
    pub fn newest<'v>(&self, versions: impl IntoIterator<Item = &'v Version>) -> Option<&'v Version> {
        versions.into_iter().filter(|version| self.allows(version)).max_by(|a, b| a.cmp_precedence(b))
    }
}

impl fmt::Display for VersionConstraint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, term) in self.terms.iter().enumerate() {
            if index > 0 {
                f.write_str(", ")?;
            }
            if let Some((symbol, _)) = OPERATORS.iter().find(|(_, operator)| *operator == term.operator) {
                f.write_str(symbol)?;
            }
            write!(f, " {}", term.format_version())?;
        }
        Ok(())
    }
}

/// Compares versions, ignoring build metadata.
fn is_same_version(left: &Version, right: &Version) -> bool {
    left.cmp_precedence(right).is_eq()
}

impl Comparator {
    fn parse(text: &str) -> Result<Self, String> {
        let (operator, rest) = OPERATORS
            .iter()
            .find_map(|(symbol, operator)| Some((*operator, text.strip_prefix(symbol)?)))
            .unwrap_or((Operator::Equal, text));

        let (version, written) = parse_version(rest.trim())?;
        Ok(Self { operator, version, written })
    }

    fn allows(&self, version: &Version) -> bool {
        let order = version.cmp_precedence(&self.version);
        match self.operator {
            Operator::Equal => order.is_eq(),
            Operator::NotEqual => order.is_ne(),
            Operator::Greater => order.is_gt(),
            Operator::GreaterOrEqual => order.is_ge(),
            Operator::Less => order.is_lt(),
            Operator::LessOrEqual => order.is_le(),
            Operator::Pessimistic => order.is_ge() && version.cmp_precedence(&self.upper_bound()).is_lt(),
        }
    }

    /// Formats the version with as many components as the user wrote, because `~> 1.2` allows more than `~> 1.2.0`.
    fn format_version(&self) -> String {
        let Version { major, minor, pre, .. } = &self.version;
        let label = if pre.is_empty() { String::new() } else { format!("-{pre}") };

        match self.written {
            1 => format!("{major}{label}"),
            2 => format!("{major}.{minor}{label}"),
            _ => self.version.to_string(),
        }
    }

    /// Returns the first version that `~>` no longer allows.
    fn upper_bound(&self) -> Version {
        let Version { major, minor, .. } = self.version;

        // `~> 1.2.3` stops at 1.3.0, while `~> 1.2` and `~> 1` stop at 2.0.0.
        if self.written == 3 {
            Version::new(major, minor.saturating_add(1), 0)
        } else {
            Version::new(major.saturating_add(1), 0, 0)
        }
    }
}

/// Parses a version with one to three components. Returns the version and the number of components.
fn parse_version(text: &str) -> Result<(Version, usize), String> {
    if text.is_empty() {
        return Err("expected a version".to_owned());
    }
    if text.starts_with(['v', 'V']) {
        return Err("a \"v\" prefix should not be used when specifying versions".to_owned());
    }

    crate::version::parse_with_precision(text).map_err(|error| format!("invalid version {text:?}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn round_trip_preserves_meaning(
            text in r"((=|!=|>|>=|<|<=|~>)? ?[0-2](\.[0-2]){0,2},? ?){0,3}",
            (major, minor, patch) in (0u64..3, 0u64..3, 0u64..3),
        ) {
            if let Ok(constraint) = VersionConstraint::parse(&text) {
                let version = Version::new(major, minor, patch);
                let again = VersionConstraint::parse(&constraint.to_string()).unwrap();
                prop_assert_eq!(again.allows(&version), constraint.allows(&version));
            }
        }
    }

    fn allowed_versions(constraint: &str, versions: &[&str]) -> Vec<String> {
        let constraint = VersionConstraint::parse(constraint).unwrap();
        let versions = versions.iter().map(|text| Version::parse(text).unwrap());
        versions.filter(|version| constraint.allows(version)).map(|version| version.to_string()).collect()
    }

    #[test]
    fn operators_match_terraform() {
        let versions = ["1.0.0", "1.2.0", "1.2.3", "1.3.0", "2.0.0"];
        for (constraint, expected) in [
            ("", &versions[..]),
            ("1.2", &["1.2.0"]),
            ("= 1.2.3", &["1.2.3"]),
            ("!= 1.2.3", &["1.0.0", "1.2.0", "1.3.0", "2.0.0"]),
            ("> 1.2", &["1.2.3", "1.3.0", "2.0.0"]),
            (">=1.2.3", &["1.2.3", "1.3.0", "2.0.0"]),
            ("< 1.2.3", &["1.0.0", "1.2.0"]),
            ("<= 1.2.3", &["1.0.0", "1.2.0", "1.2.3"]),
            ("~> 1.2.0", &["1.2.0", "1.2.3"]),
            ("~> 1.2", &["1.2.0", "1.2.3", "1.3.0"]),
            ("~> 1", &["1.0.0", "1.2.0", "1.2.3", "1.3.0"]),
            (">= 1.2, != 1.2.3 ,< 2", &["1.2.0", "1.3.0"]),
        ] {
            assert_eq!(allowed_versions(constraint, &versions), expected, "{constraint}");
        }
        assert_eq!(allowed_versions("<4.0.5,>4.0.3", &["4.0.3", "4.0.4", "4.0.5"]), ["4.0.4"]);
    }

    #[test]
    fn pre_release_requires_exact_match() {
        let versions = ["1.0.0-beta1", "1.0.0", "1.1.0-rc1"];
        assert_eq!(allowed_versions(">= 0.9", &versions), ["1.0.0"]);
        assert_eq!(allowed_versions(">= 1.0.0-beta1", &versions), ["1.0.0"]);
        assert_eq!(allowed_versions("1.1.0-rc1", &versions), ["1.1.0-rc1"]);
        let any = VersionConstraint::default();
        let versions = versions.map(|text| Version::parse(text).unwrap());
        assert_eq!(any.newest(&versions).unwrap().to_string(), "1.0.0");
    }

    #[test]
    fn ignores_build_metadata() {
        assert_eq!(allowed_versions("1.0.0", &["1.0.0+linux"]), ["1.0.0+linux"]);
    }

    #[test]
    fn rejects_invalid_constraints() {
        for (text, reason) in [
            ("v1.2.3", "a \"v\" prefix should not be used when specifying versions"),
            (">= ", "expected a version"),
            ("1.0,", "expected a version"),
            ("1.x", "invalid version \"1.x\": unexpected character 'x' while parsing minor version number"),
            ("1.2.3.4", "invalid version \"1.2.3.4\": unexpected character '.' after patch version number"),
            ("latest", "invalid version \"latest\": unexpected character 'l' while parsing major version number"),
        ] {
            let error = VersionConstraint::parse(text).unwrap_err().to_string();
            assert_eq!(error, format!("invalid version constraint {text:?}: {reason}"));
        }
    }

    #[test]
    fn display_preserves_precision() {
        for text in ["~> 1.2, != 1.3.0", "~> 1", "= 2.0.0-rc1", "= 1.2-rc1", ""] {
            assert_eq!(VersionConstraint::parse(text).unwrap().to_string(), text);
        }
    }
}
