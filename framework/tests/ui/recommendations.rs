use denobridge_framework::prelude::*;

#[derive(Model)]
struct Common {
    name: Option<String>,
}

#[derive(Model)]
struct Server {
    #[tf(flatten)]
    common: Common,
    name: Option<String>,
}

struct Servers;

#[resource]
impl Resource for Servers {
    type Model = Server;
}

struct ModelAsArgument;

#[resource]
impl Resource for ModelAsArgument {
    type Model = Common;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Common>) -> Outcome<Common> {
        Ok(request.plan)
    }
}

struct MutableReceiver;

#[resource]
impl Resource for MutableReceiver {
    type Model = Common;

    async fn create(&mut self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Common> {
        Ok(request.plan)
    }
}

struct OwnedContext;

#[resource]
impl Resource for OwnedContext {
    type Model = Common;

    async fn create(&self, _: Context, request: CreateRequest<'_, Self>) -> Outcome<Common> {
        Ok(request.plan)
    }
}

struct OtherRequest;

#[resource]
impl Resource for OtherRequest {
    type Model = Common;

    async fn create(&self, _: &Context, request: ConfigRequest<'_, Common>) -> Outcome<Common> {
        Ok(request.plan)
    }
}

fn main() {}
