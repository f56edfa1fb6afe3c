//! Maps a component's attributes to the fields of its script's requests and responses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{Annotations, Attribute, AttributeType};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::documentation::code_span;
use denobridge_framework::schema::{SchemaKind, is_reserved};
use denobridge_sdk_gen::{ComponentKind, native};
use serde_json::Value as Json;

use super::ComponentName;
use crate::client::{DETECT_WRITE_ONLY_CHANGES, values};
use crate::lifecycle::write_only;
use crate::package::ProviderError;
use crate::package::edition::keeps_declared_names;
use crate::package::error::SchemaErrorKind;
use crate::package::rules::{LifecycleRules, SchemaNode, with_nested_defaults, with_valid_nulls};
use crate::package::schema::{
    AttributeRole, OnMissing, Property, SchemaLocation, TypeMismatch, append_sentence, build_attribute, convert_field,
    convert_nested, copy_marks, markdown_description, read_object, to_script_object,
};

/// The attribute that makes a change of write-only props visible in a plan.
pub(in crate::package) const WRITE_ONLY_VERSION: &str = "write_only_props_version";

pub(in crate::package) struct ComponentSchemas<'s> {
    /// The script's path in the package.
    pub file: &'s str,
    pub name: &'s ComponentName,
    /// The name of the description's field that declares the inputs (for error messages), and the input schema itself.
    pub props: (&'static str, Option<&'s Json>),
    pub write_only: Option<&'s Json>,
    pub state: Option<&'s Json>,
    pub sensitive_state: Option<&'s Json>,
}

/// The attributes of a component, grouped into props, write-only props, state and sensitive state.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::package) struct AttributeLayout {
    pub props: Vec<Property>,
    pub write_only: Vec<Property>,
    pub state: Vec<Property>,
    pub sensitive: Vec<Property>,
    /// The lifecycle keywords of the props and outputs.
    pub rules: LifecycleRules,
    /// Whether dynamic outputs and imported props keep the declared names of their fields.
    pub(super) keeps_declared_names: bool,
    pub write_only_rules: LifecycleRules,
    /// The type of the props and outputs with their placeholders, if they have any.
    pub(super) padded_type: Option<Type>,
    /// The former and the current attribute of each renamed output.
    pub(super) mirrors: Vec<(Arc<str>, Arc<str>)>,
    kind: ComponentKind,
    /// Whether the script can change an object in place.
    updates: bool,
}

/// The Terraform names of the props that the configuration omits and the script chooses.
pub(in crate::package) type OmittedProps = BTreeSet<String>;

impl AttributeLayout {
    pub(crate) fn from_schemas(schemas: &ComponentSchemas<'_>) -> Result<Self, ProviderError> {
        let read_properties = |field: &'static str, schema: Option<&Json>| match schema {
            Some(schema) => read_object(schema, &SchemaLocation::new(schemas.file, field)),
            None => Ok(Vec::new()),
        };

        let (props_field, props_schema) = schemas.props;
        let mut layout = Self {
            props: read_properties(props_field, props_schema)?,
            write_only: read_properties("writeOnlyProps", schemas.write_only)?,
            state: read_properties("state", schemas.state)?,
            sensitive: read_properties("sensitiveState", schemas.sensitive_state)?,
            rules: LifecycleRules::new(None, &[], Vec::new()),
            write_only_rules: LifecycleRules::new(None, &[], Vec::new()),
            keeps_declared_names: [props_schema, schemas.state, schemas.sensitive_state]
                .into_iter()
                .flatten()
                .any(keeps_declared_names),
            padded_type: None,
            mirrors: Vec::new(),
            kind: schemas.name.kind,
            updates: props_schema.is_none_or(|schema| Lifecycle::from_json(&schema["x-component"]).updates),
        };

        layout.check_overlaps(schemas)?;
        copy_marks(&layout.state, &mut layout.props);
        copy_marks(&layout.sensitive, &mut layout.props);
        layout.prefix_reserved_names(schemas);
        layout.check_name_collisions(schemas)?;
        layout.check_hash_names(schemas.file)?;

        // Build the rules last, because they need the final attribute names.
        let outputs =
            layout.state.iter().chain(&layout.sensitive).filter(|output| !contains_property(&layout.props, output));
        let mut fields: Vec<_> = layout.props.iter().chain(outputs).cloned().collect();
        for field in &mut fields {
            field.metadata.sensitive |= contains_property(&layout.sensitive, field);
        }
        layout.rules = LifecycleRules::new(props_schema, &[schemas.state, schemas.sensitive_state], fields);
        layout.write_only_rules = LifecycleRules::new(schemas.write_only, &[], layout.write_only.clone());
        Ok(layout)
    }

    pub(crate) fn kind(&self) -> ComponentKind {
        self.kind
    }

    fn has_id(&self) -> bool {
        self.kind == ComponentKind::Resource
    }

    fn property_groups(&self, schemas: &ComponentSchemas<'_>) -> [(&'static str, &Vec<Property>); 4] {
        let (props_field, _) = schemas.props;
        [
            (props_field, &self.props),
            ("writeOnlyProps", &self.write_only),
            ("state", &self.state),
            ("sensitiveState", &self.sensitive),
        ]
    }

    /// Checks that no two property groups share a name, except that a prop may also appear in the state.
    fn check_overlaps(&self, schemas: &ComponentSchemas<'_>) -> Result<(), ProviderError> {
        let (props_field, _) = schemas.props;
        let groups = self.property_groups(schemas);

        for (index, (field, properties)) in groups.iter().enumerate() {
            let is_write_only = *field == "writeOnlyProps";
            for property in *properties {
                let location = SchemaLocation::new(schemas.file, field).property(&property.script);

                for (earlier_field, earlier_properties) in groups.iter().take(index) {
                    let Some(duplicate) = earlier_properties.iter().find(|other| other.script == property.script)
                    else {
                        continue;
                    };

                    // A prop and an output may share one attribute, provided that they have the same type.
                    let is_prop_and_output = *earlier_field == props_field && !is_write_only;
                    if !is_prop_and_output {
                        return Err(location.error(SchemaErrorKind::Twice { other: earlier_field }));
                    }
                    if duplicate.shape.ty() != property.shape.ty() {
                        let other = format!("{earlier_field}.{}", duplicate.script);
                        return Err(location.error(SchemaErrorKind::TwoTypes { other }));
                    }
                }

                // `x-replaces` needs the previous value, which is not stored for a write-only property.
                if is_write_only && property.metadata.replaces {
                    return Err(location.error(SchemaErrorKind::ReplacingSecret));
                }
            }
        }
        Ok(())
    }

    /// Prefixes reserved attribute names with the component's name.
    ///
    /// A name that Terraform or Pulumi reserves is only renamed for that host. A name that denobridge reserves is
    /// renamed for both.
    fn prefix_reserved_names(&mut self, schemas: &ComponentSchemas<'_>) {
        let has_id = self.has_id();
        let has_version = self.tracks_write_only_props();
        let (terraform_prefix, pulumi_prefix) = schemas.name.prefixes();

        let groups = [&mut self.props, &mut self.write_only, &mut self.state, &mut self.sensitive];
        for property in groups.into_iter().flatten() {
            let name = &*property.terraform;
            let is_builtin = (has_id && name == "id") || (has_version && name == WRITE_ONLY_VERSION);

            if is_builtin || is_reserved(SchemaKind::Other, name) {
                property.prefix_terraform_name(&terraform_prefix);
            }
            if is_builtin || !native::is_property_name(self.kind.level(), &property.script) {
                property.prefix_pulumi_name(&pulumi_prefix);
            }
        }
    }

    /// Checks that no two different script names convert to the same Terraform name.
    fn check_name_collisions(&self, schemas: &ComponentSchemas<'_>) -> Result<(), ProviderError> {
        let mut names: BTreeMap<&str, (&str, &Property)> = BTreeMap::new();
        for (field, properties) in self.property_groups(schemas) {
            for property in properties {
                if let Some((other_field, other)) = names.insert(&property.terraform, (field, property))
                    && other.script != property.script
                {
                    let location = SchemaLocation::new(schemas.file, field).property(&property.script);
                    let other = format!("{other_field}.{}", other.script);
                    let name = property.terraform.to_string();
                    return Err(location.error(SchemaErrorKind::SameName { other, name }));
                }
            }
        }
        Ok(())
    }

    /// Returns the attributes, in the order of the schemas.
    pub(crate) fn attributes(&self) -> Vec<Attribute> {
        let mut attributes = Vec::new();
        for property in &self.props {
            let mut attribute = build_attribute(property, self.role(property));
            self.mark_computed(&self.rules.root(), &mut attribute);
            attributes.push(attribute);
        }
        for property in &self.write_only {
            attributes.push(build_attribute(property, AttributeRole::WriteOnly));
        }

        let is_output_only = |property: &&Property| !contains_property(&self.props, property);
        for property in self.state.iter().filter(is_output_only) {
            attributes.push(build_attribute(property, AttributeRole::Computed { sensitive: false }));
        }
        for property in self.sensitive.iter().filter(is_output_only) {
            attributes.push(build_attribute(property, AttributeRole::Computed { sensitive: true }));
        }

        attributes.extend(self.hash_attributes());
        attributes.extend(self.builtin_attributes());
        attributes
    }

    /// Marks the optional attributes, at any depth, that can have a value although they are not configured.
    fn mark_computed(&self, parent: &SchemaNode<'_>, attribute: &mut Attribute) {
        let Some(name) = attribute.annotations.as_ref().and_then(|annotations| annotations.script_name.as_ref()) else {
            return;
        };

        let node = parent.nested_attribute(name);

        // Only resources have an ID and a lifecycle. In other components, only a default function computes a value.
        let is_computed = if self.has_id() { node.is_computed() } else { node.default_function().is_some() };
        attribute.computed |= attribute.optional && is_computed;

        if let Some(sentence) = self.removal_note(&node, attribute) {
            append_sentence(&mut attribute.description.text, &sentence);
        }

        if let AttributeType::Nested(nested) = &mut attribute.ty {
            for inner in &mut nested.attributes {
                self.mark_computed(&node, inner);
            }
        }
    }

    /// Describes the effect of removing a server-chosen prop from the configuration.
    fn removal_note(&self, node: &SchemaNode<'_>, attribute: &Attribute) -> Option<String> {
        if !self.has_id() || !attribute.optional || !node.is_server_chosen() {
            return None;
        }

        let effect = match node.reset_value().filter(|_| self.updates) {
            // The value of a nested attribute would show the script's field names.
            Some(_) if attribute.sensitive || matches!(attribute.ty, AttributeType::Nested(_)) => {
                "resets it".to_owned()
            }
            Some(value) => format!("resets it to {}", code_span(&values::to_json(value).to_string())),
            None if node.is_output || node.contains_resets() => return None,
            None => "does not reset it".to_owned(),
        };
        Some(format!("If omitted, the server chooses a value. Removing it from the configuration {effect}."))
    }

    /// Returns `true` if an update can reset a prop that has `x-reset`.
    pub(crate) fn has_resets(&self) -> bool {
        self.updates && self.rules.shape().contains_reset()
    }

    fn role(&self, property: &Property) -> AttributeRole {
        let sensitive = contains_property(&self.sensitive, property);
        if sensitive || contains_property(&self.state, property) {
            AttributeRole::OptionalComputed { sensitive }
        } else {
            AttributeRole::Input
        }
    }

    /// Returns the attributes that denobridge adds.
    fn builtin_attributes(&self) -> Vec<Attribute> {
        let mut attributes = Vec::new();
        if self.has_id() {
            attributes.push(Attribute {
                computed: true,
                description: markdown_description(Some("The ID that the script assigned to the object.")),
                ..Attribute::new("id", Type::String)
            });
        }

        if self.tracks_write_only_props() {
            let annotations = Annotations { whole_number: true, ..Annotations::default() };
            attributes.push(Attribute {
                optional: true,
                computed: true,
                description: markdown_description(Some(write_only::VERSION_DESCRIPTION)),
                annotations: Some(Arc::new(annotations)),
                ..Attribute::new(WRITE_ONLY_VERSION, Type::Number)
            });
        }

        if self.has_change_detection_flag() {
            attributes.push(Attribute {
                optional: true,
                description: markdown_description(Some(
                    "Whether a changed write-only value causes an update. Defaults to the provider's setting.",
                )),
                ..Attribute::new(DETECT_WRITE_ONLY_CHANGES, Type::Bool)
            });
        }
        attributes
    }

    /// Returns `true` if the resource has the built-in `detect_write_only_changes` attribute. A prop with the same name
    /// takes precedence.
    pub(crate) fn has_change_detection_flag(&self) -> bool {
        let mut properties = self.props.iter().chain(&self.write_only).chain(&self.state).chain(&self.sensitive);
        self.tracks_write_only_props() && !properties.any(|property| &*property.terraform == DETECT_WRITE_ONLY_CHANGES)
    }

    /// Returns the configured `detect_write_only_changes`, or null if the resource lacks the built-in attribute.
    pub(crate) fn change_detection_flag(&self, config: &Value) -> Value {
        match config.attribute(DETECT_WRITE_ONLY_CHANGES) {
            Some(flag) if self.has_change_detection_flag() => flag.clone(),
            _ => Value::null(Type::Bool),
        }
    }

    /// Returns the configured `write_only_props_version`, or null if the resource lacks the built-in attribute.
    pub(crate) fn configured_version(&self, config: &Value) -> Value {
        match config.attribute(WRITE_ONLY_VERSION) {
            Some(version) if self.tracks_write_only_props() => version.clone(),
            _ => Value::null(Type::Number),
        }
    }

    /// Returns `true` if the component is a resource with write-only props.
    pub(crate) fn tracks_write_only_props(&self) -> bool {
        self.has_id() && !self.write_only.is_empty()
    }

    /// Returns the props that the script chooses if the configuration omits them.
    fn server_chosen_props(&self) -> impl Iterator<Item = &Property> {
        let root = self.rules.root();
        self.props.iter().filter(move |property| {
            !property.is_required_in_config() && root.nested_attribute(&property.script).is_server_chosen()
        })
    }

    /// Returns the server-chosen props that `config` omits.
    pub(crate) fn omitted_props(&self, config: &Value) -> OmittedProps {
        self.server_chosen_props()
            .filter(|property| config.attribute(&property.terraform).is_none_or(Value::is_null))
            .map(|property| property.terraform.to_string())
            .collect()
    }

    /// Returns the server-chosen props that are missing from an imported or listed object's props.
    pub(crate) fn missing_props(&self, props: &Value) -> OmittedProps {
        self.server_chosen_props()
            .filter(|property| props.attribute(&property.script).is_none_or(Value::is_null))
            .map(|property| property.terraform.to_string())
            .collect()
    }

    /// Returns the props that the script gets for an object.
    pub(crate) fn script_props(&self, object: &Value, omitted: &OmittedProps) -> Value {
        self.script_props_with(object, omitted, with_nested_defaults)
    }

    /// Like [`Self::script_props`], with the defaults that `add_defaults` supplies.
    pub(crate) fn script_props_with(
        &self,
        object: &Value,
        omitted: &OmittedProps,
        add_defaults: fn(&SchemaNode<'_>, &Value) -> Value,
    ) -> Value {
        let props = to_script_object(&self.props, object, &|property| !omitted.contains(&*property.terraform));
        let props = self.rules.with_declared_names(props);

        let root = self.rules.root();
        with_valid_nulls(&root, &add_defaults(&root, &props))
    }

    /// Returns the write-only props of a configuration, or null if none are set.
    pub(crate) fn write_only_props(&self, config: &Value) -> Value {
        let props = to_script_object(&self.write_only, config, &|_| true);
        if props.as_entries().is_some_and(|fields| fields.values().all(Value::is_null)) {
            return Value::null(Type::Dynamic);
        }

        let props = self.write_only_rules.with_declared_names(props);
        with_valid_nulls(&self.write_only_rules.root(), &props)
    }

    /// Returns the object's state in the script's format.
    pub(crate) fn script_state(&self, object: &Value) -> Value {
        self.with_declared_names(extract_outputs(&self.state, object))
    }

    /// Returns the object's sensitive state in the script's format.
    pub(crate) fn script_sensitive_state(&self, object: &Value) -> Value {
        self.with_declared_names(extract_outputs(&self.sensitive, object))
    }

    /// Fills unconfigured attributes from `responses`, the returned state and sensitive state.
    pub(crate) fn with_outputs(
        &self,
        mut object: Value,
        responses: [&Value; 2],
        omitted: &OmittedProps,
        missing: OnMissing,
    ) -> (Value, Vec<TypeMismatch>) {
        let mut mismatches = Vec::new();
        for ((field, properties), response) in self.output_properties().into_iter().zip(responses) {
            for property in properties {
                if self.is_configured(property, omitted) {
                    continue;
                }

                let value = convert_nested(field, &mut mismatches, |mismatches| {
                    self::convert_field(property, response.attribute(&property.script), missing, mismatches)
                });
                object = object.with_attribute(Arc::clone(&property.terraform), value);
            }
        }
        (object, mismatches)
    }

    /// Returns `true` if the value is configured, and so takes precedence over the response.
    pub(crate) fn is_configured(&self, property: &Property, omitted: &OmittedProps) -> bool {
        contains_property(&self.props, property) && !omitted.contains(&*property.terraform)
    }

    /// Returns the output properties, by generic attribute name.
    pub(crate) fn output_properties(&self) -> [(&'static str, &Vec<Property>); 2] {
        [("state", &self.state), ("sensitive_state", &self.sensitive)]
    }
}

/// Rebuilds a script's outputs from attributes. Null if the schema declares none.
fn extract_outputs(properties: &[Property], object: &Value) -> Value {
    if properties.is_empty() {
        return Value::null(Type::Dynamic);
    }
    to_script_object(properties, object, &|_| true)
}

fn contains_property(properties: &[Property], property: &Property) -> bool {
    properties.iter().any(|other| other.script == property.script)
}
