//! An example provider that manages Gitea over HTTP. Start with `client`, then read any resource.

mod client;
mod label;
mod organization;
mod repository;

use std::process::ExitCode;

use denobridge_framework::prelude::*;
use denobridge_plugin::{Plugin, SdkNames, serve};

fn provider() -> ProviderBuilder {
    ProviderBuilder::new("gitea")
        .configured_by(client::configure)
        .add_resource("gitea_organization", organization::OrganizationResource)
        .add_resource("gitea_repository", repository::RepositoryResource)
        .add_resource("gitea_label", label::LabelResource)
}

fn main() -> ExitCode {
    let names =
        SdkNames::default().nodejs("@example/gitea").python("example_gitea").go("example.com/gitea/sdk/go/gitea");
    let plugin = Plugin::new("example.com/demo/gitea", "1.0.0").sdk_names(names);

    serve(plugin, provider)
}
