//! `gitea_organization`: an enum, defaults, and import by ID.

use denobridge_framework::prelude::*;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::client::Client;

/// Manages an organization.
#[derive(Model)]
pub(crate) struct Organization {
    /// The organization's name.
    #[tf(computed, use_state_for_unknown)]
    id: Tf<String>,
    /// The name in URLs.
    #[tf(required, requires_replace, validate = validators::length(1..=40))]
    name: Tf<String>,
    /// A description for the organization's page.
    #[tf(default = "")]
    description: String,
    /// Who can see the organization.
    #[tf(default = Visibility::Public)]
    visibility: Visibility,
}

#[derive(Model)]
enum Visibility {
    Public,
    Limited,
    Private,
}

#[derive(Deserialize)]
struct OrganizationResponse {
    username: String,
    description: String,
    visibility: String,
}

impl OrganizationResponse {
    fn into_model(self) -> Result<Organization, Failure> {
        let name = Tf::from(self.username);
        let visibility = Visibility::parse(&self.visibility)?;

        Ok(Organization { id: name.clone(), name, description: self.description, visibility })
    }
}

#[expect(clippy::result_large_err, reason = "the error contains the partial state")]
async fn save(context: &Context, method: Method, path: &[&str], plan: &Organization) -> Outcome<Organization> {
    let name = plan.name.require()?;
    let visibility = plan.visibility.as_str();
    let body = json!({"username": name, "description": plan.description, "visibility": visibility});

    let client = context.data::<Client>()?;
    let response: OrganizationResponse = client.send(method, path, body).await?;
    Ok(response.into_model()?)
}

/// The resource type.
pub(crate) struct OrganizationResource;

#[resource]
impl Resource for OrganizationResource {
    type Model = Organization;

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Organization> {
        save(context, Method::POST, &["orgs"], &request.plan).await
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Organization>, Failure> {
        let client = context.data::<Client>()?;
        let id = request.state.id.require()?;

        let response = client.get(&["orgs", id]).await?;
        response.map(OrganizationResponse::into_model).transpose()
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Organization> {
        let id = request.prior.id.require()?;
        save(context, Method::PATCH, &["orgs", id], &request.plan).await
    }

    async fn delete(&self, context: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        let client = context.data::<Client>()?;
        let id = request.prior.id.require()?;

        client.delete(&["orgs", id]).await
    }
}
