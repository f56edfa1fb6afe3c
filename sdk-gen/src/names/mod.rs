//! Run-time tables that translate between Terraform, Pulumi and script names.
//!
//! Each object in the schema has a table: the root block, nested blocks, nested attributes and object types. Map keys
//! are never renamed. Nor are the contents of a dynamic value, unless SDKs declare a type for it.

mod build;
mod declared;
mod package;

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::{Annotations, Nesting};

pub(crate) use build::{apply_nesting, build_component, build_function, build_provider, pulumi_only_inputs};
pub use declared::{DeclaredObject, DeclaredObjects, DeclaredType};
pub(crate) use package::NameSource;
pub use package::PackageNames;

use crate::native::ComponentKind;

/// The names of one component.
#[derive(Clone, Debug, PartialEq)]
pub struct ComponentNames {
    /// The component kind.
    pub kind: ComponentKind,
    /// The Pulumi token, such as `denobridge:index:Script`.
    pub token: Arc<str>,
    /// The Terraform type name, such as `denobridge_resource`, or the function name.
    pub type_name: Arc<str>,
    /// The root block, or a function's parameters.
    pub fields: Arc<ObjectNames>,
    /// Pulumi-only inputs, which are not sent to the provider: [`TRIGGERS`](crate::native::TRIGGERS) for actions,
    /// `INCLUDE_RESOURCE` and `LIMIT` for lists.
    pub own: Arc<ObjectNames>,
    /// The Terraform field names of a function's parameters in order, with the variadic one last. They can differ from
    /// the signature, because a bridged provider's parameter names can be missing or duplicated.
    pub parameters: Arc<[Arc<str>]>,
    /// The return type.
    pub returns: ReturnKind,
    /// The source of the component's Pulumi ID.
    pub id: ResourceId,
}

/// A component's return type in Pulumi.
#[derive(Clone, Debug, PartialEq)]
pub enum ReturnKind {
    /// The component's output fields.
    Fields,
    /// A separate object type.
    Object(Arc<ObjectNames>),
    /// A non-object value, sent as a single-entry object whose key is the field name.
    Value(Box<Field>),
}

/// Where the Pulumi id of a resource comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceId {
    /// The computed string attribute `id`, which is not exposed as a property; see [`Field::is_id`].
    Computed,
    /// The attribute `id`, which is also exposed under another name because it is configurable or is not a string. A
    /// bridged provider's numeric or boolean ID is converted to a string.
    Property,
    /// The schema has no suitable `id` attribute, so the protocol server supplies an ID.
    Absent,
}

/// The field names of one object. Terraform, Pulumi and script names are each unique.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ObjectNames {
    /// Sorted by Terraform name.
    fields: Vec<Field>,
    /// Positions in `fields`, sorted by Pulumi name.
    by_pulumi: Vec<usize>,
    /// Positions in `fields`, sorted by script name.
    by_script: Vec<usize>,
    /// The Pulumi names that the `identifiers` repair assigned, keyed by the names that they replace.
    renamed: BTreeMap<Arc<str>, Arc<str>>,
    /// The types that SDKs declare for dynamic fields, by Terraform name.
    declared: BTreeMap<Arc<str>, DeclaredType>,
    /// Whether the object also accepts undeclared fields, so that SDKs declare it as a map.
    pub(crate) is_open: bool,
}

/// An attribute or nested block, with the names and metadata needed to translate its value.
#[derive(Clone, Debug, PartialEq)]
pub struct Field {
    /// The Terraform name, which the `Provider` trait uses in values and paths.
    pub terraform: Arc<str>,
    /// The name in Pulumi programs and in property values.
    pub pulumi: Arc<str>,
    /// The name in scripts.
    pub script: Arc<str>,
    /// The Terraform type implied by the schema.
    pub ty: Type,
    /// The structure of the value, including nested name tables.
    pub shape: Shape,
    /// The part of the schema that declares the field.
    pub source: FieldSource,
    /// Whether the program must set the field.
    pub required: bool,
    /// Whether the program may set the field.
    pub optional: bool,
    /// Whether the provider may set the field.
    pub computed: bool,
    /// Whether the value is a secret in Pulumi.
    pub sensitive: bool,
    /// Whether the field is an input that never appears in outputs.
    pub write_only: bool,
    /// The field is a list or set with at most one element, which Pulumi represents as the element itself.
    pub flattened: bool,
    /// The field is a nested block that appears in outputs even when empty.
    pub kept_empty: bool,
    /// Whether the field is the resource's Pulumi ID rather than a property.
    pub is_id: bool,
    /// Additional schema metadata.
    pub annotations: Option<Arc<Annotations>>,
}

/// Which part of a schema a field comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldSource {
    /// An attribute of a plain type, or a field of an object type.
    Attribute,
    /// An attribute with nested attributes.
    NestedAttribute(Nesting),
    /// A nested block. Absent list, set and map blocks are empty rather than null, and a group block is an object of
    /// nulls.
    Block(Nesting),
}

/// The structure of a value, for name translation. It mirrors the type, except that collections of nested blocks keep
/// their structure even when dynamic content makes their type dynamic.
#[derive(Clone, Debug, PartialEq)]
pub enum Shape {
    /// A string.
    String,
    /// A number.
    Number,
    /// A bool.
    Bool,
    /// A dynamic value, whose contents are never renamed.
    Dynamic,
    /// A list, in Pulumi an array.
    List(Arc<Shape>),
    /// A set, in Pulumi an array.
    Set(Arc<Shape>),
    /// A map, in Pulumi an object whose keys are never renamed.
    Map(Arc<Shape>),
    /// An object with a table of names.
    Object(Arc<ObjectNames>),
    /// A tuple, in Pulumi an array.
    Tuple(Arc<[Shape]>),
}

impl ObjectNames {
    /// Creates a table. The caller guarantees that names are unique.
    pub(crate) fn new(mut fields: Vec<Field>) -> Self {
        fields.sort_by(|left, right| left.terraform.cmp(&right.terraform));

        let index_by = |name: fn(&Field) -> &Arc<str>| {
            let mut positions: Vec<usize> = (0..fields.len()).collect();
            positions.sort_by_key(|position| fields.get(*position).map(name));
            positions
        };
        let by_pulumi = index_by(|field| &field.pulumi);
        let by_script = index_by(|field| &field.script);

        Self { fields, by_pulumi, by_script, ..Self::default() }
    }

    pub(crate) fn with_renames(self, renamed: BTreeMap<Arc<str>, Arc<str>>) -> Self {
        Self { renamed, ..self }
    }

    fn with_declared_types(self, declared: BTreeMap<Arc<str>, DeclaredType>, is_open: bool) -> Self {
        Self { declared, is_open, ..self }
    }

    /// Returns the type that SDKs declare, if the field is only dynamic because Terraform cannot express that type.
    #[must_use]
    pub fn declared_type(&self, field: &Field) -> Option<&DeclaredType> {
        self.declared.get(&field.terraform)
    }

    /// Returns the structure of the field's value as SDKs declare it.
    #[must_use]
    pub fn sdk_shape<'n>(&'n self, field: &'n Field) -> &'n Shape {
        match self.declared_type(field) {
            Some(declared) => &declared.shape,
            None => &field.shape,
        }
    }

    /// Returns the field's previous Pulumi name if the `identifiers` repair renamed it. State and inputs may still use
    /// that name.
    #[must_use]
    pub fn old_name(&self, field: &Field) -> Option<&str> {
        self.renamed.iter().find(|(_, current)| **current == field.pulumi).map(|(old, _)| &**old)
    }

    /// Looks up a field by its Terraform name.
    #[must_use]
    pub fn by_terraform(&self, name: &str) -> Option<&Field> {
        let position = self.fields.binary_search_by(|field| (*field.terraform).cmp(name)).ok()?;
        self.fields.get(position)
    }

    /// Looks up a field by its Pulumi name or its [old name](Self::old_name).
    #[must_use]
    pub fn by_pulumi(&self, name: &str) -> Option<&Field> {
        let name = self.renamed.get(name).map_or(name, |current| current);
        self.lookup(&self.by_pulumi, name, |field| &field.pulumi)
    }

    /// Looks up a field by its script name.
    #[must_use]
    pub fn by_script(&self, name: &str) -> Option<&Field> {
        self.lookup(&self.by_script, name, |field| &field.script)
    }

    fn lookup(&self, order: &[usize], name: &str, key: impl Fn(&Field) -> &Arc<str>) -> Option<&Field> {
        let index = order
            .binary_search_by_key(&Some(name), |&position| {
                let field = self.fields.get(position)?;
                Some(key(field).as_ref())
            })
            .ok()?;

        let position = *order.get(index)?;
        self.fields.get(position)
    }

    /// Returns all fields, including a resource's Pulumi ID, sorted by Terraform name.
    pub fn fields(&self) -> impl ExactSizeIterator<Item = &Field> {
        self.fields.iter()
    }

    /// The fields that are Pulumi properties: all but the id.
    pub fn properties(&self) -> impl Iterator<Item = &Field> {
        self.fields.iter().filter(|field| !field.is_id)
    }

    /// Returns the Terraform object type that has these fields.
    #[must_use]
    pub fn object_type(&self) -> Type {
        Type::object(self.fields.iter().map(|field| (Arc::clone(&field.terraform), field.ty.clone())))
    }
}

impl Field {
    /// Creates a field with default flags. The script name equals the Pulumi name.
    pub(crate) fn new(terraform: Arc<str>, pulumi: Arc<str>, ty: Type, shape: Shape) -> Self {
        Self {
            terraform,
            script: Arc::clone(&pulumi),
            pulumi,
            ty,
            shape,
            source: FieldSource::Attribute,
            required: false,
            optional: false,
            computed: false,
            sensitive: false,
            write_only: false,
            flattened: false,
            kept_empty: false,
            is_id: false,
            annotations: None,
        }
    }

    /// Returns `true` if programs may set the field.
    #[must_use]
    pub fn is_input(&self) -> bool {
        (self.required || self.optional) && !self.is_id
    }

    /// Returns `true` if the field appears in outputs.
    #[must_use]
    pub fn is_output(&self) -> bool {
        !self.write_only && !self.is_id
    }

    /// Whether the schema declares that a change forces replacement.
    #[must_use]
    pub fn replaces(&self) -> bool {
        self.annotations.as_ref().is_some_and(|annotations| annotations.replaces)
    }

    /// Whether the field holds integers.
    #[must_use]
    pub fn is_whole(&self) -> bool {
        self.annotations.as_ref().is_some_and(|annotations| annotations.whole_number)
    }

    /// Whether the field is auto-named when unset.
    #[must_use]
    pub fn is_autonamed(&self) -> bool {
        self.annotations.as_ref().is_some_and(|annotations| annotations.autonamed)
    }
}

impl Shape {
    /// Returns the Terraform type of this shape. Dynamic blocks appear as lists and maps.
    #[must_use]
    pub fn ty(&self) -> Type {
        match self {
            Self::String => Type::String,
            Self::Number => Type::Number,
            Self::Bool => Type::Bool,
            Self::Dynamic => Type::Dynamic,
            Self::List(element) => Type::list(element.ty()),
            Self::Set(element) => Type::set(element.ty()),
            Self::Map(element) => Type::map(element.ty()),
            Self::Object(names) => names.object_type(),
            Self::Tuple(elements) => Type::tuple(elements.iter().map(Self::ty)),
        }
    }

    /// The shape of the elements of a list, set or map.
    #[must_use]
    pub fn element(&self) -> Option<&Shape> {
        match self {
            Self::List(element) | Self::Set(element) | Self::Map(element) => Some(element),
            _ => None,
        }
    }
}
