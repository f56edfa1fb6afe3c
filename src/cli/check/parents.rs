//! Creates the objects that a resource's examples refer to with `{ "$parent": "RESOURCE.ATTRIBUTE" }`.

use denobridge_core::cty::json;
use denobridge_framework::host::{Host, ResourceState};
use serde_json::Value as Json;

use super::report::Reporter;
use super::target::CheckTarget;
use crate::cli::local::names;
use crate::cli::local::summary::RunSummary;

const PARENT_KEY: &str = "$parent";

/// The references in an example, as a resource's name and an attribute.
fn parent_refs(example: &Json) -> Vec<(&str, &str)> {
    match (example, example[PARENT_KEY].as_str()) {
        (_, Some(text)) => vec![text.rsplit_once('.').unwrap_or((text, "id"))],
        (Json::Object(fields), None) => fields.values().flat_map(parent_refs).collect(),
        (Json::Array(items), None) => items.iter().flat_map(parent_refs).collect(),
        _ => Vec::new(),
    }
}

/// The resources that the examples of `subject` need, each after its own parents.
pub(super) fn required_parents<'s>(
    subject: &CheckTarget,
    all: &'s [CheckTarget],
    host: &Host,
) -> Result<Vec<&'s CheckTarget>, String> {
    let mut parents = Vec::new();
    collect_parents(&subject.examples, all, host, &mut vec![&subject.type_name], &mut parents)?;
    Ok(parents)
}

fn collect_parents<'n, 's: 'n>(
    examples: &[Json],
    all: &'s [CheckTarget],
    host: &Host,
    children: &mut Vec<&'n str>,
    parents: &mut Vec<&'s CheckTarget>,
) -> Result<(), String> {
    for (name, attribute) in examples.iter().flat_map(parent_refs) {
        let invalid = |reason: &str| format!("an example refers to the parent \"{name}.{attribute}\", but {reason}");
        let parent =
            all.iter().find(|it| it.matches_name(name)).ok_or_else(|| invalid("the package has no such resource"))?;
        let resource = parent.resource_host(host).map_err(|error| error.detail)?;
        names::attribute_name(&resource.schema().block, attribute)
            .ok_or_else(|| invalid("it has no such attribute"))?;
        if parents.iter().any(|known| known.type_name == parent.type_name) {
            continue;
        }
        if children.contains(&parent.type_name.as_str()) {
            return Err(invalid("that resource needs this one first"));
        }
        let first = parent.examples.get(..1).ok_or_else(|| invalid("that resource has no example"))?;
        children.push(&parent.type_name);
        collect_parents(first, all, host, children, parents)?;
        children.pop();
        parents.push(parent);
    }
    Ok(())
}

/// The parents that exist, in the order of their creation.
#[derive(Default)]
pub(super) struct ParentResources<'s>(Vec<(&'s CheckTarget, ResourceState)>);

impl<'s> ParentResources<'s> {
    /// Creates a parent from its first example. Returns `None` after reporting a failure.
    pub(super) async fn create(
        &mut self,
        parent: &'s CheckTarget,
        host: &Host,
        summary: &mut RunSummary<'_>,
    ) -> Option<()> {
        let example = self.resolve_refs(parent.examples.first()?, host);
        let configurations = parent.validate_examples(&[example], host, summary.printer).await;
        let config = configurations.inspect_err(|reason| summary.fail(&parent.type_name, reason)).ok()?.pop()?;
        let resource = parent.resource_host(host).ok()?;
        let mut reporter = Reporter::new(parent, &resource, summary);
        let planned = resource.plan(&config, None).await;
        let plan = reporter.record_step("plan of a parent", &planned.report).then_some(planned.value)??;
        let applied = resource.apply(&plan, &config).await;
        self.0.extend(applied.value.clone().map(|state| (parent, state)));
        reporter.record_step("create of a parent", &applied.report).then_some(())?;
        reporter.report_success(&format!("create parent: {}", reporter.describe_object(&applied.value?)));
        Some(())
    }

    /// Replaces the references in an example with the values of the parents.
    pub(super) fn resolve_refs(&self, example: &Json, host: &Host) -> Json {
        match example {
            _ if example[PARENT_KEY].is_string() => parent_refs(example)
                .pop()
                .and_then(|(name, field)| self.attribute_value(name, field, host))
                .unwrap_or_default(),
            Json::Object(fields) => {
                fields.iter().map(|(name, it)| (name.clone(), self.resolve_refs(it, host))).collect()
            }
            Json::Array(items) => items.iter().map(|item| self.resolve_refs(item, host)).collect(),
            other => other.clone(),
        }
    }

    fn attribute_value(&self, name: &str, attribute: &str, host: &Host) -> Option<Json> {
        let (parent, state) = self.0.iter().find(|(parent, _)| parent.matches_name(name))?;
        let resource = parent.resource_host(host).ok()?;
        let value = state.value.attribute(names::attribute_name(&resource.schema().block, attribute)?)?;
        let value = value.clone().without_marks_deep();
        json::to_json(&value, &value.ty()).ok()
    }

    /// Destroys the parents, children first. Returns the objects that may remain.
    pub(super) async fn clean_up(self, host: &Host, summary: &mut RunSummary<'_>) -> Vec<String> {
        let mut remaining = Vec::new();
        for (parent, state) in self.0.into_iter().rev() {
            let Ok(resource) = parent.resource_host(host) else { continue };
            let mut reporter = Reporter::new(parent, &resource, summary);
            if reporter.record_step("destroy of a parent", &resource.destroy(&state).await.report) {
                reporter.report_success(&format!("destroy parent: {}", reporter.describe_object(&state)));
            } else {
                remaining.push(reporter.describe_object(&state));
            }
        }
        remaining
    }
}
