//! Checks an event once for each address that its resource may have.
//!
//! Terraform sends providers no address, so a request that matches several planned changes has none, and a rule about a
//! name would pass it.

use std::sync::Arc;

use serde_json::{Value as Json, json};

use super::{CallContext, HookCall, replanned};
use crate::configuration::{FailMode, Integration};
use crate::process::{Client, Failure};
use crate::protocol::{AddressSource, HookResult, Status};
use crate::redaction::KnownSecrets;
use crate::saved_plan::InstanceChange;

/// The field of an event that asks the integration to return `used_address`.
pub(super) const EVENT_FIELD: &str = "ambiguous_address";

/// The blind spot of a check whose result depends on the candidate.
pub(super) const BLIND_SPOT: &str = "resource.address";

/// Returns `true` if the call needs an address for `integration`.
pub(super) fn is_ambiguous(call: &HookCall<'_>, integration: &Integration) -> bool {
    !call.context.candidates.is_empty() && integration.fail_mode == FailMode::Hard
}

/// Returns `true` if the integration wants the event, for any of the changes that it may belong to.
pub(super) async fn is_wanted(client: &Client, call: &HookCall<'_>) -> Result<bool, Failure> {
    if !is_ambiguous(call, client.integration()) {
        return client.wants(call.hook, call.type_name, replanned::action(call, call.context.change)).await;
    }

    for candidate in call.context.candidates {
        if client.wants(call.hook, call.type_name, replanned::action(call, Some(candidate))).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Calls a hook. If the result may depend on a missing address, calls the hook for each candidate.
pub(super) async fn call_hook(
    client: &Client,
    call: &HookCall<'_>,
    payload: &Arc<str>,
    known: &KnownSecrets,
) -> Result<HookResult, Failure> {
    if !is_ambiguous(call, client.integration()) {
        return call_with_former_addresses(client, call, payload).await;
    }

    // Without an address, the event of a replacement lacks its old object.
    if !call.context.candidates.iter().any(|candidate| replanned::is_replacement(call, candidate)) {
        let result = client.call(call.hook, payload).await;
        if !may_use_address(&result) {
            return result;
        }
    }

    let mut event: Json = serde_json::from_str(payload).unwrap_or_default();
    event[EVENT_FIELD] = false.into();

    let mut responses = Vec::new();
    for candidate in call.context.candidates {
        if !client.wants(call.hook, call.type_name, replanned::action(call, Some(candidate))).await? {
            responses.push(HookResult::pass());
            continue;
        }

        let context = CallContext { change: Some(candidate), ..CallContext::default() };
        let mut event = context.annotate(with_address(event.clone(), candidate));
        if replanned::is_replacement(call, candidate) {
            replanned::restore(&mut event, call, candidate, client.integration(), known);
        }

        let extended = context.with_inclusions(client.integration(), known, || event.clone());
        responses.push(client.call(call.hook, &extended.unwrap_or(event).to_string().into()).await?);
    }
    Ok(combine(responses))
}

/// Calls a hook. Until it denies the change, calls it again for each other former address that the object may have.
async fn call_with_former_addresses(
    client: &Client,
    call: &HookCall<'_>,
    payload: &Arc<str>,
) -> Result<HookResult, Failure> {
    let mut response = client.call(call.hook, payload).await?;

    let can_deny = client.integration().fail_mode == FailMode::Hard && call.context.is_check;
    let former = call.context.change.filter(|_| can_deny).map_or(&[][..], |change| &change.former);
    for (index, address) in former.iter().enumerate() {
        if index > 0 {
            let mut event: Json = serde_json::from_str(payload).unwrap_or_default();
            address.annotate(&mut event);

            let other = client.call(call.hook, &event.to_string().into()).await?;
            response = if other.is_denial() { other } else { combine(vec![other, response]) };
        }

        if response.is_denial() {
            let note =
                format!("A `moved` block renames it from {}. If that is applied, remove the block.", address.address);
            response.messages.get_or_insert_default().push(note);
            break;
        }
    }
    Ok(response)
}

fn may_use_address(result: &Result<HookResult, Failure>) -> bool {
    match result {
        Ok(response) => {
            // The candidates can also belong to different instances of the provider.
            let lacks_settings = response.blind_spots.iter().flatten().any(|path| path.starts_with("provider_config"));
            response.used_address != Some(false) || lacks_settings
        }
        // A rule can also throw because the name is null.
        Err(failure) => matches!(failure, Failure::Error { .. }),
    }
}

fn with_address(mut event: Json, change: &InstanceChange) -> Json {
    let resource = &mut event["resource"];
    resource["address"] = json!(change.resource.address);
    resource["name"] = json!(change.resource.name);
    resource["module_path"] = json!(change.resource.module_path);
    resource["address_source"] = json!(AddressSource::Stream);
    event
}

/// Returns the response that holds for every candidate, or a blind spot if some allow the change and others deny it.
fn combine(responses: Vec<HookResult>) -> HookResult {
    let mut blind_spots: Vec<_> =
        responses.iter().flat_map(|response| response.blind_spots.clone()).flatten().collect();
    blind_spots.sort();
    blind_spots.dedup();

    let (denials, approvals): (Vec<_>, Vec<_>) = responses.into_iter().partition(HookResult::is_denial);
    if !denials.is_empty() && !approvals.is_empty() {
        blind_spots.push(BLIND_SPOT.to_owned());
    }

    let approval = approvals.into_iter().max_by_key(|response| response.status == Status::Warn);
    let response = approval.or_else(|| denials.into_iter().next()).unwrap_or_else(HookResult::pass);
    HookResult { blind_spots: Some(blind_spots), ..response }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_disagreement_is_undecided() {
        for (statuses, expected, is_undecided) in [
            (["pass", "pass"], Status::Pass, false),
            (["warn", "pass"], Status::Warn, false),
            (["fail", "fail"], Status::Fail, false),
            (["fail", "pass"], Status::Pass, true),
        ] {
            let responses = statuses.map(|status| serde_json::from_value(json!({"status": status})).unwrap());
            let response = combine(responses.into());

            assert_eq!((response.status, response.blind_spots.unwrap() == [BLIND_SPOT]), (expected, is_undecided));
        }
    }
}
