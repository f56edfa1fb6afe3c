//! Warns about a top-level object named `sensitive` or `writeOnly` in a schema where that name hides nothing.

use denobridge_core::hinted::Hinted;
use serde_json::Value as Json;

use super::cursor::SchemaCursor;
use super::tree::ChildKey;

const GROUP_NAMES: [&str; 2] = ["sensitive", "writeOnly"];
const SENSITIVE: &str = "x-sensitive";

/// Returns a warning for each such object that has no marked field.
///
/// The library moves a group that acts into its own schema, so any group that remains is an ordinary field.
pub(super) fn secret_group_warnings(file: &str, section: &str, schema: Option<&Json>) -> Vec<String> {
    let root = SchemaCursor::from_documents(schema);

    let mut warnings = Vec::new();
    for name in GROUP_NAMES.into_iter().filter(|name| is_unmarked_object(&root, name)) {
        let message = format!("{file}: the name of `{section}.{name}` hides nothing.");
        let hint = "`sensitive` applies only to outputs, and `writeOnly` only to a resource's props. Mark each secret \
                    field with `x-sensitive`";
        warnings.push(Hinted::new(message).or_hint(hint).to_string());
    }
    warnings
}

fn is_unmarked_object(root: &SchemaCursor<'_>, name: &str) -> bool {
    if !root.has_property(name) || root.has_keyword(SENSITIVE) {
        return false;
    }

    let parts = root.child(&ChildKey::Field(name.into())).descendants();
    let is_object = parts.keyword_items("type").any(|ty| ty == "object") || parts.has_keyword("properties");
    is_object && !parts.has_keyword(SENSITIVE)
}
