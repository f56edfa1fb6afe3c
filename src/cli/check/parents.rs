//! Creates the objects that a resource's examples refer to with `{ "$parent": "RESOURCE.ATTRIBUTE" }`.

use denobridge_core::cty::json;
use denobridge_framework::host::{Host, ResourceState};
use serde_json::Value as Json;

use super::report::Reporter;
use super::subject::Subject;
use crate::cli::local::findings::Findings;
use crate::cli::local::names;

const PARENT: &str = "$parent";

/// The references in an example, as a resource's name and an attribute.
fn references(example: &Json) -> Vec<(&str, &str)> {
    match (example, example[PARENT].as_str()) {
        (_, Some(text)) => vec![text.rsplit_once('.').unwrap_or((text, "id"))],
        (Json::Object(fields), None) => fields.values().flat_map(references).collect(),
        (Json::Array(items), None) => items.iter().flat_map(references).collect(),
        _ => Vec::new(),
    }
}

/// The resources that the examples of `subject` need, each after its own parents.
pub(super) fn required_parents<'s>(
    subject: &Subject,
    all: &'s [Subject],
    host: &Host,
) -> Result<Vec<&'s Subject>, String> {
    let mut parents = Vec::new();
    collect(&subject.examples, all, host, &mut vec![&subject.type_name], &mut parents)?;
    Ok(parents)
}

fn collect<'n, 's: 'n>(
    examples: &[Json],
    all: &'s [Subject],
    host: &Host,
    children: &mut Vec<&'n str>,
    parents: &mut Vec<&'s Subject>,
) -> Result<(), String> {
    for (name, attribute) in examples.iter().flat_map(references) {
        let invalid = |reason: &str| format!("an example refers to the parent \"{name}.{attribute}\", but {reason}");
        let parent =
            all.iter().find(|it| it.is_named(name)).ok_or_else(|| invalid("the package has no such resource"))?;
        let resource = parent.resource(host).map_err(|error| error.detail)?;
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
        collect(first, all, host, children, parents)?;
        children.pop();
        parents.push(parent);
    }
    Ok(())
}

/// The parents that exist, in the order of their creation.
#[derive(Default)]
pub(super) struct Parents<'s>(Vec<(&'s Subject, ResourceState)>);

impl<'s> Parents<'s> {
    /// Creates a parent from its first example. Returns `None` after reporting a failure.
    pub(super) async fn create(&mut self, parent: &'s Subject, host: &Host, findings: &mut Findings<'_>) -> Option<()> {
        let example = self.resolve(parent.examples.first()?, host);
        let configurations = parent.configurations(&[example], host, findings.printer).await;
        let config = configurations.inspect_err(|reason| findings.fail(&parent.type_name, reason)).ok()?.pop()?;
        let resource = parent.resource(host).ok()?;
        let mut reporter = Reporter::new(parent, &resource, findings);
        let planned = resource.plan(&config, None).await;
        let plan = reporter.succeeded("plan of a parent", &planned.report).then_some(planned.value)??;
        let applied = resource.apply(&plan, &config).await;
        self.0.extend(applied.value.clone().map(|state| (parent, state)));
        reporter.succeeded("create of a parent", &applied.report).then_some(())?;
        reporter.pass(&format!("create parent: {}", reporter.object(&applied.value?)));
        Some(())
    }

    /// Replaces the references in an example with the values of the parents.
    pub(super) fn resolve(&self, example: &Json, host: &Host) -> Json {
        match example {
            _ if example[PARENT].is_string() => {
                references(example).pop().and_then(|(name, field)| self.value(name, field, host)).unwrap_or_default()
            }
            Json::Object(fields) => fields.iter().map(|(name, it)| (name.clone(), self.resolve(it, host))).collect(),
            Json::Array(items) => items.iter().map(|item| self.resolve(item, host)).collect(),
            other => other.clone(),
        }
    }

    fn value(&self, name: &str, attribute: &str, host: &Host) -> Option<Json> {
        let (parent, state) = self.0.iter().find(|(parent, _)| parent.is_named(name))?;
        let resource = parent.resource(host).ok()?;
        let value = state.value.attribute(names::attribute_name(&resource.schema().block, attribute)?)?;
        let value = value.clone().without_marks_deep();
        json::to_json(&value, &value.ty()).ok()
    }

    /// Destroys the parents, children first. Returns the objects that may remain.
    pub(super) async fn clean_up(self, host: &Host, findings: &mut Findings<'_>) -> Vec<String> {
        let mut remaining = Vec::new();
        for (parent, state) in self.0.into_iter().rev() {
            let Ok(resource) = parent.resource(host) else { continue };
            let mut reporter = Reporter::new(parent, &resource, findings);
            if reporter.succeeded("destroy of a parent", &resource.destroy(&state).await.report) {
                reporter.pass(&format!("destroy parent: {}", reporter.object(&state)));
            } else {
                remaining.push(reporter.object(&state));
            }
        }
        remaining
    }
}
