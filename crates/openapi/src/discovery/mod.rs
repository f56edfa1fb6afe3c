//! Finds the operations that together manage one kind of object.

mod singleton;

use std::collections::{HashMap, HashSet};

use crate::Document;
use crate::operation::{Operation, literal_segments, parent_key, path_key, placeholders};
use crate::schema::Kind;
use crate::settings::{ResourceSettings, Step};

/// The last segments of paths that list a collection by POST.
const SEARCH_SEGMENTS: [&str; 4] = ["filter", "search", "list", "query"];

/// The operations of one resource.
pub(crate) struct Operations<'d> {
    /// The object's path.
    pub path: &'d str,
    pub create: &'d Operation<'d>,
    pub read: Option<&'d Operation<'d>>,
    pub update: Option<&'d Operation<'d>>,
    /// An operation that could also be the update, unless the author has chosen one.
    pub other_update: Option<&'d Operation<'d>>,
    pub delete: Option<&'d Operation<'d>>,
    pub list: Option<&'d Operation<'d>>,
    /// Whether the same body adds the object to its path and removes it again, so that the object has no path itself.
    pub is_named_by_body: bool,
}

impl<'d> Operations<'d> {
    pub(crate) fn all(&self) -> impl Iterator<Item = &'d Operation<'d>> {
        [Some(self.create), self.read, self.update, self.delete, self.list].into_iter().flatten()
    }

    /// Returns `true` if the path of the create operation already identifies the object.
    pub(crate) fn is_created_in_place(&self) -> bool {
        let create_path = format!("{}/", path_key(self.create.path));
        let object_path = format!("{}/", path_key(self.path));
        create_path.starts_with(&object_path)
    }

    /// Whether the last parameter of the path identifies the object, and not the parent of a singleton.
    pub(crate) fn has_own_id(&self) -> bool {
        path_key(self.path).ends_with('}') || !self.is_created_in_place()
    }

    /// Whether the object is only a link between the objects in its path, as `PUT /teams/{id}/members/{user}` adds.
    pub(crate) fn is_membership(&self) -> bool {
        self.is_created_in_place() && !self.create.has_inputs()
    }
}

/// An index of a document's operations.
pub(crate) struct Catalog<'d> {
    document: &'d Document,
    by_path: HashMap<String, Vec<&'d Operation<'d>>>,
    /// POST operations that may create objects at another path, because no DELETE operation exists directly below their
    /// own path. Keyed by the last segment of the POST's path.
    detached_posts: HashMap<&'d str, Vec<&'d Operation<'d>>>,
}

impl<'d> Catalog<'d> {
    pub(crate) fn new(document: &'d Document, operations: &'d [Operation<'d>]) -> Self {
        let collections: HashSet<_> = operations
            .iter()
            .filter(|operation| operation.method == "DELETE" && !operation.is_deprecated())
            .map(|operation| parent_key(operation.path))
            .collect();

        let mut catalog = Self { document, by_path: HashMap::new(), detached_posts: HashMap::new() };
        for operation in operations {
            let key = path_key(operation.path);
            if operation.method == "POST"
                && !key.ends_with('}')
                && !collections.contains(&key)
                && let Some(last) = literal_segments(operation.path).next_back()
            {
                catalog.detached_posts.entry(last).or_default().push(operation);
            }
            catalog.by_path.entry(key).or_default().push(operation);
        }
        catalog
    }

    /// Resolves a resource's operations, inferring those that `settings` omits. Fails if a required one is missing.
    pub(crate) fn operations(&self, settings: &ResourceSettings) -> Result<Operations<'d>, String> {
        let key = path_key(&settings.path);
        let path_operations =
            self.by_path.get(&key).ok_or_else(|| format!("the document has no path {}", settings.path))?;
        let path = path_operations[0].path;

        // A read without a body only shows whether the object exists, so a search of the collection is better.
        let get = self.find("GET", &key);
        let read = self.choose(&settings.read, || get.filter(|read| !read.returns_nothing()))?;

        let delete = self.choose(&settings.delete, || self.find("DELETE", &key))?;
        let is_permanent = settings.delete == Some(Step::IsEnabled(false));
        if delete.is_none() && !is_permanent {
            return Err(format!("found no operation that deletes {path}; for a singleton, set `\"delete\": false`"));
        }

        // An object that cannot be deleted always exists, so an update can stand in for its create.
        let create = self
            .named(settings.create.as_deref())?
            .or_else(|| self.find_updates(&key).next().filter(|_| is_permanent && !key.ends_with('}')))
            .or_else(|| self.find_create(path, read))
            .ok_or_else(|| format!("found no operation that creates {path}"))?;

        let mut updates = self.find_updates(&key);
        let update = self.choose(&settings.update, || updates.next())?;
        let other_update = updates.find(|other| settings.update.is_none() && !std::ptr::eq(*other, create));

        let mut operations =
            Operations { path, create, read, update, other_update, delete, list: None, is_named_by_body: false };

        // Only infer a list operation if the path ends with an ID, because a singleton has no collection.
        let collection = if operations.is_created_in_place() { parent_key(path) } else { path_key(create.path) };
        let find_list =
            || self.find_list(&collection).filter(|list| key.ends_with('}') && list.server == create.server);
        operations.list = self.choose(&settings.list, find_list)?;

        let checks_existence = operations.is_created_in_place() || operations.list.is_none();
        if read.is_none() && settings.read.is_none() && checks_existence {
            operations.read = get;
        }

        if let Some(delete) = delete
            && !operations.has_own_id()
            && self.is_named_by_body(create, delete)?
        {
            // Other requests to the path concern all members, and not this one.
            operations = Operations {
                read: None,
                update: None,
                other_update: None,
                list: None,
                is_named_by_body: true,
                ..operations
            };
        }

        if let Some(other) = operations.all().find(|operation| operation.server != create.server) {
            return Err(format!("{create} and {other} have different servers"));
        }
        Ok(operations)
    }

    /// Returns the operation that the author has chosen for a step, or else the inferred one.
    fn choose(
        &self,
        step: &Option<Step>,
        infer: impl FnOnce() -> Option<&'d Operation<'d>>,
    ) -> Result<Option<&'d Operation<'d>>, String> {
        match step {
            Some(Step::Operation(name)) => self.named(Some(name)),
            Some(Step::IsEnabled(false)) => Ok(None),
            Some(Step::IsEnabled(true)) | None => Ok(infer()),
        }
    }

    fn find(&self, method: &str, key: &str) -> Option<&'d Operation<'d>> {
        self.by_path.get(key)?.iter().copied().find(|operation| operation.method.eq_ignore_ascii_case(method))
    }

    fn named(&self, name: Option<&str>) -> Result<Option<&'d Operation<'d>>, String> {
        let Some(name) = name else { return Ok(None) };

        if let Some((method, path)) = name.split_once(' ')
            && let Some(operation) = self.find(method, &path_key(path.trim()))
        {
            return Ok(Some(operation));
        }

        Err(format!("the document has no operation {name:?}"))
    }

    fn find_create(&self, path: &str, read: Option<&Operation<'d>>) -> Option<&'d Operation<'d>> {
        let key = path_key(path);
        let collection = parent_key(path);

        // Prefer a POST to the collection, unless that path identifies a parent object.
        if key.ends_with('}')
            && let Some(post) = self.find("POST", &collection)
            && !self.is_parent_object(&collection, post)
        {
            return Some(post);
        }

        // Without a read, the response to an update shows the object's schema.
        let update = || self.find_updates(&key).next().filter(|_| key.ends_with('}'));
        if let Some(returning) = read.or_else(|| update().filter(|update| !update.may_create()))
            && let Some(post) = self.find_create_elsewhere(path, returning)
        {
            return Some(post);
        }

        // Otherwise, create the object at its own path. Prefer a POST with a body, then a PUT, then any POST.
        match self.find("POST", &key) {
            Some(post) if post.has_inputs() => Some(post),
            post => self.find("PUT", &key).or(post),
        }
    }

    /// Whether a path that has a POST is that of an object, and not a collection with a parameter in its name.
    fn is_parent_object(&self, key: &str, post: &Operation<'d>) -> bool {
        let is_collection = post.returns_created() && self.find("DELETE", key).is_none();
        key.ends_with('}') && !is_collection
    }

    /// Finds a POST to another collection of the same name that returns the same schema as `returning`.
    ///
    /// For example, `POST /orgs/{org}/teams` creates the objects at `/teams/{id}`.
    fn find_create_elsewhere(&self, path: &str, returning: &Operation<'d>) -> Option<&'d Operation<'d>> {
        let schema = self.document.resolve(returning.response);

        // Every parameter except the last identifies a parent, and the POST must have a value for each parent.
        let parent_count = placeholders(path).len().checked_sub(1)?;

        let collection_name = literal_segments(path).next_back()?;
        self.detached_posts
            .get(collection_name)?
            .iter()
            .copied()
            .filter(|post| !schema.is_null() && self.document.resolve(post.response) == schema)
            .filter(|post| placeholders(post.path).len() >= parent_count)
            .min_by_key(|post| (post.is_deprecated(), post.path.matches('/').count()))
    }

    /// Returns the operations that can update the object at a path, the best first.
    fn find_updates(&self, key: &str) -> impl Iterator<Item = &'d Operation<'d>> {
        ["PATCH", "PUT", "POST"].into_iter().filter_map(|method| self.find(method, key)).filter(|update| {
            if update.method == "POST" && update.only_creates() {
                return false;
            }

            // Require an object body, because an array would be a JSON Patch.
            let body = update.inputs(self.document);
            update.fixed_query(self.document).is_ok() && matches!(body.kind, Kind::Object(_) | Kind::Map(_))
        })
    }

    fn find_list(&self, collection: &str) -> Option<&'d Operation<'d>> {
        let searches =
            SEARCH_SEGMENTS.iter().filter_map(|segment| self.find("POST", &format!("{collection}/{segment}")));
        self.find("GET", collection).into_iter().chain(searches).find(|list| list.fixed_query(self.document).is_ok())
    }
}
