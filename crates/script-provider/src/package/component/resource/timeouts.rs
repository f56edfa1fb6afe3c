//! The `timeouts` block of a typed resource. Scripts never see it.
//!
//! The framework's own timeouts are not used, because they drop a call that ignores its cancellation, along with any ID
//! that the script has reported.

use std::pin::pin;
use std::time::Instant;

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::schema::{Attribute, Block, NestedBlock, Nesting};
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::erased::Update;
use denobridge_framework::{Context, Outcome, PlanEdit, PlanKind};

use super::{TypedResource, attribute};
use crate::lifecycle;
use crate::package::schema::markdown_description;

pub(super) const TIMEOUTS: &str = "timeouts";
const OPERATIONS: [&str; 4] = ["create", "read", "update", "delete"];

impl TypedResource {
    /// Adds the block to a resource's schema, unless the script uses its name.
    pub(crate) fn add_timeouts(resource: &mut Block) {
        if resource.attribute(TIMEOUTS).is_some() {
            return;
        }

        let attributes = OPERATIONS.map(|operation| Attribute {
            optional: true,
            description: markdown_description(Some(&format!("The time limit to {operation} the object."))),
            ..Attribute::new(operation, Type::String)
        });
        let description = markdown_description(Some("How long each operation may take, such as `30s` or `2h45m`."));

        resource.blocks.push(NestedBlock {
            name: TIMEOUTS.into(),
            nesting: Nesting::Single,
            block: Block { attributes: attributes.into(), description, ..Block::default() },
            min_items: 0,
            max_items: 0,
        });
    }

    /// Returns the object's block, or `None` if the resource has no such block.
    fn timeouts<'v>(&self, object: &'v Value) -> Option<&'v Value> {
        self.schema.block.nested_block(TIMEOUTS).and(object.attribute(TIMEOUTS))
    }

    fn timeout<'v>(&self, object: &'v Value, operation: &str) -> Option<&'v str> {
        attribute(self.timeouts(object)?, operation).as_str()
    }

    pub(super) fn validate_timeouts(&self, config: &Value) -> Diagnostics {
        let check = |operation| {
            let error = humantime::parse_duration(self.timeout(config, operation)?).err()?;

            let problem = format!("`{TIMEOUTS}.{operation}` is not a duration: {error}.");
            let detail = Hinted::new(problem).or_hint("use a value such as \"30s\" or \"2h45m\"").spaced();
            Some(Diagnostic::error("Invalid timeout", detail).at(Path::root().attribute(TIMEOUTS).attribute(operation)))
        };

        OPERATIONS.into_iter().filter_map(check).collect()
    }

    /// Copies the configured block to a finished plan.
    pub(super) fn plan_timeouts(&self, plan: &mut PlanEdit) {
        if plan.kind() != PlanKind::Delete
            && let Some(timeouts) = self.timeouts(plan.config()).cloned()
        {
            plan.set(TIMEOUTS, timeouts);
        }
    }

    /// Keeps the retry of a failed create recognizable as an update without changes, even if it has a new timeout.
    pub(super) fn ignore_timeouts_in_retry(&self, request: &mut Update<'_>) {
        if lifecycle::is_partially_created(request.private)
            && let Some(timeouts) = self.timeouts(&request.planned)
            && self.timeouts(&request.prior).is_some()
        {
            request.prior = request.prior.clone().with_attribute(TIMEOUTS, timeouts.clone());
        }
    }

    /// Runs `work`, and cancels it after the timeout that `object` sets for `operation`. A wait for a lock does not
    /// count.
    pub(super) async fn with_timeout<F: Future<Output = Outcome>>(
        &self,
        context: &Context,
        object: &Value,
        operation: &str,
        work: impl FnOnce(Context) -> F,
    ) -> Outcome {
        let call = context.call();
        let text = self.timeout(object, operation).unwrap_or_default();
        let limit = humantime::parse_duration(text).ok();

        // The host enforces its own deadline.
        let is_first = |deadline: &Instant| call.deadline().is_none_or(|host| *deadline < host);
        let Some(deadline) = limit.and_then(|limit| Instant::now().checked_add(limit)).filter(is_first) else {
            return work(context.clone()).await;
        };

        let cancellation = call.cancellation().child_token();
        let call = call.clone().with_cancellation(cancellation.clone()).with_deadline(Some(deadline));
        let deadline = call.pausable_deadline().clone();

        let mut work = pin!(work(context.clone().with_call(call)));
        tokio::select! {
            biased;
            outcome = &mut work => return outcome,
            () = deadline.expired(tokio::time::sleep) => {}
        }

        // The script has `stop_timeout` to return a result.
        cancellation.cancel();
        let Outcome { state, diagnostics } = work.await;

        let note = format!("The operation timed out after {text} (`{TIMEOUTS}.{operation}`).");
        let explain = |mut diagnostic: Diagnostic| {
            if diagnostic.severity == Severity::Error {
                diagnostic.detail = format!("{note}\n\n{}", diagnostic.detail);
            }
            diagnostic
        };
        Outcome { state, diagnostics: diagnostics.into_iter().map(explain).collect() }
    }
}
