//! The real Terraform drives the tiny provider.

use std::path::Path;
use std::process::Stdio;

use denobridge_core::Call;
use denobridge_core::cty::Value;
use denobridge_core::planning::conform_config;
use denobridge_core::provider::{GetProviderSchemaRequest, Provider as _};
use denobridge_terraform::{LaunchOptions, launch};
use denobridge_test_macros::needs;
use denobridge_test_support::find_tool;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use serde_json::Value as Json;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

use super::launch::launch_options;
use super::support::{ApplyMarker, PROGRAM, start_debug, with_timeout};

/// A root module in a folder of its own.
struct TestModule {
    dir: TempDir,
    variables: Vec<(String, String)>,
}

impl TestModule {
    /// With the provider found through dev_overrides.
    fn new(body: &str) -> Self {
        let module = Self::without_overrides(body);
        let dir = Path::new(PROGRAM).parent().unwrap().display();
        let settings = format!("provider_installation {{\n  dev_overrides {{ \"example/tiny\" = \"{dir}\" }}\n}}\n");
        std::fs::write(module.path("terraformrc"), settings).unwrap();
        module
    }

    fn without_overrides(body: &str) -> Self {
        let module = Self { dir: tempfile::tempdir().unwrap(), variables: Vec::new() };
        std::fs::write(module.path("terraformrc"), "").unwrap();
        module.write_config(body);
        module
    }

    fn write_config(&self, body: &str) {
        let required = "terraform {\n  required_providers { tiny = { source = \"example/tiny\" } }\n}\n";
        std::fs::write(self.path("main.tf"), format!("{required}provider \"tiny\" {{}}\n{body}")).unwrap();
    }

    fn path(&self, name: &str) -> std::path::PathBuf {
        self.dir.path().join(name)
    }

    /// Runs terraform; the exit code and all output.
    async fn run(&self, arguments: &[&str]) -> (Option<i32>, String) {
        let mut command = self.command(arguments);
        let output = with_timeout("terraform", command.output()).await.unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
        (output.status.code(), text)
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(find_tool("bin/terraform").unwrap());
        command
            .args(arguments)
            .arg("-no-color")
            .current_dir(self.dir.path())
            .env("TF_CLI_CONFIG_FILE", self.path("terraformrc"))
            .env("CHECKPOINT_DISABLE", "1")
            .env_remove("TF_LOG")
            .envs(self.variables.iter().cloned())
            .stdin(Stdio::null());
        command
    }

    async fn run_success(&self, arguments: &[&str]) -> String {
        let (code, text) = self.run(arguments).await;
        assert_eq!(code, Some(0), "terraform {arguments:?}:\n{text}");
        text
    }

    async fn apply(&self) -> String {
        self.run_success(&["apply", "-auto-approve", "-input=false"]).await
    }

    /// Whether a plan has changes.
    async fn has_changes(&self) -> bool {
        let (code, text) = self.run(&["plan", "-detailed-exitcode", "-input=false"]).await;
        match code {
            Some(0) => false,
            Some(2) => true,
            _ => panic!("terraform plan:\n{text}"),
        }
    }

    fn read_state(&self) -> Json {
        serde_json::from_slice(&std::fs::read(self.path("terraform.tfstate")).unwrap()).unwrap()
    }

    fn read_file(&self, name: &str) -> Option<String> {
        std::fs::read_to_string(self.path(name)).ok()
    }
}

fn note_config(path: &str, text: &str) -> String {
    format!("resource \"tiny_note\" \"a\" {{\n  path = \"{path}\"\n  text = {text}\n}}\n")
}

#[needs(terraform)]
#[tokio::test]
async fn runs_full_resource_lifecycle() {
    let module = TestModule::new(&note_config("a.txt", "\"one\""));
    module.apply().await;
    assert_eq!(module.read_file("a.txt").as_deref(), Some("one"));
    assert!(!module.has_changes().await);

    module.write_config(&note_config("a.txt", "\"two\""));
    let text = module.apply().await;
    assert!(text.contains("0 added, 1 changed, 0 destroyed"), "{text}");
    assert_eq!(module.read_file("a.txt").as_deref(), Some("two"));

    std::fs::write(module.path("a.txt"), "drift").unwrap();
    assert!(module.has_changes().await);
    module.apply().await;
    assert_eq!(module.read_file("a.txt").as_deref(), Some("two"));

    module.write_config(&note_config("b.txt", "\"two\""));
    let text = module.apply().await;
    assert!(text.contains("# forces replacement") && text.contains("1 added, 0 changed, 1 destroyed"), "{text}");
    assert_eq!((module.read_file("a.txt"), module.read_file("b.txt").as_deref()), (None, Some("two")));

    module.run_success(&["destroy", "-auto-approve", "-input=false"]).await;
    assert_eq!(module.read_file("b.txt"), None);
    assert_eq!(module.read_state()["resources"], Json::Array(vec![]));
}

#[needs(terraform)]
#[tokio::test]
async fn combines_functions_data_sources_and_imports() {
    let body = note_config("a.txt", "provider::tiny::shout(\"hé\")")
        + "data \"tiny_length\" \"l\" { text = tiny_note.a.text }\noutput \"length\" { value = data.tiny_length.l.length }\n";
    let module = TestModule::new(&body);
    std::fs::write(module.path("a.txt"), "HÉ").unwrap();
    module.run_success(&["import", "-input=false", "tiny_note.a", "a.txt"]).await;
    let text = module.apply().await;
    assert!(text.contains("0 added, 0 changed, 0 destroyed"), "{text}");
    assert_eq!(module.read_state()["outputs"]["length"]["value"], 2);
}

#[needs(terraform)]
#[tokio::test]
async fn ephemeral_value_is_not_persisted() {
    let body = "ephemeral \"tiny_token\" \"t\" { for = \"me\" }\n".to_owned() + &note_config("a.txt", "\"one\"");
    let module = TestModule::new(&body);
    let text = module.apply().await;
    assert!(text.contains("ephemeral.tiny_token.t: Opening complete"), "{text}");
    assert!(!text.contains("t0ken"), "{text}");
    assert!(!module.read_state().to_string().contains("t0ken"));
}

#[needs(terraform)]
#[tokio::test]
async fn ctrl_c_stops_apply_and_keeps_state() {
    let module = TestModule::new("resource \"tiny_slow\" \"a\" { path = \"x\" }\n");
    let mut command = module.command(&["apply", "-auto-approve", "-input=false"]);
    let marker = ApplyMarker::new();
    command.envs([marker.env_var()]);
    // A group of its own, to which the interrupt goes as from a terminal: to terraform and the plugin alike.
    let mut terraform = command.process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(terraform.stdout.take().unwrap()).lines();
    while let Some(line) = with_timeout("the creation", lines.next_line()).await.unwrap() {
        if line.contains("tiny_slow.a: Creating...") {
            break;
        }
    }
    // The call must have arrived before the stop does.
    marker.wait().await;
    let group = Pid::from_raw(i32::try_from(terraform.id().unwrap()).unwrap()).unwrap();
    kill_process_group(group, Signal::INT).unwrap();
    let drained = tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
    let output = with_timeout("the end", terraform.wait_with_output()).await.unwrap();
    drained.await.unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{text}");
    assert!(text.contains("The resource exists in part."), "{text}");
    let instance = &module.read_state()["resources"][0]["instances"][0];
    assert_eq!((&instance["status"], &instance["attributes"]["id"]), (&"tainted".into(), &"half done".into()));
}

#[needs(terraform)]
#[tokio::test]
async fn shows_panic_message() {
    let module = TestModule::new("resource \"tiny_bomb\" \"a\" { path = \"x\" }\n");
    let crash = "Stack trace from the terraform-provider-tiny plugin:\n\npanic: a request handler panicked; see the returned \
         diagnostic for details";
    let mut message = String::new();
    // Terraform may be done with the answer before it has read what came on standard error.
    for _ in 0..3 {
        let (code, text) = module.run(&["plan", "-input=false"]).await;
        assert_eq!(code, Some(1));
        assert!(text.contains("Error: The provider panicked"), "{text}");
        assert!(text.contains("Panic\nmessage: the bomb went off"), "{text}");
        if text.contains(crash) {
            return;
        }
        message = text;
    }
    panic!("no stack trace in {message}");
}

#[needs(terraform)]
#[tokio::test]
async fn works_without_tls() {
    let mut module = TestModule::new(&note_config("a.txt", "\"one\""));
    module.variables.push(("TF_DISABLE_PLUGIN_TLS".to_owned(), "1".to_owned()));
    module.apply().await;
    assert_eq!(module.read_file("a.txt").as_deref(), Some("one"));
}

/// Debug mode.
#[needs(terraform)]
#[tokio::test]
async fn reattaches_to_running_provider() {
    let mut module = TestModule::without_overrides(&note_config("a.txt", "\"one\""));
    let (mut server, reattach) = start_debug(module.dir.path()).await;
    let described: Json = serde_json::from_str(&reattach).unwrap();
    let socket = described["registry.terraform.io/example/tiny"]["Addr"]["String"].as_str().unwrap().to_owned();
    module.variables.push(("TF_REATTACH_PROVIDERS".to_owned(), reattach));

    // One process serves all of it, and is configured each time.
    module.apply().await;
    assert_eq!(module.read_file("a.txt").as_deref(), Some("one"));
    assert!(!module.has_changes().await);
    module.run_success(&["destroy", "-auto-approve", "-input=false"]).await;
    assert_eq!(module.read_file("a.txt"), None);

    let process = i32::try_from(server.id().unwrap()).unwrap();
    kill_process(Pid::from_raw(process).unwrap(), Signal::INT).unwrap();
    assert_eq!(with_timeout("the end", server.wait()).await.unwrap().code(), Some(0));
    assert!(!Path::new(&socket).exists());
}

/// The "and protocol 5 for schemas that fit it": Terraform speaks what the plugin's handshake says.
#[needs(terraform)]
#[tokio::test]
async fn runs_full_lifecycle_over_protocol_5() {
    let body = note_config("a.txt", "provider::tiny::shout(\"one\")")
        + "data \"tiny_length\" \"l\" { text = tiny_note.a.text }\n\
           ephemeral \"tiny_token\" \"t\" { for = \"me\" }\n\
           output \"length\" { value = data.tiny_length.l.length }\n";
    let mut module = TestModule::new(&body);
    module.variables.push(("TINY_PROTOCOL".to_owned(), "5".to_owned()));
    module.variables.push(("TF_LOG_PROVIDER".to_owned(), "DEBUG".to_owned()));
    let text = module.apply().await;
    // What go-plugin writes when it has read the handshake.
    assert!(text.contains("using plugin: version=5"), "{text}");
    module.variables.pop();
    assert_eq!(module.read_file("a.txt").as_deref(), Some("ONE"));
    assert_eq!(module.read_state()["outputs"]["length"]["value"], 3);
    assert!(!module.has_changes().await);

    module.write_config(&note_config("b.txt", "\"two\""));
    let text = module.apply().await;
    assert!(text.contains("# forces replacement") && text.contains("1 added, 0 changed, 1 destroyed"), "{text}");
    module.run_success(&["destroy", "-auto-approve", "-input=false"]).await;
    assert_eq!((module.read_file("a.txt"), module.read_file("b.txt")), (None, None));
}

#[needs(terraform)]
#[tokio::test]
async fn reports_features_unsupported_by_protocol_5() {
    let mut module = TestModule::new(&note_config("a.txt", "\"one\""));
    module.variables.push(("TINY_NESTED".to_owned(), "1".to_owned()));
    module.run_success(&["plan", "-input=false"]).await;
    module.variables.push(("TINY_PROTOCOL".to_owned(), "5".to_owned()));
    let (code, text) = module.run(&["plan", "-input=false"]).await;
    let text = text.split_whitespace().filter(|word| *word != "│").collect::<Vec<_>>().join(" ");
    assert_eq!(code, Some(1), "{text}");
    let named = "\"notes\" in the resource type \"tiny_folder\" is not supported by protocol 5";
    assert!(text.contains("Provider requires protocol 6") && text.contains(named), "{text}");
}

/// JSON lines with level, message and fields.
#[needs(terraform)]
#[tokio::test]
async fn provider_log_appears_in_json_log() {
    let mut module = TestModule::new(&note_config("a.txt", "\"one\""));
    let log = module.path("log");
    module.variables.push(("TF_LOG".to_owned(), "JSON".to_owned()));
    module.variables.push(("TF_LOG_PATH".to_owned(), log.to_str().unwrap().to_owned()));
    module.apply().await;
    let lines = std::fs::read_to_string(log).unwrap();
    let mut lines = lines.lines().filter_map(|line| serde_json::from_str::<Json>(line).ok());
    let line = lines.find(|line| line["@message"] == "configured").expect("the provider's line");
    let host: Json = serde_json::from_str(&module.run_success(&["version", "-json"]).await).unwrap();
    assert_eq!((&line["@level"], &line["version"]), (&"info".into(), &host["terraform_version"]), "{line}");
    assert!(line["@module"].as_str().unwrap().ends_with("tiny"), "{line}");
}

/// A self-install helper for dev_overrides.
#[needs(terraform)]
#[tokio::test]
async fn uses_installed_dev_override() {
    let module = TestModule::without_overrides(&note_config("a.txt", "\"one\""));
    let mut install = Command::new(PROGRAM);
    install.arg("--install").env("TF_CLI_CONFIG_FILE", module.path("terraformrc"));
    let output = with_timeout("the installation", install.output()).await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = module.apply().await;
    assert!(text.contains("Provider development overrides are in effect"), "{text}");
    assert_eq!(module.read_file("a.txt").as_deref(), Some("one"));

    std::fs::write(module.path("terraformrc"), "disable_checkpoint = true\n").unwrap();
    let output = with_timeout("the installation", install.output()).await.unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains("contains other settings"));
    assert_eq!(module.read_file("terraformrc").as_deref(), Some("disable_checkpoint = true\n"));
}

/// Terraform counts blocks as our own check of configurations does.
#[needs(terraform)]
#[tokio::test]
async fn block_count_errors_match_terraform() {
    let environment = vec![("TINY_NESTED".into(), "1".into())];
    let provider =
        with_timeout("launch", launch(LaunchOptions { environment, ..launch_options(PROGRAM) })).await.unwrap();
    let schema = provider.get_provider_schema(&Call::new(), GetProviderSchemaRequest {}).await.unwrap().schema;
    provider.shutdown().await;
    let block = &schema.resources["tiny_folder"].block;
    let mut module = TestModule::new("");
    module.variables.push(("TINY_NESTED".to_owned(), "1".to_owned()));
    for (count, reported) in
        [(0, Some("Insufficient page blocks")), (1, None), (2, None), (3, Some("Too many page blocks"))]
    {
        let page = Value::object([("number", Value::string("1"))]);
        let written = Value::object([("page", Value::list(page.ty(), vec![page; count]))]);
        assert_eq!(conform_config(block, &written).is_err(), reported.is_some(), "{count} blocks by our own check");

        let pages = "page { number = 1 }\n".repeat(count);
        module.write_config(&format!("resource \"tiny_folder\" \"a\" {{\n{pages}}}\n"));
        let (code, text) = module.run(&["validate"]).await;
        assert_eq!(code, Some(i32::from(reported.is_some())), "{count} blocks: {text}");
        assert!(reported.is_none_or(|message| text.contains(message)), "{count} blocks: {text}");
    }
}
