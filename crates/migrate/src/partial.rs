//! With `--partial`, a migration starts again without the resources that fail its rehearsal.

use std::collections::BTreeMap;

use crate::console::Console;
use crate::rehearsal::PlannedChange;
use crate::{Error, Options, Result};

/// The resources that are excluded from the migration, by their URN or address in the destination, with the reasons.
#[derive(Default)]
pub(crate) struct Exclusions(BTreeMap<String, String>);

impl Exclusions {
    /// Excludes the resources that caused `error`. Returns the error if a retry would have the same result.
    pub(crate) fn add(&mut self, error: &Error, options: &Options, console: &mut Console) -> Result<()> {
        let has_new = error.resources.iter().any(|(id, _)| !self.0.contains_key(id));
        if !has_new {
            return Err(console.redact_error(error));
        }
        if !options.partial {
            return Err(console.redact_error(error).hint("to move only the other resources, pass --partial"));
        }

        for (id, reason) in &error.resources {
            self.0.insert(id.clone(), console.secrets.mask(reason).into_owned());
        }
        console.print_step("Starting again without the resources that failed the rehearsal");
        Ok(())
    }

    /// Returns an error if `matches` accepts the identifier of an excluded resource.
    pub(crate) fn ensure_included(&self, matches: impl Fn(&str) -> bool) -> Result<()> {
        match self.0.iter().find(|(id, _)| matches(id)) {
            Some((_, reason)) => Err(Error::new(format!("it failed the rehearsal: {}", reason.trim()))),
            None => Ok(()),
        }
    }

    /// Warns about excluded resources that the user's own code declares.
    pub(crate) fn warn_if_declared(&self, changes: Option<&Result<Vec<PlannedChange>>>, console: &Console) {
        let Some(Ok(changes)) = changes else { return };
        let declared = changes.iter().filter(|change| self.0.contains_key(&change.id));

        let title =
            "These resources stayed behind. Remove or move them before you deploy, or they will be created again:";
        console.print_list(title, declared.map(|change| &change.title));
    }
}
