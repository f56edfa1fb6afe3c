//! The keywords that apply to one value of a component.

use std::collections::BTreeSet;

use denobridge_core::cty::{Path, Value};
use serde_json::Value as Json;

use super::candidates::keeps_field;
use super::cursor::SchemaCursor;
use super::equality::EqualityRule;
use super::keywords::{COMPUTED, DEFAULT_FUNCTION, EQUALITY, REPLACES, RESET, STABLE, UNREADABLE};
use super::spelling;
use super::tree::{self, ChildKey};
use crate::client::values;
use crate::package::schema::{Property, Shape, to_script};

/// The schemas of a component's props and outputs.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::package) struct LifecycleRules {
    props: Option<Json>,
    outputs: Vec<Json>,
    shape: Shape,
}

impl LifecycleRules {
    /// Creates the rules for a component. `properties` must have been read from the same schemas.
    pub(crate) fn new(props: Option<&Json>, outputs: &[Option<&Json>], properties: Vec<Property>) -> Self {
        let outputs = outputs.iter().filter_map(|schema| schema.cloned()).collect();
        Self { props: props.cloned(), outputs, shape: Shape::Object(properties.into()) }
    }

    pub(crate) fn shape(&self) -> &Shape {
        &self.shape
    }

    /// Gives the fields inside dynamic props their declared names.
    pub(crate) fn with_declared_names(&self, fields: Value) -> Value {
        match self.dynamic_props() {
            Some(schema) => spelling::with_declared_names(schema, &fields),
            None => fields,
        }
    }

    /// Spells the fields inside dynamic props as the attributes of `prior` or `config` do.
    pub(crate) fn with_spelling_of(&self, fields: &Value, prior: &Value, config: &Value) -> Value {
        let Some(schema) = self.dynamic_props() else { return fields.clone() };

        // The prior value comes first, so that a change of spelling alone is no change.
        let prior = to_script(&self.shape, prior);
        let config = to_script(&self.shape, config);
        spelling::with_spelling_of(schema, &self.shape, fields, &[&prior, &config])
    }

    /// Returns the props schema, unless the component has no dynamic value.
    fn dynamic_props(&self) -> Option<&Json> {
        self.props.as_ref().filter(|_| self.shape.contains_dynamic())
    }

    /// Like [`Self::root`], but with another version of the props schema.
    pub(crate) fn root_with_props<'s>(&'s self, props: &'s Json) -> SchemaNode<'s> {
        let input = SchemaCursor::from_documents([props]);
        SchemaNode { declared: input.clone(), input, ..self.root() }
    }

    pub(crate) fn root(&self) -> SchemaNode<'_> {
        let input = SchemaCursor::from_documents(&self.props);
        let output = SchemaCursor::from_documents(&self.outputs);
        SchemaNode { declared: input.clone(), input, output, shape: Some(&self.shape), ..SchemaNode::default() }
    }
}

/// A position in a component's props and outputs.
#[derive(Clone, Default)]
pub(in crate::package) struct SchemaNode<'s> {
    /// The props schema before the branches of a union were chosen.
    declared: SchemaCursor<'s>,
    input: SchemaCursor<'s>,
    output: SchemaCursor<'s>,
    /// The path from the component's root to this value, using the script's field names.
    pub path: Path,
    /// The Terraform type. `None` inside a dynamic attribute, where a plan must repeat the configuration exactly.
    pub shape: Option<&'s Shape>,
    /// The Terraform attribute at this position, if there is one.
    pub attribute: Option<&'s Property>,
    /// Whether the props schema declares this field by name.
    pub is_prop: bool,
    /// Whether the state schema declares this field by name.
    pub is_output: bool,
    /// Whether the props schema requires this field.
    pub(super) is_required: bool,
    /// Whether the value or one of its parents is marked `x-replaces`.
    pub(super) replaces: bool,
    /// Whether the attribute or one of its parents is marked `x-create-only`.
    is_create_only: bool,
    /// Whether the value or one of its parents is marked `x-stable`.
    pub(super) is_stable: bool,
    /// Whether the attribute or one of its parents is sensitive.
    is_sensitive: bool,
    /// The built-in equality rules, including those inherited from parents.
    pub(super) equality: BTreeSet<EqualityRule>,
}

impl<'s> SchemaNode<'s> {
    /// Returns the node for the child at `key`. The child's values in `parents` select the branches of a union.
    pub(crate) fn child(&self, key: &ChildKey, parents: &[&Value]) -> Self {
        let values: Vec<_> = parents.iter().map(|parent| key.get_or_null(parent)).collect();
        self.child_with_values(key, &values)
    }

    /// Returns `true` if neither the props schema, in any branch of a union, nor an output has a place for the field.
    pub(super) fn rejects_field(&self, key: &ChildKey) -> bool {
        let ChildKey::Field(name) = key else { return false };
        if self.input.has_property(name) || self.output.has_property(name) || !self.input.has_keyword("properties") {
            return false;
        }

        let allows_object = |schema: &SchemaCursor<'_>| {
            !schema.has_keyword("type") || schema.keyword_items("type").any(|name| name == "object")
        };
        let branches = self.declared.alternatives();
        let mut objects = branches.iter().filter(|branch| allows_object(branch));
        objects.all(|object| !keeps_field(object, name))
    }

    /// Returns the node for the child at `key`, using `values` to select the branches of a union.
    pub(super) fn child_with_values(&self, key: &ChildKey, values: &[&Value]) -> Self {
        let declared = self.input.child(key);
        let mut child = Self {
            input: declared.clone().select_branches(values),
            declared,
            output: self.output.child(key).select_branches(values),
            path: self.path.clone().then(key.to_path_step()),
            ..Self::default()
        };

        // A field can be a prop, an output or both. It only has a Terraform attribute if its parent is a typed object.
        if let ChildKey::Field(name) = key {
            child.is_prop = self.input.has_property(name);
            child.is_output = self.output.has_property(name);
            child.is_required = self.input.keyword_items("required").any(|required| required == &**name);
            if let Some(Shape::Object(properties)) = self.shape {
                child.attribute = properties.iter().find(|property| property.script == *name);
            }
        }

        child.shape = match self.shape {
            Some(Shape::List(element) | Shape::Map(element)) => Some(element),
            _ => child.attribute.map(|property| &property.shape),
        };

        // A child inherits these marks and the equality rules for strings from its parent.
        child.replaces = self.replaces || child.input.keyword_values(REPLACES).any(|value| value == true);
        child.is_create_only = self.is_create_only || child.attribute.is_some_and(|field| field.metadata.create_only);
        child.is_sensitive = self.is_sensitive || child.attribute.is_some_and(|field| field.metadata.sensitive);
        child.is_stable = self.is_stable || child.has_flag(STABLE);

        let inherited = self.equality.iter().copied().filter(|rule| rule.compares_strings());
        let declared_rules = child.equality_rules().filter_map(Json::as_str).filter_map(EqualityRule::from_name);
        child.equality = inherited.chain(declared_rules).collect();
        child
    }

    /// Narrows the node to the union branch that matches `value`.
    ///
    /// Other branches may have different fields and defaults.
    pub(super) fn for_value(&self, value: &Value) -> Self {
        Self { input: self.declared.clone().select_branches(&[value]), ..self.clone() }
    }

    /// Returns the node of a nested attribute, in an object or in the elements of a collection.
    pub(crate) fn nested_attribute(&self, name: &str) -> Self {
        // All elements of a collection share one schema, so any index or key will do.
        match self.shape {
            Some(Shape::List(_)) => self.child(&ChildKey::Index(0), &[]).nested_attribute(name),
            Some(Shape::Map(_)) => self.child(&ChildKey::Field("".into()), &[]).nested_attribute(name),
            _ => self.child(&ChildKey::Field(name.into()), &[]),
        }
    }

    /// Returns the keys of the declared fields and of the children of `values`.
    pub(super) fn keys(&self, values: &[&Value]) -> BTreeSet<ChildKey> {
        if let Some(Shape::Object(properties)) = self.shape {
            return properties.iter().map(|property| ChildKey::Field(property.script.clone())).collect();
        }

        self.input.field_names().map(|name| ChildKey::Field(name.into())).chain(tree::child_keys(values)).collect()
    }

    fn has_flag(&self, keyword: &'static str) -> bool {
        self.input.keyword_values(keyword).chain(self.output.keyword_values(keyword)).any(|value| value == true)
    }

    fn equality_rules(&self) -> impl Iterator<Item = &'s Json> {
        self.input.keyword_items(EQUALITY).chain(self.output.keyword_items(EQUALITY))
    }

    pub(super) fn equality_functions(&self) -> impl Iterator<Item = &'s str> {
        self.equality_rules().filter_map(|rule| rule["function"].as_str())
    }

    /// Returns `true` if values can be equal as a whole although their children differ.
    pub(super) fn has_own_equality(&self) -> bool {
        self.equality_rules().next().is_some()
    }

    /// Returns `true` if the value is empty and the schema treats it as absent.
    pub(super) fn treats_as_absent(&self, value: &Value) -> bool {
        self.equality.contains(&EqualityRule::EmptyIsAbsent)
            && EqualityRule::EmptyIsAbsent.is_equal(value, &tree::ABSENT)
    }

    /// Returns the constant default.
    pub(super) fn default_value(&self) -> Option<Value> {
        let default = self.input.keyword_values("default").find(|default| self.is_prop && !default.is_null())?;
        let default = values::from_json(default).ok()?;

        // The default of a recursive field would expand infinitely.
        if default.as_entries().is_some() && self.declared.is_recursive() {
            return None;
        }
        Some(default)
    }

    /// Returns the name of the function that generates the default.
    pub(crate) fn default_function(&self) -> Option<&'s str> {
        self.input.keyword_values(DEFAULT_FUNCTION).find_map(Json::as_str)
    }

    /// Returns `true` if the server chooses the value when the configuration omits it.
    pub(crate) fn is_server_chosen(&self) -> bool {
        let is_computed = self.is_declared_computed();
        let is_mandatory = match self.attribute {
            Some(attribute) => self.is_prop && attribute.is_required_in_config(),
            None => self.is_required && !self.allows_null(),
        };

        is_computed && !is_mandatory && self.default_function().is_none() && self.default_value().is_none()
    }

    /// Returns `true` if the value is an output, or has a keyword that lets the server choose it.
    fn is_declared_computed(&self) -> bool {
        self.is_output || self.has_flag(COMPUTED) || self.has_flag(STABLE) || self.input.has_keyword(RESET)
    }

    /// Returns the value that an update sends when the prop is removed from the configuration.
    pub(crate) fn reset_value(&self) -> Option<&'s Value> {
        let value = self.attribute?.metadata.reset.as_ref()?;
        let applies = self.is_prop && self.is_server_chosen() && !self.is_immutable() && !self.may_require_replace();
        applies.then_some(value)
    }

    /// Returns `true` if a nested attribute has `x-reset`.
    pub(crate) fn contains_resets(&self) -> bool {
        self.shape.is_some_and(Shape::contains_reset)
    }

    /// Returns `true` if an update cannot change the value.
    pub(super) fn is_immutable(&self) -> bool {
        self.replaces || self.is_create_only
    }

    /// Returns `true` if the value or one of its parents is marked `x-stable`.
    pub(crate) fn is_stable(&self) -> bool {
        self.is_stable
    }

    /// Returns `true` if the value or a part of it is sensitive.
    pub(crate) fn holds_secret(&self) -> bool {
        self.is_sensitive || self.shape.is_some_and(Shape::contains_sensitive)
    }

    /// Returns `true` if `read` cannot return the value.
    pub(crate) fn is_unreadable(&self) -> bool {
        self.has_flag(UNREADABLE)
    }

    /// Returns `true` if a null in the state means that the value was never recorded.
    ///
    /// This is the case for a required prop, which must be new in the schema, and for a prop that `read` cannot return.
    pub(super) fn may_be_missing_from_state(&self) -> bool {
        self.attribute.is_some_and(Property::is_required_in_config) || self.is_unreadable()
    }

    /// Returns the fields that can identify an object, each with whether it is required. Required fields come first.
    pub(super) fn distinguishing_fields(&self) -> impl Iterator<Item = (ChildKey, bool)> {
        // Outputs only identify an object that has no props.
        let has_props = self.input.field_names().next().is_some();
        let output_schema = if has_props { None } else { Some(&self.output) };

        let required = std::iter::once(&self.input)
            .chain(output_schema)
            .flat_map(|schema| schema.keyword_items("required"))
            .filter_map(Json::as_str)
            .map(|name| (ChildKey::Field(name.into()), true));
        let declared = self.input.field_names().map(|name| (ChildKey::Field(name.into()), false));

        // Many objects share the value of a constant or an enum, and an unreadable value cannot be compared.
        required.chain(declared).filter(|(key, _)| {
            let field = self.child_with_values(key, &[]);
            let schema = if field.is_prop { &field.input } else { &field.output };
            !schema.has_keyword("const") && !schema.has_keyword("enum") && !field.is_unreadable()
        })
    }

    /// Returns `true` if this is an optional prop for which the schema declares no kind of default.
    pub(super) fn is_plain_optional(&self) -> bool {
        let is_optional = self.is_prop && (!self.is_required || self.allows_null());
        is_optional && !self.is_chosen_at_apply() && self.default_value().is_none()
    }

    /// Returns `true` if every response must contain this output. If a response omits it, the stored value is kept.
    pub(crate) fn is_required_output(&self) -> bool {
        !self.is_prop && self.attribute.is_some_and(Property::is_required_in_config)
    }

    /// Returns `true` if an omitted value is chosen during the apply, by the server or by a default function.
    pub(super) fn is_chosen_at_apply(&self) -> bool {
        self.is_server_chosen() || self.default_function().is_some()
    }

    /// Returns `true` if [`Self::is_chosen_at_apply`] can hold for some choice among the node's union branches.
    pub(super) fn may_be_chosen_at_apply(&self) -> bool {
        self.is_declared_computed() || self.default_function().is_some()
    }

    /// Returns `true` if the schema of an element depends on its index.
    pub(super) fn is_tuple(&self) -> bool {
        self.input.has_keyword("prefixItems") || self.output.has_keyword("prefixItems")
    }

    /// Returns `true` if a plan may have a value here although the configuration has none.
    pub(crate) fn is_computed(&self) -> bool {
        self.is_chosen_at_apply() || self.equality.contains(&EqualityRule::EmptyIsAbsent)
    }

    /// Returns `true` if updates keep a previously chosen value. This includes all values marked `x-replaces`.
    pub(super) fn is_preserved_on_update(&self) -> bool {
        self.is_stable || self.has_flag(REPLACES) || self.default_function().is_some() || self.is_issued_once()
    }

    /// Returns `true` for a prop whose omitted value only the response to the create has. An update receives that value,
    /// because a server may erase an omitted one.
    pub(crate) fn is_issued_once(&self) -> bool {
        self.is_prop && !self.is_output && self.is_unreadable() && self.is_server_chosen()
    }

    pub(super) fn allows_null(&self) -> bool {
        self.declared.clone().select_branches(&[]).allows(&tree::ABSENT)
    }

    /// Returns `true` if the value or any part of it is marked `x-replaces`.
    pub(super) fn may_require_replace(&self) -> bool {
        self.replaces || self.input.descendants().keyword_values(REPLACES).any(|value| value == true)
    }

    /// Returns `true` if any rule applies to the value or to a part of it.
    pub(super) fn has_rules(&self) -> bool {
        if self.replaces || !self.equality.is_empty() {
            return true;
        }

        let input = self.input.descendants();
        let output = self.output.descendants();
        let is_prop_and_output = input.field_names().any(|name| output.has_property(name));
        if is_prop_and_output {
            return true;
        }

        [COMPUTED, DEFAULT_FUNCTION, EQUALITY, REPLACES, RESET, STABLE, UNREADABLE, "default"]
            .into_iter()
            .any(|keyword| input.has_keyword(keyword) || output.has_keyword(keyword))
    }

    /// Returns `true` if the children are planned one by one, because they are or contain attributes.
    pub(super) fn has_nested_attributes(&self) -> bool {
        self.shape.is_some_and(Shape::contains_object)
    }
}
