//! The behaviour of a model's fields that a schema cannot express.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use denobridge_core::cty::{PathStep, Type, Value};
use denobridge_core::guarantees::Guarantees;
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedBlock, Nesting};

use super::{Checks, ModelValue};
use crate::schema::AttributeDefinition;

/// Compares two values of one field.
pub(crate) type ValuePredicate = fn(&Value, &Value) -> bool;

/// When a change forces replacement.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ReplacePolicy {
    Always,
    /// Only if the predicate holds for the prior and the planned value.
    If(ValuePredicate),
}

/// Identifies the Rust field types that the framework handles specially.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum FieldKind {
    #[default]
    Other,
    Integer,
    Enum(&'static [&'static str]),
    Duration,
    Model,
    Timeouts,
}

/// The fallback for a setting that the configuration omits.
#[derive(Clone, Debug)]
pub(crate) struct EnvFallback {
    pub variables: &'static [&'static str],
    pub is_required: bool,
}

/// The planning and validation rules for a value, its fields and its elements.
///
/// The rules come from the component's model. `with_schema` then merges in the flags of the component's schema.
#[derive(Clone, Debug, Default)]
pub struct FieldRules {
    /// The rules of each field, keyed by attribute name or tuple index.
    pub(crate) fields: BTreeMap<Arc<str>, Self>,
    pub(crate) element: Option<Box<Self>>,
    pub(crate) kind: FieldKind,
    pub(crate) replacement: Option<ReplacePolicy>,
    /// A `PlanModifier::RequiresReplace` names this value.
    pub(crate) has_replace_modifier: bool,
    pub(crate) equality: Option<ValuePredicate>,
    pub(crate) environment: Option<EnvFallback>,
    pub(crate) default: Option<Value>,
    pub(crate) is_sensitive: bool,
    /// The field's Rust type cannot hold null.
    pub(crate) is_never_null: bool,
    /// The provider declares that it always sets this computed value.
    pub(crate) is_always_present: bool,
    /// The Rust type is an integer whose values all fit in an `i32`.
    pub(crate) fits_in_32_bits: bool,
    /// The name of an option, such as `default`, that only works on a schema attribute and not inside a plain object.
    pub(crate) schema_option: Option<&'static str>,
    /// Errors in the declaration.
    pub(crate) problems: Vec<String>,
    /// The timeout for operations that have none configured. Only set on the root rules of a component.
    pub(crate) default_timeout: Option<Duration>,
    /// The resource has no `update`, so every change replaces it. Only set on the root rules.
    pub(crate) is_immutable: bool,
    /// The component decides which values its enums accept. Only set on the root rules.
    pub(crate) validates_enums: bool,
    pub(crate) schema: SchemaFlags,
    pub(crate) contains: RuleSummary,
}

/// The flags that the schema declares for a value.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SchemaFlags {
    /// Whether the value is a block or nested attribute, whose children have their own flags.
    pub is_nested: bool,
    pub is_set: bool,
    pub is_computed: bool,
    pub is_read_only: bool,
    pub is_write_only: bool,
    pub uses_state: bool,
}

/// Records which kinds of rules occur in a value or its descendants, so that traversals can skip subtrees.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RuleSummary {
    pub replacement: bool,
    pub equality: bool,
    pub environment: bool,
    pub always_present: bool,
    /// Whether a default or `use_state_for_unknown` occurs.
    pub fallback: bool,
}

/// Constructors for the code that `#[derive(Model)]` generates.
impl FieldRules {
    /// The rules of a struct.
    #[must_use]
    pub fn model(fields: Vec<(&'static str, Self)>, is_timeouts: bool) -> Self {
        let fields = fields.into_iter().map(|(name, rules)| (name.into(), rules)).collect();
        let kind = if is_timeouts { FieldKind::Timeouts } else { FieldKind::Model };
        Self { fields, ..Self::from_kind(kind) }
    }

    /// Sets whether the component validates the values of its enums itself.
    #[doc(hidden)]
    #[must_use]
    pub fn with_enum_validation(self, validates_enums: bool) -> Self {
        Self { validates_enums, ..self }
    }

    /// The rules of an enum.
    #[must_use]
    pub fn enumeration(values: &'static [&'static str]) -> Self {
        Self::from_kind(FieldKind::Enum(values))
    }

    /// The rules of a block field.
    #[must_use]
    pub fn block<F: ModelValue>(replaces: bool) -> Self {
        Self { replacement: replaces.then_some(ReplacePolicy::Always), is_never_null: !F::HOLDS_NULL, ..F::rules() }
    }

    /// The rules of an attribute field.
    #[must_use]
    pub fn attribute<F: ModelValue>(definition: AttributeDefinition, variables: &'static [&'static str]) -> Self {
        let mut rules = Self::block::<F>(definition.replace);
        rules.is_sensitive |= definition.sensitive;

        // Record the first option that needs a schema attribute, so that its use in a plain object can be reported.
        rules.schema_option = if definition.default.is_some() {
            Some("default")
        } else if definition.computed {
            Some("computed")
        } else if definition.write_only {
            Some("write_only")
        } else if !variables.is_empty() {
            Some("env")
        } else {
            None
        };

        // Validate the default. A default of the wrong type is skipped here, because the schema check reports it.
        let ty = definition.clone().build().implied_type();
        if let Some(default) = &definition.default
            && default.ty().conforms_to(&ty)
        {
            if !crate::validate::is_allowed(&definition.annotations.enum_values, default) {
                rules.problems.push("the default is not one of the allowed values".to_owned());
            } else if let Err(error) = F::from_value(default) {
                rules.problems.push(format!("invalid default: {error}"));
            } else {
                let mut checks = Checks::default();
                checks.at(PathStep::Attribute("default".into()), |checks| F::check(default, checks));
                rules.problems.extend(checks.into_diagnostics().into_iter().map(|error| error.detail));
            }
        }

        // An environment variable holds a single string, which can only be parsed as a primitive.
        if !variables.is_empty() {
            if !ty.is_primitive() {
                rules.problems.push("`env` requires a string, number or bool".to_owned());
            }
            rules.environment = Some(EnvFallback { variables, is_required: definition.required });
            rules.default = definition.default;
        }

        rules
    }

    /// Adds the rules for the fields of a flattened model.
    #[must_use]
    pub fn with_flattened<M: ModelValue>(mut self) -> Self {
        self.fields.extend(M::rules().fields);
        self
    }

    /// Declares that the provider always sets this computed value.
    #[must_use]
    pub fn always_present(self) -> Self {
        Self { is_always_present: true, ..self }
    }

    /// Sets the semantic equality of known, non-null values.
    #[must_use]
    pub fn with_equality(self, equality: fn(&Value, &Value) -> bool) -> Self {
        Self { equality: Some(equality), ..self }
    }

    /// Forces replacement for the changes that `condition` selects.
    #[must_use]
    pub fn with_replacement_if(self, condition: fn(&Value, &Value) -> bool) -> Self {
        Self { replacement: Some(ReplacePolicy::If(condition)), ..self }
    }
}

impl FieldRules {
    pub(crate) fn from_kind(kind: FieldKind) -> Self {
        Self { kind, ..Self::default() }
    }

    pub(crate) fn collection(element: Self) -> Self {
        Self { element: Some(Box::new(element)), ..Self::default() }
    }

    /// Returns the rules of the field or element at `step`.
    pub(crate) fn child(&self, step: &PathStep) -> &Self {
        let field = match step {
            PathStep::Attribute(name) => self.fields.get(name),
            PathStep::Index(index) if !self.fields.is_empty() => self.fields.get(index.to_string().as_str()),
            _ => None,
        };
        field.unwrap_or_else(|| self.element_rules())
    }

    /// Records that a plan modifier replaces the object if the value at `steps` changes.
    pub(crate) fn add_replace_modifier(&mut self, steps: &[PathStep]) {
        let Some((step, rest)) = steps.split_first() else {
            self.has_replace_modifier = true;
            return;
        };

        let child = match step {
            PathStep::Attribute(name) => self.fields.get_mut(name),
            _ => self.element.as_deref_mut(),
        };
        if let Some(child) = child {
            child.add_replace_modifier(rest);
        }
    }

    pub(crate) fn element_rules(&self) -> &Self {
        static NONE: LazyLock<FieldRules> = LazyLock::new(FieldRules::default);
        self.element.as_deref().unwrap_or(&NONE)
    }

    /// Returns the kind of the innermost element, looking through nested collections.
    pub(crate) fn innermost_kind(&self) -> FieldKind {
        self.element.as_deref().map_or(self.kind, Self::innermost_kind)
    }

    /// Returns the invariants that follow from the model's types and options, such as a field never being null.
    pub(crate) fn guarantees(&self) -> Guarantees {
        let is_never_null = self.is_never_null || self.is_always_present;
        if let Some(element) = &self.element {
            return Guarantees { is_never_null, ..element.guarantees() };
        }

        let fields = self.fields.iter().map(|(name, field)| (Arc::clone(name), field.guarantees()));
        Guarantees {
            is_never_null,
            fits_in_32_bits: self.fits_in_32_bits,
            // The schema of a model already marks a collection of integers.
            has_integer_elements: false,
            fields: fields.collect(),
        }
    }

    pub(crate) fn contains_sensitive(&self) -> bool {
        self.is_sensitive || self.fields.values().chain(self.element.as_deref()).any(Self::contains_sensitive)
    }

    /// The name of the component's timeouts attribute or block.
    pub(crate) fn timeouts_field(&self) -> Option<&Arc<str>> {
        self.fields.iter().find(|(_, field)| field.kind == FieldKind::Timeouts).map(|(name, _)| name)
    }

    /// Adds the flags of a component's schema, which override those of the model.
    pub(crate) fn with_schema(mut self, block: &Block) -> Self {
        self.add_object(Nesting::Single, &block.attributes, &block.blocks);
        self.update_summary();
        self
    }

    fn add_object(&mut self, nesting: Nesting, attributes: &[Attribute], blocks: &[NestedBlock]) {
        self.schema.is_nested = true;
        self.schema.is_set = nesting == Nesting::Set;

        // In a collection, the attributes and blocks describe each element.
        if !matches!(nesting, Nesting::Single | Nesting::Group) {
            return self.element.get_or_insert_default().add_object(Nesting::Single, attributes, blocks);
        }

        for attribute in attributes {
            self.fields.entry(Arc::clone(&attribute.name)).or_default().add_attribute(attribute);
        }

        for nested in blocks {
            let field = self.fields.entry(Arc::clone(&nested.name)).or_default();
            field.schema.is_computed = nested.block.computed;
            field.add_object(nested.nesting, &nested.block.attributes, &nested.block.blocks);
        }
    }

    fn add_attribute(&mut self, attribute: &Attribute) {
        let annotations = attribute.annotations.as_deref();
        self.schema = SchemaFlags {
            is_nested: false,
            is_set: matches!(attribute.ty, AttributeType::Plain(Type::Set(_))),
            is_computed: attribute.computed,
            is_read_only: attribute.computed && !attribute.optional,
            is_write_only: attribute.write_only,
            uses_state: annotations.is_some_and(|annotations| annotations.keeps_state),
        };

        // The schema omits the default of a setting with `env`, so keep the model's default in that case.
        if self.environment.is_none() {
            self.default = annotations.and_then(|annotations| annotations.default.clone());
        }

        // A schema cannot express conditional replacement, so keep the model's condition if it has one.
        if !matches!(self.replacement, Some(ReplacePolicy::If(_))) {
            let replaces = annotations.is_some_and(|annotations| annotations.replaces);
            self.replacement = replaces.then_some(ReplacePolicy::Always);
        }

        if let AttributeType::Nested(nested) = &attribute.ty {
            self.add_object(nested.nesting, &nested.attributes, &[]);
        }
    }

    fn update_summary(&mut self) {
        let mut contains = RuleSummary {
            replacement: self.replacement.is_some(),
            equality: self.equality.is_some() || self.kind == FieldKind::Timeouts,
            environment: self.environment.is_some(),
            always_present: self.is_always_present,
            fallback: self.default.is_some() || self.schema.uses_state,
        };

        for child in self.fields.values_mut().chain(self.element.as_deref_mut()) {
            child.update_summary();
            contains.replacement |= child.contains.replacement;
            contains.equality |= child.contains.equality;
            contains.environment |= child.contains.environment;
            contains.always_present |= child.contains.always_present;
            contains.fallback |= child.contains.fallback;
        }

        self.contains = contains;
    }
}
