//! Replays logs of the Go bridge. The Pulumi protocol server must make the same provider calls.
#![allow(clippy::unwrap_used, clippy::panic)]

use std::sync::Arc;

use async_trait::async_trait;
use base64::Engine as _;
use denobridge_bridge::RecordedPackage;
use denobridge_core::Call;
use denobridge_core::recording::Recorder;
use denobridge_package_support::identity::PluginIdentity;
use denobridge_pulumi::{Options, PackageError, PackageSource, Parameter, Player, ServedPackage};
use denobridge_serve::recording::{self, CallOutcome, Outcome, RecordingFile};
use denobridge_terraform::recording::{Tape, go_log, replay};
use serde_json::{Value as Json, json};

const RANDOM_PET_LOG: &str = include_str!("go_logs/random_pet.json");
const PHPIPAM_LOG: &str = include_str!("go_logs/phpipam_section_destroy.json");

struct ReplaySource {
    package: RecordedPackage,
    plugin: PluginIdentity,
    tape: Arc<Tape>,
    recorder: Option<Arc<Recorder>>,
}

#[async_trait]
impl PackageSource for ReplaySource {
    async fn resolve(&self, call: &Call, _: Parameter) -> Result<ServedPackage, PackageError> {
        let provider = replay::provider(&self.package.title, Arc::clone(&self.tape), None);
        let provider = recording::recorded(provider, self.recorder.as_ref());
        self.package.served(call, &self.plugin, provider).await
    }
}

/// A protocol server parameterized with the logged provider.
async fn start_server(log: &str, name: &str) -> (Player, Arc<Tape>) {
    start_recorded_server(log, name, None).await
}

fn plugin_identity() -> PluginIdentity {
    PluginIdentity { name: "terraform-provider".to_owned(), version: "0.1.0".to_owned() }
}

async fn start_recorded_server(log: &str, name: &str, recorder: Option<Arc<Recorder>>) -> (Player, Arc<Tape>) {
    let tape = Arc::new(Tape::of_go_log(go_log::read(log).unwrap()).unwrap());
    let plugin = plugin_identity();
    let parameter = format!(r#"{{"remote":{{"url":"registry.opentofu.org/x/{name}","version":"1.0.0"}}}}"#);
    let package = RecordedPackage {
        title: name.to_owned(),
        name: name.to_owned(),
        version: "1.0.0".to_owned(),
        parameter: parameter.clone(),
        ..RecordedPackage::default()
    };
    if let Some(recorder) = &recorder {
        package.note(recorder);
    }
    let options = Options { recorder: recorder.clone(), ..Options::new(&plugin.name, &plugin.version, None) };
    let player = Player::new(options, Arc::new(ReplaySource { package, plugin, tape: Arc::clone(&tape), recorder }));
    let value = base64::engine::general_purpose::STANDARD.encode(parameter);
    let parameter = json!({"value": {"name": name, "version": "1.0.0", "value": value}});
    send_request(&player, "Parameterize", parameter).await.unwrap();
    (player, tape)
}

async fn send_request(player: &Player, procedure: &str, request: Json) -> Result<Json, Json> {
    player.play(procedure, &request).await.unwrap().unwrap()
}

/// The settings of the default provider, in the two calls that the engine makes for them.
async fn configure_provider(player: &Player, package: &str, settings: Json) -> Result<Json, Json> {
    let ty = format!("pulumi:providers:{package}");
    let urn = format!("urn:pulumi:dev::logs::{ty}::default");
    let about = json!({"urn": urn, "type": ty, "name": "default"});
    let with = |name: &str, value: &Json| {
        let mut request = about.clone();
        request[name] = value.clone();
        request
    };
    send_request(player, "CheckConfig", with("news", &settings)).await?;
    send_request(player, "Configure", with("args", &settings)).await
}

#[tokio::test]
async fn create_requests_match_go_bridge_exactly() {
    let (player, tape) = start_server(RANDOM_PET_LOG, "random").await;
    configure_provider(&player, "random", json!({})).await.unwrap();
    let ty = "random:index/pet:Pet";
    let about = json!({"urn": format!("urn:pulumi:dev::logs::{ty}::pet"), "type": ty, "name": "pet"});
    let mut request = about.clone();
    request["news"] = json!({"length": 3});
    let checked = send_request(&player, "Check", request).await.unwrap();
    let mut request = about;
    request["properties"] = checked["inputs"].clone();
    let created = send_request(&player, "Create", request).await.unwrap();
    assert_eq!(created["id"], "curiously-diverse-newt");
    assert_eq!(created["properties"]["separator"], "-");
    let unknown: Vec<_> = tape.take_unknown().iter().map(ToString::to_string).collect();
    assert!(unknown.is_empty(), "{unknown:#?}");
    let exact = tape.exact();
    assert!(exact >= 5, "only {exact} questions were the same bytes");
}

/// A recording of a bridged provider includes its package and replays identically. Secrets stay secret everywhere.
#[tokio::test]
async fn records_and_replays_bridged_provider() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("run.jsonl");
    let recorder =
        recording::recorder(&file, recording::DEFAULT_MAX_BYTES, "pulumi", Some(&plugin_identity())).unwrap();
    let (player, _) = start_recorded_server(RANDOM_PET_LOG, "random", Some(recorder)).await;
    configure_provider(&player, "random", json!({})).await.unwrap();
    let ty = "random:index/pet:Pet";
    let secret = json!({"4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", "value": 3});
    let request = json!({
        "urn": format!("urn:pulumi:dev::logs::{ty}::pet"), "type": ty, "name": "pet", "properties": {"length": secret},
    });
    let created = send_request(&player, "Create", request).await.unwrap();
    assert_eq!(created["properties"]["length"]["value"], json!(3.0));

    let text = std::fs::read_to_string(&file).unwrap();
    let calls = text.lines().filter(|line| line.contains(r#""kind":"seam""#) && line.contains("random_pet"));
    for call in calls {
        assert!(call.contains(r#""length":900000001"#) && !call.contains(r#""length":3"#), "{call}");
    }
    let RecordingFile::Ours(processes) = recording::read(&text).unwrap() else { panic!("not ours") };
    let [process] = &processes[..] else { panic!("{} processes", processes.len()) };
    let mut played = Vec::new();
    let unused = recording::play(process, |outcome| played.push(outcome)).await.unwrap();
    let as_recorded = |outcome: &&CallOutcome| matches!(outcome.outcome, Outcome::Same) && outcome.unknown.is_empty();
    let others: Vec<_> = played.iter().filter(|outcome| !as_recorded(outcome)).collect();
    assert!(others.is_empty(), "{others:#?}");
    assert_eq!((played.len(), unused), (4, 0));
}

#[tokio::test]
async fn destroy_state_matches_go_bridge() {
    let (player, tape) = start_server(PHPIPAM_LOG, "phpipam").await;
    let settings = json!({
        "appId": "pulumi",
        "endpoint": "https://ipam.example.invalid/api/xxxxxxx",
        "password": "redacted-placeholder-xxxxxxxxx",
        "username": "pulumi",
    });
    configure_provider(&player, "phpipam", settings.clone()).await.unwrap();
    let ty = "phpipam:index/section:Section";
    let request = json!({
        "id": "12", "urn": format!("urn:pulumi:dev::logs::{ty}::section"), "type": ty, "name": "section",
        "properties": {
            "description": "", "displayOrder": 0, "dnsResolverId": 0, "editDate": "", "masterSectionId": 0,
            "name": "Section Name", "permissions": "", "phpipamSectionId": "12", "sectionId": 12,
            "showSupernetOnly": false, "showVlanInSubnetListing": false, "showVrfInSubnetListing": false,
            "strictMode": true, "subnetOrdering": "",
        },
    });
    let deleted = send_request(&player, "Delete", request).await;
    let unknown: Vec<_> = tape.take_unknown().iter().map(ToString::to_string).collect();
    assert!(unknown.is_empty(), "{unknown:#?}");
    deleted.unwrap();

    // A difference from the recording is reported with its attribute path.
    let (player, tape) = start_server(PHPIPAM_LOG, "phpipam").await;
    let mut other = settings;
    other["username"] = json!("somebody");
    assert!(configure_provider(&player, "phpipam", other).await.is_err());
    let unknown: Vec<_> = tape.take_unknown().iter().map(ToString::to_string).collect();
    let expected = "the ValidateProviderConfig request differs from the recording:\n  config.username: recorded \
                    \"pulumi\", now \"somebody\"";
    assert_eq!(unknown, [expected]);
}

#[test]
fn rejects_invalid_log_with_location() {
    let message = |text: &str| go_log::read(text).unwrap_err();
    assert!(message("[{]").starts_with("invalid Go bridge log: "), "{}", message("[{]"));
    let wrong = r#"{"name":"x.Provider.Invented","request":"","response":{}},"#;
    assert_eq!(message(wrong), "entry 1 (Invented): unknown RPC Invented in protocol 6");
    let wrong = r#"{"name":"x.Provider.ReadResource","request":"type_name:5","response":{}},"#;
    assert!(
        message(wrong).starts_with("entry 1 (ReadResource): failed to parse the request as protobuf text format: "),
        "{}",
        message(wrong)
    );
}

#[test]
fn derives_procedure_from_calling_function() {
    let of = "github.com/pulumi/pulumi-terraform-bridge/v3/pkg/pf/tfbridge.(*provider)";
    let text = format!(
        r#"{{"name":"main.providerInfo.New.func2","request":"","response":"{{}}"}},
        {{"name":"{of}.ConfigureWithContext","request":"","response":"{{}}"}},
        {{"name":"{of}.plan","request":"type_name:\"x_y\"","response":"{{}}"}},
        {{"name":"{of}.DeleteWithContext","request":"type_name:\"x_y\"","response":"{{}}"}},"#
    );
    let log = go_log::read(&text).unwrap();
    let requested: Vec<_> = log.entries.iter().map(|entry| entry.procedure.as_str()).collect();
    assert_eq!(requested, ["GetProviderSchema", "ConfigureProvider", "PlanResourceChange", "ApplyResourceChange"]);
    assert_eq!(log.protocol, 6);
}

#[test]
fn reads_unterminated_and_protocol_5_logs() {
    let path = r#"{"steps":[{"Selector":{"AttributeName":"a"}},{"Selector":{"ElementKeyInt":1}}]}"#;
    let entry = r#"{"name":"tfplugin5.Provider.ValidateResourceTypeConfig","request":"type_name:\"x_y\"","response":"#;
    let text = format!(
        "{entry}{{\"diagnostics\":[{{\"severity\":1,\"summary\":\"no\",\"attribute\":{path}}}]}}}},\n{entry}null,\"error\":[\"gone\"]}},\n"
    );
    let log = go_log::read(&text).unwrap();
    assert_eq!((log.protocol, log.entries.len()), (5, 2));
    let response = log.entries[0].answer.as_ref().unwrap();
    assert!(response.windows(2).any(|bytes| bytes == b"no") && response.contains(&b'a'), "{response:?}");
    assert_eq!(log.entries[1].answer.as_ref().unwrap_err(), "gone");
}
