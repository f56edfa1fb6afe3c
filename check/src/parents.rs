//! The objects that a resource's examples refer to with `{ "$parent": "RESOURCE.ATTRIBUTE" }`.

use denobridge_framework::host::{Host, ResourceState};
use denobridge_scripts::package::attribute_names::attribute_name;
use serde_json::Value as Json;

use crate::problem::Problem;
use crate::run::{Probe, Session, describe_object};
use crate::target::to_json;
use crate::{Cause, Environment, Event, Hosts, Options, Target};

const PARENT_KEY: &str = "$parent";

/// Returns the parent references in an example as `(resource, attribute)` pairs.
pub(crate) fn references(example: &Json) -> Vec<(&str, &str)> {
    if let Some(reference) = example[PARENT_KEY].as_str() {
        // A reference without an attribute refers to the parent's ID.
        return vec![reference.rsplit_once('.').unwrap_or((reference, "id"))];
    }

    match example {
        Json::Object(fields) => fields.values().flat_map(references).collect(),
        Json::Array(items) => items.iter().flat_map(references).collect(),
        _ => Vec::new(),
    }
}

/// Returns the resources that the examples of `target` refer to, in dependency order.
pub(crate) fn required<'t>(target: &Target, all: &'t [Target], host: &Host) -> Result<Vec<&'t Target>, Box<Problem>> {
    let mut parents = Vec::new();
    collect(&target.examples, all, host, &[&target.type_name], &mut parents)?;
    Ok(parents)
}

fn collect<'t>(
    examples: &[Json],
    all: &'t [Target],
    host: &Host,
    children: &[&str],
    parents: &mut Vec<&'t Target>,
) -> Result<(), Box<Problem>> {
    for (name, attribute) in examples.iter().flat_map(references) {
        let invalid = |reason: &str| {
            Problem::error(
                Cause::Setup,
                format!("an example refers to the parent \"{name}.{attribute}\", but {reason}"),
            )
        };

        let Some(parent) = all.iter().find(|target| target.matches_name(name)) else {
            return Err(invalid("the package has no such resource").into());
        };
        if attribute_name(&parent.resource(host)?.schema().block, attribute).is_none() {
            return Err(invalid("it has no such attribute").into());
        }

        // All references to a resource share one parent object.
        if parents.iter().any(|known| known.type_name == parent.type_name) {
            continue;
        }

        // `children` is the chain of resources that led here, so finding the parent in it means a cycle.
        if children.contains(&parent.type_name.as_str()) {
            return Err(invalid("that resource needs this one first").into());
        }

        // A parent is created from its first example, after any parents that this example refers to.
        let first_example = parent.examples.get(..1).ok_or_else(|| invalid("that resource has no example"))?;
        let descendants = [children, &[&parent.type_name]].concat();
        collect(first_example, all, host, &descendants, parents)?;
        parents.push(parent);
    }
    Ok(())
}

/// The parents that exist, in the order of their creation.
#[derive(Default)]
pub(crate) struct Parents {
    objects: Vec<(Target, Hosts, ResourceState)>,
    leftovers: Vec<String>,
    /// The objects of failed creates that have no `delete`.
    retained: Vec<String>,
}

impl Parents {
    /// Creates a parent from its first example.
    pub(crate) async fn create(
        &mut self,
        parent: &Target,
        environment: &dyn Environment,
        options: Options,
    ) -> Result<(), Box<Problem>> {
        let hosts = parent.start(environment).await?;
        let example = self.resolve(&parent.examples[0]);
        let examples = parent.validate(&[example], &hosts.main).await?;

        let mut session = Session::new(environment, options, examples);
        let outcome = session.run(parent, &hosts, &Probe::Parent).await;
        self.leftovers.append(&mut session.leftovers);
        self.retained.append(&mut session.retained);

        // The probe keeps its object only on success. Otherwise, report the first problem that is not a script warning.
        let Some(state) = outcome.kept else {
            let mut failure = outcome
                .problems
                .into_iter()
                .find(|problem| problem.cause != Cause::ScriptWarning)
                .unwrap_or_else(|| Problem::error(Cause::Setup, "not created"));
            failure.message = format!("parent {}: {}", parent.type_name, failure.message);
            return Err(failure.into());
        };

        environment.report(Event::Passed(&format!("create parent: {}", describe_object(parent, &state))));
        self.objects.push((parent.clone(), hosts, state));
        Ok(())
    }

    /// Replaces the references in an example with the values of the parents.
    pub(crate) fn resolve(&self, example: &Json) -> Json {
        match example {
            _ if example[PARENT_KEY].is_string() => self.referenced_value(example).unwrap_or_default(),
            Json::Object(fields) => fields.iter().map(|(name, field)| (name.clone(), self.resolve(field))).collect(),
            Json::Array(items) => items.iter().map(|item| self.resolve(item)).collect(),
            other => other.clone(),
        }
    }

    fn referenced_value(&self, reference: &Json) -> Option<Json> {
        let (name, attribute) = references(reference).pop()?;
        let (parent, hosts, state) = self.objects.iter().find(|(parent, ..)| parent.matches_name(name))?;

        let resource = parent.resource(&hosts.main).ok()?;
        let attribute = attribute_name(&resource.schema().block, attribute)?;
        state.value.attribute(attribute).map(to_json)
    }

    /// Destroys the parents, children first. Returns the objects that may remain after an error, and adds those
    /// without a `delete` to `retained`.
    pub(crate) async fn clean_up(
        mut self,
        environment: &dyn Environment,
        problems: &mut Vec<Problem>,
        retained: &mut Vec<String>,
    ) -> Vec<String> {
        retained.append(&mut self.retained);

        while let Some((parent, hosts, state)) = self.objects.pop() {
            let Ok(resource) = parent.resource(&hosts.cleanup) else { continue };
            let object = describe_object(&parent, &state);
            if !parent.lifecycle.deletes {
                retained.push(object);
                continue;
            }

            let report = resource.destroy(&state).await.report;
            if report.failed() {
                let problem =
                    Problem::error(Cause::DeleteFailed, format!("parent {}: destroy failed", parent.type_name));
                problems.push(problem.with_details(report.diagnostics.errors()));
                self.leftovers.push(object);
                continue;
            }

            let read = resource.refresh(&state).await;
            if parent.lifecycle.reads && read.value.is_some() && !read.report.failed() {
                problems.push(Problem::warning(Cause::NotDeleted, format!("`read` still finds the parent {object}")));
            }
            environment.report(Event::Passed(&format!("destroy parent: {object}")));
        }
        self.leftovers
    }
}
