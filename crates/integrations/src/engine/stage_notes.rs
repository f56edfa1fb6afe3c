//! Prints the messages of passing stage hooks, such as a cost estimate.

use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;

use super::HookCall;

/// The workspace and the text of a note.
type NoteKey = (Option<Arc<str>>, String);

/// The notes of one `denobridge run`.
pub(crate) struct StageNotes {
    print: fn(&str),
    /// A stage can repeat: `terraform destroy` plans twice, and a script can plan before it applies.
    printed: Mutex<HashSet<NoteKey>>,
}

impl StageNotes {
    pub(crate) fn new(print: fn(&str)) -> Self {
        Self { print, printed: Mutex::default() }
    }

    /// Prints the redacted `lines` of a response, unless the same stage has already returned them.
    pub(super) fn print_once(&self, call: &HookCall<'_>, integration: &str, lines: &[String]) {
        if lines.is_empty() {
            return;
        }

        let note = format!("note: [{integration}] {}: {}", call.subject(), lines.join("\n  "));
        let is_new = self.printed.lock().insert((call.run.workspace.clone(), note.clone()));
        if is_new {
            (self.print)(&note);
        }
    }
}
