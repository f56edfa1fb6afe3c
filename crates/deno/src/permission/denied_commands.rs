//! The commands that Deno refused to start. The script library reports them, because a script may catch the error.

use std::sync::Arc;

use parking_lot::Mutex;

/// The most refusals that one list stores.
const MAX_REFUSALS: usize = 16;

/// The methods whose diagnostics reach the user.
const METHODS_WITH_DIAGNOSTICS: [&str; 11] =
    ["close", "create", "delete", "find", "invoke", "list", "modifyPlan", "open", "read", "renew", "update"];

/// Deno's distinct error messages. Clones share one list.
#[derive(Clone, Default)]
pub(crate) struct DeniedCommands(Arc<Mutex<Vec<String>>>);

impl DeniedCommands {
    /// Returns a handle to the list, if a call of `method` can show it to the user.
    pub(crate) fn for_method(&self, method: &str) -> Option<Self> {
        METHODS_WITH_DIAGNOSTICS.contains(&method).then(|| self.clone())
    }

    pub(crate) fn add(&self, message: String) {
        let mut messages = self.0.lock();
        if messages.len() < MAX_REFUSALS && !messages.contains(&message) {
            messages.push(message);
        }
    }

    pub(crate) fn messages(&self) -> Vec<String> {
        self.0.lock().clone()
    }

    /// Adds the refusals to `receiver`, if there is one.
    pub(crate) fn copy_to(&self, receiver: Option<&Self>) {
        let Some(receiver) = receiver else { return };

        for message in self.messages() {
            receiver.add(message);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stores_each_refusal_once() {
        let denied = DeniedCommands::default();
        for message in ["git", "sh", "git"] {
            denied.for_method("create").unwrap().add(message.to_owned());
        }

        assert_eq!(denied.messages(), ["git", "sh"]);
        assert!(denied.for_method("configure").is_none());
    }
}
