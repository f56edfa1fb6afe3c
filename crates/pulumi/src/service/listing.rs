//! Handles List, which `pulumi do TYPE list` calls.

use std::collections::HashMap;
use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use serde_json::{Value as Json, json};
use tokio_util::sync::CancellationToken;

use super::{InstanceState, NO_TIMEOUT};
use crate::errors::RequestError;
use crate::lifecycle;
use crate::property_value::wire;
use crate::proto::pulumirpc::list_response::{Computed, Continuation, Response};
use crate::proto::pulumirpc::{ListRequest, ListResponse, list_response};
use crate::recording::RecordedResponse;
use crate::request::EngineRequest;

/// The messages of one response stream.
pub(crate) struct ListPage(pub(crate) Vec<ListResponse>);

/// The results that did not fit on a page, keyed by continuation token.
///
/// They are buffered because a provider cannot resume a listing, and may return a different order if it lists again.
#[derive(Default)]
pub(super) struct PendingResults {
    by_token: HashMap<String, Vec<list_response::Result>>,
    issued: u64,
}

impl PendingResults {
    fn next_page(&mut self, mut results: Vec<list_response::Result>, request: &ListRequest) -> ListPage {
        let or_unlimited = |number: i64| usize::try_from(number).ok().filter(|count| *count > 0).unwrap_or(usize::MAX);

        // `pulumi do` reduces the limit on later pages.
        results.truncate(or_unlimited(request.limit));
        let rest = results.split_off(or_unlimited(request.page_size).min(results.len()));

        let mut responses: Vec<_> = results.into_iter().map(Response::Result).collect();
        if !rest.is_empty() {
            self.issued += 1;
            let continuation_token = self.issued.to_string();
            self.by_token.insert(continuation_token.clone(), rest);
            responses.push(Response::Continuation(Continuation { continuation_token }));
        }

        ListPage(responses.into_iter().map(|response| ListResponse { response: Some(response) }).collect())
    }
}

pub(super) async fn list(
    instance: Arc<InstanceState>,
    token: CancellationToken,
    mut request: ListRequest,
) -> Result<ListPage, RequestError> {
    // The first request fetches all results. Later pages come from memory, and each token works only once.
    if !request.continuation_token.is_empty() {
        let mut pending = instance.pending_results.lock();
        let Some(results) = pending.by_token.remove(&request.continuation_token) else {
            return Err(RequestError::InvalidRequest(
                Hinted::new("the continuation token has expired").or_hint("list again"),
            ));
        };
        return Ok(pending.next_page(results, &request));
    }

    // A type token has the format `package:module:Type`.
    let name = request.token.split(':').next().unwrap_or_default();
    let package = instance.packages.get(&instance.provider_call(token.clone()), Some(name)).await?;
    let type_name =
        package.component(&request.token)?.map(|component| Arc::clone(&component.type_name)).unwrap_or_default();

    let Some(operation) = EngineRequest::for_list(package, &type_name, instance.operation_context(token, NO_TIMEOUT))?
    else {
        return Err(RequestError::InvalidRequest(Hinted::new(format!(
            "resource type `{}` cannot be listed",
            request.token
        ))));
    };
    instance.require_configured()?;

    let query = wire::decode(request.query.take())?;
    let limit = if request.limit < 1 { i64::MAX } else { request.limit };
    Ok(match lifecycle::list_import_ids(&operation, &query, limit).await? {
        Some(results) => instance.pending_results.lock().next_page(results, &request),
        // The query or the provider's settings are unknown, so the results are unknown too.
        None => ListPage(vec![ListResponse { response: Some(Response::Computed(Computed {})) }]),
    })
}

impl RecordedResponse for ListPage {
    fn to_json(&self, procedure: &str) -> Result<Json, String> {
        let messages: Result<Vec<_>, _> = self.0.iter().map(|message| message.to_json(procedure)).collect();
        Ok(json!({"messages": messages?}))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_return_each_result_once() {
        let result = |number: u8| list_response::Result { id: number.to_string(), name: String::new() };
        let (mut pending, mut remaining) = (PendingResults::default(), Some((0..9).map(result).collect::<Vec<_>>()));
        let (request, mut pages) = (ListRequest { limit: 5, page_size: 2, ..ListRequest::default() }, Vec::new());
        while let Some(results) = remaining.take() {
            let mut ids = String::new();
            for message in pending.next_page(results, &request).0 {
                match message.response.unwrap() {
                    Response::Result(result) => ids += &result.id,
                    Response::Continuation(next) => remaining = pending.by_token.remove(&next.continuation_token),
                    Response::Computed(_) => ids += "?",
                }
            }
            pages.push(ids);
        }
        assert_eq!(pages, ["01", "23", "4"]);
    }
}
