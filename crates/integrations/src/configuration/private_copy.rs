//! The copy of the configuration that `denobridge run` gives to providers.
//!
//! A provider's release embeds the denobridge that built it, which can have other defaults and fewer keys. The copy states
//! every setting that such a provider uses. A current provider follows the copy to its original, whose folder it needs.

use std::path::{Path, PathBuf};
use std::{fs, io};

use serde_json::{Value as Json, json};

use super::{BlindSpotMode, Configuration, DynamicMode, FailMode, Integration, Program, ValueMode};

const COPY_FILE: &str = "denobridge-run-integrations.json";

/// The file beside the copy that holds the path of the original.
const ORIGINAL_FILE: &str = "denobridge-run-integrations.path";

/// Returns the path of the copy in a run's folder.
pub(crate) fn path(run_dir: &Path) -> PathBuf {
    run_dir.join(COPY_FILE)
}

/// Writes the copy of `configuration`, which was read from `original`.
pub(crate) fn write(configuration: &Configuration, original: &Path, run_dir: &Path) -> io::Result<()> {
    let report = configuration.report.as_ref().map(|directory| {
        json!({"directory": directory.to_string_lossy(), "values": configuration.report_values.map(ValueMode::name)})
    });
    let integrations: Vec<_> = configuration.integrations.iter().map(|integration| encode(integration)).collect();

    fs::write(run_dir.join(ORIGINAL_FILE), serde_json::to_vec(original.as_os_str())?)?;
    fs::write(path(run_dir), json!({"integration": integrations, "report": report}).to_string())
}

/// Returns the original if `file` is a copy, and otherwise `file`.
pub(super) fn resolve(file: PathBuf) -> PathBuf {
    if !file.ends_with(COPY_FILE) {
        return file;
    }

    let contents = fs::read(file.with_file_name(ORIGINAL_FILE)).unwrap_or_default();
    serde_json::from_slice::<std::ffi::OsString>(&contents).map_or(file, PathBuf::from)
}

/// Encodes an integration without its `env` and `settings`, which can hold secrets. A null field counts as unset.
fn encode(integration: &Integration) -> Json {
    let hooks = integration.hooks.as_ref().map(|hooks| Vec::from_iter(hooks.iter().map(|hook| hook.configured())));
    let blind_spots = match integration.blind_spots {
        BlindSpotMode::Warn => "warn",
        BlindSpotMode::Undecided => "undecided",
        BlindSpotMode::UndecidedUnlessUnset => "undecided-unless-unset",
    };

    let mut fields = json!({
        "name": integration.name,
        "hooks": hooks,
        "timeout": format!("{}ms", integration.timeout.as_millis().max(1)),
        "fail_mode": if integration.fail_mode == FailMode::Hard { "hard" } else { "soft" },
        "blind_spots": blind_spots,
        "scope": {"providers": integration.providers},
        "values": integration.values.name(),
        "attributes": integration.attributes,
        "dynamic": if integration.dynamic == DynamicMode::Walk { "walk" } else { "omit" },
        "replan_events": integration.replan_events,
    });

    match &integration.program {
        Program::Command(words) => fields["command"] = json!(words),
        Program::Script { script, .. } => fields["script"] = json!(script),
    }
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_defaults_and_leads_to_the_original() {
        let dir = tempfile::tempdir().unwrap();
        let original = dir.path().join("integrations.toml");
        let text = "[[integration]]\nname = 'a'\nscript = 'a.ts'\nscope.providers = ['team/acme']";
        let configuration = Configuration::parse(&original, text).unwrap();

        write(&configuration, &original, dir.path()).unwrap();
        let copy = path(dir.path());

        let text = fs::read_to_string(&copy).unwrap();
        assert!(text.contains(r#""fail_mode":"hard""#) && text.contains(r#""replan_events":true"#), "{text}");
        assert_eq!(Configuration::read(&copy).unwrap(), configuration);
        assert_eq!(resolve(copy), original);
    }
}
