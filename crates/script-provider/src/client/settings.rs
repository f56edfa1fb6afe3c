//! Parses the provider configuration.

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::Diagnostic;
use denobridge_core::cty::{self, Value};
use denobridge_core::hinted::Hinted;

use super::attribute;
use super::change_detection::ChangeDetection;
use super::configuration;
use super::interrupt::{InterruptGrace, has_terminal};
use denobridge_deno::install::ReleaseSource;
use denobridge_deno::limits::setting;
use denobridge_deno::{
    Configuration, Deno, DenoSearch, DenoSource, FindError, InheritedEnv, Limits, RemoteServer, ScriptSpec, Transport,
    VersionRequest,
};

/// The provider's configuration.
pub(crate) struct Settings {
    /// The run settings that all scripts share.
    pub script: ScriptSpec,
    /// Whether a run setting is unknown until apply, so that no script can run.
    pub is_unknown: bool,
    pub limits: Limits,
    pub interrupt_grace: InterruptGrace,
    /// The params of `configure`.
    pub configuration: Configuration,
    /// The default change detection mode, for resources that do not set their own.
    pub detect_write_only_changes: ChangeDetection,
}

/// The settings that must be known to run a script.
const RUN_SETTINGS: [&str; 8] = [
    "deno_binary_path",
    "deno_version",
    "deno_download",
    "deno_mirror",
    "inherit_environment",
    "fresh_processes",
    "transport",
    "remote",
];

impl Settings {
    /// Parses the provider configuration. Deno is not located until a script runs, so it may be missing.
    pub(crate) fn from_config(config: &Value) -> Result<Self, Diagnostic> {
        let limits = read_limits(config)?;
        let is_unknown =
            RUN_SETTINGS.iter().any(|name| config.attribute(name).is_some_and(|value| !value.is_wholly_known()));

        let deno = if is_unknown { Deno::from(FindError::Unknown) } else { read_deno_search(config, &limits)?.into() };
        let script = ScriptSpec {
            inherited: read_inherited_env(config),
            fresh: bool_setting(config, "fresh_processes").unwrap_or(false),
            transport: read_transport(config)?,
            remote: read_remote(config)?.map(Arc::new),
            ..ScriptSpec::new(deno, "")
        };

        let sets_stop_timeout = number_limit(attribute(config, "limits"), setting::STOP).is_some();
        let interrupt_grace = InterruptGrace::new(sets_stop_timeout.then_some(limits.stop), has_terminal());

        Ok(Self {
            script,
            is_unknown,
            limits,
            interrupt_grace,
            configuration: configuration::script_configuration(config),
            detect_write_only_changes: ChangeDetection::from_config(config).unwrap_or(ChangeDetection::On),
        })
    }
}

/// Returns a warning if `deno_binary_path` selects a Deno that `deno_version` excludes.
pub(crate) async fn version_conflict_warning(config: &Value) -> Option<Diagnostic> {
    string_setting(config, "deno_version")?;
    let search = read_deno_search(config, &Limits::default()).ok()?;
    let version = search.conflicting_version().await?;

    let message = format!(
        "`deno_version` requires {}, but scripts run in Deno {version} from `deno_binary_path`.",
        search.version
    );
    let hint = "remove `deno_binary_path` to use the required version, or change `deno_version`";
    let warning = Diagnostic::warning("Deno version does not match", Hinted::new(message).or_hint(hint).spaced());
    Some(warning.at(cty::Path::root().attribute("deno_version")))
}

fn string_setting<'v>(object: &'v Value, name: &str) -> Option<&'v str> {
    object.attribute(name).and_then(Value::as_str).filter(|text| !text.is_empty())
}

fn bool_setting(object: &Value, name: &str) -> Option<bool> {
    object.attribute(name).and_then(Value::as_bool)
}

fn read_deno_search(config: &Value, limits: &Limits) -> Result<DenoSearch, Diagnostic> {
    let version = VersionRequest::parse(string_setting(config, "deno_version")).map_err(|error| {
        let detail = Hinted::new(format!("{error}.")).or_hint(error.advice()).spaced();
        Diagnostic::error(error.summary(), detail).at(cty::Path::root().attribute("deno_version"))
    })?;
    let allow_download = bool_setting(config, "deno_download").unwrap_or(true);
    let mirror = string_setting(config, "deno_mirror");

    Ok(DenoSearch {
        source: DenoSource::from_environment(string_setting(config, "deno_binary_path")),
        version,
        download: allow_download.then(|| ReleaseSource::new(mirror)),
        download_limit: limits.download,
        ..DenoSearch::from_environment()
    })
}

fn read_inherited_env(config: &Value) -> InheritedEnv {
    let Some(names) = config.attribute("inherit_environment").and_then(Value::as_elements) else {
        return InheritedEnv::All;
    };
    InheritedEnv::Only(names.iter().filter_map(Value::as_str).map(str::to_owned).collect())
}

fn read_transport(config: &Value) -> Result<Transport, Diagnostic> {
    let transport = Transport::parse(string_setting(config, "transport")).map_err(|error| {
        let path = cty::Path::root().attribute("transport");
        Diagnostic::error("Unknown transport", format!("{error}.")).at(path)
    })?;
    Ok(transport.unwrap_or_default())
}

fn read_remote(config: &Value) -> Result<Option<RemoteServer>, Diagnostic> {
    let Some(remote) = config.attribute("remote") else { return Ok(None) };
    let Some(url) = string_setting(remote, "url") else { return Ok(None) };

    RemoteServer::new(url, string_setting(remote, "token")).map(Some).map_err(|error| {
        let path = cty::Path::root().attribute("remote").attribute("url");
        Diagnostic::error("Invalid remote URL", format!("`remote.url` {error}.")).at(path)
    })
}

fn read_limits(config: &Value) -> Result<Limits, Diagnostic> {
    let mut limits = Limits::default();
    let Some(configured) = config.attribute("limits").filter(|value| value.is_known() && !value.is_null()) else {
        return Ok(limits);
    };

    let timeouts = [
        (setting::START, &mut limits.start),
        (setting::STOP, &mut limits.stop),
        (setting::IDLE, &mut limits.idle),
        (setting::DOWNLOAD, &mut limits.download),
    ];
    for (name, timeout) in timeouts {
        if let Some(number) = number_limit(configured, name) {
            *timeout = parse_duration_limit(name, number, "at least 0.001", |number| number >= 0.001)?;
        }
    }

    if let Some(number) = number_limit(configured, setting::CALL) {
        let limit = parse_duration_limit(setting::CALL, number, "at least 0 (no limit)", |number| number >= 0.0)?;
        // A timeout of zero disables the limit.
        limits.call = if limit.is_zero() { None } else { Some(limit) };
    }

    if let Some(bytes) = parse_count_limit(configured, setting::MESSAGE_BYTES)? {
        limits.message_bytes = bytes;
    }
    if let Some(processes) = parse_count_limit(configured, setting::PROCESSES)? {
        limits.processes = processes;
    }
    Ok(limits)
}

/// Returns a limit if it is set and known. An unknown limit keeps its default during planning.
fn number_limit<'v>(limits: &'v Value, name: &str) -> Option<&'v cty::Number> {
    limits.attribute(name).and_then(Value::as_number)
}

/// The maximum timeout in seconds. More than thirty years is certainly a typo.
const MAX_TIMEOUT_SECS: f64 = 1e9;

fn parse_duration_limit(
    name: &str,
    number: &cty::Number,
    minimum_description: &str,
    meets_minimum: impl Fn(f64) -> bool,
) -> Result<Duration, Diagnostic> {
    let seconds = number.to_f64();
    if meets_minimum(seconds)
        && seconds <= MAX_TIMEOUT_SECS
        && let Ok(duration) = Duration::try_from_secs_f64(seconds)
    {
        return Ok(duration);
    }

    Err(invalid_limit(name, &format!("must be {minimum_description} and at most {MAX_TIMEOUT_SECS} seconds")))
}

fn parse_count_limit(limits: &Value, name: &str) -> Result<Option<usize>, Diagnostic> {
    let Some(number) = number_limit(limits, name) else { return Ok(None) };

    match number.to_i64().map(usize::try_from) {
        Some(Ok(count)) if count > 0 => Ok(Some(count)),
        _ => Err(invalid_limit(name, "must be a positive integer")),
    }
}

fn invalid_limit(name: &str, reason: &str) -> Diagnostic {
    Diagnostic::error("Invalid limit", format!("`limits.{name}` {reason}."))
        .at(cty::Path::root().attribute("limits").attribute(name))
}
