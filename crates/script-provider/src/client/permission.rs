//! Validates the syntax of permission entries.

use denobridge_core::hinted::Hinted;

/// Deno's permission kinds, as in its `--allow-…` flags.
const PERMISSION_KINDS: [&str; 9] = ["all", "read", "write", "net", "env", "sys", "run", "ffi", "import"];

/// Validates the syntax of a permission request.
///
/// # Errors
/// The kind is unknown, or the list after `=` is empty.
pub fn check_permission(entry: &str) -> Result<(), String> {
    let (name, targets) = match entry.split_once('=') {
        Some((name, targets)) => (name, Some(targets)),
        None => (entry, None),
    };

    if !PERMISSION_KINDS.contains(&name) {
        // The entry may have been written as a Deno flag, such as `--allow-net`.
        let unprefixed_name = name.trim_start_matches("--").trim_start_matches("allow-");
        let suggestion = denobridge_core::suggest::similar(unprefixed_name, PERMISSION_KINDS.into_iter());
        let hint = suggestion.map(|kind| format!("did you mean {kind:?}?"));
        let message = format!("unknown permission {name:?}; expected one of: {}", PERMISSION_KINDS.join(", "));
        return Err(Hinted::new(message).or_optional_hint(hint).to_string());
    }

    if targets == Some("") {
        let message = format!("permission {entry:?} has no value after `=`");
        let hint = "add a value, or remove `=` to request unrestricted access";
        return Err(Hinted::new(message).or_hint(hint).to_string());
    }
    Ok(())
}
