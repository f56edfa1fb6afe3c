//! The resource under test, and queries about its schema.

use std::path::{Path, PathBuf};

use denobridge_core::cty::{self, PathStep, Value, json};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::host::{Host, ResourceHost};
use denobridge_script_provider::package::attribute_names::{props_to_config, script_path};
use denobridge_script_provider::package::facts::{Facts, RestFacts};
use denobridge_script_provider::package::{
    Description, PackageScript, ProviderError, ScriptPackage, component_names, former_names, has_secret_mark,
};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::edited_props::{Edits, edit_props};
use crate::field::Field;
use crate::fixes::edit_field;
use crate::problem::Problem;
use crate::{Cause, Environment, Fixes, Hosts, Options, Props, names, schema};

/// The name of the provider setting that passes candidate fixes to a `RestResource` script.
const TRIAL_SETTING: &str = "denobridgeTrialFixes";

/// A resource that can be checked, or be the parent of another.
#[derive(Clone)]
pub struct Target {
    /// The resource's script.
    pub script: PackageScript,
    /// The Terraform resource type.
    pub type_name: String,
    /// The example props. The first example creates the object, and each later one updates it.
    pub examples: Vec<Json>,
    /// Whether the resource takes part in `check --from`, and so runs exactly as it does for users.
    pub is_in_upgrade: bool,
    /// The props, including write-only ones, and the fields nested in them.
    pub(crate) fields: Vec<Field>,
    pub(crate) facts: Facts,
    pub(crate) lifecycle: Lifecycle,
    /// The package's settings, without its scripts.
    pub(crate) package: ScriptPackage,
    /// The nouns that the package's scripts are named after, such as `label` for `org_label.ts`.
    nouns: Vec<String>,
    /// The fixes that the script did not have when it was loaded.
    pub(crate) fixes: Fixes,
}

impl Target {
    /// Describes a resource of `package`.
    pub fn new(package: &ScriptPackage, script: &PackageScript) -> Result<Self, ProviderError> {
        let names = component_names(&package.with_scripts([script]))?;
        let examples = script.description.props.as_ref().and_then(|props| props["examples"].as_array());

        let props = script.description.props.iter().flat_map(Field::all);
        let write_only = script.description.write_only_props.iter().flat_map(Field::all);
        let fields = props.chain(write_only.map(Field::into_write_only)).collect();

        let stems = package.scripts.iter().filter_map(|script| Path::new(&script.file).file_stem()?.to_str());

        Ok(Self {
            script: script.clone(),
            type_name: names.into_keys().map(|(_, name)| name).next().unwrap_or_default(),
            examples: examples.cloned().unwrap_or_default(),
            is_in_upgrade: false,
            fields,
            facts: Facts::of(&script.description),
            lifecycle: Facts::lifecycle(&script.description).unwrap_or_default(),
            package: package.with_scripts([]),
            nouns: stems.map(names::subject).collect(),
            fixes: Fixes::default(),
        })
    }

    /// Whether `name` is the resource's type, its file, or the file without its extension.
    pub fn matches_name(&self, name: &str) -> bool {
        let stem = Path::new(&self.script.file).file_stem().unwrap_or_default();
        name == self.type_name || name == self.script.file || stem.eq_ignore_ascii_case(name)
    }

    /// Returns the resource of a later version that has this one's name, or else declares it in `renamedFrom`.
    pub fn successor<'t>(&self, later: &'t [Self]) -> Option<&'t Self> {
        let name = former_names::all_names(&self.script).into_iter().next()?;
        let position = |target: &Self| former_names::all_names(&target.script).iter().position(|other| *other == name);

        // The current name comes first. If several scripts have the same former name, none of them gets its objects.
        let candidates: Vec<_> = later.iter().filter(|target| position(target).is_some()).collect();
        match candidates[..] {
            [only] => Some(only),
            _ => candidates.into_iter().find(|target| position(target) == Some(0)),
        }
    }

    /// Takes the examples of a later version, without the props that this one lacks.
    pub fn inherit_examples(&mut self, later: &Self) {
        let examples = later.examples.iter().filter_map(Json::as_object);
        self.examples = examples.map(|example| Json::Object(edit_props(self, example, &[], Edits::All))).collect();
    }

    /// Returns a copy of the resource with `fixes` applied.
    pub(crate) fn with_fixes(&self, fixes: &Fixes) -> Self {
        let mut fixed = Self { fixes: self.fixes.with(fixes), ..self.clone() };
        fixes.apply(&mut fixed.script.description);
        fixed
    }

    /// Returns the fixes that the script imports.
    pub(crate) fn stored_fixes(&self) -> Fixes {
        self.facts.fixes.as_ref().and_then(|fixes| Fixes::deserialize(fixes).ok()).unwrap_or_default()
    }

    /// Removes the `x-computed` keywords that the props have from the fixes file.
    pub(crate) fn forget_computed(&mut self) {
        let mut stored = self.stored_fixes();
        let mut paths = stored.computed_paths();
        paths.retain(|path| self.field(path).is_some());

        // A REST resource derives `x-stable` from `x-computed` for a prop that no update changes.
        let is_fixed = |path: &&String| self.field(path).is_some_and(|field| !self.is_updatable(field.prop()));
        let fixed_paths: Vec<_> = paths.iter().filter(is_fixed).collect();

        let Some(props) = self.script.description.props.as_mut().filter(|_| !paths.is_empty()) else { return };
        for path in &paths {
            edit_field(props, &path.split('.').collect::<Vec<_>>(), &|field| drop(field.shift_remove("x-computed")));
        }
        for path in fixed_paths {
            edit_field(props, &path.split('.').collect::<Vec<_>>(), &|field| drop(field.shift_remove("x-stable")));
        }

        stored.remove_computed(&paths);
        self.facts.fixes = Some(json!(stored));
    }

    /// Returns each example that a check with `options` uses, with the path of its field. The path is empty for an
    /// example of the whole props.
    pub(crate) fn used_examples(&self, options: Options) -> Vec<(&str, &Json)> {
        let mut examples: Vec<_> = self.examples.iter().map(|example| ("", example)).collect();
        if options.for_target(self).is_probing {
            for field in self.fields.iter().filter(|field| !self.identifies_object(field.prop())) {
                examples.extend(field.examples.iter().map(|example| (field.path.as_str(), example)));
            }
        }
        examples
    }

    pub(crate) fn fixes_file(&self) -> PathBuf {
        Path::new(&self.script.location).with_extension("fixes.json")
    }

    /// Starts a provider that has only this resource.
    pub(crate) async fn start(&self, environment: &dyn Environment) -> Result<Hosts, Box<Problem>> {
        let mut package = self.package.with_scripts([&self.script]);
        let mut setting = None;

        // A REST resource reads its fixes at run time, so pass them in an extra provider setting. Other scripts do not
        // read schema keywords, so the schema that `with_fixes` changed is enough for them. The setting also reveals
        // the differences that the resource would otherwise only warn about, and excuses the masked values of an import.
        // In an upgrade, it is null, and only lets the steps run despite a missing option.
        if self.rest().is_some() {
            let combined_fixes = (!self.is_in_upgrade).then(|| self.stored_fixes().with(&self.fixes));
            setting = Some((TRIAL_SETTING, json!(combined_fixes).to_string()));

            // Declare the setting, so that the provider accepts it.
            let mut schema = package.config.filter(Json::is_object).unwrap_or_else(|| json!({}));
            schema["properties"][TRIAL_SETTING] = json!({ "type": "string" });
            package.config = Some(schema);
        }

        environment.start(&package, setting).await.map_err(|reason| Problem::error(Cause::Setup, reason).into())
    }

    pub(crate) fn resource<'h>(&self, host: &'h Host) -> Result<ResourceHost<'h>, Box<Problem>> {
        host.resource(&self.type_name, "check").map_err(|error| Problem::error(Cause::Setup, error.detail).into())
    }

    /// Validates examples whose references to parents have been resolved.
    pub(crate) async fn validate(&self, examples: &[Json], host: &Host) -> Result<Vec<Props>, Box<Problem>> {
        let resource = self.resource(host)?;
        let mut valid = Vec::new();

        for (number, example) in (1..).zip(examples) {
            let invalid = Problem::error(Cause::Setup, format!("example {number} of {} is invalid", self.script.file));
            if !example.is_object() {
                return Err(
                    Problem { details: vec!["An example must be an object of props.".to_owned()], ..invalid }.into()
                );
            }

            let props = self.normalize(&resource, example);
            configuration(&resource, &props).await.map_err(|errors| invalid.with_details(errors.errors()))?;
            valid.push(props);
        }
        Ok(valid)
    }

    /// Converts an example to props. Examples may use attribute names, group write-only props, and omit a prop with
    /// `null`.
    pub(crate) fn normalize(&self, resource: &ResourceHost<'_>, example: &Json) -> Props {
        let block = &resource.schema().block;
        let Json::Object(attributes) = props_to_config(block, example) else { return Props::new() };

        let mut props = Props::new();
        for (name, value) in attributes {
            if value.is_null() {
                continue;
            }

            // Convert the attribute's name back to the name that the script uses.
            let attribute = block.attributes.iter().find(|attribute| *attribute.name == name);
            let script_name = attribute.and_then(|attribute| attribute.annotations.as_ref()?.script_name.as_deref());
            let name = script_name.map_or(name, str::to_owned);

            // Prefer the example's own value, in which nested fields have not been renamed.
            let value = example.get(&name).cloned().unwrap_or_else(|| self.with_script_names(&name, &value));
            props.insert(name, value);
        }
        props
    }

    /// Converts the value of the attribute at the dotted `path` to the script's field names.
    pub(crate) fn with_script_names(&self, path: &str, value: &Json) -> Json {
        let Some(root) = &self.script.description.props else { return value.clone() };
        schema::with_script_names(root, &self.schemas_at_path(path), value)
    }

    /// Whether the probes can observe the resource's objects, and leave none of the many that they create.
    pub(crate) fn supports_probes(&self) -> bool {
        self.lifecycle.reads && !self.leaves_objects()
    }

    /// Whether each create adds an object that cannot be deleted. A singleton only ever has one.
    pub(crate) fn leaves_objects(&self) -> bool {
        !self.lifecycle.deletes && !self.is_singleton()
    }

    pub(crate) fn is_singleton(&self) -> bool {
        self.rest().is_some_and(|rest| rest.is_singleton)
    }

    pub(crate) fn rest(&self) -> Option<&RestFacts> {
        self.facts.rest.as_ref()
    }

    /// Returns the placeholders of the ID's template, which a REST resource and one with the option `id` have.
    pub(crate) fn id_parts(&self) -> Option<Vec<String>> {
        let template = self.facts.import_id.as_ref()?;
        let placeholders = || template.split(['{', '}']).skip(1).step_by(2).map(str::to_owned).collect();

        Some(self.rest().map_or_else(placeholders, |rest| rest.id_parts.clone()))
    }

    /// Whether the resource has the option `id`, so that its props name the object, and a create refuses an existing one.
    pub(crate) fn has_key(&self) -> bool {
        self.rest().is_none() && self.facts.import_id.is_some()
    }

    /// Returns the names of the top-level props that are stored in state, which excludes write-only props.
    pub(crate) fn prop_names(&self) -> Vec<String> {
        let props = self.fields.iter().filter(|field| !field.is_nested() && !field.is_write_only);
        props.map(|field| field.path.clone()).collect()
    }

    pub(crate) fn field(&self, path: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.path == path)
    }

    /// Returns the fields for which the probes try other values.
    pub(crate) fn varied_fields(&self) -> Vec<Field> {
        self.fields.iter().filter(|field| !self.identifies_object(field.prop())).cloned().collect()
    }

    /// Whether another value of the prop would refer to another object or collection.
    pub(crate) fn identifies_object(&self, prop: &str) -> bool {
        match self.rest() {
            Some(rest) => rest.id_parts.iter().chain(&rest.parents).any(|name| name == prop),
            None => self.replaces(prop) && self.is_required(prop),
        }
    }

    /// Whether the field's value may refer to a user or to an object, judging by its examples and its name.
    pub(crate) fn may_name_object(&self, field: &Field) -> bool {
        let is_named_after_resource = self.nouns.contains(&names::subject(field.name()));
        field.is_reference || is_named_after_resource || names::is_reference(field.name())
    }

    /// Returns the values of a schema keyword for the prop at the dotted `path`. Arrays are flattened, so `enum`
    /// yields each of its members.
    pub(crate) fn keyword(&self, path: &str, keyword: &str) -> Vec<&Json> {
        schema::keyword_values(&self.schemas_at_path(path), keyword)
    }

    /// Whether the prop at the dotted `path` has a keyword, with any value other than null.
    pub(crate) fn declares(&self, path: &str, keyword: &str) -> bool {
        self.schemas_at_path(path).iter().any(|schema| !schema[keyword].is_null())
    }

    pub(crate) fn has_keyword(&self, path: &str, keyword: &str, value: impl Into<Json>) -> bool {
        self.keyword(path, keyword).contains(&&value.into())
    }

    pub(crate) fn is_required(&self, prop: &str) -> bool {
        self.has_keyword("", "required", prop)
    }

    pub(crate) fn is_deprecated(&self, prop: &str) -> bool {
        let mut marks = ["deprecated", "x-deprecated"].into_iter().flat_map(|keyword| self.keyword(prop, keyword));
        marks.any(|mark| *mark != false)
    }

    pub(crate) fn required_outputs(&self) -> Vec<String> {
        let Description { state, sensitive_state, .. } = &self.script.description;
        let schemas: Vec<_> = [state, sensitive_state].into_iter().flatten().collect();

        let names = schema::keyword_values(&schemas, "required");
        names.into_iter().filter_map(Json::as_str).map(str::to_owned).collect()
    }

    /// The props that might identify an object in its collection: `name`, and the required strings that are not enums.
    pub(crate) fn key_props(&self, props: &Props) -> Vec<String> {
        // The props that `list` requires select the collection, so they cannot distinguish the objects in it.
        let criteria = self.script.description.list.as_ref().and_then(|schema| schema["required"].as_array());

        let mut names = self.prop_names();
        names.retain(|name| {
            props.get(name).is_some_and(Json::is_string)
                && (name == "name" || self.is_required(name))
                && !criteria.is_some_and(|criteria| criteria.iter().any(|criterion| criterion == name))
                && ["enum", "const", "x-unreadable"].iter().all(|keyword| self.keyword(name, keyword).is_empty())
        });
        names
    }

    /// The required numbers and enums, by which a server may identify an object that has no name.
    pub(crate) fn required_scalars(&self, props: &Props) -> Vec<String> {
        let is_scalar = |value: &Json| value.is_number() || value.is_string();
        let is_parent = |name: &String| self.rest().is_some_and(|rest| rest.parents.contains(name));

        let mut names = self.prop_names();
        names.retain(|name| self.is_required(name) && props.get(name).is_some_and(is_scalar) && !is_parent(name));
        names
    }

    /// Returns `true` if two IDs are equal. Letter case is ignored if any prop in the ID is case-insensitive.
    pub(crate) fn is_same_id(&self, left: &str, right: &str) -> bool {
        if left == right {
            return true;
        }

        let Some(parts) = self.id_parts() else { return false };
        left.eq_ignore_ascii_case(right)
            && parts.iter().any(|part| self.has_keyword(part, "x-equality", "case-insensitive"))
    }

    pub(crate) fn replaces(&self, prop: &str) -> bool {
        self.replaces_on_any_change() || self.has_keyword(prop, "x-replaces", true)
    }

    pub(crate) fn replaces_on_any_change(&self) -> bool {
        !self.lifecycle.updates || self.rest().is_some_and(|rest| rest.replaces_on_change)
    }

    pub(crate) fn is_create_only(&self, prop: &str) -> bool {
        self.rest().is_some_and(|rest| rest.create_only.iter().any(|name| name == prop))
            || self.fixes.create_only().any(|name| name == prop)
    }

    /// Whether the resource claims that an update can change the prop.
    pub(crate) fn is_updatable(&self, prop: &str) -> bool {
        !self.replaces(prop) && !self.is_create_only(prop)
    }

    /// Whether the field has another possible value, and the resource claims that an update can change it.
    pub(crate) fn can_change(&self, field: &Field) -> bool {
        let member_count = self.keyword(&field.path, "enum").len() + self.keyword(&field.path, "const").len();
        let is_constant = field.is_required && member_count == 1 && self.keyword(&field.path, "type").len() <= 1;

        !field.is_write_only && !is_constant && self.is_updatable(field.prop()) && !self.inherits(field, "x-replaces")
    }

    /// Whether the field keeps the server's value if a configuration omits it.
    pub(crate) fn is_chosen_by_server(&self, field: &Field) -> bool {
        let is_output =
            self.script.description.state.as_ref().is_some_and(|state| state["properties"][&field.path].is_object());
        let is_marked = ["x-computed", "x-stable"].iter().any(|keyword| self.has_keyword(&field.path, keyword, true));
        (is_output || is_marked) && !self.declares(&field.path, "x-reset")
    }

    /// Whether the field at `path` belongs to only some variants of a union that the schema declares as one object.
    pub(crate) fn is_variant_field(&self, path: &str) -> bool {
        self.has_keyword(path, "x-variant-field", true)
    }

    /// Whether the server fills in the field at `path` if a configuration has never set it.
    pub(crate) fn is_computed(&self, path: &str) -> bool {
        self.has_keyword(path, "x-computed", true) || self.declares(path, "x-reset")
    }

    /// Whether the field is an object that declares fields, and requires none of them.
    pub(crate) fn accepts_empty_object(&self, field: &Field) -> bool {
        self.declares(&field.path, "properties") && self.keyword(&field.path, "required").is_empty()
    }

    /// Whether the props schema declares a field at `path`, which may be in a branch of a union.
    pub(crate) fn has_schema(&self, path: &str) -> bool {
        !self.schemas_at_path(path).is_empty()
    }

    /// Whether no read can confirm a field's value, although it is neither a secret nor write-only.
    pub(crate) fn is_never_read(&self, field: &Field) -> bool {
        self.inherits(field, "x-unreadable") && !self.is_secret(&field.path) && !field.is_write_only
    }

    /// Whether the prop at the dotted `path`, or one that holds it, has any mark of a secret.
    pub(crate) fn is_secret(&self, path: &str) -> bool {
        let names = Vec::from_iter(path.split_terminator('.'));
        let is_marked = |length| self.schemas_at(&names[..length]).into_iter().any(has_secret_mark);
        let is_in_group = names.iter().rev().skip(1).any(|name| ["sensitive", "writeOnly"].contains(name));

        is_in_group || (0..=names.len()).any(is_marked)
    }

    /// Whether a flag is set on the field, or on one that holds it.
    pub(crate) fn inherits(&self, field: &Field, flag: &str) -> bool {
        self.fields.iter().any(|outer| field.is_within(&outer.path) && self.has_keyword(&outer.path, flag, true))
    }

    /// Whether the output at the dotted `path`, or one that holds it, has `"x-sensitive": false`.
    pub(crate) fn is_public_output(&self, path: &str) -> bool {
        let Some(root) = &self.script.description.state else { return false };
        let names: Vec<_> = path.split('.').collect();

        let mut schemas = (1..=names.len()).flat_map(|length| schema::at_path(root, &names[..length]));
        schemas.any(|schema| schema["x-sensitive"] == false)
    }

    /// Whether a keyword appears anywhere in the schema of a top-level prop or output.
    pub(crate) fn mentions(&self, name: &str, keyword: &str) -> bool {
        let Description { state, sensitive_state, .. } = &self.script.description;
        let outputs = [state, sensitive_state].into_iter().flatten().map(|schema| &schema["properties"][name]);
        self.schemas_at(&[name]).into_iter().chain(outputs).any(|schema| schema::contains_key(schema, keyword))
    }

    fn schemas_at_path(&self, path: &str) -> Vec<&Json> {
        self.schemas_at(&path.split_terminator('.').collect::<Vec<_>>())
    }

    fn schemas_at(&self, path: &[&str]) -> Vec<&Json> {
        self.script.description.props.as_ref().map(|root| schema::at_path(root, path)).unwrap_or_default()
    }
}

#[cfg(test)]
impl Target {
    /// Describes a resource that has these props.
    pub(crate) fn with_props(properties: &Json) -> Self {
        let description = json!({ "kind": "resource", "props": { "properties": properties } });
        let script = PackageScript {
            file: "thing.ts".to_owned(),
            location: "/thing.ts".to_owned(),
            description: Description::deserialize(description).unwrap(),
            asks: Vec::new(),
        };
        let package = ScriptPackage {
            name: "demo".to_owned(),
            version: "1.0.0".to_owned(),
            description: None,
            config: None,
            config_file: None,
            scripts: Vec::new(),
        };

        Self::new(&package, &script).unwrap()
    }
}

/// Converts props to a valid configuration.
pub(crate) async fn configuration(resource: &ResourceHost<'_>, props: &Props) -> Result<Value, Diagnostics> {
    let attributes = props_to_config(&resource.schema().block, &Json::Object(props.clone()));
    let config = resource.config(&to_value(&attributes)?)?;

    let report = resource.validate(&config).await.report;
    if report.failed() { Err(report.diagnostics) } else { Ok(config) }
}

/// Converts an attribute path to a dotted path of the script's field names, omitting list indexes and map keys.
/// Returns `None` for the root path.
pub(crate) fn field_path(resource: &ResourceHost<'_>, path: &cty::Path) -> Option<String> {
    let path = script_path(&resource.schema().block, path);
    if path.is_root() {
        return None;
    }

    let names: Vec<_> = path
        .steps()
        .iter()
        .filter_map(|step| match step {
            PathStep::Attribute(name) => Some(&**name),
            _ => None,
        })
        .collect();
    Some(names.join("."))
}

pub(crate) fn to_value(json: &Json) -> Result<Value, Diagnostic> {
    json::from_json(json, &json::implied_type(json))
        .map_err(|error| Diagnostic::error("Invalid value", error.to_string()))
}

/// Converts a value to JSON without redacting its secrets. Returns null if the value is unknown.
pub(crate) fn to_json(value: &Value) -> Json {
    let value = value.clone().without_marks_deep();
    json::to_json(&value, &value.ty()).unwrap_or_default()
}
