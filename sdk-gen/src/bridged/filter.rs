//! Matches Terraform names against the entries of `--include` and `--exclude`.

/// Whether `name` equals `pattern`, in which `*` stands for any text.
#[must_use]
pub fn matches_filter(pattern: &str, name: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return pattern == name };
    let (middle, end) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inside = name.strip_prefix(start).and_then(|name| name.strip_suffix(end));
    inside.and_then(|inside| middle.split('*').try_fold(inside, |rest, part| Some(rest.split_once(part)?.1))).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn asterisk_matches_any_text() {
        for pattern in ["aws_s3_bucket", "aws_s3_*", "*", "*_bucket", "aws_*_*t", "aws_s3_bucket*", "a**3*"] {
            assert!(matches_filter(pattern, "aws_s3_bucket"), "{pattern}");
        }
        for pattern in ["", "aws_s3", "s3_*", "*_s3", "aws_s3_bucket_*", "aws_s3*s3_bucket", "*bucket*s3*"] {
            assert!(!matches_filter(pattern, "aws_s3_bucket"), "{pattern}");
        }
    }
}
