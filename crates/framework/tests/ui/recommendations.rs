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

fn main() {}
