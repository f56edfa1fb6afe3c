//! Finds the union branch that an invalid value was meant to match.

use jsonschema::ValidationError;
use jsonschema::error::ValidationErrorKind;

use super::error_path;

/// Returns the errors of the only plausible branch, or `None` if the branch is ambiguous.
pub(super) fn intended_branch_errors<'e>(error: &'e ValidationError<'_>) -> Option<&'e [ValidationError<'static>]> {
    let branches = match error.kind() {
        ValidationErrorKind::AnyOf { context } | ValidationErrorKind::OneOfNotValid { context } => context,
        _ => return None,
    };

    let depth = error_path(error).len();
    let mut candidates = branches.iter().filter(|branch| !branch.iter().any(|error| is_branch_mismatch(error, depth)));
    match (candidates.next(), candidates.next()) {
        (Some(branch), None) => Some(branch.as_slice()),
        _ => None,
    }
}

/// Returns `true` if an error rules out its branch: the type or a discriminator such as `kind` differs.
fn is_branch_mismatch(error: &ValidationError<'_>, union_depth: usize) -> bool {
    let error_depth = error_path(error).len();
    match error.kind() {
        ValidationErrorKind::Type { .. } => error_depth == union_depth,
        // A discriminator is either the value itself or one of its direct fields.
        ValidationErrorKind::Constant { .. } | ValidationErrorKind::Enum { .. } => error_depth <= union_depth + 1,
        _ => false,
    }
}
