//! `gitea_label`: an ID that the server assigns, and a value that it spells differently.

use denobridge_framework::model::CaseInsensitive;
use denobridge_framework::prelude::*;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use crate::client::Client;

/// Manages an issue label. The import ID is `OWNER/REPOSITORY/NUMBER`.
#[derive(Model)]
pub(crate) struct Label {
    /// The label's ID on the server.
    #[tf(computed, always_present, use_state_for_unknown)]
    number: Tf<u32>,
    /// The repository's organization.
    #[tf(required, requires_replace)]
    owner: String,
    /// The repository's name.
    #[tf(required, requires_replace)]
    repository: String,
    /// The label's text.
    #[tf(required)]
    name: String,
    /// Six hexadecimal digits.
    #[tf(required, validate = validators::regex("^[0-9a-fA-F]{6}$"))]
    color: CaseInsensitive,
}

#[derive(Deserialize)]
struct LabelResponse {
    id: u32,
    name: String,
    color: CaseInsensitive,
}

impl Label {
    /// The path of the collection, or of one label in it.
    fn api_path<'a>(&'a self, number: Option<&'a str>) -> Vec<&'a str> {
        let mut path: Vec<&str> = vec!["repos", &self.owner, &self.repository, "labels"];
        path.extend(number);
        path
    }

    fn with_response(self, response: LabelResponse) -> Self {
        Self { number: response.id.into(), name: response.name, color: response.color, ..self }
    }

    #[expect(clippy::result_large_err, reason = "the error contains the partial state")]
    async fn save(self, context: &Context, method: Method, number: Option<&str>) -> Outcome<Self> {
        let body = json!({"name": self.name, "color": self.color});

        let client = context.data::<Client>()?;
        let response = client.send(method, &self.api_path(number), body).await?;
        Ok(self.with_response(response))
    }
}

/// The resource type.
pub(crate) struct LabelResource;

#[resource]
impl Resource for LabelResource {
    type Model = Label;

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Label> {
        request.plan.save(context, Method::POST, None).await
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Label>, Failure> {
        let number = request.state.number.require()?.to_string();

        let client = context.data::<Client>()?;
        let response = client.get(&request.state.api_path(Some(&number))).await?;
        Ok(response.map(|response| request.state.with_response(response)))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Label> {
        let number = request.prior.number.require()?.to_string();
        request.plan.save(context, Method::PATCH, Some(&number)).await
    }

    async fn delete(&self, context: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        let number = request.prior.number.require()?.to_string();

        let client = context.data::<Client>()?;
        client.delete(&request.prior.api_path(Some(&number))).await
    }

    async fn import(&self, _: &Context, request: ImportRequest<'_, Self>) -> Result<Label, Failure> {
        let parts: Vec<&str> = request.id.split('/').collect();
        let [owner, repository, number] = parts[..] else {
            return Err("the import ID must be OWNER/REPOSITORY/NUMBER".into());
        };

        // The read that follows sets the name and the color.
        Ok(Label {
            owner: owner.to_owned(),
            repository: repository.to_owned(),
            number: Tf::Known(number.parse()?),
            name: String::new(),
            color: CaseInsensitive::default(),
        })
    }
}
