//! The objects that a resource's examples refer to with `{ "$parent": "RESOURCE.ATTRIBUTE" }`.

use std::collections::BTreeSet;

use denobridge_core::planning::Action;
use denobridge_framework::host::{Host, ResourceState};
use denobridge_script_provider::package::attribute_names::attribute_name;
use serde_json::{Value as Json, json};

use crate::diff::diff_values;
use crate::origin::{Source, SourceKind};
use crate::problem::Problem;
use crate::run::{Probe, Session, describe_object, id_of, upgrade};
use crate::target::{configuration, field_path, to_json};
use crate::{Cause, Environment, Event, Hosts, Options, Props, Target, questions};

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

/// Whether a value is a reference, or a list of references.
pub(crate) fn is_reference(value: &Json) -> bool {
    value[PARENT_KEY].is_string() || value[0][PARENT_KEY].is_string()
}

/// Returns the resources that the examples of `target` refer to, in dependency order.
pub(crate) fn required<'t>(
    target: &Target,
    options: Options,
    all: &'t [Target],
    host: &Host,
) -> Result<Vec<&'t Target>, Box<Problem>> {
    let examples: Vec<_> = target.used_examples(options).into_iter().map(|(_, example)| example.clone()).collect();

    let mut parents = Vec::new();
    collect(&examples, all, host, &[&target.type_name], &mut parents)?;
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

/// An object that an example refers to.
struct Parent {
    target: Target,
    hosts: Hosts,
    props: Props,
    state: ResourceState,
    /// The same object in the next version of the package, which then supplies the referenced values.
    upgraded: Option<Box<Parent>>,
}

impl Parent {
    /// Returns the object in the next version, if any, and then in the version that created it.
    fn versions(&self) -> impl Iterator<Item = &Self> {
        self.upgraded.as_deref().into_iter().chain([self])
    }

    fn matches_name(&self, name: &str) -> bool {
        self.versions().any(|version| version.target.matches_name(name))
    }

    fn attribute(&self, name: &str) -> Option<Json> {
        let resource = self.target.resource(&self.hosts.main).ok()?;
        let attribute = attribute_name(&resource.schema().block, name)?;
        self.state.value.attribute(attribute).map(to_json).filter(|value| !value.is_null())
    }

    /// Loads and refreshes the object with its successor in `later`. The parent's own check reports a failure.
    async fn upgrade(&self, later: &[Target], environment: &dyn Environment) -> Option<Self> {
        let stored = self.target.resource(&self.hosts.main).ok()?.store(&self.state).ok()?;
        let target = self.target.successor(later)?.clone();
        let hosts = target.start(environment).await.ok()?;

        let resource = target.resource(&hosts.main).ok()?;
        let loaded = upgrade::load(&target, &resource, &stored).await.value?;
        let state = resource.refresh(&loaded).await.value?;
        Some(Self { target, hosts, props: self.props.clone(), state, upgraded: None })
    }

    /// Returns the paths of the props that an apply of the unchanged configuration would write.
    async fn drifted_paths(&self) -> Option<Vec<String>> {
        let resource = self.target.resource(&self.hosts.main).ok()?;
        let config = configuration(&resource, &self.props).await.ok()?;
        let refreshed = resource.refresh(&self.state).await.value?;

        let plan = resource.plan(&config, Some(&refreshed)).await.value?;
        if plan.action == Action::NoOp {
            return None;
        }

        // Marks keep the keys of sensitive values out of the paths.
        let differences = diff_values(&resource.marked(&plan.after), &resource.marked(&refreshed.value));
        let paths = differences.iter().filter_map(|difference| field_path(&resource, &difference.path));
        Some(paths.filter(|path| self.target.field(path).is_some()).collect())
    }
}

/// The parents that exist, in the order of their creation.
#[derive(Default)]
pub(crate) struct Parents {
    objects: Vec<Parent>,
    leftovers: Vec<String>,
    /// The objects of failed creates that have no `delete`.
    retained: Vec<String>,
}

impl Parents {
    /// Creates a parent from one of its examples.
    pub(crate) async fn create(
        &mut self,
        parent: &Target,
        example: &Json,
        environment: &dyn Environment,
        options: Options,
    ) -> Result<(), Box<Problem>> {
        let hosts = parent.start(environment).await?;
        let example = self.resolve(example);
        let examples = parent.validate(&[example], &hosts.main).await?;

        let siblings = self.objects.iter().filter(|known| known.target.type_name == parent.type_name);
        let mut session = Session::new(environment, options, examples);
        session.own_ids = siblings.map(|sibling| id_of(&sibling.state.value).to_owned()).collect();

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

        // A second example may return the object of the first one, which must not count as another parent.
        if session.own_ids.iter().any(|id| id == id_of(&state.value)) {
            return Ok(());
        }

        environment.report(Event::Passed(&format!("create parent: {}", describe_object(parent, &state))));
        self.objects.push(Parent {
            target: parent.clone(),
            hosts,
            props: session.examples.remove(0),
            state,
            upgraded: None,
        });
        Ok(())
    }

    /// Returns `target` with the references in its fields' own examples resolved.
    pub(crate) fn resolve_fields(&self, target: &Target) -> Target {
        let mut resolved = target.clone();
        for example in resolved.fields.iter_mut().flat_map(|field| &mut field.examples) {
            *example = self.resolve(example);
        }
        resolved
    }

    /// Gives each required, updatable reference a second parent to change to, from that parent's second example.
    pub(crate) async fn add_alternatives(
        &mut self,
        target: &mut Target,
        environment: &dyn Environment,
        options: Options,
    ) {
        for field in target.varied_fields() {
            let examples = target.examples.iter().filter_map(Json::as_object);
            let Some(reference) = examples.flat_map(|example| field.values(example)).next() else { continue };
            if !reference[PARENT_KEY].is_string() || !field.is_required || !target.can_change(&field) {
                continue;
            }

            let alternative = self.alternative_value(reference, environment, options).await;
            if let Some(field) = target.fields.iter_mut().find(|other| other.path == field.path) {
                field.examples.extend(alternative);
            }
        }
    }

    /// Returns copies of the first example of `target`. In each, one parent is replaced by its second object.
    pub(crate) async fn vary(
        &mut self,
        target: &Target,
        host: &Host,
        environment: &dyn Environment,
        options: Options,
    ) -> Vec<Props> {
        let example = &target.examples[0];

        let mut variants = Vec::new();
        for (name, _) in references(example) {
            // The other parents would still belong to the first object.
            let used = self.objects.iter().flat_map(|parent| references(&parent.target.examples[0]));
            let owners: Vec<_> = used.map(|(owner, _)| owner).collect();
            let is_owner = |parent: &Parent| owners.iter().any(|owner| parent.matches_name(owner));
            if self.objects.iter().any(|parent| parent.matches_name(name) && is_owner(parent)) {
                continue;
            }

            let reference = json!({ PARENT_KEY: format!("{name}.id") });
            if self.alternative_value(&reference, environment, options).await.is_some() {
                let variant = self.resolve_with(example, Some(name));
                variants.extend(target.validate(&[variant], host).await.unwrap_or_default());
            }
        }
        variants
    }

    /// Resolves a reference to a second object of its resource, which it creates unless there already is one.
    async fn alternative_value(
        &mut self,
        reference: &Json,
        environment: &dyn Environment,
        options: Options,
    ) -> Option<Json> {
        if let Some(value) = self.referenced_value(reference, 1) {
            return Some(value);
        }

        let (name, _) = references(reference).pop()?;
        let parent = self.objects.iter().map(|parent| &parent.target).find(|parent| parent.matches_name(name))?.clone();
        let example = parent.examples.get(1).filter(|example| **example != parent.examples[0])?;

        let is_complete = questions::unanswered(&parent.script.file, &[("", example)]).is_empty();
        if !is_complete || !parent.lifecycle.deletes || parent.is_singleton() {
            return None;
        }

        // Without a second parent, the field only remains untested.
        if let Err(problem) = self.create(&parent, example, environment, options.for_target(&parent)).await {
            environment.report(Event::Note(&format!("there is no second {}", problem.message)));
        }
        self.referenced_value(reference, 1)
    }

    /// Returns the current attributes of the parents, which the server may pass on to their children.
    pub(crate) async fn sources(&self) -> Vec<Source> {
        let mut sources = Vec::new();
        for Parent { target: parent, hosts, state, .. } in &self.objects {
            let Ok(resource) = parent.resource(&hosts.main) else { continue };
            let refreshed = resource.refresh(state).await.value;

            let attributes = to_json(&refreshed.as_ref().unwrap_or(state).value);
            sources.extend(Source::all(SourceKind::Parent, "", &attributes));
        }
        sources
    }

    pub(crate) fn contains(&self, target: &Target) -> bool {
        self.objects.iter().flat_map(Parent::versions).any(|parent| parent.target.type_name == target.type_name)
    }

    /// Returns the references in `example` to resources that have no object yet, in either version.
    pub(crate) fn missing_references(&self, example: &Json) -> Vec<Json> {
        let mut missing = references(example);
        missing.retain(|(name, _)| !self.objects.iter().any(|parent| parent.matches_name(name)));

        missing.iter().map(|(name, attribute)| json!({ PARENT_KEY: format!("{name}.{attribute}") })).collect()
    }

    /// Resolves later references with the values that the next version of the package gives the parents.
    pub(crate) async fn upgrade(&mut self, later: &[Target], environment: &dyn Environment) {
        for parent in &mut self.objects {
            parent.upgraded = parent.upgrade(later, environment).await.map(Box::new);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.objects.is_empty()
    }

    /// Returns the props that differ from the parents' configurations, as `(resource type, path)` pairs.
    pub(crate) async fn drift(&self) -> BTreeSet<(String, String)> {
        let mut drift = BTreeSet::new();
        for parent in &self.objects {
            let paths = parent.drifted_paths().await.unwrap_or_default();
            drift.extend(paths.into_iter().map(|path| (parent.target.type_name.clone(), path)));
        }
        drift
    }

    /// Replaces the references in an example with the values of the parents.
    pub(crate) fn resolve(&self, example: &Json) -> Json {
        self.resolve_with(example, None)
    }

    /// Like [`Self::resolve`], but uses the second object of the resource named `varied`.
    fn resolve_with(&self, example: &Json, varied: Option<&str>) -> Json {
        let resolve = |value| self.resolve_with(value, varied);

        match example {
            _ if example[PARENT_KEY].is_string() => {
                let is_varied = references(example).iter().any(|&(name, _)| Some(name) == varied);
                self.referenced_value(example, is_varied.into()).unwrap_or_default()
            }
            Json::Object(fields) => fields.iter().map(|(name, field)| (name.clone(), resolve(field))).collect(),
            Json::Array(items) => items.iter().map(resolve).collect(),
            other => other.clone(),
        }
    }

    /// Returns the attribute of the resource's object at `index`, in the order of their creation.
    fn referenced_value(&self, reference: &Json, index: usize) -> Option<Json> {
        let (name, attribute) = references(reference).pop()?;
        let parent = self.objects.iter().filter(|parent| parent.matches_name(name)).nth(index)?;
        parent.versions().find_map(|version| version.attribute(attribute))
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

        while let Some(Parent { target: parent, hosts, state, .. }) = self.objects.pop() {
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
