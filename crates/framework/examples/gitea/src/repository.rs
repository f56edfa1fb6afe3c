//! `gitea_repository`: timeouts, and a create in two steps that can fail halfway.

use std::time::Duration;

use denobridge_framework::model::Timeouts;
use denobridge_framework::prelude::*;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::client::Client;

/// Manages an organization's repository. The import ID is `OWNER/NAME`.
#[derive(Model)]
pub(crate) struct Repository {
    /// The organization.
    #[tf(required, requires_replace)]
    owner: String,
    /// The name in URLs.
    #[tf(required, requires_replace)]
    name: String,
    /// Whether only members can see the repository.
    #[tf(default = true)]
    private: bool,
    /// Whether the repository has a wiki.
    #[tf(default = true)]
    has_wiki: bool,
    /// The URL for `git clone`.
    #[tf(computed, always_present, use_state_for_unknown)]
    clone_url: Tf<String>,
    #[tf(blocks = "single")]
    timeouts: Option<Timeouts>,
}

#[derive(Deserialize)]
struct RepositoryResponse {
    private: bool,
    has_wiki: bool,
    clone_url: String,
}

impl Repository {
    fn api_path(&self) -> [&str; 3] {
        ["repos", &self.owner, &self.name]
    }

    fn with_response(self, response: RepositoryResponse) -> Self {
        let RepositoryResponse { private, has_wiki, clone_url } = response;
        Self { private, has_wiki, clone_url: clone_url.into(), ..self }
    }

    async fn save(&self, client: &Client) -> Result<RepositoryResponse, Failure> {
        let path = self.api_path();
        let body = json!({"private": self.private, "has_wiki": self.has_wiki});

        client.send(Method::PATCH, &path, body).await
    }
}

/// The resource type.
pub(crate) struct RepositoryResource;

#[resource]
impl Resource for RepositoryResource {
    type Model = Repository;

    const TIMEOUT: Option<Duration> = Some(Duration::from_secs(300));

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Repository> {
        let client = context.data::<Client>()?;
        let plan = request.plan;

        let body = json!({"name": plan.name, "private": plan.private});
        let created = client.send(Method::POST, &["orgs", &plan.owner, "repos"], body).await?;

        let Repository { private, has_wiki, .. } = plan;
        let repository = plan.with_response(created);
        context.record_created(&repository);

        // Only an update sets `has_wiki`.
        let repository = Repository { private, has_wiki, ..repository };
        let updated = repository.save(&client).await?;
        Ok(repository.with_response(updated))
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Repository>, Failure> {
        let client = context.data::<Client>()?;
        let response = client.get(&request.state.api_path()).await?;
        Ok(response.map(|response| request.state.with_response(response)))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Repository> {
        let client = context.data::<Client>()?;
        let response = request.plan.save(&client).await?;
        Ok(request.plan.with_response(response))
    }

    async fn delete(&self, context: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        let client = context.data::<Client>()?;
        client.delete(&request.prior.api_path()).await
    }

    async fn import(&self, _: &Context, request: ImportRequest<'_, Self>) -> Result<Repository, Failure> {
        let (owner, name) = request.id.split_once('/').ok_or("the import ID must be OWNER/NAME")?;

        // The read that follows sets the other attributes.
        Ok(Repository {
            owner: owner.to_owned(),
            name: name.to_owned(),
            private: true,
            has_wiki: true,
            clone_url: Tf::Null,
            timeouts: None,
        })
    }
}
