//! Finds the union branch that an invalid value was meant to match.

use jsonschema::ValidationError;
use jsonschema::error::ValidationErrorKind;

use super::error_path;

/// The errors of the only plausible branch, or `None` if the branch is ambiguous.
pub(super) fn intended_branch_errors<'e>(error: &'e ValidationError<'_>) -> Option<&'e [ValidationError<'static>]> {
    let branches = match error.kind() {
        ValidationErrorKind::AnyOf { context } | ValidationErrorKind::OneOfNotValid { context } => context,
        _ => return None,
    };
    let depth = error_path(error).len();
    let mut candidates = branches.iter().filter(|branch| !branch.iter().any(|error| is_branch_mismatch(error, depth)));
    let candidate = candidates.next()?;
    candidates.next().is_none().then_some(candidate.as_slice())
}

/// Whether an error rules out its branch: the type or a discriminator such as `kind` differs.
fn is_branch_mismatch(error: &ValidationError<'_>, depth: usize) -> bool {
    let at = error_path(error).len();
    match error.kind() {
        ValidationErrorKind::Type { .. } => at == depth,
        ValidationErrorKind::Constant { .. } | ValidationErrorKind::Enum { .. } => at <= depth + 1,
        _ => false,
    }
}
