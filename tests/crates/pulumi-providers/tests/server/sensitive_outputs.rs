//! Outputs that were stored before the schema marked them as sensitive.

use std::sync::Arc;

use denobridge_framework::prelude::*;
use denobridge_pulumi::plugin;
use denobridge_pulumi::proto::pulumirpc::ConfigureRequest;
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use serde_json::{Value as Json, json};

use crate::support::{TestServer, json_to_struct, secret, struct_to_json};

#[derive(Model)]
struct Account {
    #[tf(computed, sensitive)]
    token: Tf<String>,
    #[tf(computed)]
    keys: Tf<Vec<Key>>,
}

#[derive(Model)]
struct Key {
    #[tf(computed)]
    name: Tf<String>,
    #[tf(computed, sensitive)]
    value: Tf<String>,
}

struct Accounts;

#[resource]
impl Resource for Accounts {
    type Model = Account;

    async fn create(&self, _: &Context, _: CreateRequest<'_, Self>) -> Outcome<Account> {
        let key = Key { name: Tf::Known("ci".to_owned()), value: Tf::Known("canary".to_owned()) };
        Ok(Account { token: Tf::Known("canary".to_owned()), keys: Tf::Known(vec![key]) })
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Account>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, _: UpdateRequest<'_, Self>) -> Outcome<Account> {
        Err(Failure::new("Unexpected update", "Only the state must change.").into())
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Returns the output `name` after an update of a state in which it is `stored`, or `None` if no update is planned.
async fn updated_output(name: &str, stored: Json) -> Option<Json> {
    let provider = ProviderBuilder::new("demo").add_resource("demo_thing", Accounts).build().unwrap();
    let mut server = TestServer::serve(Arc::new(plugin("demo", "1.2.3").source(Arc::new(provider)))).await;
    let request = ConfigureRequest { args: Some(json_to_struct(json!({}))), ..ConfigureRequest::default() };
    server.client.configure(request).await.unwrap();

    let mut outputs = struct_to_json(&server.create(json!({})).await.unwrap().properties.unwrap());
    outputs[name] = stored;
    let outputs = json_to_struct(outputs);

    server.check(json!({})).await;
    if server.diff(&outputs, json!({}), json!({}), &[]).await.changes() == DiffChanges::DiffNone {
        return None;
    }

    let updated = server.update(&outputs, json!({}), false).await.unwrap().properties.unwrap();
    Some(struct_to_json(&updated)[name].take())
}

#[tokio::test]
async fn update_encrypts_plaintext_at_any_depth() {
    for (name, stored) in [("token", json!("canary")), ("keys", json!([{"name": "ci", "value": "canary"}]))] {
        assert_eq!(updated_output(name, stored.clone()).await, Some(secret(stored)));
    }
}

#[tokio::test]
async fn encrypted_or_missing_values_need_no_update() {
    for (name, stored) in [
        ("token", secret(json!("canary"))),
        ("keys", json!([{"name": "ci", "value": secret(json!("canary"))}])),
        ("keys", json!([{"name": "ci"}])),
    ] {
        assert_eq!(updated_output(name, stored).await, None);
    }
}
