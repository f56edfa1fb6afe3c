//! Recognizes the objects whose paths do not end with an ID.
//!
//! Such a path can also be a collection whose DELETE removes every item, so each rule here errs towards skipping it.

use super::Catalog;
use crate::names::{last_word, singular, words};
use crate::operation::{Operation, literal_segments, path_key};
use crate::schema::{Kind, Schema};

/// The last words of the query parameters that select which objects a DELETE removes.
const SELECTING_WORDS: [&str; 6] = ["id", "ids", "key", "name", "uid", "uuid"];

impl<'d> Catalog<'d> {
    /// Returns the operation that creates the object which `delete` removes. Fails if that is not a single object.
    pub(crate) fn find_singleton_create(&self, delete: &Operation<'d>) -> Result<&'d Operation<'d>, String> {
        let path = delete.path;
        let key = path_key(path);

        let create = self.find("POST", &key).or(self.find("PUT", &key));
        let create = create.ok_or_else(|| format!("found no operation that creates {path}"))?;

        let name = words(literal_segments(path).next_back().unwrap_or_default());
        if name.iter().any(|word| word == "bulk") || name.last().is_some_and(|word| word == "batch") {
            return Err(format!("{delete} is a bulk operation"));
        }
        if self.is_named_by_body(create, delete)? {
            return Ok(create);
        }

        let read = self.find("GET", &key);
        if self.is_collection(create, read) {
            return Err(format!("{path} is a collection, so {delete} may delete several objects"));
        }
        if self.selects_objects(delete, create) {
            return Err(format!("{delete} selects its objects by a body or a query, not by its path"));
        }

        let is_object = match read {
            // A GET with an undocumented response may succeed whether or not a flag is set.
            Some(read) => create.has_inputs() || read.returns_nothing() || !read.response.is_null(),
            // Only a parent's flag or a PUT can be told from a pair of commands, such as a login and a logout.
            None => path.contains('{') && (create.method == "PUT" || !create.has_inputs()),
        };
        if !is_object {
            return Err(format!("found no operation that returns {path}"));
        }

        Ok(create)
    }

    /// Whether the operations add and remove the member that their body names. Fails if the create may remove others.
    pub(super) fn is_named_by_body(&self, create: &Operation<'d>, delete: &Operation<'d>) -> Result<bool, String> {
        if !self.take_same_body(create, delete) {
            return Ok(false);
        }
        if create.method != "POST" {
            return Err(format!("{delete} removes the members in its body, but {create} may replace all of them"));
        }

        Ok(true)
    }

    /// Whether both operations have a body with the same fields.
    fn take_same_body(&self, create: &Operation<'d>, delete: &Operation<'d>) -> bool {
        let added = create.inputs(self.document);
        let removed = delete.inputs(self.document);

        !added.fields().is_empty()
            && added.fields().len() == removed.fields().len()
            && added.fields().iter().all(|field| removed.field(field.name).is_some())
    }

    fn is_collection(&self, create: &Operation<'d>, read: Option<&Operation<'d>>) -> bool {
        let has_items = self.by_path.contains_key(&format!("{}/{{}}", path_key(create.path)));
        let response = read.map(|read| Schema::read(self.document, read.response)).unwrap_or_default();
        if has_items || matches!(response.kind, Kind::Array(_)) {
            return true;
        }

        // A plural name needs evidence of a single object, such as `settings` that a PUT replaces as a whole.
        let name = last_word(literal_segments(create.path).next_back().unwrap_or_default());
        let is_replaced = create.method == "PUT" && create.has_inputs();
        let is_flag = read.is_some_and(Operation::returns_nothing);
        singular(&name) != name && !is_replaced && !is_flag
    }

    fn selects_objects(&self, delete: &Operation<'d>, create: &Operation<'d>) -> bool {
        let selects_by_query = delete.query_inputs(self.document).any(|parameter| {
            let is_identifying = SELECTING_WORDS.contains(&singular(&last_word(parameter.name)).as_str());

            // Without a body, a parameter that both operations take names the object.
            let is_shared = create.body.is_null() && create.parameter("query", parameter.name).is_some();
            parameter.is_required || is_identifying || is_shared
        });

        selects_by_query || delete.has_inputs()
    }
}
