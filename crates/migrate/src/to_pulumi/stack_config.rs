//! Writes the variables of a generated program to the stack's configuration.

use serde_json::{Value as Json, json};

use super::variables::ConfigVariable;
use crate::Result;
use crate::console::Console;
use crate::program::ConfigType;
use crate::pulumi::{Stack, StackConfig};

/// The bytes of JSON to pass per command. Quoting can double them, and Windows allows 32,767 characters.
const MAX_BATCH_LENGTH: usize = 15_000;

/// Stores the variables that have a value.
pub(super) async fn store_variables(
    stack: &Stack<'_>,
    project: &str,
    variables: &[&ConfigVariable],
    console: &mut Console,
) -> Result<()> {
    let plaintext: Vec<_> = variables
        .iter()
        .filter_map(|variable| Some((variable.qualified_key(project), batch_entry(variable)?)))
        .collect();

    // Ignore failures: older Pulumi versions have no batches, and a structure cannot hold every value. The affected
    // keys are set individually below.
    for batch in batches(&plaintext) {
        let _ = stack.set_all_config(&batch).await;
    }
    let stored = if plaintext.is_empty() { StackConfig::new() } else { stack.read_config().await? };

    // Set each value that no batch has stored. This includes all secrets, which must not appear on a command line.
    // Only `config set` reads stdin.
    for variable in variables {
        let Some(value) = &variable.value else { continue };
        let key = variable.qualified_key(project);
        console.print_step(&format!("Setting {}", variable.key));
        if stored.get(&key).is_some_and(|setting| !variable.differs_from(&setting.value)) {
            continue;
        }

        stack.set_config(&key, value, variable.is_secret).await?;
        if variable.kind == ConfigType::Json {
            console.print(&format!(
                "{} is stored as one JSON string. Always set it as a whole, because `--path` discards its other entries.",
                variable.key
            ));
        }
    }
    Ok(())
}

/// Groups entries so that each group fits on a command line. Skips an entry that is too long by itself.
fn batches(entries: &[(String, Json)]) -> Vec<Vec<(String, Json)>> {
    let mut batches = Vec::<Vec<_>>::new();
    let mut available = 0;
    for entry in entries {
        let length = json!(entry).to_string().len();
        if let Some(batch) = batches.last_mut().filter(|_| length <= available) {
            batch.push(entry.clone());
            available -= length;
        } else if length <= MAX_BATCH_LENGTH {
            batches.push(vec![entry.clone()]);
            available = MAX_BATCH_LENGTH - length;
        }
    }
    batches
}

/// Returns the `pulumi config set-all` entry for a variable, or `None` if it cannot be set in a batch.
fn batch_entry(variable: &ConfigVariable) -> Option<Json> {
    let text = variable.value.as_ref()?;

    // A secret must not appear on a command line, and Pulumi would try to decrypt an object with the key `secure`.
    if variable.is_secret || text.contains(r#"{"secure":"#) {
        return None;
    }

    let mut entry = json!({"value": text, "secret": false});
    if variable.kind == ConfigType::Json {
        // The presence of `objectValue` makes Pulumi parse `value` as JSON. Its content is ignored.
        entry["objectValue"] = json!({});
    }
    Some(entry)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_fit_a_command_line() {
        let entries = [10, 200_000, 9000, 9000, 10].map(|length| ("key".to_owned(), json!("x".repeat(length))));
        let sizes: Vec<_> = batches(&entries).iter().map(Vec::len).collect();
        assert_eq!(sizes, [2, 2]);
    }
}
