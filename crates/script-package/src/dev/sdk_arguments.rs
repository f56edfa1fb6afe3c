//! Recovers the options of an existing Pulumi SDK, so that `denobridge dev` can regenerate it.

use crate::ScriptParameter;

impl ScriptParameter {
    /// Returns the arguments of `pulumi package add` that select the same scripts and options, except for the name.
    #[must_use]
    pub fn to_arguments(&self) -> Vec<String> {
        let metadata = &self.denobridge;
        let mut arguments = vec![self.script.clone()];

        for permission in &metadata.allow {
            arguments.extend(["--request".to_owned(), permission.clone()]);
        }
        if metadata.embedded().is_some() {
            arguments.push("--embed-scripts".to_owned());
        }

        arguments.extend(metadata.lifecycle.to_cli_args().split_whitespace().map(str::to_owned));
        arguments
    }
}
