use denobridge_framework::prelude::*;

#[derive(Model)]
struct Server {
    #[tf(required, validate = is_short)]
    name: String,
}

fn is_short(name: &str) -> bool {
    name.len() < 20
}

#[derive(Model)]
struct NotComputed {
    #[tf(always_present)]
    url: Tf<String>,
}

struct Servers;

impl Resource for Servers {
    type Model = Server;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Server> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Server>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

fn main() {}
