//! The IDs of framework resources that have an identity but no `id` attribute.

use std::marker::PhantomData;
use std::sync::Arc;

use denobridge_framework::prelude::*;
use denobridge_pulumi::plugin;
use denobridge_pulumi::proto::pulumirpc::ConfigureRequest;
use serde_json::json;

use crate::support::{TestServer, json_to_struct, secret, without_meta};

const WIKI_ID: &str = r#"{"identity":{"name":"wiki","owner":"alice"}}"#;

#[derive(Model)]
struct Repository {
    owner: Option<String>,
    name: Option<String>,
    #[tf(sensitive)]
    token: Option<String>,
    size: Option<i32>,
}

/// An identity that converts to and from the state.
trait Key: Model {
    fn of(state: &Repository) -> Self;
    fn into_state(self) -> Repository;
}

#[derive(Model)]
struct FullName {
    owner: Option<String>,
    name: Option<String>,
}

impl Key for FullName {
    fn of(state: &Repository) -> Self {
        Self { owner: state.owner.clone(), name: state.name.clone() }
    }

    fn into_state(self) -> Repository {
        Repository { owner: self.owner, name: self.name, token: None, size: None }
    }
}

/// Has attributes that the state lacks. `key` is a copy of the sensitive token.
#[derive(Model)]
struct Renamed {
    id: Option<String>,
    key: Option<String>,
}

impl Key for Renamed {
    fn of(state: &Repository) -> Self {
        Self { id: state.name.clone(), key: state.token.clone() }
    }

    fn into_state(self) -> Repository {
        Repository { owner: None, name: self.id, token: self.key, size: None }
    }
}

struct Repositories<K>(PhantomData<K>);

#[resource]
impl<K: Key> Resource for Repositories<K> {
    type Model = Repository;
    type Identity = K;

    fn identity(&self, _: &Context, state: &Repository) -> Option<K> {
        Some(K::of(state))
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Repository> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Repository>, Failure> {
        let exists = request.state.name.as_deref() == Some("wiki");
        Ok(exists.then_some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Repository> {
        Ok(request.plan)
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }

    async fn import_by_identity(
        &self,
        _: &Context,
        request: ImportByIdentityRequest<'_, Self>,
    ) -> Result<Repository, Failure> {
        Ok(request.identity.into_state())
    }
}

async fn start<K: Key>() -> TestServer {
    let resource = Repositories::<K>(PhantomData);
    let provider = ProviderBuilder::new("demo").add_resource("demo_thing", resource).build().unwrap();
    let source = plugin("demo", "1.2.3").source(Arc::new(provider));

    let mut server = TestServer::serve(Arc::new(source)).await;
    let request = ConfigureRequest { args: Some(json_to_struct(json!({}))), ..ConfigureRequest::default() };
    server.client.configure(request).await.unwrap();
    server
}

#[tokio::test]
async fn lookups_accept_ids_with_several_attributes() {
    let mut server = start::<FullName>().await;
    let inputs = json!({"owner": "alice", "name": "wiki"});
    assert_eq!(server.create(inputs.clone()).await.unwrap().id, WIKI_ID);

    let imported = server.read(WIKI_ID, None, None).await;
    assert_eq!(imported.id, WIKI_ID);
    assert_eq!(without_meta(&imported.properties.unwrap()), inputs);

    let found = server.read(WIKI_ID, Some(json_to_struct(json!({"size": 1}))), None).await;
    assert_eq!(found.id, WIKI_ID);
    assert_eq!(without_meta(&found.properties.unwrap()), json!({"owner": "alice", "name": "wiki", "size": 1}));

    let missing = server.read(&WIKI_ID.replace("wiki", "blog"), None, None).await;
    assert_eq!(missing.id, "");
}

#[tokio::test]
async fn identity_with_only_an_id_can_be_imported() {
    let mut server = start::<Renamed>().await;
    let inputs = json!({"name": "wiki"});

    let created = server.create(inputs.clone()).await.unwrap();
    assert_eq!(created.id, r#"{"identity":{"id":"wiki"}}"#);

    let imported = server.read(&created.id, None, None).await;
    assert_eq!(without_meta(&imported.properties.unwrap()), inputs);
}

#[tokio::test]
async fn secret_identity_stays_out_of_the_id() {
    let mut server = start::<FullName>().await;
    let inputs = json!({"owner": secret(json!("alice")), "name": "wiki"});
    assert_eq!(server.create(inputs).await.unwrap().id, "t");

    for token in ["ab", "correct-horse-battery"] {
        let mut server = start::<Renamed>().await;
        assert_eq!(server.create(json!({"name": "wiki", "token": token})).await.unwrap().id, "t");
    }
}

#[tokio::test]
async fn secret_identity_is_stored_encrypted() {
    let mut server = start::<FullName>().await;
    let inputs = json!({"owner": secret(json!("alice")), "name": "wiki"});
    let outputs = server.create(inputs).await.unwrap().properties.unwrap();

    let plaintext = format!("{:?}", outputs.fields["__meta"]);
    assert!(!plaintext.contains("alice"), "{plaintext}");

    let encrypted = format!("{:?}", outputs.fields["__sensitive_meta"]);
    assert!(encrypted.contains("alice"), "{encrypted}");
}

#[tokio::test]
async fn refresh_keeps_an_id_that_became_secret() {
    let mut server = start::<FullName>().await;
    let inputs = json!({"owner": secret(json!("alice-and-bob")), "name": "wiki"});
    let created = server.create(inputs.clone()).await.unwrap();

    let id = WIKI_ID.replace("alice", "alice-and-bob");
    assert_eq!(server.read(&id, created.properties, Some(inputs)).await.id, id);
}

#[tokio::test]
async fn existing_object_keeps_its_id() {
    let inputs = json!({"owner": "alice", "name": "wiki"});
    let mut server = start::<FullName>().await;

    // Earlier versions used the resource's name as its ID.
    let mut created = server.create(inputs.clone()).await.unwrap();
    created.id = "t".to_owned();

    let refreshed = server.read(&created.id, created.properties, Some(inputs)).await;
    assert_eq!(refreshed.id, "t");

    let resized = json!({"owner": "alice", "name": "wiki", "size": 2});
    let updated = server.update(&refreshed.properties.unwrap(), resized.clone(), false).await.unwrap();
    assert_eq!(server.read(&created.id, updated.properties, Some(resized)).await.id, "t");
}
