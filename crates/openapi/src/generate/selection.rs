//! Selects the resources of a package.

use std::collections::{BTreeMap, HashMap, HashSet};

use globset::{Glob, GlobMatcher};

use crate::discovery::Catalog;
use crate::names::{Scope, resource_name};
use crate::operation::{Operation, parent_key, path_key};
use crate::resource::{Reading, Resource, revise_secrets};
use crate::schema::Schema;
use crate::settings::ResourceSettings;
use crate::{Document, Error, SETTINGS_FILE, Settings};

pub(super) struct Selection<'d> {
    document: &'d Document,
    catalog: Catalog<'d>,
    pub resources: Vec<Resource<'d>>,
    /// Why the operations at a path are skipped, by the path's key.
    pub reasons: HashMap<String, String>,
    /// The keys of the paths whose resources no pattern includes.
    pub not_included: HashSet<String>,
    pub warnings: Vec<String>,
}

impl<'d> Selection<'d> {
    /// Selects the `configured` resources, and the new ones that match a pattern. Adds those to `settings`.
    pub(super) fn new(
        document: &'d Document,
        operations: &'d [Operation<'d>],
        configured: &'d BTreeMap<String, ResourceSettings>,
        settings: &mut Settings,
        patterns: &[String],
    ) -> Result<Self, Error> {
        let mut selection = Self {
            document,
            catalog: Catalog::new(document, operations),
            resources: Vec::new(),
            reasons: HashMap::new(),
            not_included: HashSet::new(),
            warnings: Vec::new(),
        };

        selection.add_named(configured);
        let discovered = selection.discover(operations, settings);
        selection.include(discovered, settings, patterns)?;

        for resource in &mut selection.resources {
            resource.hide_nested_secrets();
        }
        revise_secrets(&mut selection.resources);
        selection.resources.iter_mut().for_each(Resource::hide_by_structure);
        Ok(selection)
    }

    fn build(&self, path: &str, create: Option<String>) -> Result<Resource<'d>, String> {
        let settings = ResourceSettings { path: path.to_owned(), create, ..ResourceSettings::default() };
        let operations = self.catalog.operations(&settings)?;
        let resource = Resource::new(self.document, &resource_name(path), operations, None, &[])?;

        ensure_create_identifies_object(self.document, &resource)?;
        Ok(resource)
    }

    /// Infers the singleton or membership that `delete` removes.
    fn detect_singleton(&self, delete: &Operation<'d>) -> Result<Resource<'d>, String> {
        let create = self.catalog.find_singleton_create(delete)?;
        let resource = self.build(delete.path, Some(create.to_string()))?;

        ensure_no_blind_update(&resource)?;
        Ok(resource)
    }

    /// Infers the resource whose objects are at `path`.
    fn detect(&self, path: &str) -> Result<Resource<'d>, String> {
        let result = self.build(path, None);

        // If inference fails, try the object's own path. Accept an operation only if it can respond with `201 Created`.
        for method in ["PUT", "POST"].into_iter().filter(|_| result.is_err()) {
            if let Ok(resource) = self.build(path, Some(format!("{method} {path}")))
                && resource.operations.create.returns_created()
            {
                return Ok(resource);
            }
        }

        let resource = result?;
        let create = resource.operations.create;
        if resource.operations.is_created_in_place() && create.only_updates() {
            return Err(format!("found no operation that creates {path}; {create} only updates it"));
        }

        ensure_no_blind_update(&resource)?;
        Ok(resource)
    }

    fn add_named(&mut self, resources: &'d BTreeMap<String, ResourceSettings>) {
        for (name, settings) in resources {
            let result = self.catalog.operations(settings).and_then(|operations| {
                Resource::new(self.document, name, operations, settings.id.as_deref(), &settings.exclude)
            });

            match result {
                Ok(mut resource) => {
                    self.warnings.append(&mut resource.warnings);
                    self.resources.push(resource);
                }
                Err(reason) => {
                    self.warnings.push(format!("`{name}` in {SETTINGS_FILE} was not generated: {reason}"));
                    self.reasons.insert(path_key(&settings.path), reason);
                }
            }
        }
    }

    /// Discovers resources at the paths that have a DELETE operation and are not already in `settings`.
    fn discover(&mut self, operations: &[Operation<'d>], settings: &Settings) -> Vec<Resource<'d>> {
        let mut seen: HashSet<_> = settings.resources.values().map(|named| path_key(&named.path)).collect();
        let mut names = Scope::default();
        for name in settings.resources.keys() {
            names.claim(name);
        }

        let mut discovered = Vec::new();
        for delete in operations.iter().filter(|operation| operation.method == "DELETE") {
            let key = path_key(delete.path);
            if !seen.insert(key.clone()) {
                continue;
            }
            if !key.ends_with('}') {
                match self.detect_singleton(delete) {
                    Ok(resource) => discovered.push(resource),
                    Err(reason) => _ = self.reasons.entry(key).or_insert(reason),
                }
                continue;
            }

            match self.detect(delete.path) {
                Ok(resource) => discovered.push(resource),
                Err(reason) => {
                    // Report the reason for the operations on the collection as well as those on the object.
                    // A parent object keeps its own reason.
                    let parent = parent_key(delete.path);
                    if !parent.ends_with('}') || !self.reasons.contains_key(&parent) {
                        self.reasons.insert(parent, reason.clone());
                    }
                    self.reasons.insert(key, reason);
                }
            }
        }

        // If two paths map to the same name, prefer one with an ID, then a non-deprecated one, then the shorter one.
        discovered.sort_by_key(|Resource { operations, .. }| {
            let is_deprecated = operations.delete.is_some_and(Operation::is_deprecated);
            (!operations.has_own_id(), is_deprecated, operations.path.matches('/').count())
        });

        // Keep only the first resource for each create operation.
        let mut seen_creates: HashSet<_> =
            self.resources.iter().map(|resource| resource.operations.create.to_string()).collect();
        for duplicate in
            discovered.extract_if(.., |resource| !seen_creates.insert(resource.operations.create.to_string()))
        {
            let reason = format!("another resource manages the objects of {}", duplicate.operations.create);
            self.reasons.insert(path_key(duplicate.operations.path), reason);
        }

        for resource in &mut discovered {
            resource.name = names.claim(&resource.name);
        }
        discovered.sort_by(|left, right| left.name.cmp(&right.name));
        discovered
    }

    /// Adds the discovered resources that match a pattern, and records them in the settings.
    fn include(
        &mut self,
        discovered: Vec<Resource<'d>>,
        settings: &mut Settings,
        patterns: &[String],
    ) -> Result<(), Error> {
        let available: Vec<_> =
            self.resources.iter().chain(&discovered).map(|resource| resource.name.as_str()).collect();
        for pattern in &settings.include {
            let matcher = compile(pattern)?;
            if !available.iter().any(|name| matcher.is_match(name)) {
                self.warnings.push(format!("{pattern:?} in `include` of {SETTINGS_FILE} matches no resource"));
            }
        }

        // Store the new patterns, rejecting any pattern that matches no resource.
        for pattern in patterns {
            if settings.include.contains(pattern) {
                continue;
            }

            let matcher = compile(pattern)?;
            if !available.is_empty() && !available.iter().any(|name| matcher.is_match(name)) {
                return Err(Error::NoMatch { pattern: pattern.clone(), available: available.join(", ") });
            }
            settings.include.push(pattern.clone());
        }

        let matchers = settings.include.iter().map(|pattern| compile(pattern)).collect::<Result<Vec<_>, _>>()?;
        for resource in discovered {
            // Without any patterns, every resource is included.
            if !matchers.is_empty() && !matchers.iter().any(|matcher| matcher.is_match(&resource.name)) {
                let reason = format!("the resource `{}` is not included", resource.name);
                for operation in resource.operations.all() {
                    self.reasons.insert(path_key(operation.path), reason.clone());
                }
                self.not_included.insert(path_key(resource.operations.path));
                continue;
            }

            // Record the name and the create operation, so that the next generation makes the same choices.
            let resource_settings = ResourceSettings {
                path: resource.operations.path.to_owned(),
                create: Some(resource.operations.create.to_string()),
                ..ResourceSettings::default()
            };
            settings.resources.insert(resource.name.clone(), resource_settings);
            self.resources.push(resource);
        }

        self.resources.sort_by(|left, right| left.name.cmp(&right.name));
        Ok(())
    }
}

/// Fails if a script could not learn which object it has created, and so would leave that object behind.
fn ensure_create_identifies_object<'d>(document: &'d Document, resource: &Resource<'d>) -> Result<(), String> {
    let create = resource.operations.create;
    if let Some(field) = resource.batch_field {
        return Err(format!("{create} is a bulk operation, which adds all items of `{field}`"));
    }

    let needs_id = resource.identity.own_part().is_some_and(|part| part.is_chosen_by_server);
    if needs_id && !create.returns_location(document) && Schema::read(document, create.response).is_scalar() {
        return Err(format!(
            "{create} returns a single value, not the new object; \
             if that is the ID, name the resource in {SETTINGS_FILE} and write its `create` as a function"
        ));
    }

    Ok(())
}

/// Fails if the create may be an update, and no read could stop it from overwriting someone's object.
fn ensure_no_blind_update(resource: &Resource<'_>) -> Result<(), String> {
    let operations = &resource.operations;
    if resource.reading != Reading::Never || !operations.is_created_in_place() || operations.is_named_by_body {
        return Ok(());
    }

    // A user can choose an unused ID, but a singleton has none. Without a parent, all users even share the object.
    let create = operations.create;
    let is_shared = resource.identity.parts.is_empty();
    let is_create = create.may_create() && (operations.has_own_id() || !create.may_update());
    if is_shared || (create.has_inputs() && !is_create) {
        let path = operations.path;
        return Err(format!("found no operation that returns or lists {path}, and {create} may only update it"));
    }

    Ok(())
}

fn compile(pattern: &str) -> Result<GlobMatcher, Error> {
    Ok(Glob::new(pattern.trim())?.compile_matcher())
}
