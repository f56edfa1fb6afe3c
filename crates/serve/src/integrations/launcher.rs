//! Spawns integration programs and Deno scripts that cannot outlive denobridge.
//!
//! The directory of the configuration file is their working directory and the base for relative paths.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::io;
use std::path::{Component, Path};
use std::process::{Command, Stdio};
use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_deno::certificates::share_trust;
use denobridge_deno::command::{ConfigurationFile, Location, RunMode};
use denobridge_deno::imports::{library_copy, script_arguments};
use denobridge_deno::sandbox::Sandbox;
use denobridge_deno::{Deno, DenoSearch, Permissions, environment};
use denobridge_integrations::OpenSchemaEntry;
use denobridge_integrations::configuration::{Integration, Program};
use denobridge_integrations::process::{LaunchedProcess, Launcher};
use denobridge_process::children::{self, Watcher};
use denobridge_process::program;
use futures::future::BoxFuture;
use serde_json::Value as Json;

/// Starts integrations.
pub struct ProcessLauncher {
    watcher: Arc<Watcher>,
    /// The Deno executable, which is located when the first script starts.
    deno: Deno,
}

impl ProcessLauncher {
    /// Creates a launcher that registers processes with `watcher` and locates Deno from the environment.
    #[must_use]
    pub fn new(watcher: Arc<Watcher>) -> Self {
        Self { watcher, deno: DenoSearch::from_environment().into() }
    }

    /// Overrides the Deno executable.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn with_deno(mut self, deno: Deno) -> Self {
        self.deno = deno;
        self
    }
}

impl Launcher for ProcessLauncher {
    fn schema_cache(&self) -> Option<OpenSchemaEntry> {
        Some(denobridge_bridge::cache::open_plan_entry)
    }

    fn wrap_providers(&self, request: &denobridge_integrations::WrapRequest) -> Result<std::path::PathBuf, String> {
        crate::wrapper_files::automatic::install(request).map_err(|error| error.to_string())
    }

    fn launch(&self, integration: Arc<Integration>) -> BoxFuture<'static, io::Result<LaunchedProcess>> {
        let watcher = Arc::clone(&self.watcher);
        let deno = self.deno.clone();

        Box::pin(async move {
            let mut environment = build_environment(&integration, std::env::vars_os().collect());

            let mut command = match &integration.program {
                Program::Command(words) => program_command(words, &integration.directory)?,
                Program::Script { script, permissions } => {
                    let deno = deno.locate().await.map_err(|error| io::Error::other(Hinted::from(error)))?;
                    let permissions = parse_permissions(permissions);
                    permissions.validate(&integration.directory).map_err(io::Error::other)?;

                    let variable = |name: &str| environment.get(OsStr::new(name)).cloned();
                    let sandbox = Sandbox::new(&deno, RunMode::Run, &permissions, variable).await;
                    environment.extend(sandbox.environment);
                    script_command(&deno, script, &sandbox.permissions, &sandbox.flags, &integration.directory)?
                }
            };

            command.current_dir(&integration.directory);
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
            command.env_clear().envs(environment);

            if let Program::Script { permissions, .. } = &integration.program {
                // Older versions of Deno need denied variables removed from their environment.
                parse_permissions(permissions).remove_denied_env(&mut command).await;
                share_trust(&mut command);
            }

            let name = command.get_program().to_string_lossy().into_owned();
            let spawned = children::spawn(command, watcher)
                .await
                .map_err(|error| io::Error::new(error.kind(), format!("{name}: {error}")))?;

            // The watcher only cleans up leftover processes, so the integration can run without it.
            if let Some(error) = spawned.unwatched {
                eprintln!(
                    "denobridge: failed to start the process watcher; subprocesses of integration {} may outlive \
                     the plugin: {error}",
                    integration.name
                );
            }

            Ok(LaunchedProcess { child: spawned.child, group: Box::new(spawned.group) })
        })
    }
}

/// Builds the command for an external program. A relative program path is resolved against `dir`.
fn program_command(words: &[String], dir: &Path) -> io::Result<Command> {
    let (program, arguments) = words.split_first().ok_or_else(|| io::Error::other("the command is empty"))?;
    let path = Path::new(program);

    // A bare name is looked up on PATH.
    let is_path = path.components().nth(1).is_some() || matches!(path.components().next(), Some(Component::CurDir));
    let path = if is_path { dir.join(path) } else { path.to_owned() };

    let mut command = Command::new(program::resolve(path));
    command.args(arguments);
    Ok(command)
}

/// Builds the Deno command in the same way as for provider scripts.
fn script_command(
    deno: &Path,
    script: &str,
    permissions: &Permissions,
    flags: &[OsString],
    dir: &Path,
) -> io::Result<Command> {
    let location = Location::parse(script, dir)?;
    if let Some(warning) = location.file().and_then(library_copy::take_nearest_edit_warning) {
        eprintln!("warning: {warning}");
    }

    let mut arguments = script_arguments(RunMode::Run, &location, &ConfigurationFile::Discovered, permissions, dir)?;

    // Deno's flags must precede the script, which is the last argument.
    let script = arguments.pop();

    let mut command = Command::new(deno);
    command.args(arguments).args(flags).args(script);
    Ok(command)
}

/// Parses `"all"`, `"none"`, a list of grants, or a table.
fn parse_permissions(json: &Json) -> Permissions {
    let list =
        |entries: &Json| entries.as_array().into_iter().flatten().filter_map(Json::as_str).map(str::to_owned).collect();

    match json {
        Json::Array(_) => Permissions { allow: list(json), ..Permissions::default() },
        Json::Object(_) => Permissions {
            all: json["all"].as_bool().unwrap_or_default(),
            allow: list(&json["allow"]),
            deny: list(&json["deny"]),
        },
        word => Permissions { all: word == "all", ..Permissions::default() },
    }
}

/// Builds the process's environment. Deno always receives the variables that it needs, even with an allowlist, because a
/// script cannot read them without permission.
fn build_environment(integration: &Integration, inherited: Vec<(OsString, OsString)>) -> BTreeMap<OsString, OsString> {
    let mut variables = BTreeMap::new();
    if matches!(integration.program, Program::Script { .. }) && integration.environment.only.is_some() {
        variables.extend(inherited.iter().filter(|(name, _)| environment::is_required_by_deno(name)).cloned());
    }
    variables.extend(integration.environment.of(inherited));
    variables
}

#[cfg(test)]
mod tests {

    use denobridge_test_macros::needs;
    use serde_json::json;
    use tokio::io::AsyncReadExt;

    use super::*;
    use denobridge_process::children::WatcherProgram;
    use denobridge_test_support::deno;

    fn integration(program: Program, dir: &Path) -> Integration {
        Integration::new("x", program, dir)
    }

    fn command_args(command: &Command) -> Vec<String> {
        let words = std::iter::once(command.get_program()).chain(command.get_args());
        words.map(|word| word.to_string_lossy().into_owned()).collect()
    }

    #[cfg(unix)]
    #[test]
    fn resolves_programs_relative_to_configuration() {
        let dir = Path::new("/folder");
        let command = |given: &[&str]| {
            let given: Vec<String> = given.iter().map(|word| (*word).to_owned()).collect();
            command_args(&program_command(&given, dir).unwrap()).join(" ")
        };
        assert_eq!(command(&["node", "./check.js", "a/b"]), "node ./check.js a/b");
        assert_eq!(command(&["./bin"]), "/folder/./bin");
        assert_eq!(command(&["bin/tool", "--x"]), "/folder/bin/tool --x");
        assert_eq!(command(&["/usr/bin/tool"]), "/usr/bin/tool");
        assert!(program_command(&[], dir).is_err());
    }

    #[cfg(unix)]
    #[test]
    fn accepts_all_permission_formats() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("s.ts"), "").unwrap();
        let line = |permissions| {
            let command =
                script_command(Path::new("deno"), "s.ts", &parse_permissions(&permissions), &[], dir.path()).unwrap();
            command_args(&command).join(" ").replace(dir.path().to_str().unwrap(), "/d")
        };
        assert_eq!(line(json!("none")), "deno run -q --no-prompt /d/s.ts");
        assert_eq!(line(json!("all")), "deno run -q --no-prompt --allow-all /d/s.ts");
        assert_eq!(line(json!(["read", "net=a:1"])), "deno run -q --no-prompt --allow-read --allow-net=a:1 /d/s.ts");
        let table = json!({"all": true, "deny": ["write"]});
        assert_eq!(
            line(table),
            "deno run -q --no-prompt --allow-read --allow-net --allow-env --allow-run --allow-sys --allow-ffi \
             --allow-import --deny-write /d/s.ts"
        );
        let table = json!({"allow": ["env=A"]});
        assert_eq!(line(table), "deno run -q --no-prompt --allow-env=A /d/s.ts");
    }

    #[test]
    fn applies_environment_allowlist() {
        let ours = || ["HOME", "DENO_DIR", "TF_VAR_x", "LISTED", "OTHER"].map(|name| (name.into(), "v".into())).into();
        let names = |program, only: Option<&[&str]>| {
            let mut integration = integration(program, Path::new("/d"));
            integration.environment.only = only.map(|only| only.iter().map(|name| (*name).to_owned()).collect());
            let names = build_environment(&integration, ours()).into_keys();
            names.map(|name| name.into_string().unwrap()).collect::<Vec<_>>().join(" ")
        };
        let script = || Program::Script { script: "s.ts".into(), permissions: json!("none") };
        let command = || Program::Command(vec!["x".into()]);
        assert_eq!(names(command(), Some(&["LISTED"])), "LISTED");
        assert_eq!(names(script(), Some(&["LISTED"])), "DENO_DIR HOME LISTED");
        assert_eq!(names(command(), None), "DENO_DIR HOME LISTED OTHER");
        assert_eq!(names(script(), None), "DENO_DIR HOME LISTED OTHER");
    }

    async fn capture_output(integration: Integration) -> io::Result<String> {
        let launcher = ProcessLauncher::new(Watcher::new(WatcherProgram::None)).with_deno(deno().as_path().into());
        let mut launched = launcher.launch(Arc::new(integration)).await?;
        let mut text = String::new();
        launched.child.stdout.take().unwrap().read_to_string(&mut text).await?;
        launched.child.wait().await?;
        Ok(text)
    }

    #[needs(deno)]
    #[tokio::test]
    async fn runs_script_with_permissions_and_environment() {
        let dir = tempfile::tempdir().unwrap();
        let text = r#"
            import { greeting } from "greeting";
            const net = await Deno.permissions.query({ name: "net" });
            console.log(greeting, Deno.env.get("GIVEN"), net.state === "granted");"#;
        std::fs::write(dir.path().join("s.ts"), text).unwrap();
        std::fs::write(dir.path().join("greeting.ts"), "export const greeting = \"hello\";").unwrap();
        std::fs::write(dir.path().join("deno.json"), r#"{"imports": {"greeting": "./greeting.ts"}}"#).unwrap();
        let program = Program::Script { script: "s.ts".into(), permissions: json!(["env=GIVEN"]) };
        let mut integration = integration(program, dir.path());
        integration.environment.set = [("GIVEN".to_owned(), "value".to_owned())].into();
        assert_eq!(capture_output(integration).await.unwrap(), "hello value false\n");
    }

    #[needs(deno)]
    #[tokio::test]
    async fn script_ignores_node_hooks_and_reads_facts() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("s.ts"), "console.log(typeof Deno.hostname());").unwrap();

        let program = Program::Script { script: "s.ts".into(), permissions: json!("none") };
        let mut integration = integration(program, dir.path());
        integration.environment.set = [("NODE_OPTIONS".to_owned(), "--require ./missing.cjs".to_owned())].into();

        assert_eq!(capture_output(integration).await.unwrap(), "string\n");
    }

    #[cfg(unix)]
    #[needs(deno, procps)]
    #[tokio::test]
    async fn program_gets_own_process_group() {
        let line = "ps -o pgid= -p $$ | tr -d ' '; echo $$";
        let program = Program::Command(["sh", "-c", line].map(str::to_owned).into());
        let text = capture_output(integration(program, Path::new("/"))).await.unwrap();
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines[0], lines[1], "{text}");
    }

    #[needs(deno)]
    #[tokio::test]
    async fn error_names_missing_program() {
        let program = Program::Command(vec!["no-such-program".into()]);
        let error = capture_output(integration(program, Path::new("/"))).await.unwrap_err().to_string();
        assert!(error.starts_with("no-such-program: "), "{error}");
    }
}
