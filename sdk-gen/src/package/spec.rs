//! The generated subset of Pulumi's package schema, in serialization order. Maps are sorted for deterministic output.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::Serialize;

use super::comments;
use crate::native::{INCLUDE_RESOURCE, LIMIT};

/// Properties by their Pulumi name.
pub(crate) type Properties = BTreeMap<String, PropertySpec>;

/// A package.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PackageSpec {
    pub(crate) name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) display_name: String,
    pub(crate) version: String,
    #[serde(skip_serializing_if = "String::is_empty", serialize_with = "comments::description")]
    pub(crate) description: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) keywords: Vec<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) homepage: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) license: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) repository: String,
    #[serde(rename = "logoUrl", skip_serializing_if = "String::is_empty")]
    pub(crate) logo_url: String,
    #[serde(rename = "pluginDownloadURL", skip_serializing_if = "String::is_empty")]
    pub(crate) plugin_download_url: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) publisher: String,
    /// Credits the upstream project.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) attribution: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) meta: Option<MetadataSpec>,
    pub(crate) config: ConfigSpec,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) types: BTreeMap<String, ComplexTypeSpec>,
    pub(crate) provider: ResourceSpec,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) resources: BTreeMap<String, ResourceSpec>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) functions: BTreeMap<String, FunctionSpec>,
    #[serde(skip_serializing_if = "serde_json::Value::is_null")]
    pub(crate) language: serde_json::Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) parameterization: Option<ParameterizationSpec>,
}

/// How to read the package's tokens.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MetadataSpec {
    /// A regular expression whose first group is the module that SDKs see.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) module_format: Option<&'static str>,
    /// Whether SDKs are complete packages, such as Go modules. Parameterized SDKs always are.
    #[serde(skip_serializing_if = "is_false")]
    pub(crate) support_pack: bool,
}

/// The default provider's configuration.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct ConfigSpec {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) variables: Properties,
    /// The required settings, despite the JSON key's name.
    #[serde(rename = "defaults", skip_serializing_if = "Vec::is_empty")]
    pub(crate) required: Vec<String>,
}

/// A resource or the provider.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ResourceSpec {
    #[serde(skip_serializing_if = "String::is_empty", serialize_with = "comments::description")]
    pub(crate) description: String,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) properties: Properties,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) required: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) input_properties: Properties,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) required_inputs: Vec<String>,
    /// The properties accepted when looking up an existing resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) state_inputs: Option<ObjectTypeSpec>,
    /// The arguments of the List RPC, if the resource can be listed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) list_inputs: Option<ObjectTypeSpec>,
    /// Tokens of functions that are methods, by their name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) methods: BTreeMap<&'static str, String>,
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "comments::deprecation")]
    pub(crate) deprecation_message: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) aliases: Vec<AliasSpec>,
}

/// A former token of a resource.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct AliasSpec {
    #[serde(rename = "type")]
    pub(crate) token: String,
}

/// A function.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FunctionSpec {
    #[serde(skip_serializing_if = "String::is_empty", serialize_with = "comments::description")]
    pub(crate) description: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) inputs: Option<ObjectTypeSpec>,
    /// All inputs in the order in which SDKs take them; empty where SDKs take an object.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) multi_argument_inputs: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) outputs: Option<ReturnSpec>,
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "comments::deprecation")]
    pub(crate) deprecation_message: Option<String>,
}

/// A function's return type.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum ReturnSpec {
    /// An object.
    Object(ObjectTypeSpec),
    /// A non-object value.
    Value(TypeSpec),
}

/// A property of a resource or object type. Large providers have tens of thousands, so rarely used fields are boxed.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PropertySpec {
    #[serde(flatten)]
    pub(crate) ty: TypeSpec,
    #[serde(skip_serializing_if = "String::is_empty", serialize_with = "comments::description")]
    pub(crate) description: String,
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "comments::deprecation")]
    pub(crate) deprecation_message: Option<String>,
    #[serde(skip_serializing_if = "is_false")]
    pub(crate) secret: bool,
    #[serde(skip_serializing_if = "is_false")]
    pub(crate) will_replace_on_changes: bool,
    /// The value that SDKs send if the property is unset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) default: Option<Box<serde_json::Value>>,
    /// The numbers are integers that need more than 32 bits. Pulumi ignores this field.
    #[serde(rename = "x-wide-integer", skip_serializing_if = "is_false")]
    pub(crate) is_wide_integer: bool,
    /// Language-specific overrides.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) language: Option<Box<serde_json::Value>>,
}

/// A type reference. Use the constructors, because not all field combinations are valid.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TypeSpec {
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    ty: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    items: Option<Box<TypeSpec>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    additional_properties: Option<Box<TypeSpec>>,
    #[serde(rename = "$ref", skip_serializing_if = "Option::is_none")]
    reference: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    one_of: Vec<TypeSpec>,
}

impl TypeSpec {
    pub(crate) fn string() -> Self {
        Self { ty: Some("string"), ..Self::default() }
    }

    pub(crate) fn integer() -> Self {
        Self { ty: Some("integer"), ..Self::default() }
    }

    pub(crate) fn number() -> Self {
        Self { ty: Some("number"), ..Self::default() }
    }

    pub(crate) fn boolean() -> Self {
        Self { ty: Some("boolean"), ..Self::default() }
    }

    pub(crate) fn is_primitive(&self) -> bool {
        [Self::string(), Self::number(), Self::integer(), Self::boolean()].contains(self)
    }

    /// Whether the type is `integer`, possibly inside arrays and maps.
    pub(crate) fn is_integer_or_collection(&self) -> bool {
        match self.items.as_ref().or(self.additional_properties.as_ref()) {
            Some(element) => element.is_integer_or_collection(),
            None => self.ty == Some("integer"),
        }
    }

    pub(crate) fn any() -> Self {
        Self { reference: Some("pulumi.json#/Any".to_owned()), ..Self::default() }
    }

    /// The provider itself, as an argument of its methods.
    pub(crate) fn provider() -> Self {
        Self { ty: Some("ref"), reference: Some("#/provider".to_owned()), ..Self::default() }
    }

    pub(crate) fn array(items: Self) -> Self {
        Self { ty: Some("array"), items: Some(Box::new(items)), ..Self::default() }
    }

    pub(crate) fn map(values: Self) -> Self {
        Self { ty: Some("object"), additional_properties: Some(Box::new(values)), ..Self::default() }
    }

    /// A type of this package.
    pub(crate) fn named(token: &str) -> Self {
        Self { reference: Some(["#/types/", token].concat()), ..Self::default() }
    }

    /// A union, or `any` if the alternatives are empty or include `any`.
    pub(crate) fn one_of(types: impl IntoIterator<Item = Self>) -> Self {
        let mut distinct: Vec<Self> = Vec::new();
        for ty in types {
            if !distinct.contains(&ty) {
                distinct.push(ty);
            }
        }

        if distinct.is_empty() || distinct.contains(&Self::any()) {
            return Self::any();
        }
        if distinct.len() == 1 {
            return distinct.remove(0);
        }

        Self { one_of: distinct, ..Self::default() }
    }

    pub(crate) fn is_string(&self) -> bool {
        self.ty == Some("string")
    }

    pub(crate) fn is_array(&self) -> bool {
        self.items.is_some()
    }

    pub(crate) fn is_map(&self) -> bool {
        self.additional_properties.is_some()
    }

    /// The alternatives of a union. Empty for other types.
    pub(crate) fn alternatives(&self) -> &[Self] {
        &self.one_of
    }

    /// The token of the referenced package type.
    pub(crate) fn token(&self) -> Option<&str> {
        self.reference.as_deref()?.strip_prefix("#/types/")
    }

    /// The directly nested types.
    pub(crate) fn children(&self) -> impl Iterator<Item = &Self> {
        self.items.as_deref().into_iter().chain(self.additional_properties.as_deref()).chain(&self.one_of)
    }

    /// Mutable access to the directly nested types.
    pub(crate) fn children_mut(&mut self) -> impl Iterator<Item = &mut Self> {
        self.items.as_deref_mut().into_iter().chain(self.additional_properties.as_deref_mut()).chain(&mut self.one_of)
    }
}

/// An object type or an enumeration.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub(crate) enum ComplexTypeSpec {
    /// An object type.
    Object(ObjectTypeSpec),
    /// An enumeration.
    Enum(EnumTypeSpec),
}

/// An object type. It serves inputs and outputs alike, with one list of required properties.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct ObjectTypeSpec {
    #[serde(skip_serializing_if = "String::is_empty", serialize_with = "comments::description")]
    pub(crate) description: String,
    /// The JSON type, which is `object`. For the arguments of a method, this is the method's token instead.
    #[serde(rename = "type")]
    pub(crate) ty: Cow<'static, str>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) properties: Properties,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) required: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) language: Option<serde_json::Value>,
}

/// An enumeration.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct EnumTypeSpec {
    #[serde(flatten)]
    pub(crate) ty: TypeSpec,
    #[serde(rename = "enum")]
    pub(crate) values: Vec<EnumValueSpec>,
}

/// A value of an enumeration.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct EnumValueSpec {
    /// The member's name. Only needed if generators cannot derive a name from the value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) name: Option<String>,
    pub(crate) value: serde_json::Value,
}

/// The base plugin of a parameterized package.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ParameterizationSpec {
    pub(crate) base_provider: BaseProviderSpec,
    /// The parameter, encoded as Base64.
    pub(crate) parameter: String,
}

/// Name and version of a plugin.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct BaseProviderSpec {
    pub(crate) name: String,
    pub(crate) version: String,
}

#[allow(clippy::trivially_copy_pass_by_ref)] // The signature that serde wants.
fn is_false(value: &bool) -> bool {
    !*value
}

impl Default for ObjectTypeSpec {
    fn default() -> Self {
        Self {
            description: String::new(),
            ty: Cow::Borrowed("object"),
            properties: Properties::new(),
            required: Vec::new(),
            language: None,
        }
    }
}

impl TypeSpec {
    /// Replaces each referenced token for which `replacement` returns a new one.
    pub(crate) fn replace_tokens<'t>(&mut self, replacement: &mut impl FnMut(&str) -> Option<&'t str>) {
        if let Some(token) = self.token().and_then(&mut *replacement) {
            *self = Self::named(token);
        }

        for child in self.children_mut() {
            child.replace_tokens(replacement);
        }
    }

    /// Replaces each reference to a token in `replacements` with another type.
    pub(crate) fn replace_named(&mut self, replacements: &BTreeMap<String, Self>) {
        if let Some(replacement) = self.token().and_then(|token| replacements.get(token)) {
            *self = replacement.clone();
            return;
        }

        for child in self.children_mut() {
            child.replace_named(replacements);
        }

        // Two alternatives can now be equal.
        if !self.one_of.is_empty() {
            *self = Self::one_of(std::mem::take(&mut self.one_of));
        }
    }
}

impl PackageSpec {
    /// Visits the types of all properties and results.
    pub(crate) fn for_each_type(&mut self, visit: &mut impl FnMut(&mut TypeSpec)) {
        for setting in self.config.variables.values_mut() {
            visit(&mut setting.ty);
        }
        for resource in self.resources.values_mut().chain([&mut self.provider]) {
            resource.for_each_type(visit);
        }
        for function in self.functions.values_mut() {
            function.for_each_type(visit);
        }

        for ty in self.types.values_mut() {
            if let ComplexTypeSpec::Object(object) = ty {
                object.for_each_type(visit);
            }
        }
    }
}

impl ObjectTypeSpec {
    /// The type without its documentation and language overrides.
    pub(crate) fn shape(&self) -> impl Serialize {
        let properties = self.properties.iter().map(|(name, property)| (name, &property.ty, property.secret));
        (&self.required, properties.collect::<Vec<_>>())
    }

    /// Visits the types of the properties.
    pub(crate) fn for_each_type(&mut self, visit: &mut impl FnMut(&mut TypeSpec)) {
        for property in self.properties.values_mut() {
            visit(&mut property.ty);
        }
    }
}

impl ResourceSpec {
    /// Visits the types of the properties.
    pub(crate) fn for_each_type(&mut self, visit: &mut impl FnMut(&mut TypeSpec)) {
        for property in self.properties.values_mut().chain(self.input_properties.values_mut()) {
            visit(&mut property.ty);
        }

        if let Some(state) = &mut self.state_inputs {
            state.for_each_type(visit);
        }
    }
}

impl FunctionSpec {
    /// Converts the inputs of a list function to the `listInputs` of the listed resource.
    ///
    /// `limit` and `includeResource` are removed, because the List RPC has its own limit and returns no objects.
    pub(crate) fn to_list_inputs(&self) -> ObjectTypeSpec {
        let ObjectTypeSpec { mut properties, required, .. } = self.inputs.clone().unwrap_or_default();
        properties.retain(|name, _| name != INCLUDE_RESOURCE && name != LIMIT);
        ObjectTypeSpec { properties, required, ..ObjectTypeSpec::default() }
    }

    /// Visits the types of arguments and results.
    pub(crate) fn for_each_type(&mut self, visit: &mut impl FnMut(&mut TypeSpec)) {
        if let Some(inputs) = &mut self.inputs {
            inputs.for_each_type(visit);
        }

        match &mut self.outputs {
            Some(ReturnSpec::Object(object)) => object.for_each_type(visit),
            Some(ReturnSpec::Value(ty)) => visit(ty),
            None => {}
        }
    }
}
