//! Version numbers as Terraform reads them.

use semver::Version;

/// Parses a provider version. Unlike Semantic Versioning, Terraform allows leading zeros and omitted components, so
/// `1.2` and `1.02.0` both mean 1.2.0.
///
/// # Errors
/// Fails if the text is not a version.
pub fn parse_version(text: &str) -> Result<Version, semver::Error> {
    parse_with_precision(text).map(|(version, _)| version)
}

/// Also returns the number of components given, from 1 to 3.
pub(crate) fn parse_with_precision(text: &str) -> Result<(Version, usize), semver::Error> {
    let (numbers, labels) = text.split_at(text.find(['-', '+']).unwrap_or(text.len()));
    let normal = |part: &str| part.parse::<u64>().map_or_else(|_| part.to_owned(), |number| number.to_string());
    let mut numbers: Vec<String> = numbers.split('.').map(normal).collect();
    let given = numbers.len();
    numbers.resize(given.max(3), "0".to_owned());
    Ok((Version::parse(&(numbers.join(".") + labels))?, given))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_omitted_components_and_leading_zeros() {
        for (text, expected) in [("1", "1.0.0"), ("1.2", "1.2.0"), ("2024.01.00", "2024.1.0"), ("1.2-a+b", "1.2.0-a+b")]
        {
            assert_eq!(parse_version(text).unwrap().to_string(), expected);
        }
        for text in ["", "v1.2.3", "1.", "1.2.3.4", "1.x", "-1", "latest"] {
            assert!(parse_version(text).is_err(), "{text}");
        }
    }
}
