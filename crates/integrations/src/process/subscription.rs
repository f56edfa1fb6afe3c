//! Negotiates an integration's hooks from its `initialize` response.

use std::collections::HashSet;
use std::sync::Arc;

use serde::Deserialize;
use serde_json::Value as Json;

use super::failure::Failure;
use super::incoming::{RpcError, excerpt};
use crate::configuration::Integration;
use crate::protocol::{Action, Filter, Initialize, Initialized, PROTOCOL_VERSION};
use crate::redaction::KnownSecrets;
use crate::{Hook, HookSubject};

/// The hooks and filter that apply to an integration.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Subscription {
    hooks: HookSet,
    /// Subscriptions that `hooks` in the configuration excludes.
    excluded: Vec<Hook>,
    pub(super) filter: Filter,
    /// Unrecognized hook names among the subscriptions.
    pub(super) unknown: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct HookSet(u32);

impl HookSet {
    pub(super) fn insert(&mut self, hook: Hook) {
        self.0 |= 1 << hook as u32;
    }

    pub(super) fn contains(self, hook: Hook) -> bool {
        self.0 & (1 << hook as u32) != 0
    }

    /// Returns the hooks that are both available and allowed by the configuration.
    pub(super) fn available(integration: &Integration, params: &Initialize) -> Self {
        params
            .available_hooks
            .iter()
            .copied()
            .filter(|hook| integration.hooks.as_ref().is_none_or(|hooks| hooks.contains(hook)))
            .collect()
    }
}

impl FromIterator<Hook> for HookSet {
    fn from_iter<I: IntoIterator<Item = Hook>>(hooks: I) -> Self {
        let mut set = Self::default();
        for hook in hooks {
            set.insert(hook);
        }
        set
    }
}

impl Subscription {
    /// Parses the `initialize` response.
    ///
    /// # Errors
    /// Returns an error if the response is an error, is malformed, or declares another protocol version.
    pub(super) fn from_response(
        result: Result<Json, RpcError>,
        available_hooks: HookSet,
        known: &KnownSecrets,
    ) -> Result<Self, Failure> {
        let response = result.map_err(|error| Failure::Refused { reason: error.describe(known).into() })?;

        // Version 1 has no `protocol_version` in the response, but an integration for another version may send it.
        if let Some(version) = response.get("protocol_version")
            && !version.is_null()
            && version.as_u64() != Some(PROTOCOL_VERSION.into())
        {
            return Err(Failure::Version { theirs: excerpt(version.to_string().as_bytes(), known).into() });
        }

        let initialized = Initialized::deserialize(&response).map_err(|error| {
            let reason = excerpt(error.to_string().as_bytes(), known);
            Failure::Protocol { what: format!("invalid response to `initialize`: {reason}").into() }
        })?;

        // Excluded and unknown hooks do not fail here. Store them to explain why the integration is not called.
        let mut hooks = HookSet::default();
        let mut excluded = Vec::new();
        let mut unknown = Vec::new();
        for name in &initialized.subscribed_hooks {
            match Hook::parse(name) {
                Some(hook) if available_hooks.contains(hook) => hooks.insert(hook),
                Some(hook) => excluded.push(hook),
                None => unknown.push(excerpt(name.as_bytes(), known)),
            }
        }

        Ok(Self { hooks, excluded, filter: initialized.filter.unwrap_or_default(), unknown })
    }

    /// Returns the subscribed hooks for which the filter can match at least one event.
    pub(super) fn usable_hooks(&self) -> impl Iterator<Item = Hook> {
        let Filter { types, actions } = &self.filter;

        // Wildcards are not supported, so a name that contains one matches nothing.
        let matches_types = types.as_ref().is_none_or(|types| types.iter().any(|name| !name.contains('*')));
        let matches_plans = actions.as_ref().is_none_or(|actions| !actions.is_empty());
        let matches_applies = match actions {
            // Apply hooks never see these actions: a replacement is applied as a deletion and a creation, and a no-op
            // is not applied at all.
            Some(actions) => actions.iter().any(|action| !matches!(action, Action::Replace | Action::NoOp)),
            None => true,
        };

        Hook::ALL.iter().copied().filter(|hook| self.hooks.contains(*hook)).filter(move |hook| match hook {
            Hook::PostPlan => matches_types && matches_plans,
            Hook::PreApply | Hook::PostApply => matches_types && matches_applies,
            _ => matches_types || hook.subject() == HookSubject::Stage,
        })
    }

    /// Describes each type in the filter that its provider lacks.
    ///
    /// `types` lists every type of one or more providers. The types of other providers are not checked.
    pub(super) fn unknown_types(&self, types: &[Arc<str>]) -> Vec<String> {
        let Some(filter_types) = &self.filter.types else { return Vec::new() };
        let prefixes: HashSet<_> = types.iter().map(|name| provider_prefix(name)).collect();

        let is_unknown = |name: &&String| {
            let exists = types.iter().any(|type_name| **type_name == ***name);
            let prefix = provider_prefix(name);

            // A filter may list Pulumi's token for another plugin, but not in place of the provider's own types.
            let is_token = name.contains(':');
            let has_own_type = |other: &String| !other.contains(':') && provider_prefix(other) == prefix;
            let is_alternative = is_token && filter_types.iter().any(has_own_type);

            name.contains('*') || (!exists && !is_alternative && prefixes.contains(&prefix))
        };
        let describe =
            |name| format!("the filter's type `{name}` matches nothing: no provider has a type with that exact name");
        filter_types.iter().filter(is_unknown).map(describe).collect()
    }

    /// Returns a warning for each subscribed hook whose events the filter excludes entirely.
    pub(super) fn excluded_hook_warnings(&self) -> Vec<String> {
        let is_excluded =
            |hook: &&Hook| self.hooks.contains(**hook) && !self.usable_hooks().any(|usable| usable == **hook);
        Hook::ALL
            .iter()
            .filter(is_excluded)
            .map(|hook| format!("the filter matches no event of the hook `{hook}`"))
            .collect()
    }

    /// Returns a cause and a hint if the integration names an unknown hook, or would never be called.
    pub(super) fn unusable_reason(&self) -> Option<(String, &'static str)> {
        const SUBSCRIBE: &str = "subscribe to a hook such as `pre-plan` or `pre-apply` in the response to `initialize`";

        if !self.unknown.is_empty() {
            let cause = format!("it subscribes to unknown hooks (`{}`)", self.unknown.join("`, `"));
            return Some((cause, "correct the names. The request `initialize` lists them in `available_hooks`"));
        }
        if self.usable_hooks().next().is_some() {
            return None;
        }

        // The integration has valid subscriptions, so only its filter can have made them unusable.
        if self.hooks != HookSet::default() {
            let hint = "list exact names in `types` and `actions`, without wildcards, or remove the filter";
            return Some(("its filter matches nothing".to_owned(), hint));
        }

        if !self.excluded.is_empty() {
            let names: Vec<&str> = self.excluded.iter().map(|hook| hook.configured()).collect();
            let cause = format!("the `hooks` setting excludes every hook it subscribes to (`{}`)", names.join("`, `"));
            return Some((cause, "add one of them to `hooks` in the configuration, or remove `hooks`"));
        }

        Some(("it subscribes to no hooks".to_owned(), SUBSCRIBE))
    }

    /// Returns `true` if the subscriptions and filter match this hook, type and action.
    pub(super) fn matches(&self, hook: Hook, type_name: Option<&str>, action: Option<Action>) -> bool {
        let type_matches = match (&self.filter.types, type_name) {
            (Some(types), Some(name)) => types.iter().any(|filter_type| filter_type == name),
            _ => true,
        };
        let action_matches = match (&self.filter.actions, action) {
            (Some(actions), Some(action)) => actions.contains(&action),
            _ => true,
        };

        self.hooks.contains(hook) && type_matches && action_matches
    }
}

/// Returns the provider part of a type name: `aws` for both `aws_instance` and `aws:ec2:Instance`.
fn provider_prefix(type_name: &str) -> String {
    type_name.split(['_', ':']).next().unwrap_or(type_name).to_lowercase()
}

pub(super) fn unknown_hooks_warning(unknown: &[String]) -> Option<String> {
    if unknown.is_empty() {
        return None;
    }
    Some(format!("ignoring subscriptions to unknown hooks: `{}`", unknown.join("`, `")))
}

/// Returns the warning for a subscribed hook that is not implemented.
pub(super) fn unimplemented_hook_warning(hook: Hook) -> String {
    format!("skipping hook `{hook}`: the integration subscribes to it but does not implement `{}`", hook.method())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn negotiate(subscribed: &Json, possible: &[Hook]) -> Subscription {
        let response = json!({"name": "x", "version": "1", "subscribed_hooks": subscribed});
        Subscription::from_response(Ok(response), possible.iter().copied().collect(), &KnownSecrets::default()).unwrap()
    }

    #[test]
    fn reports_unmatchable_filter_entries() {
        let filter = json!({"types": ["aws_db", "aws_dv", "aws:rds:Db", "gcp_db", "x*", "time:index:Clock"], "actions": ["replace"]});
        let hooks = ["post-plan", "pre-apply"];
        let response = json!({"name": "x", "version": "1", "subscribed_hooks": hooks, "filter": filter});
        let subscription =
            Subscription::from_response(Ok(response), Hook::ALL.iter().copied().collect(), &KnownSecrets::default())
                .unwrap();
        let warnings = [
            subscription.unknown_types(&["aws_db".into(), "time_clock".into()]),
            subscription.excluded_hook_warnings(),
        ]
        .concat();
        let named: Vec<_> = warnings.iter().filter_map(|warning| warning.split('`').nth(1)).collect();
        assert_eq!(named, ["aws_dv", "x*", "time:index:Clock", &Hook::PreApply.to_string()]);
    }

    fn effective_hooks(subscription: &Subscription) -> Vec<Hook> {
        Hook::ALL.iter().copied().filter(|hook| subscription.matches(*hook, Some("t"), None)).collect()
    }

    #[test]
    fn intersects_subscribed_and_available_hooks() {
        let subscribed = json!(["pre-plan", "post_plan_resource", "post-apply", "pre-destroy"]);
        let subscription = negotiate(&subscribed, &[Hook::PrePlan, Hook::PostPlan, Hook::PreApply]);
        assert_eq!(effective_hooks(&subscription), [Hook::PrePlan, Hook::PostPlan]);
        assert_eq!(subscription.unknown, ["pre-destroy"]);
        assert_eq!(effective_hooks(&negotiate(&json!([]), Hook::ALL)), []);
        let all = json!(Hook::ALL.iter().map(|hook| hook.configured()).collect::<Vec<_>>());
        assert_eq!(effective_hooks(&negotiate(&all, Hook::ALL)), Hook::ALL);
    }

    #[test]
    fn filter_restricts_only_specified_fields() {
        let response =
            |filter| json!({"name": "x", "version": "1", "subscribed_hooks": ["pre-apply"], "filter": filter});
        let wants = |filter, type_name, action| {
            let possible = [Hook::PreApply].into_iter().collect();
            Subscription::from_response(Ok(response(filter)), possible, &KnownSecrets::default()).unwrap().matches(
                Hook::PreApply,
                type_name,
                action,
            )
        };
        let types = json!({"types": ["a", "b"]});
        assert!(wants(types.clone(), Some("b"), Some(Action::Create)));
        assert!(!wants(types.clone(), Some("c"), None));
        assert!(wants(types, None, None));
        let actions = json!({"actions": ["delete", "no-op"]});
        assert!(wants(actions.clone(), Some("c"), Some(Action::NoOp)));
        assert!(!wants(actions.clone(), Some("c"), Some(Action::Create)));
        assert!(wants(actions, Some("c"), None));
        assert!(wants(Json::Null, Some("c"), Some(Action::Create)));
        assert!(!wants(json!({"types": []}), Some("c"), None));
    }

    #[test]
    fn rejects_invalid_initialize_responses() {
        let failure = |result| {
            Subscription::from_response(result, HookSet::default(), &KnownSecrets::default()).unwrap_err().to_string()
        };
        let error = RpcError { code: -32000, message: "no licence".into(), data: Json::Null };
        let messages = [
            failure(Ok(json!({"name": "x", "version": "1", "subscribed_hooks": [], "protocol_version": 2}))),
            failure(Ok(json!({"name": "x", "version": "1", "subscribed_hooks": [], "protocol_version": "1.0"}))),
            failure(Ok(json!({"name": "x", "version": 1, "subscribed_hooks": []}))),
            failure(Ok(json!({"name": "x", "version": "1"}))),
            failure(Ok(Json::Null)),
            failure(Err(error)),
        ];
        insta::assert_snapshot!(messages.join("\n"));
    }
}
