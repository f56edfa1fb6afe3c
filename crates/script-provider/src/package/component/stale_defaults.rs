//! Reports a constant default that depends on the environment.
//!
//! Schemas are loaded without environment variables, so `process.env.REGION ?? "eu"` yields the default `"eu"`. Only the
//! running script, which has its permissions, can show that the author meant another value.

use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::Context;
use serde_json::Value as Json;

use super::Component;
use crate::client::ScriptMethod;
use crate::package::rules::find_stale_defaults;
use crate::package::schema::to_script;

impl Component {
    /// Fails if a write relies on such a default, because it would use a value that the author did not mean.
    pub(super) async fn ensure_constant_defaults(&self, context: &Context, config: &Value) -> Result<(), Diagnostics> {
        let warnings = self.stale_default_warnings(context, config).await;
        if warnings.is_empty() {
            return Ok(());
        }
        Err(warnings.into_iter().map(|warning| Diagnostic { severity: Severity::Error, ..warning }).collect())
    }

    /// Returns a warning for each prop that `config` omits, if the running script declares another default for it.
    pub(super) async fn stale_default_warnings(&self, context: &Context, config: &Value) -> Diagnostics {
        let mut warnings = Diagnostics::new();

        for (rules, field, attribute) in [
            (&self.layout.rules, "props", "props"),
            (&self.layout.write_only_rules, "writeOnlyProps", "write_only_props"),
        ] {
            let props = rules.with_declared_names(to_script(rules.shape(), config));

            // Only call the script if the configuration relies on a default.
            if find_stale_defaults(&rules.root(), None, &props).is_empty() {
                continue;
            }
            let Some(running) = self.running_schema(context).await.and_then(|schema| schema.get(field)) else {
                continue;
            };

            for path in find_stale_defaults(&rules.root(), Some(&rules.root_with_props(running)), &props) {
                let root = Path::root().attribute(attribute);
                let location: Path = root.steps().iter().chain(path.steps()).cloned().collect();
                warnings.push(stale_default_warning(&self.script.file, &path).at(location));
            }
        }
        self.layout.remap_diagnostics(warnings)
    }

    async fn running_schema(&self, context: &Context) -> Option<&Json> {
        let script = self.script.configured(context, ScriptMethod::ModifyPlan).ok()?;
        if script.runner.has_unknown_settings() {
            return None;
        }

        // If the script cannot run, the operation itself reports the cause.
        let request = || async { script.runner.running_schema(context, &script.spec).await.ok() };
        self.running_schema.get_or_init(request).await.as_ref()
    }
}

fn stale_default_warning(file: &str, path: &Path) -> Diagnostic {
    let message = format!(
        "Script {file} computes another default for `{path}` when it runs than when its schema was loaded. Schemas \
         are loaded without environment variables, so `process.env` and `Deno.env` cannot supply a constant default."
    );
    let hint = "set the prop in the configuration, or read the variable in a method. For a credential, use a provider \
                setting with `x-env`";
    Diagnostic::warning("Default is not constant", Hinted::new(message).or_hint(hint).spaced())
}
