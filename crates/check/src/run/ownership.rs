//! Makes sure that probes change and delete only the objects that they created.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::cty::Value;
use denobridge_framework::host::{Report, ResourceState, Step};
use denobridge_script_provider::package::attribute_names::{attribute_name, declared_attributes, props_to_config};
use serde_json::Value as Json;

use super::{Run, describe_object, id_of};
use crate::problem::{Problem, quote_all};
use crate::target::{to_json, to_value};
use crate::{Cause, Event, Props, Target, parents};

/// The maximum number of objects to list. Larger collections are treated as unlistable.
const MAX_LISTED: u16 = 10_000;

/// An ID that no real object has. A script that returns an object for it ignores IDs, and so manages a singleton.
const UNUSED_ID: &str = "denobridge-check-no-such-object";

/// The objects that `list` returned, as a map from ID to display name.
type Listing = BTreeMap<String, String>;

/// The objects that existed before the first create.
#[derive(Default)]
pub(super) struct Inventory {
    /// The listing for each set of search criteria, if it succeeded.
    listings: BTreeMap<String, Option<Listing>>,
    /// The listed objects that have been read, by ID.
    objects: BTreeMap<String, Option<ResourceState>>,
    /// The IDs that have been read.
    tried_ids: BTreeSet<String>,
    /// The IDs that `read` has reported as missing, in lower case.
    free_ids: BTreeSet<String>,
    /// Whether `list` has included an object that the check created, which shows that its results can be trusted.
    is_list_reliable: bool,
    /// Whether repeating a create has shown that the server fails or creates a second object, rather than reusing
    /// the existing one.
    creates_new_objects: bool,
}

impl Run<'_, '_> {
    pub(super) async fn verify_absence(&mut self) -> Option<()> {
        if self.is_singleton_of_own_parent() {
            return Some(());
        }

        // Look for an existing singleton. A REST resource declares that it is one. Any other script reveals it by
        // returning an object for an ID that does not exist.
        let options = self.session.options;
        let is_declared_singleton = self.target.is_singleton();
        let singleton_id = match self.target.rest() {
            Some(_) if is_declared_singleton => self.possible_ids(&self.first_example()).pop(),
            None if options.is_probing => Some(UNUSED_ID.to_owned()),
            _ => None,
        };
        let existing = match singleton_id {
            Some(id) => self.resource.import(&id).await.value,
            None => None,
        };

        // Checking a singleton changes the server's only such object, so the user must select it explicitly.
        if !options.is_named && (existing.is_some() || (is_declared_singleton && options.is_probing)) {
            self.record(Problem::warning(Cause::Singleton, "skipped, because the server has only one such object"));
            return None;
        }
        if let Some(state) = existing {
            return self.borrow(state);
        }

        for example in self.session.examples.clone() {
            self.ensure_absent(&example).await?;
        }
        Some(())
    }

    /// Remembers the values of an existing singleton, so that each probe can restore them.
    fn borrow(&mut self, state: ResourceState) -> Option<()> {
        if self.target.rest().is_some_and(|rest| rest.update_drops_fields) {
            let message =
                "the singleton exists, and a PUT would erase its undeclared fields; set `update: { merge: true }`";
            return self.halt(Cause::Setup, message.to_owned());
        }

        // Write-only and unreadable props cannot be read from the server, so their values could not be restored.
        let has_hidden_values = self.target.script.description.write_only_props.is_some()
            || self.target.prop_names().iter().any(|prop| self.target.mentions(prop, "x-unreadable"));

        // Build the configuration that restores the singleton from its configurable attributes.
        let block = &self.resource.schema().block;
        let props = declared_attributes(block, &state.value, |attribute| attribute.required || attribute.optional);
        let config = match self.resource.config(&props) {
            Ok(config) if !has_hidden_values => config,
            _ => {
                let message = "the singleton exists, and its values cannot all be read to restore them";
                return self.halt(Cause::Setup, message.to_owned());
            }
        };

        // Print the original values, so that the user can restore them manually if the cleanup fails.
        let marked_config = self.resource.marked(&config);
        for (name, value) in marked_config.as_entries().into_iter().flatten() {
            if !value.is_null() {
                let value = self.session.environment.format_value(value);
                self.session.environment.report(Event::Note(&format!("the singleton has {name} = {value}")));
            }
        }

        self.session.borrowed = Some((state, config));
        Some(())
    }

    /// Returns `true` if the resource is a singleton that belongs to a parent which the check created itself.
    pub(super) fn is_singleton_of_own_parent(&self) -> bool {
        let Some(rest) = self.target.rest().filter(|rest| rest.is_singleton) else { return false };
        let has_own_parent =
            |example: &Json| rest.id_parts.iter().any(|part| !parents::references(&example[part]).is_empty());
        self.target.examples.iter().all(has_own_parent)
    }

    /// Stops the check if `props` identify an object that existed before the check started.
    pub(super) async fn ensure_absent(&mut self, props: &Props) -> Option<()> {
        if self.is_singleton_of_own_parent() {
            return Some(());
        }

        let listed = self.take_inventory(props).await;
        if let Some(id) = self.find_by_id(props).await {
            let mut message = format!("an example names the existing object {id:?}, which was not changed");
            if self.target.rest().is_some_and(|rest| rest.id_parts == rest.parents && !rest.parents.is_empty()) {
                message += "; if each parent comes with this object, set `overwrite`";
            }

            // Without `delete`, an earlier check leaves such an object, so the resource is only skipped.
            self.only_warns |= !self.target.lifecycle.deletes;
            return self.halt(Cause::AlreadyExists, message);
        }

        if self.target.has_key() {
            return Some(());
        }

        // The ID of a REST resource is exact rather than guessed, so a read that finds nothing proves its absence.
        let is_free = |id: &String| self.session.inventory.free_ids.contains(&id.to_lowercase());
        if self.target.rest().is_some() && self.possible_ids(props).iter().any(is_free) {
            return Some(());
        }

        // Otherwise, search the listed objects for one with the same key props.
        let is_probing = self.session.options.is_probing;
        if let Err(report) = listed
            && is_probing
        {
            let message = "list failed, so it cannot show that the examples are new; correct or remove it";
            return self.expect_success(&report, Problem::error(Cause::ListFailed, message));
        }

        let Some((id, keys)) = self.find_lookalike(props).await else { return Some(()) };

        // The server may allow equal names, so a check without probes only skips the resource.
        self.only_warns = !is_probing;
        self.halt(
            Cause::AlreadyExists,
            format!("not checked, because an example has the {} of the existing object {id:?}", quote_all(&keys)),
        )
    }

    /// Records the existing objects of the collection that the props belong to. Each collection is listed once.
    async fn take_inventory(&mut self, props: &Props) -> Result<(), Report> {
        let collection = self.list_criteria(props).to_string();
        if self.session.inventory.listings.contains_key(&collection) {
            return Ok(());
        }

        // When probing, a failure is not cached, because the listing may be retried with a fix.
        let (mut listing, result) = match self.list(props).await.transpose() {
            Ok(listing) => (listing, Ok(())),
            Err(report) if self.session.options.is_probing => return Err(report),
            Err(report) => (None, Err(report)),
        };

        // After a failed listing, the check may have created an object under an ID that was free.
        if let Some(listing) = &mut listing {
            let was_free = |id: &str| self.session.inventory.free_ids.contains(&id.to_lowercase());
            listing.retain(|id, _| !self.session.own_ids.contains(id) && !was_free(id));
        }

        self.session.inventory.listings.insert(collection, listing);
        result
    }

    async fn find_by_id(&mut self, props: &Props) -> Option<String> {
        for id in self.possible_ids(props) {
            // Once the probe has created an object, skip guessed IDs: a script that ignores IDs would return that object
            // for any of them.
            let is_ambiguous = self.current.is_some() && self.target.id_parts().is_none();
            if is_ambiguous || !self.session.inventory.tried_ids.insert(id.clone()) {
                continue;
            }

            let step = self.resource.import(&id).await;
            if step.value.is_some() || self.initial_listing(props).is_some_and(|listing| listing.contains_key(&id)) {
                return Some(id);
            }

            if is_reported_missing(&step) {
                self.session.inventory.free_ids.insert(id.to_lowercase());
            }
        }
        None
    }

    /// Finds a listed object that the server might confuse with `props`. Returns its ID and the matching key props.
    ///
    /// An object matches if it is the only one with the same value for some key prop, or if all key props are equal.
    async fn find_lookalike(&mut self, props: &Props) -> Option<(String, Vec<String>)> {
        let mut keys = self.target.key_props(props);
        if keys.is_empty() && self.session.options.is_probing {
            keys = self.target.required_scalars(props);
        }
        if keys.is_empty() {
            return None;
        }

        // A listing contains no props, so import each listed object once.
        let ids: Vec<_> = self.initial_listing(props)?.keys().cloned().collect();
        for id in &ids {
            if !self.session.inventory.objects.contains_key(id) {
                self.unless_interrupted()?;
                let state = self.resource.import(id).await.value;
                self.session.inventory.objects.insert(id.clone(), state);
            }
        }

        // Compare in lowercase, because the server may ignore case.
        let lowercase = |value: &Json| value.as_str().map_or_else(|| value.to_string(), str::to_lowercase);
        let existing_value = |id: &str, key: &str| {
            let state = self.session.inventory.objects.get(id)?.as_ref()?;
            let attribute = attribute_name(&self.resource.schema().block, key)?;
            Some(lowercase(&to_json(state.value.attribute(attribute)?)))
        };
        let is_equal = |id: &str, key: &str| existing_value(id, key) == Some(lowercase(&props[key]));

        // A value that several objects share cannot identify an object on its own.
        for key in &keys {
            let matching_ids: Vec<_> = ids.iter().filter(|id| is_equal(id, key)).collect();
            if let [id] = matching_ids[..] {
                return Some((id.clone(), vec![key.clone()]));
            }
        }

        let id = ids.iter().find(|id| keys.iter().all(|key| is_equal(id, key)))?;
        Some((id.clone(), keys))
    }

    /// Returns the IDs that an object with these props may have. Without an ID template, the IDs are guesses and are
    /// only used for reads.
    fn possible_ids(&self, props: &Props) -> Vec<String> {
        if self.target.id_parts().is_some() {
            return format_id(self.target, props).into_iter().collect();
        }

        let mut names = self.target.prop_names();
        names.retain(|name| !self.target.is_secret(name) && !self.target.mentions(name, "x-sensitive"));

        // Prefer the props that force replacement, and fall back to the required props.
        let string_value = |name: &String| props.get(name)?.as_str();
        let mut parts: Vec<_> = names
            .iter()
            .filter(|name| self.target.has_keyword(name, "x-replaces", true))
            .filter_map(string_value)
            .collect();
        if parts.is_empty() {
            parts = names.iter().filter(|name| self.target.is_required(name)).filter_map(string_value).collect();
        }

        // The ID may be any one of the values, or all of them joined by a common separator.
        let joined = ["/", ":"].map(|separator| parts.join(separator));
        parts.into_iter().map(str::to_owned).chain(joined).filter(|id| !id.is_empty()).collect()
    }

    /// Verifies that the object returned by a create is new, and therefore safe to delete. Stops the check otherwise.
    pub(super) async fn claim(&mut self, state: &ResourceState, props: &Props, config: &Value) -> Option<()> {
        let id = id_of(&state.value);
        if self.is_singleton_of_own_parent() {
            return Some(());
        }
        self.ensure_not_listed(state)?;

        // Without probes, a hand-written script that has no `list` is trusted to refuse existing objects.
        let is_trusted = !self.session.options.is_probing
            && self.target.rest().is_none()
            && self.target.script.description.list.is_none();
        let inventory = &self.session.inventory;
        if is_trusted || inventory.creates_new_objects || inventory.free_ids.contains(&id.to_lowercase()) {
            return Some(());
        }

        // The object was not in the initial listing. That proves it is new if `list` does include created objects.
        if self.initial_listing(props).is_some() {
            if !inventory.is_list_reliable {
                let listing = self.list(props).await.and_then(Result::ok);
                self.session.inventory.is_list_reliable = listing.is_some_and(|listing| listing.contains_key(id));
            }
            if self.session.inventory.is_list_reliable {
                return Some(());
            }
        }

        // Neither `read` nor `list` proved that the object is new. Repeat the create, to test whether the server
        // ever reuses an existing object.
        if self.is_taken_over(state, config).await == Some(false) {
            self.session.inventory.creates_new_objects = true;
            return Some(());
        }

        self.leave(state, "; if it existed before the check, the create may have changed it");
        self.halt(
            Cause::TakesOver,
            "create takes over existing objects, and no `list` shows that this one is new".to_owned(),
        )
    }

    /// Stops the check if the object returned by a create was already in one of the initial listings.
    pub(super) fn ensure_not_listed(&mut self, state: &ResourceState) -> Option<()> {
        let mut listings = self.session.inventory.listings.values().flatten();
        if !listings.any(|listing| listing.contains_key(id_of(&state.value))) {
            return Some(());
        }

        let object = describe_object(self.target, state);
        self.halt(
            Cause::TakesOver,
            format!("create took over the existing {object}; it may have changed, but was not deleted"),
        )
    }

    /// Records newly listed objects as leftovers, since a failed create may have produced them. Returns `false` if
    /// the collection could not be listed both before and after the create.
    pub(super) async fn find_strays(&mut self, props: &Props) -> bool {
        let Some(Ok(mut listing)) = self.list(props).await else { return false };
        let Some(initial) = self.initial_listing(props) else { return false };

        let is_own = |id: &String| {
            self.session.own_ids.contains(id) || self.others.iter().any(|state| id_of(&state.value) == id)
        };
        listing.retain(|id, _| !initial.contains_key(id) && !is_own(id));

        for id in listing.keys() {
            // A list may include deleted objects.
            if self.session.has_read_object && is_reported_missing(&self.cleanup.import(id).await) {
                continue;
            }

            self.session
                .leftovers
                .push(format!("{} with id {id:?}, which appeared during the check", self.target.type_name));
        }
        true
    }

    /// Lists the collection that the props belong to. Returns `None` if the resource cannot be listed that way.
    pub(super) async fn list(&self, props: &Props) -> Option<Result<Listing, Report>> {
        // Use the cleanup host, so that listing still works after an interruption.
        let list = self.hosts.cleanup.list_resource(&self.target.type_name, "check").ok()?;
        let criteria = props_to_config(&list.schema().block, &self.list_criteria(props));
        let config = list.config(&to_value(&criteria).ok()?).ok()?;

        let step = list.list(&config, false, MAX_LISTED.into()).await;
        if step.report.failed() {
            return Some(Err(step.report));
        }

        // A listing that reaches the limit may be incomplete, so it cannot prove that an object is absent.
        if step.value.len() >= MAX_LISTED.into() {
            return None;
        }

        let listing =
            step.value.into_iter().map(|object| (id_of(&object.identity).to_owned(), object.display_name)).collect();
        Some(Ok(listing))
    }

    /// Returns the subset of `props` that the script's `list` method requires as search criteria.
    fn list_criteria(&self, props: &Props) -> Json {
        let required = self.target.script.description.list.as_ref().and_then(|schema| schema["required"].as_array());
        let names = required.into_iter().flatten().filter_map(Json::as_str);
        names.filter_map(|name| Some((name, props.get(name)?.clone()))).collect()
    }

    fn initial_listing(&self, props: &Props) -> Option<&Listing> {
        self.session.inventory.listings.get(&self.list_criteria(props).to_string())?.as_ref()
    }

    pub(super) fn halt(&mut self, cause: Cause, message: String) -> Option<()> {
        let mut problem = Problem::error(cause, message);

        // An untested upgrade must not pass. Without `delete`, however, every earlier check leaves such an object.
        if cause == Cause::AlreadyExists && self.target.is_in_upgrade {
            self.only_warns = !self.target.lifecycle.deletes;
            let hint =
                "if a check left it, remove that object from the server; otherwise pass other values with --props";
            problem = problem.with_hint(hint);
        }

        problem.is_warning = self.only_warns;
        self.session.halted_by = Some(problem.clone());
        self.record(problem);
        None
    }
}

/// Whether the script reported the object of an import as missing, rather than failing.
fn is_reported_missing(import: &Step<Option<ResourceState>>) -> bool {
    let mut exchanges = import.report.exchanges.iter();
    import.value.is_none() && exchanges.all(|exchange| exchange.failure.is_none() && !exchange.diagnostics.has_errors())
}

/// Fills in an ID template such as `{owner}/{name}` from `props` and their defaults. As in the script SDK, separator
/// characters are percent-encoded in every value except the last.
fn format_id(target: &Target, props: &Props) -> Option<String> {
    let template = target.facts.import_id.as_ref()?;
    let parts = target.id_parts()?;

    // Splitting at the braces alternates between literal text and placeholder names.
    let literals: Vec<_> = template.split(['{', '}']).step_by(2).collect();

    // Escape the characters that appear between placeholders, and the escape character itself. The option `id` only
    // escapes punctuation.
    let mut reserved = literals.get(1..parts.len()).unwrap_or_default().concat() + "%";
    reserved.retain(|letter| !(target.has_key() && letter.is_alphanumeric()));

    let mut id = (*literals.first()?).to_owned();
    for (index, part) in parts.iter().enumerate() {
        let value = props.get(part).or_else(|| target.keyword(part, "default").pop())?;
        let text = match value {
            Json::String(text) => text.clone(),
            _ => value.to_string(),
        };
        let is_last = index + 1 == parts.len();

        for letter in text.chars() {
            if !is_last && reserved.contains(letter) {
                id += &format!("%{:X}", u32::from(letter));
            } else {
                id.push(letter);
            }
        }
        id += literals.get(index + 1)?;
    }
    Some(id)
}

#[cfg(test)]
mod tests {
    use denobridge_script_provider::package::facts::RestFacts;
    use serde_json::json;

    use super::*;

    #[test]
    fn formats_ids_like_the_library() {
        let props = json!({ "zone": "a/b%", "name": "c/d", "port": 7 });
        let format = |template: &str, parts: &[&str]| {
            let id_parts = parts.iter().map(ToString::to_string).collect();

            let mut target = Target::with_props(&json!({}));
            target.facts.import_id = Some(template.to_owned());
            target.facts.rest = Some(RestFacts { id_parts, ..RestFacts::default() });
            format_id(&target, props.as_object().unwrap())
        };

        assert_eq!(format("{zone}/{+name}", &["zone", "name"]).unwrap(), "a%2Fb%25/c/d");
        assert_eq!(format("x-{zone}:{port}", &["zone", "port"]).unwrap(), "x-a/b%25:7");
        assert_eq!(format("/settings", &[]).unwrap(), "/settings");
        assert_eq!(format("{zone}/{id}", &["zone", "id"]), None);
    }

    #[test]
    fn formats_keys_with_defaults() {
        let mut target = Target::with_props(&json!({ "group": {}, "role": { "default": "guest" } }));
        target.facts.import_id = Some("{group}/roles/{role}".to_owned());
        let format = |props: Json| format_id(&target, props.as_object().unwrap());

        assert_eq!(format(json!({ "group": "dev/ops" })).unwrap(), "dev%2Fops/roles/guest");
        assert_eq!(format(json!({ "group": "web", "role": "admin" })).unwrap(), "web/roles/admin");
        assert_eq!(format(json!({})), None);
    }
}
