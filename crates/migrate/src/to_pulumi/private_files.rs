//! Reports the files whose values a migration has encrypted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::variables::ConfigVariable;
use crate::terraform::evaluation::Evaluation;

#[derive(Default)]
struct Effects {
    keys: usize,
    names_resources: bool,
}

/// Returns the note that names each private file with its effects, and the option that makes it readable.
pub(super) fn describe(evaluation: &Evaluation, variables: &[ConfigVariable]) -> Option<String> {
    let files_of = |inputs: &BTreeSet<Arc<str>>| -> BTreeSet<&str> {
        inputs.iter().filter_map(|input| evaluation.private_files.get(input)).map(AsRef::as_ref).collect()
    };

    let mut files = BTreeMap::<&str, Effects>::new();
    for variable in variables.iter().filter(|variable| variable.is_secret) {
        for file in files_of(&variable.sources) {
            files.entry(file).or_default().keys += 1;
        }
    }
    for file in files_of(&evaluation.naming_inputs) {
        files.entry(file).or_default().names_resources = true;
    }
    if files.is_empty() {
        return None;
    }

    let mut lines = vec!["These files are private, because the repository does not publish them:".to_owned()];
    for (file, Effects { keys, names_resources }) in files {
        let unit = if keys == 1 { "key" } else { "keys" };
        let names = if names_resources { ", and resource names, which stay readable" } else { "" };
        lines.push(format!("  {file}: {keys} encrypted {unit}{names}"));
    }

    lines.push(
        "If a file may be public, pass `--readable PATH` before its resources move. Its secrets stay encrypted."
            .to_owned(),
    );
    Some(lines.join("\n"))
}
