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

/// Parses a version, and returns it with the number of components in `text`, from 1 to 3.
pub(crate) fn parse_with_precision(text: &str) -> Result<(Version, usize), semver::Error> {
    let labels_start = text.find(['-', '+']).unwrap_or(text.len());
    let (numbers, labels) = text.split_at(labels_start);

    // Strip leading zeros. Invalid components are left for `Version::parse` to reject.
    let mut components: Vec<String> = numbers
        .split('.')
        .map(|part| match part.parse::<u64>() {
            Ok(number) => number.to_string(),
            Err(_) => part.to_owned(),
        })
        .collect();

    // Pad to `MAJOR.MINOR.PATCH`.
    let precision = components.len();
    components.resize(precision.max(3), "0".to_owned());

    let version = Version::parse(&format!("{}{labels}", components.join(".")))?;
    Ok((version, precision))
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
