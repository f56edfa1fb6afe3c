//! Replays the host's calls against the provider's recorded responses.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_bridge::{AnyProvider, RecordedPackage, options_from_parameter};
use denobridge_core::provider::{GetProviderSchemaRequest, GetProviderSchemaResponse};
use denobridge_core::recording::{Difference, differences};
use denobridge_core::{Call, Provider};
use denobridge_package_support::identity::PluginIdentity;
use denobridge_package_support::identity::RELEASES;
use denobridge_pulumi::state::META;
use denobridge_pulumi::{
    LifecycleOptions, Options, PackageError, PackageSource, Parameter, Player, ReplacementOrder, ServedPackage,
};
use denobridge_script_package::RecordedScripts;
use denobridge_script_provider::generic::{self, GenericOptions, PROVIDER_NAME, Runtime};
use denobridge_terraform::recording::go_log::Log;
use denobridge_terraform::recording::replay;
use denobridge_terraform::recording::{Host, Tape, UnmatchedRequest, recorded_schema};
use serde_json::{Value as Json, json};

use super::missing_responses;
use super::read::Process;
use crate::packages::{VERSION, lifecycle_options, scripts_package};

/// The result of replaying one host call.
#[derive(Debug)]
pub struct CallOutcome {
    /// The RPC name.
    pub procedure: String,
    /// The resource or other subject of the call.
    pub about: String,
    /// Provider requests that are not in the recording.
    pub unknown: Vec<UnmatchedRequest>,
    /// The comparison with the recorded response.
    pub outcome: Outcome,
}

/// How a replayed response compares with the recording.
#[derive(Debug)]
pub enum Outcome {
    /// The response matches.
    Same,
    /// The response has these differences.
    Different(Vec<Difference>),
    /// The call cannot be replayed.
    NotPlayed,
}

impl Outcome {
    fn from_differences(differences: Option<Vec<Difference>>) -> Self {
        match differences {
            None => Self::NotPlayed,
            Some(differences) if differences.is_empty() => Self::Same,
            Some(differences) => Self::Different(differences),
        }
    }
}

/// Replays the Pulumi engine's calls, or Terraform's if there are none, in start order. Returns the number of unused
/// provider responses.
///
/// # Errors
/// Fails if the recording cannot be replayed.
pub async fn play(process: &Process, each: impl FnMut(CallOutcome)) -> Result<usize, String> {
    let tape = Arc::new(load_tape(process).await?);

    let has_pulumi_calls = !process.door.is_empty();
    if has_pulumi_calls {
        return replay_pulumi(process, tape, each).await;
    }

    // The schema of a script provider was regenerated, whereas a bridged provider replays its recorded one.
    let schema = if process.package.is_none() { Some(tape.schema().clone()) } else { None };
    let provider = replay::provider(PROVIDER_NAME, Arc::clone(&tape), schema);
    replay_terraform(tape, provider, each).await
}

/// Replays a Go bridge log, which has only provider calls, through the Terraform protocol server.
///
/// # Errors
/// Fails if the log cannot be replayed.
pub async fn play_log(log: Log, each: impl FnMut(CallOutcome)) -> Result<usize, String> {
    let tape = Arc::new(Tape::of_go_log(log)?);
    let provider = replay::provider("the recorded provider", Arc::clone(&tape), None);
    replay_terraform(tape, provider, each).await
}

async fn replay_terraform(
    tape: Arc<Tape>,
    provider: Arc<dyn Provider>,
    mut each: impl FnMut(CallOutcome),
) -> Result<usize, String> {
    let host = Host::new(Arc::clone(&tape), provider);
    for call in tape.calls() {
        let replayed = host.ask(call).await.map_err(|error| format!("failed to replay {}: {error}", call.procedure))?;
        each(CallOutcome {
            procedure: call.procedure.clone(),
            about: call.resource.clone().unwrap_or_default(),
            unknown: tape.take_unknown(),
            outcome: Outcome::from_differences(replayed),
        });
    }

    Ok(tape.unused())
}

async fn replay_pulumi(process: &Process, tape: Arc<Tape>, mut each: impl FnMut(CallOutcome)) -> Result<usize, String> {
    let plugin = process.plugin.clone().unwrap_or_else(current_plugin);
    let options = Options::new(&plugin.name, &plugin.version, None);
    let source = Arc::new(ReplaySource {
        plugin,
        package: process.package.clone(),
        scripts: process.scripts.clone(),
        creates_first: process.creates_first,
        environment_order: process.environment_order.clone(),
        version: process.version.clone(),
        tape: Arc::clone(&tape),
    });
    let player = Player::new(options, source);

    // Send each recorded engine call, and collect the resulting provider requests that the recording lacks.
    for call in &process.door {
        let mut result = player.play(&call.procedure, &call.request).await;
        let mut unknown = tape.take_unknown();

        if call.procedure == "Delete" && !unknown.is_empty() {
            // Earlier versions made different reads before deleting a replaced object, so the recording may lack the
            // current ones. Retry without the token that marks the call as part of a deployment, which skips the reads.
            let request = without_field(&call.request, "resource_status_token");
            result = player.play(&call.procedure, &request).await;
            unknown = tape.take_unknown();
        }

        let response = result.map_err(|error| format!("failed to replay {}: {error}", call.procedure))?;
        let recorded = upgrade_response(&call.procedure, &call.request, &call.answer);
        let is_comparable =
            call.procedure != "GetSchema" || !process.scripts.as_ref().is_some_and(RecordedScripts::has_earlier_types);
        let differences = response.filter(|_| is_comparable).map(|response| compare_responses(&recorded, &response));
        each(CallOutcome {
            procedure: call.procedure.clone(),
            about: call.about.clone(),
            unknown,
            outcome: Outcome::from_differences(differences),
        });
    }

    Ok(tape.unused())
}

fn without_field(message: &Json, field: &str) -> Json {
    let mut message = message.clone();
    if let Some(fields) = message.as_object_mut() {
        fields.shift_remove(field);
    }
    message
}

/// Upgrades a recorded response. Before 0.7.0, DiffConfig left the comparison of equal settings to the engine.
fn upgrade_response(procedure: &str, request: &Json, recorded: &Result<Json, Json>) -> Result<Json, Json> {
    let response = recorded.clone()?;

    let has_equal_settings = procedure == "DiffConfig" && request["old_inputs"] == request["news"];
    Ok(if has_equal_settings && response["changes"].is_null() { json!({ "changes": "DIFF_NONE" }) } else { response })
}

fn compare_responses(recorded: &Result<Json, Json>, replayed: &Result<Json, Json>) -> Vec<Difference> {
    let to_json = |result: &Result<Json, Json>| match result {
        // Version 0.1.0 did not set `deleteBeforeReplace` for an unchanged resource, so ignore the field there.
        Ok(response) if response["changes"] == "DIFF_NONE" => {
            json!({"response": without_field(response, "deleteBeforeReplace")})
        }
        Ok(response) => json!({"response": response}),
        Err(error) => json!({"error": error}),
    };

    let mut recorded = to_json(recorded);
    let mut replayed = to_json(replayed);
    unwrap_meta(&mut recorded);
    unwrap_meta(&mut replayed);

    let mut changes = differences(&recorded, &replayed);
    changes.retain(|difference| !is_compatible_schema_change(difference));

    // Earlier versions did not record a package's types in the provider's inputs.
    changes.retain(|difference| !difference.path.contains(denobridge_pulumi::RESOURCE_TYPES));
    changes
}

/// Removes the secret wrapper from each `__meta` output.
///
/// The output is secret if it contains a copy of a secret, and placeholders do not preserve every copy.
fn unwrap_meta(json: &mut Json) {
    if let Some(meta) = json.get_mut(META)
        && let Some(text) = meta.get_mut("value")
    {
        *meta = text.take();
    }

    match json {
        Json::Object(fields) => fields.values_mut().for_each(unwrap_meta),
        Json::Array(items) => items.iter_mut().for_each(unwrap_meta),
        _ => {}
    }
}

/// Returns `true` if `difference` is a schema change that cannot break programs.
///
/// A later version may add properties and types, or reword descriptions. The generic package's version also changes,
/// because it follows denobridge's.
fn is_compatible_schema_change(difference: &Difference) -> bool {
    if !difference.path.contains("response.schema.") {
        return false;
    }

    match (&difference.recorded, &difference.now) {
        // A property or a type was added.
        (None, Some(Json::Object(_))) => true,
        (Some(Json::String(recorded)), Some(Json::String(replayed))) => {
            let path = difference.path.to_lowercase();
            let is_upgrade = path.ends_with("schema.version") && replayed == VERSION && RELEASES.contains(&&**recorded);
            is_upgrade || path.ends_with("description") || path.ends_with("deprecationmessage")
        }
        _ => false,
    }
}

fn current_plugin() -> PluginIdentity {
    PluginIdentity { name: PROVIDER_NAME.to_owned(), version: VERSION.to_owned() }
}

/// Returns the recorded provider responses. Schemas of script providers are regenerated by the current version.
async fn load_tape(process: &Process) -> Result<Tape, String> {
    let schema = match (&process.package, process.schemas.get("GetProviderSchema")) {
        (None, _) => match &process.scripts {
            Some(scripts) => scripts.schema(&Call::new()).await?,
            None => embedded_schema().await?,
        },
        (Some(_), Some(schema)) => {
            let identities = process.schemas.get("GetResourceIdentitySchemas");
            recorded_schema(schema, identities)
                .map_err(|error| format!("failed to read the recorded schema: {error}"))?
        }
        (Some(package), None) => return Err(format!("the schema of {} was not recorded", package.title)),
    };

    Ok(Tape::new(schema, process.seam.clone()))
}

/// Resolves the recorded packages, backed by recorded responses.
struct ReplaySource {
    plugin: PluginIdentity,
    package: Option<RecordedPackage>,
    scripts: Option<RecordedScripts>,
    creates_first: bool,
    environment_order: Option<String>,
    version: String,
    tape: Arc<Tape>,
}

impl ReplaySource {
    fn provider(&self, title: &str, schema: Option<GetProviderSchemaResponse>) -> Arc<dyn Provider> {
        let provider = replay::provider(title, Arc::clone(&self.tape), schema);
        missing_responses::supply(provider, &self.tape, &self.version)
    }
}

#[async_trait]
impl PackageSource for ReplaySource {
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError> {
        // Without a parameter, the denobridge plugin serves the generic package, whose schema is built in.
        if parameter == Parameter::None && self.plugin.name == PROVIDER_NAME {
            let schema = embedded_schema().await.map_err(PackageError::Unavailable)?;
            let provider = self.provider(PROVIDER_NAME, Some(schema));
            return scripts_package(call, provider).await;
        }

        // A script package uses the recorded schema, so its scripts are not needed.
        if let Some(scripts) = &self.scripts {
            let schema = self.tape.schema().clone();
            let provider = self.provider("the script package", Some(schema));
            return scripts.served(call, &self.plugin, provider).await;
        }

        // Any other plugin serves an empty package until it receives a parameter.
        if parameter == Parameter::None {
            return AnyProvider::package(&self.plugin);
        }

        // The remaining case is a bridged Terraform provider.
        let Some(package) = &self.package else {
            return Err(PackageError::InvalidParameter("no package was recorded".to_owned()));
        };
        let provider = self.provider(&package.title, None);
        package.served(call, &self.plugin, provider).await
    }

    fn lifecycle_options(&self, parameter: &Parameter) -> LifecycleOptions {
        // Prefer the recorded package's parameter, because the one in a recorded request may be redacted.
        let mut options = match (parameter, &self.package) {
            (Parameter::Value { .. }, Some(package)) => {
                options_from_parameter(&self.plugin, package.parameter.as_bytes())
            }
            _ => lifecycle_options(&self.plugin, parameter),
        };

        // Results are recorded with their secret marks, so the replayed results must keep theirs to match.
        options.plain_results = false;

        if !self.creates_first {
            options.fallback_order = Some(ReplacementOrder::Terraform);
        }
        options.with_environment_order(self.environment_order.as_deref()).unwrap_or(options)
    }
}

async fn embedded_schema() -> Result<GetProviderSchemaResponse, String> {
    let options = GenericOptions { runtime: Runtime::default(), deno: None };
    let provider = generic::provider(options).map_err(|error| error.to_string())?;

    provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ignores_upgrade_and_reworded_deprecation() {
        let is_compatible = |path: &str, recorded: &str, now: &str| {
            let path = format!("response.schema.{path}");
            is_compatible_schema_change(&Difference { path, recorded: Some(recorded.into()), now: Some(now.into()) })
        };
        assert!(is_compatible("version", "0.1.0", VERSION));
        assert!(is_compatible("resources.a.deprecationMessage", "<b>Use b</b>", "Use b"));
        assert!(!is_compatible("version", "3.0.0", VERSION));
        assert!(!is_compatible("resources.a.inputProperties.b.type", "string", "number"));
    }
}
