//! Data sources, ephemeral resources, lists, functions and actions, by a provider that is written with the framework.

use std::sync::Arc;
use std::time::Duration;

use denobridge_pulumi::proto::Struct;
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use denobridge_pulumi::proto::pulumirpc::*;
use denobridge_pulumi::{PackageSource, plugin};
use serde_json::{Value as Json, json};
use tonic::{Response, Status};

use crate::support::{TestServer, UNKNOWN_SENTINEL, json_to_struct, secret, struct_to_json, without_meta};
use denobridge_pulumi_providers::kinds::{OperationLog, build_provider};

const GREET_URN: &str = "urn:pulumi:dev::project::kinds:index:GreetAction::hello";

struct KindsServer {
    server: TestServer,
    journal: Arc<OperationLog>,
}

impl KindsServer {
    async fn start() -> Self {
        let journal = OperationLog::from_env();
        let provider = build_provider(&journal).expect("builds");
        let source: Arc<dyn PackageSource> = Arc::new(plugin("kinds", "1.2.3").source(provider));
        let mut server = TestServer::serve(source).await;
        let args = Some(json_to_struct(json!({})));
        let urn = Some("urn:pulumi:dev::project::pulumi:providers:kinds::default".to_owned());
        server.client.configure(ConfigureRequest { args, urn, ..Default::default() }).await.expect("configures");
        Self { server, journal }
    }

    async fn invoke_with(&mut self, function: &str, args: Json, preview: bool) -> Result<InvokeResponse, Status> {
        let request =
            InvokeRequest { tok: format!("kinds:index:{function}"), args: Some(json_to_struct(args)), preview };
        self.server.client.invoke(request).await.map(Response::into_inner)
    }

    async fn invoke(&mut self, function: &str, args: Json) -> Json {
        let response = self.invoke_with(function, args, false).await.expect("answers");
        assert!(response.failures.is_empty(), "{:?}", response.failures);
        struct_to_json(&response.r#return.expect("result"))
    }

    async fn invoke_failures(&mut self, function: &str, args: Json) -> Vec<(String, String)> {
        let response = self.invoke_with(function, args, false).await.expect("answers");
        assert!(response.r#return.is_none());
        response.failures.into_iter().map(|failure| (failure.property, failure.reason)).collect()
    }

    async fn invoke_error(&mut self, function: &str, args: Json) -> String {
        self.invoke_with(function, args, false).await.expect_err("fails").message().to_owned()
    }

    async fn create_action(&mut self, inputs: Json, preview: bool) -> Result<CreateResponse, Status> {
        let properties = Some(json_to_struct(inputs));
        let request = CreateRequest { urn: GREET_URN.to_owned(), properties, preview, ..CreateRequest::default() };
        self.server.client.create(request).await.map(Response::into_inner)
    }

    async fn update_action(&mut self, olds: &Struct, news: Json) -> Result<UpdateResponse, Status> {
        let (urn, olds, news) = (GREET_URN.to_owned(), Some(olds.clone()), Some(json_to_struct(news)));
        let request = UpdateRequest { id: "hello".to_owned(), urn, olds, news, ..UpdateRequest::default() };
        self.server.client.update(request).await.map(Response::into_inner)
    }

    async fn diff_action(&mut self, olds: &Struct, old_inputs: Json, news: Json) -> DiffResponse {
        let request = DiffRequest {
            urn: GREET_URN.to_owned(),
            olds: Some(olds.clone()),
            old_inputs: Some(json_to_struct(old_inputs)),
            news: Some(json_to_struct(news)),
            ..DiffRequest::default()
        };
        self.server.client.diff(request).await.expect("diffs").into_inner()
    }
}

fn single_failure(property: &str, reason: &str) -> Vec<(String, String)> {
    vec![(property.to_owned(), reason.to_owned())]
}

#[tokio::test]
async fn data_source_preserves_secrets() {
    let mut kinds = KindsServer::start().await;
    let given = json!({ "theWord": "ab", "passPhrase": secret(json!("psst")) });
    assert_eq!(
        kinds.invoke("getWord", given).await,
        json!({
            "theWord": "ab",
            "passPhrase": secret(json!("psst")),
            "wordLength": 2,
            "allLetters": [{ "letterCode": 97, "asText": "a" }, { "letterCode": 98, "asText": "b" }],
            "secretMeaning": secret(json!("the meaning of ab")),
        })
    );
    // What was passed as a secret comes back as one.
    let secretly = kinds.invoke("getWord", json!({ "theWord": secret(json!("ab")) })).await;
    assert_eq!(secretly["theWord"], secret(json!("ab")));
    assert_eq!(secretly["wordLength"], 2);
}

#[tokio::test]
async fn invalid_arguments_use_pulumi_names() {
    let mut kinds = KindsServer::start().await;
    let refused = kinds.invoke_failures("getWord", json!({ "theWord": "rude" })).await;
    assert_eq!(refused, single_failure("theWord", "Rude word: mind `theWord`"));
    let refused = kinds.invoke_failures("getWord", json!({})).await;
    assert_eq!(refused, single_failure("theWord", "missing required property"));
    let refused = kinds.invoke_failures("getWord", json!({ "the_word": "a", "theWord": "a" })).await;
    assert_eq!(
        refused,
        single_failure("the_word", "unknown property; did you mean `theWord`? Valid properties: passPhrase, theWord")
    );
    let refused = kinds.invoke_failures("getWord", json!({ "theWord": "a", "wordLength": 1 })).await;
    assert_eq!(refused[0].0, "wordLength");
    let failure = kinds.invoke_error("getWord", json!({ "theWord": "unheard" })).await;
    assert_eq!(failure, "provider kinds: getWord failed: Unknown word: nobody has heard it (property `theWord`)");
    let failure = kinds.invoke_error("getNothing", json!({})).await;
    assert_eq!(failure, "function `kinds:index:getNothing` not found in package kinds (version 1.2.3)");
    kinds.invoke("getWord", json!({ "theWord": "odd" })).await;
    kinds.server.wait_for_log("Odd word: is it one? (property `theWord`)").await;
}

#[tokio::test]
async fn unknown_arguments_give_unknown_results() {
    let mut kinds = KindsServer::start().await;
    let response = kinds.invoke_with("getWord", json!({ "theWord": UNKNOWN_SENTINEL }), true).await.expect("answers");
    let result = struct_to_json(&response.r#return.expect("result"));
    assert_eq!((&result["theWord"], &result["secretMeaning"]), (&json!(UNKNOWN_SENTINEL), &json!(UNKNOWN_SENTINEL)));
    let response =
        kinds.invoke_with("joinParts", json!({ "putBetween": "", "allParts": UNKNOWN_SENTINEL }), true).await;
    assert_eq!(
        struct_to_json(&response.expect("answers").r#return.expect("result")),
        json!({ "result": UNKNOWN_SENTINEL })
    );
    let response =
        kinds.invoke_with("openToken", json!({ "ownerName": UNKNOWN_SENTINEL }), true).await.expect("answers");
    assert_eq!(struct_to_json(&response.r#return.expect("result"))["accessToken"], UNKNOWN_SENTINEL);
    assert!(kinds.journal.lines().is_empty());
    let failure = kinds.invoke_error("getWord", json!({ "theWord": UNKNOWN_SENTINEL })).await;
    assert!(failure.contains("unknown arguments"), "{failure}");
}

#[tokio::test]
async fn renews_and_closes_ephemeral_resource() {
    let mut kinds = KindsServer::start().await;
    let opened = kinds.invoke("openToken", json!({ "ownerName": "me", "renewAfter": 50 })).await;
    assert_eq!(opened, json!({ "ownerName": "me", "renewAfter": 50, "accessToken": secret(json!("token-of-me")) }));
    while kinds.journal.lines().len() < 2 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    assert_eq!(kinds.journal.lines(), ["opened for me", "renewed for me"]);
    kinds.server.client.cancel(()).await.expect("cancels");
    assert_eq!(kinds.journal.lines().last().expect("line"), "closed for me after 1 renewals");
    kinds.server.client.cancel(()).await.expect("cancels");
    assert_eq!(kinds.journal.lines().len(), 3, "it is closed once");
}

#[tokio::test]
async fn ephemeral_resource_outlives_running_calls() {
    let mut kinds = KindsServer::start().await;
    kinds.invoke("openToken", json!({ "ownerName": "me" })).await;
    let mut client = kinds.server.client.clone();
    let properties = Some(json_to_struct(json!({ "whoIsMet": "crowd" })));
    let request = CreateRequest { urn: GREET_URN.to_owned(), properties, ..CreateRequest::default() };
    let running = tokio::spawn(async move { client.create(request).await });
    kinds.server.wait_for_log("waving at crowd").await;
    kinds.server.client.cancel(()).await.expect("cancels");
    let _ = running.await.expect("no panic");
    let lines = kinds.journal.lines();
    assert_eq!(lines[lines.len() - 2..], ["greeted crowd, \"\"", "closed for me after 0 renewals"]);
}

#[tokio::test]
async fn failed_renewal_is_reported_without_retry() {
    let mut kinds = KindsServer::start().await;
    kinds.invoke("openToken", json!({ "ownerName": "unlucky", "renewAfter": 0 })).await;
    let line = kinds.server.wait_for_log("failed to renew the ephemeral resource").await;
    assert_eq!(
        line.message,
        "provider kinds: openToken: failed to renew the ephemeral resource: Not renewed: the `ownerName` has left"
    );
    assert_eq!(line.severity(), LogSeverity::Warning);
    tokio::time::sleep(Duration::from_millis(1200)).await;
    kinds.server.client.cancel(()).await.expect("cancels");
    let line = kinds.server.wait_for_log("Left behind").await;
    assert_eq!(line.message, "provider kinds: openToken: Left behind: the `ownerName` has left a mess");
    let lines = kinds.journal.lines();
    assert_eq!(lines, ["opened for unlucky", "renewed for unlucky", "closed for unlucky after 1 renewals"]);
    let failure = kinds.invoke_error("openToken", json!({ "ownerName": "nobody" })).await;
    assert_eq!(failure, "provider kinds: openToken failed: No owner: somebody has to own it");
}

#[tokio::test]
async fn list_stops_at_limit() {
    let mut kinds = KindsServer::start().await;
    let listed = kinds.invoke("listBox", json!({ "atLeast": 2 })).await;
    assert_eq!(
        listed,
        json!({ "results": [
            { "displayName": "Box of size 2", "identity": { "id": "box-2" } },
            { "displayName": "Box of size 3", "identity": { "id": "box-3" } },
        ] })
    );
    let listed = kinds.invoke("listBox", json!({ "limit": 1, "includeResource": true, "limitValue": "x" })).await;
    let resource = json!({ "id": "box-1", "innerSize": 1, "lockCode": "0000" });
    let found = json!([{ "displayName": "Box of size 1", "identity": { "id": "box-1" }, "resource": resource }]);
    // A secret anywhere in a result makes a secret of it.
    assert_eq!(listed, json!({ "results": secret(found) }));
    let refused = kinds.invoke_failures("listBox", json!({ "limit": 0 })).await;
    assert_eq!(refused, single_failure("limit", "expected a positive integer, found 0"));
    let failure = kinds.invoke_error("listBox", json!({ "atLeast": 10 })).await;
    assert!(failure.contains("Too large: there are no such boxes (property `atLeast`)"), "{failure}");
    let refused = kinds.invoke_failures("listBox", json!({ "limit": "many" })).await;
    assert_eq!(refused, single_failure("limit", "expected a number, found a non-numeric string"));
}

#[tokio::test]
async fn list_rpc_returns_pages_of_ids() {
    let kinds = KindsServer::start().await;
    let list = async |query: Json, continuation_token: &str| {
        let (token, query) = ("kinds:index:Box".to_owned(), Some(json_to_struct(query)));
        let request =
            ListRequest { token, query, limit: 0, page_size: 1, continuation_token: continuation_token.into() };
        let (mut stream, mut messages) = (kinds.server.client.clone().list(request).await?.into_inner(), Vec::new());
        while let Some(message) = stream.message().await? {
            messages.push(match message.response.expect("a response") {
                list_response::Response::Result(result) => format!("{}: {}", result.id, result.name),
                list_response::Response::Continuation(next) => next.continuation_token,
                list_response::Response::Computed(_) => "computed".to_owned(),
            });
        }
        Ok::<_, Status>(messages)
    };
    let first = list(json!({ "atLeast": 2 }), "").await.expect("lists");
    assert_eq!(first[0], r#"{"identity":{"id":"box-2"}}: Box of size 2"#);
    assert_eq!(
        list(json!({ "atLeast": 2 }), &first[1]).await.expect("continues"),
        [r#"{"identity":{"id":"box-3"}}: Box of size 3"#]
    );
    assert_eq!(list(json!({}), &first[1]).await.expect_err("used").code(), tonic::Code::InvalidArgument);
    assert_eq!(list(json!({ "atLeast": UNKNOWN_SENTINEL }), "").await.expect("waits"), ["computed"]);
    let failure = list(json!({ "atLeast": 10 }), "").await.expect_err("fails");
    assert!(failure.message().contains("there are no such boxes"), "{failure}");
}

#[tokio::test]
async fn import_identity_requires_wrapper() {
    let kinds = KindsServer::start().await;
    let import = async |id: Json| {
        let urn = "urn:pulumi:dev::project::kinds:index:Box::old".to_owned();
        kinds.server.client.clone().read(ReadRequest { id: id.to_string(), urn, ..Default::default() }).await
    };
    let imported = import(json!({ "identity": { "id": "box-2" } })).await.expect("imports").into_inner();
    assert_eq!(imported.id, "box-2");
    assert_eq!(struct_to_json(&imported.properties.expect("outputs"))["innerSize"], 2);
    for (id, expected) in [
        (json!({ "id": "box-2" }), "does not support import"),
        (json!({ "identity": { "id": "box-2" }, "zone": "a" }), "does not support import"),
        (json!({ "identity": {} }), "missing required attribute `id`"),
    ] {
        let failure = import(id).await.expect_err("fails");
        assert!(failure.message().contains(expected), "{failure}");
    }
}

#[tokio::test]
async fn functions_take_arguments_by_name() {
    let mut kinds = KindsServer::start().await;
    let joined = kinds.invoke("joinParts", json!({ "putBetween": "-", "allParts": ["a", "b"] })).await;
    assert_eq!(joined, json!({ "result": "a-b" }));
    assert_eq!(kinds.invoke("joinParts", json!({ "putBetween": "-" })).await, json!({ "result": "" }));
    let split = kinds.invoke("splitId", json!({ "fullId": "eu/7" })).await;
    assert_eq!(split, json!({ "zoneName": "eu", "boxNumber": 7 }));
    let value = json!({ "snake_case": [1, "x", null] });
    assert_eq!(kinds.invoke("echo", json!({ "anyValue": value })).await, json!({ "result": value }));
    assert_eq!(kinds.invoke("echo", json!({})).await, json!({ "result": null }));
    let secretly = json!({ "putBetween": "-", "allParts": ["a", secret(json!("b"))] });
    assert_eq!(kinds.invoke("joinParts", secretly).await, json!({ "result": secret(json!("a-b")) }));
}

#[tokio::test]
async fn function_errors_name_argument() {
    let mut kinds = KindsServer::start().await;
    let refused = kinds.invoke_failures("joinParts", json!({ "putBetween": "-", "allParts": ["a", "bad"] })).await;
    assert_eq!(refused, single_failure("allParts", "it must not be \"bad\" (at `allParts[1]`)"));
    let refused = kinds.invoke_failures("splitId", json!({ "fullId": "x" })).await;
    assert_eq!(refused, single_failure("fullId", "`fullId` is ZONE/NUMBER"));
    let refused = kinds.invoke_failures("splitId", json!({})).await;
    assert_eq!(refused, single_failure("fullId", "missing required argument"));
    let refused = kinds.invoke_failures("splitId", json!({ "fullId": "eu/7", "more": 1 })).await;
    assert_eq!(refused, single_failure("more", "unknown property; valid properties: fullId"));
    let refused = kinds.invoke_failures("joinParts", json!({ "putBetween": "-", "allParts": "a" })).await;
    assert_eq!(refused, single_failure("allParts", "expected an array, found a string"));
}

#[tokio::test]
async fn functions_work_without_configuration() {
    let provider = build_provider(&Arc::default()).expect("builds");
    let mut server = TestServer::serve(Arc::new(plugin("kinds", "1.2.3").source(provider))).await;
    let args = Some(json_to_struct(json!({ "fullId": "eu/7" })));
    let request = InvokeRequest { tok: "kinds:index:splitId".to_owned(), args, ..Default::default() };
    let response = server.client.invoke(request).await.expect("answers").into_inner();
    assert_eq!(struct_to_json(&response.r#return.expect("result"))["boxNumber"], 7);
}

#[tokio::test]
async fn action_runs_on_create_not_preview() {
    let mut kinds = KindsServer::start().await;
    let inputs = json!({ "whoIsMet": "Ada", "triggers": { "v": 1 }, "triggersValue": "own", "passWord": "pw" });
    let preview = kinds.create_action(inputs.clone(), true).await.expect("previews");
    assert_eq!(kinds.journal.lines(), ["planned to greet Ada"]);
    let expected = json!({
        "whoIsMet": "Ada", "triggers": { "v": 1 }, "triggersValue": "own", "passWord": secret(json!("pw"))
    });
    assert_eq!(struct_to_json(&preview.properties.expect("outputs")), expected);
    let created = kinds.create_action(inputs, false).await.expect("runs");
    assert_eq!(created.id, "hello");
    assert_eq!(without_meta(&created.properties.expect("outputs")), expected);
    assert_eq!(kinds.journal.lines().last().expect("line"), "greeted Ada, \"own\"");
    let progress = kinds.server.wait_for_log("waving at Ada").await;
    assert!(progress.ephemeral && progress.urn == GREET_URN, "progress goes into the resource's status: {progress:?}");
}

#[tokio::test]
async fn action_reruns_when_triggers_change() {
    let mut kinds = KindsServer::start().await;
    let first = json!({ "whoIsMet": "Ada", "triggers": [1] });
    let state = kinds.create_action(first.clone(), false).await.expect("runs").properties.expect("outputs");
    let runs = |kinds: &KindsServer| kinds.journal.lines().iter().filter(|line| line.starts_with("greeted")).count();

    let diff = kinds.diff_action(&state, first.clone(), first.clone()).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone);
    let other = json!({ "whoIsMet": "Bob", "triggers": [1] });
    let diff = kinds.diff_action(&state, first.clone(), other.clone()).await;
    assert_eq!((diff.diffs, diff.replaces), (vec!["whoIsMet".to_owned()], vec![]));
    let state = kinds.update_action(&state, other.clone()).await.expect("records").properties.expect("outputs");
    assert_eq!(runs(&kinds), 1, "only triggers trigger");
    assert_eq!(struct_to_json(&state)["whoIsMet"], "Bob");

    let again = json!({ "whoIsMet": "Bob", "triggers": [2] });
    let diff = kinds.diff_action(&state, other, again.clone()).await;
    assert_eq!((diff.diffs, diff.replaces), (vec!["triggers".to_owned()], vec![]));
    kinds.update_action(&state, again).await.expect("runs");
    assert_eq!(kinds.journal.lines().last().expect("line"), "greeted Bob, \"\"");
    assert_eq!(runs(&kinds), 2);
    // A trigger that is not known yet is one that has changed.
    let unknown = json!({ "whoIsMet": "Bob", "triggers": UNKNOWN_SENTINEL });
    let diff = kinds.diff_action(&state, first, unknown).await;
    assert!(diff.diffs.contains(&"triggers".to_owned()));
}

#[tokio::test]
async fn failed_action_is_not_recorded() {
    let mut kinds = KindsServer::start().await;
    let failing = json!({ "whoIsMet": "Ada", "fails": true, "triggers": 2 });
    let failure = kinds.create_action(failing.clone(), false).await.expect_err("fails");
    assert_eq!(
        failure.message(),
        "provider kinds: create of \"hello\" failed: \n- Not heard: shout (property `whoIsMet`)\n- The action was not \
         recorded as complete. The next `pulumi up` will run it again."
    );
    assert!(failure.details().is_empty(), "nothing exists that would have to be kept");
    let good = json!({ "whoIsMet": "Ada", "triggers": 1 });
    let state = kinds.create_action(good, false).await.expect("runs").properties.expect("outputs");
    kinds.update_action(&state, failing).await.expect_err("fails");
    let failure = kinds.create_action(json!({ "whoIsMet": "stranger" }), true).await.expect_err("fails");
    assert!(failure.message().contains("A stranger: who is that? (property `whoIsMet`)"), "{}", failure.message());
}

#[tokio::test]
async fn action_supports_check_read_and_delete() {
    let mut kinds = KindsServer::start().await;
    let inputs = json!({ "whoIsMet": "Ada", "triggers": 1 });
    let check = CheckRequest {
        urn: GREET_URN.to_owned(),
        news: Some(json_to_struct(json!({ "whoIsMet": "A B" }))),
        ..Default::default()
    };
    let failures = kinds.server.client.check(check).await.expect("checks").into_inner().failures;
    assert_eq!(
        (failures[0].property.as_str(), failures[0].reason.as_str()),
        ("whoIsMet", "Not a name: one word is enough")
    );
    let state = kinds.create_action(inputs.clone(), false).await.expect("runs").properties.expect("outputs");
    let before = kinds.journal.lines().len();
    let (id, urn) = ("hello".to_owned(), GREET_URN.to_owned());
    let (properties, inputs) = (Some(state.clone()), Some(json_to_struct(inputs)));
    let read = ReadRequest { id: id.clone(), urn: urn.clone(), properties, inputs, ..Default::default() };
    let read = kinds.server.client.read(read).await.expect("reads").into_inner();
    assert_eq!((read.id.as_str(), read.properties), ("hello", Some(state.clone())));
    let import = ReadRequest { id: id.clone(), urn: urn.clone(), ..Default::default() };
    let failure = kinds.server.client.read(import).await.expect_err("refuses");
    assert!(failure.message().contains("cannot be imported"), "{}", failure.message());
    let delete = DeleteRequest { id, urn, properties: Some(state), ..Default::default() };
    kinds.server.client.delete(delete).await.expect("forgets");
    assert_eq!(kinds.journal.lines().len(), before, "nothing was done");
}
