//! Hooks: the points in an operation at which integrations are called.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The subject of a hook.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum HookSubject {
    /// One instance of a resource, data source, ephemeral resource or action.
    Instance,
    /// A stage of the whole operation of one provider.
    Stage,
}

/// Whether a hook runs before or after its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum HookTiming {
    /// Before the operation, which can still be denied.
    Before,
    /// After the operation, which cannot be undone.
    After,
}

macro_rules! hooks {
    ($($(#[$doc:meta])* $variant:ident $method:literal $configured:literal $subject:ident $moment:ident;)*) => {
        /// A point at which integrations are called. Protocol methods use snake case (`post_plan_resource`). Configuration
        /// files use kebab case and omit `resource` (`post-plan`).
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
        pub enum Hook {
            $($(#[$doc])* #[serde(rename = $method)] $variant,)*
        }

        impl Hook {
            /// Every hook, in lifecycle order.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// Returns the JSON-RPC method name.
            #[must_use]
            pub fn method(self) -> &'static str {
                match self { $(Self::$variant => $method),* }
            }

            /// Returns the name in configuration files.
            #[must_use]
            pub fn configured(self) -> &'static str {
                match self { $(Self::$variant => $configured),* }
            }

            /// Whether the hook applies to an instance or a stage.
            #[must_use]
            pub fn subject(self) -> HookSubject {
                match self { $(Self::$variant => HookSubject::$subject),* }
            }

            /// Whether the hook runs before or after its operation.
            #[must_use]
            pub(crate) fn moment(self) -> HookTiming {
                match self { $(Self::$variant => HookTiming::$moment),* }
            }
        }
    };
}

hooks! {
    /// Called before the provider is configured.
    InitStageStart "init_stage_start" "init-stage-start" Stage Before;
    /// Called after the provider is configured.
    InitStageComplete "init_stage_complete" "init-stage-complete" Stage After;
    /// Called when the plan stage starts.
    PlanStageStart "plan_stage_start" "plan-stage-start" Stage Before;
    /// Called before a resource is refreshed.
    PreRefresh "pre_refresh_resource" "pre-refresh" Instance Before;
    /// Called after a resource is refreshed.
    PostRefresh "post_refresh_resource" "post-refresh" Instance After;
    /// Called before a resource change is planned.
    PrePlan "pre_plan_resource" "pre-plan" Instance Before;
    /// Called after a resource change is planned.
    PostPlan "post_plan_resource" "post-plan" Instance After;
    /// Called before a data source is read.
    PreReadDataSource "pre_read_data_source" "pre-read-data-source" Instance Before;
    /// Called after a data source is read.
    PostReadDataSource "post_read_data_source" "post-read-data-source" Instance After;
    /// Called before an ephemeral resource is opened.
    PreOpenEphemeral "pre_open_ephemeral" "pre-open-ephemeral" Instance Before;
    /// Called after an ephemeral resource is opened.
    PostOpenEphemeral "post_open_ephemeral" "post-open-ephemeral" Instance After;
    /// Called when the plan stage completes.
    PlanStageComplete "plan_stage_complete" "plan-stage-complete" Stage After;
    /// Called when the apply stage starts.
    ApplyStageStart "apply_stage_start" "apply-stage-start" Stage Before;
    /// Called before a resource change is applied.
    PreApply "pre_apply_resource" "pre-apply" Instance Before;
    /// Called after a resource change succeeds or fails.
    PostApply "post_apply_resource" "post-apply" Instance After;
    /// Called before an action is invoked.
    PreInvokeAction "pre_invoke_action" "pre-invoke-action" Instance Before;
    /// Called after an action is invoked.
    PostInvokeAction "post_invoke_action" "post-invoke-action" Instance After;
    /// Called when the apply stage completes.
    ApplyStageComplete "apply_stage_complete" "apply-stage-complete" Stage After;
}

impl Hook {
    /// Parses a method name or a configuration name.
    #[must_use]
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|hook| hook.method() == name || hook.configured() == name)
    }
}

impl fmt::Display for Hook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.configured())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_spellings_resolve_uniquely() {
        for hook in Hook::ALL {
            assert_eq!(Hook::parse(hook.method()), Some(*hook));
            assert_eq!(Hook::parse(hook.configured()), Some(*hook));
        }
        assert_eq!(Hook::parse("pre-destroy"), None);
    }
}
