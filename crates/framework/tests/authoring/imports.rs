use std::marker::PhantomData;

use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{EchoResource, provider, start_host, to_json};

#[derive(Model)]
struct Strict {
    #[tf(computed)]
    id: Tf<String>,
    #[tf(required)]
    name: String,
}

#[derive(Model)]
struct Lenient {
    #[tf(computed)]
    id: Tf<String>,
    #[tf(required)]
    name: Tf<String>,
    #[tf(default = "")]
    text: String,
}

#[derive(Model)]
struct Port {
    #[tf(required)]
    number: i64,
}

#[derive(Model)]
struct NamedPort {
    #[tf(required)]
    number: i64,
    #[tf(required)]
    name: String,
}

struct Ports<M>(PhantomData<M>);

#[resource]
impl<M: Model> Resource for Ports<M> {
    type Model = M;
    type Identity = Port;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<M> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<M>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn warnings(resource: impl Resource) -> String {
    let host = start_host(provider(resource)).await;
    host.import_warnings().iter().map(ToString::to_string).collect()
}

#[tokio::test]
async fn warns_if_the_default_import_cannot_work() {
    let by_id = warnings(EchoResource::<Strict>(|model| model)).await;
    assert!(by_id.contains("\"name\"") && by_id.contains("implement `import`"), "{by_id}");

    let by_identity = warnings(Ports::<NamedPort>(PhantomData)).await;
    assert!(by_identity.contains("implement `import_by_identity`"), "{by_identity}");

    assert_eq!(warnings(EchoResource::<Lenient>(|model| model)).await, "");
    assert_eq!(warnings(Ports::<Port>(PhantomData)).await, "");
}

#[tokio::test]
async fn single_identity_attribute_is_an_import_id() {
    let host = start_host(provider(Ports::<Port>(PhantomData))).await;
    let resource = host.resource("test_thing", "one").unwrap();

    assert_eq!(to_json(&resource.import("80").await.expect_some().value), json!({"number": 80}));
    resource.import("http").await.expect_error("the value of \"number\"");
}
