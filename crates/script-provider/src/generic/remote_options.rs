//! Warns about options that cannot apply to a script that a remote server runs.

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_framework::Context;

use crate::client::runtime::ScriptRunner;
use denobridge_deno::{Permissions, ScriptSpec, Transport};

/// Returns a warning for each option that the component's script ignores because it is remote.
///
/// Only a configured provider knows which scripts are remote. Both hosts validate a component again at that point.
pub(super) fn warnings(context: &Context, config: &Value) -> Vec<Diagnostic> {
    let Some(scripts) = context.provider_data::<ScriptRunner>() else { return Vec::new() };
    let Some(spec) = super::script::spec(&scripts, config).ok().filter(ScriptSpec::is_remote) else {
        return Vec::new();
    };

    // The provider's default transport is meant for its local scripts.
    let sets_transport = config.attribute("transport").is_some_and(|transport| transport.as_str().is_some());
    let options = [
        ("permissions", spec.permissions != Permissions::default(), "set the script's permissions on the server"),
        ("config_file", spec.config_file.is_some(), "configure Deno on the server"),
        ("transport", sets_transport && spec.transport == Transport::JsonRpc, "let denobridge use HTTP"),
    ];

    let mut warnings = Vec::new();
    for (name, _, alternative) in options.into_iter().filter(|(_, is_set, _)| *is_set) {
        let message = format!("`{name}` has no effect, because the server at `remote.url` runs the script.");
        warnings.push(warning(name, message, format!("remove `{name}`, and {alternative}")));
    }

    if scripts.has_config {
        let message = "The script does not receive the provider's `config` or `sensitive_config`, because the server \
                       at `remote.url` runs it.";
        let hint = "pass the values in `props`, and use a provider without these settings for remote scripts";
        warnings.push(warning("path", message.to_owned(), hint.to_owned()));
    }
    warnings
}

fn warning(attribute: &str, message: String, hint: String) -> Diagnostic {
    let detail = Hinted::new(message).or_hint(hint).spaced();
    Diagnostic::warning("Option ignored for a remote script", detail).at(Path::root().attribute(attribute))
}
