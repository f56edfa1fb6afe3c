//! Generates the Terraform blocks that a configuration lacks, for migrations and imports.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt::{self, Display};
use std::ops::Range;

use denobridge_core::cty::{Marks, Type, Value, ValueKind, json};
use denobridge_core::schema::Nesting;
use denobridge_pulumi::conversion::ImportKey;
use denobridge_sdk_gen::{Field, FieldSource, ObjectNames, Shape};
use serde_json::Value as Json;

use crate::address::Address;
use crate::credentials::{contains_credential, is_credential_name};
use crate::document_references::with_references;
use crate::free_form::{TextKind, is_document, is_trivial};
use crate::hcl_writer::{Body, Expression, TemplatePart, explicit_dependencies, format_traversal, is_identifier};
use crate::names::{IdentifierAllocator, path_suffix, snake_case};
use crate::portability::{MAX_INLINE_JSON_LENGTH, parse_json_document};
use crate::secret_copies::SecretCopies;
use crate::terraform::configuration::Configuration;
use crate::terraform::evaluation::Exposure;
use crate::terraform::lifecycle::Lifecycle;
use crate::terraform::sensitivity::{inherit_marks, is_sensitive};
use crate::terraform::state::ProviderAddress;
use crate::text_layout::{is_multiline, split_json};

/// An entry of `required_providers`: a source address and a version.
pub(crate) type Requirement = (String, Option<String>);

pub(crate) struct ProviderBlock<'a> {
    pub local_name: &'a str,
    pub address: &'a ProviderAddress,
    pub names: &'a ObjectNames,
    pub settings: &'a Value,
    /// `None` if the root module requires the provider.
    pub requirement: Option<&'a Requirement>,
}

impl ProviderBlock<'_> {
    fn reference(&self) -> String {
        format!("{}{}", self.local_name, self.address.alias_suffix())
    }
}

pub(crate) struct ResourceBlock<'a> {
    pub address: &'a Address,
    pub names: &'a ObjectNames,
    pub config: &'a Value,
    pub provider: usize,
    pub references: &'a dyn References,
    /// The indexes of the resources that this resource depends on, in ascending order.
    pub dependencies: &'a [usize],
    pub lifecycle: Lifecycle,
    pub import: Option<ImportDetails<'a>>,
    /// The configuration has a block for the resource.
    pub is_declared: bool,
    pub is_in_state: bool,
}

/// The parts of the code that only an imported resource has.
pub(crate) struct ImportDetails<'a> {
    /// The key of the `import` block, if one should be generated.
    pub key: Option<&'a ImportKey>,
    /// The comments in the `lifecycle` block.
    pub comments: Vec<String>,
    /// Whether free-form text becomes variables.
    pub hides_text: bool,
}

/// Finds the attributes of earlier resources that the arguments of one resource refer to.
pub(crate) trait References {
    /// Returns the index of the resource that the value at `path` comes from, and the code that refers to it.
    fn find_exact(&self, path: &str, value: &Value) -> Option<(usize, &str)>;

    /// Returns the first generated value inside `text`, with its position, its resource and the code that refers to it.
    fn find_embedded(&self, path: &str, text: &str) -> Option<(Range<usize>, usize, &str)>;
}

/// Provider blocks refer to no resource.
impl References for () {
    fn find_exact(&self, _: &str, _: &Value) -> Option<(usize, &str)> {
        None
    }

    fn find_embedded(&self, _: &str, _: &str) -> Option<(Range<usize>, usize, &str)> {
        None
    }
}

/// An input variable for a value that stays out of the code.
pub(crate) struct Variable {
    pub name: String,
    /// `None` if only the user knows the value.
    value: Option<Json>,
    /// Whether the generated code uses this variable. If not, the variable only supplies a value to the plan for code
    /// that an earlier run generated.
    pub is_new: bool,
    ty: Type,
    is_sensitive: bool,
    is_ephemeral: bool,
    origin: String,
}

impl Variable {
    pub(crate) fn has_value(&self) -> bool {
        self.value.is_some()
    }
}

impl Display for Variable {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}: {}", self.name, self.origin)
    }
}

/// The layout of strings in generated code.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum StringLayout {
    /// Text and JSON span several lines.
    Readable,
    /// Each string is one quoted template, for code that is only the input of a Pulumi program's generator.
    Quoted,
}

pub(crate) struct GeneratedCode {
    pub main: String,
    /// Additions to an existing `required_providers` block, which only an override file can make.
    pub overrides: String,
    pub variables: Vec<Variable>,
    /// For each resource, the path of each reference and the resource that it refers to.
    pub references: Vec<Vec<(String, usize)>>,
}

impl GeneratedCode {
    /// Generates the code for `resources`, which must be in dependency order. Variables replace sensitive values and
    /// copies of `secrets`.
    pub(crate) fn new(
        providers: &[ProviderBlock<'_>],
        resources: &[ResourceBlock<'_>],
        configuration: &Configuration,
        secrets: SecretCopies,
        layout: StringLayout,
    ) -> Self {
        let mut writer = BlockWriter {
            secrets,
            layout,
            identifiers: IdentifierAllocator::default(),
            declared: configuration.variable_names(),
            variables: Vec::new(),
            owner: String::new(),
            is_new: false,
            is_provider: true,
            is_write_only: false,
            is_import: false,
            hides_text: false,
            text_kind: TextKind::Typed,
            label: None,
            sources: &(),
            referenced: Vec::new(),
        };

        let mut providers_to_require = HashSet::new();
        let mut providers_to_configure = HashSet::new();
        for resource in resources {
            if !resource.is_declared {
                providers_to_require.insert(resource.provider);
            }
            // Without a `provider` block, the provider would connect to its default server.
            if !resource.is_declared || !resource.is_in_state {
                providers_to_configure.insert(resource.provider);
            }
        }

        let mut blocks = Body::default();
        let mut required = BTreeMap::new();
        for (index, provider) in providers.iter().enumerate() {
            let mut body = Body::default();
            if let Some(alias) = &provider.address.alias {
                body.add_attribute("alias", &Expression::string(alias));
            }

            // Generate a `provider` block only if the project lacks one. Convert the settings either way, to collect
            // the values of their variables.
            let is_new =
                providers_to_configure.contains(&index) && configuration.provider_body(provider.address).is_none();
            writer.owner = format!("provider {}", provider.reference());
            writer.is_new = is_new;
            writer.write_fields(&mut body, provider.names, provider.settings, "");

            if is_new && !body.is_empty() {
                blocks.add_block("provider", &[provider.local_name], &body);
            }
            if let Some(requirement) = provider.requirement
                && providers_to_require.contains(&index)
            {
                required.insert(provider.local_name, requirement);
            }
        }

        writer.is_provider = false;
        let mut references = Vec::new();
        for resource in resources {
            // Convert declared resources too, since the plan needs values for the variables that an earlier run
            // generated.
            let body = writer.resource_block(resource, &providers[resource.provider], resources);
            references.push(std::mem::take(&mut writer.referenced));

            if !resource.is_declared {
                blocks.add_block("resource", &[&resource.address.type_name, &resource.address.resource.name], &body);
            }
            if let Some(key) = resource.import.as_ref().and_then(|import| import.key) {
                blocks.add_block("import", &[], &import_block(resource.address, key));
            }
        }

        let mut main = Body::default();
        let mut overrides = Body::default();
        if !required.is_empty() {
            // Only an override file can add to an existing `required_providers` block.
            let file = if configuration.has_required_providers() { &mut overrides } else { &mut main };
            file.add_block("terraform", &[], &required_providers_block(&required));
        }

        // Declare only the variables that new blocks use and that the project does not declare yet.
        for variable in &writer.variables {
            if variable.is_new && !writer.declared.contains(&variable.name) {
                main.add_block("variable", &[&variable.name], &variable_block(variable));
            }
        }
        main.append(&blocks);

        Self { main: main.into_string(), overrides: overrides.into_string(), variables: writer.variables, references }
    }

    /// Returns the content of a `.tfvars.json` file for the variables that the destination does not set itself.
    pub(crate) fn to_tfvars(&self, is_set: impl Fn(&str) -> bool) -> Json {
        self.variables
            .iter()
            .filter(|variable| !is_set(&variable.name))
            .filter_map(|variable| Some((variable.name.clone(), variable.value.clone()?)))
            .collect()
    }
}

fn import_block(address: &Address, key: &ImportKey) -> Body {
    fn literal(json: &Json) -> Expression {
        match json {
            Json::String(text) => Expression::string(text),
            Json::Array(items) => Expression::List(items.iter().map(literal).collect()),
            Json::Object(fields) => Expression::Object(fields.iter().map(|(k, v)| (k.clone(), literal(v))).collect()),
            other => Expression::code(other),
        }
    }

    let mut body = Body::default();
    body.add_attribute("to", &Expression::code(address));
    match key {
        ImportKey::Id(id) => body.add_attribute("id", &Expression::string(id)),
        ImportKey::Identity(fields) => body.add_attribute("identity", &literal(&fields.clone().into())),
    }
    body
}

fn required_providers_block(required: &BTreeMap<&str, &Requirement>) -> Body {
    let mut providers = Body::default();
    for (name, (source, version)) in required {
        let mut fields = vec![("source".to_owned(), Expression::string(source))];
        if let Some(version) = version {
            fields.push(("version".to_owned(), Expression::string(version)));
        }
        providers.add_attribute(name, &Expression::Object(fields));
    }

    let mut settings = Body::default();
    settings.add_block("required_providers", &[], &providers);
    settings
}

fn variable_block(variable: &Variable) -> Body {
    let mut body = Body::default();
    body.add_attribute("description", &Expression::string(&variable.origin));
    body.add_attribute("type", &type_constraint(&variable.ty));
    if variable.is_sensitive {
        body.add_attribute("sensitive", &Expression::code(true));
    }
    if variable.is_ephemeral {
        body.add_attribute("ephemeral", &Expression::code(true));
    }
    body
}

fn type_constraint(ty: &Type) -> Expression {
    let call = |name, argument| Expression::call(name, [argument]);
    match ty {
        Type::String => Expression::code("string"),
        Type::Number => Expression::code("number"),
        Type::Bool => Expression::code("bool"),
        Type::List(element) => call("list", type_constraint(element)),
        Type::Set(element) => call("set", type_constraint(element)),
        Type::Map(element) => call("map", type_constraint(element)),
        Type::Tuple(elements) => call("tuple", Expression::List(elements.iter().map(type_constraint).collect())),
        Type::Object(object) if object.attributes.keys().all(|name| is_identifier(name)) => {
            let attributes = object.attributes.iter().map(|(name, ty)| (name.to_string(), type_constraint(ty)));
            call("object", Expression::Object(attributes.collect()))
        }
        Type::Object(_) | Type::Dynamic => Expression::code("any"),
    }
}

/// Converts configurations to blocks, in which references and variables replace all secrets.
struct BlockWriter<'a> {
    secrets: SecretCopies,
    layout: StringLayout,
    identifiers: IdentifierAllocator,
    /// The names of the variables that the destination project already declares.
    declared: HashSet<String>,
    variables: Vec<Variable>,
    /// The address of the current resource or provider.
    owner: String,
    is_new: bool,
    is_provider: bool,
    is_write_only: bool,
    is_import: bool,
    hides_text: bool,
    /// The kind of text in the current attribute.
    text_kind: TextKind,
    /// The name in the current name-value pair.
    label: Option<String>,
    sources: &'a dyn References,
    /// The path of each reference, and the resource that it refers to.
    referenced: Vec<(String, usize)>,
}

impl<'a> BlockWriter<'a> {
    fn resource_block(
        &mut self,
        resource: &ResourceBlock<'a>,
        provider: &ProviderBlock<'_>,
        all: &[ResourceBlock<'_>],
    ) -> Body {
        self.owner = resource.address.to_string();
        self.is_new = !resource.is_declared;
        self.sources = resource.references;
        self.is_import = resource.import.is_some();
        self.hides_text = resource.import.as_ref().is_some_and(|import| import.hides_text);

        // Terraform infers the provider from the first word of the type, so only other providers must be named.
        let mut body = Body::default();
        let provider = provider.reference();
        if resource.address.type_name.split('_').next() != Some(&provider) {
            body.add_attribute("provider", &Expression::Code(provider));
        }
        self.write_fields(&mut body, resource.names, resource.config, "");

        // `depends_on` lists only the dependencies that no reference or other dependency implies.
        let referenced: Vec<_> = self.referenced.iter().map(|(_, index)| *index).collect();
        let explicit = explicit_dependencies(resource.dependencies, &referenced, |index| all[index].dependencies);
        let depends_on = explicit.into_iter().map(|index| {
            // The root module cannot refer to a resource inside a module, so depend on the module call instead.
            let address = all[index].address;
            match address.module.0.first() {
                Some(call) => format!("module.{}", call.name),
                None => address.block_address(),
            }
        });
        body.add_references("depends_on", depends_on.collect::<BTreeSet<_>>());

        let mut lifecycle = Body::default();
        for comment in resource.import.iter().flat_map(|import| &import.comments) {
            lifecycle.add_comment(comment);
        }
        if resource.lifecycle.prevent_destroy {
            lifecycle.add_attribute("prevent_destroy", &Expression::code(true));
        }
        if resource.lifecycle.retains {
            lifecycle.add_attribute("destroy", &Expression::code(false));
        }
        lifecycle.add_references("ignore_changes", resource.lifecycle.ignore_changes.iter().map(format_traversal));

        if !lifecycle.is_empty() {
            body.add_block("lifecycle", &[], &lifecycle);
        }
        body
    }

    /// Writes the arguments of a block, and then its nested blocks.
    fn write_fields(&mut self, body: &mut Body, names: &ObjectNames, object: &Value, path: &str) {
        let mut fields: Vec<_> = names.fields().collect();
        fields.sort_by_key(|field| matches!(field.source, FieldSource::Block(_)));

        for field in fields {
            let name = &*field.terraform;
            let Some(value) = object.attribute(name).filter(|value| !value.is_null()) else {
                // A provider may store an empty collection as null.
                if field.required && field.source == FieldSource::Attribute {
                    match &field.shape {
                        Shape::List(_) | Shape::Set(_) => body.add_attribute(name, &Expression::code("[]")),
                        Shape::Map(_) => body.add_attribute(name, &Expression::code("{}")),
                        _ => {}
                    }
                }
                continue;
            };

            // A block cannot be sensitive as a whole, so its marks pass down to its arguments.
            let value = inherit_marks(value, object);
            let path = format!("{path}{name}");
            let FieldSource::Block(nesting) = field.source else {
                body.add_attribute(name, &self.convert_argument(field, &value, object, &path));
                continue;
            };

            // Write one block per element. The keys of a map become block labels.
            let Shape::Object(names) = field.shape.element().unwrap_or(&field.shape) else { continue };
            let blocks: Vec<(Option<&str>, &Value)> = match (nesting, value.as_entries()) {
                (Nesting::Single | Nesting::Group, _) => vec![(None, &value)],
                (Nesting::Map, Some(entries)) => entries.iter().map(|(key, block)| (Some(&**key), block)).collect(),
                _ => value.children().map(|block| (None, block)).collect(),
            };

            for (label, block) in blocks {
                let mut content = Body::default();
                self.with_text_kind(self.text_kind.of_attribute(name, &field.shape), |this| {
                    this.write_fields(&mut content, names, &inherit_marks(block, &value), &format!("{path}."));
                });

                // An empty group block is equivalent to an omitted one.
                if nesting != Nesting::Group || !content.is_empty() {
                    body.add_block(name, label.as_slice(), &content);
                }
            }
        }
    }

    fn with_text_kind<T>(&mut self, kind: TextKind, convert: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.text_kind, kind);
        let converted = convert(self);
        self.text_kind = outer;
        converted
    }

    /// Converts an attribute of `object`.
    fn convert_argument(&mut self, field: &Field, value: &Value, object: &Value, path: &str) -> Expression {
        let is_secret = field.sensitive
            || (self.is_provider && field.shape == Shape::String && is_credential_name(&field.terraform));
        let marks = if is_secret && !value.is_null() { Marks::SECRET } else { Marks::NONE };
        let value = value.clone().with_marks(marks);

        self.is_write_only = field.write_only;
        let omits_nulls = matches!(field.source, FieldSource::NestedAttribute(_));
        self.label = if self.hides_text && &*field.terraform == "value" { self.pair_name(object) } else { None };

        let kind = self.text_kind.of_attribute(&field.terraform, &field.shape);
        self.with_text_kind(kind, |this| this.convert_value(&value, &field.shape, omits_nulls, path))
    }

    /// Returns the name of a name-value pair, if the code shows it.
    fn pair_name(&self, pair: &Value) -> Option<String> {
        let name = pair.attribute("name").or_else(|| pair.attribute("key")).filter(|name| !is_sensitive(name))?;
        let is_shown = |text: &&str| !self.secrets.is_whole_in(text) && !TextKind::Typed.hides(text);
        name.as_str().filter(is_shown).map(str::to_owned)
    }

    /// Converts a value to an expression. `omits_nulls` is set for nested attributes, since only those can be omitted
    /// from an object.
    fn convert_value(&mut self, value: &Value, shape: &Shape, omits_nulls: bool, path: &str) -> Expression {
        // Prefer a reference to the resource that the value comes from.
        if let Some((index, reference)) = self.sources.find_exact(path, value) {
            self.referenced.push((path.to_owned(), index));
            return Expression::code(reference);
        }

        // Secrets become variables, so that they never appear in the code.
        let is_missing = self.is_import && !value.is_known();
        if (is_sensitive(value) && !self.is_write_only) || is_missing {
            return self.add_variable(value, path);
        }

        let keys = value.as_entries().into_iter().flatten().map(|(key, _)| &**key);
        let mut strings = value.as_str().into_iter().chain(keys);
        if is_sensitive(value) || strings.any(|text| self.secrets.is_whole_in(text)) {
            // The state does not mark write-only values or copies of secrets, so the plan must not mark them either.
            return Expression::call("nonsensitive", [self.add_variable(value, path)]);
        }

        if self.hides_text
            && let Some(expression) = self.hide_text(value, shape, path)
        {
            return expression;
        }

        let element = shape.element().unwrap_or(&Shape::Dynamic);
        let literal = match (value.kind(), shape) {
            (ValueKind::Null(_) | ValueKind::Unknown(..), _) => Expression::code("null"),
            (ValueKind::Bool(flag), _) => return Expression::code(flag),
            (ValueKind::Number(number), _) => return Expression::code(number),
            (ValueKind::String(text), _) => {
                // Write long JSON as readable HCL, provided that `jsonencode` reproduces the exact text.
                if text.len() > MAX_INLINE_JSON_LENGTH
                    && let Some(document) = parse_json_document(text)
                {
                    return Expression::call("jsonencode", [self.convert_json(&document, path)]);
                }
                return self.convert_string(text, path);
            }
            (ValueKind::Object(entries), Shape::Object(names)) => {
                let mut attributes = Vec::new();
                for (name, entry) in entries.iter().filter(|(_, entry)| !omits_nulls || !entry.is_null()) {
                    let Some(field) = names.by_terraform(name) else { continue };
                    let expression = self.convert_argument(field, entry, value, &format!("{path}.{name}"));
                    attributes.push((name.to_string(), expression));
                }
                Expression::Object(attributes)
            }
            (ValueKind::Object(entries) | ValueKind::Map(_, entries), _) => {
                let entries = entries.iter().map(|(key, entry)| {
                    let kind = self.text_kind.of_entry(key, entry.as_entries().is_some());
                    let convert =
                        |this: &mut Self| this.convert_value(entry, element, omits_nulls, &format!("{path}.{key}"));
                    (key.to_string(), self.with_text_kind(kind, convert))
                });
                Expression::Object(entries.collect())
            }
            _ => {
                let items = value
                    .children()
                    .enumerate()
                    .map(|(index, item)| self.convert_value(item, element, omits_nulls, &format!("{path}[{index}]")))
                    .collect();
                Expression::List(items)
            }
        };

        // The state records the type of a dynamic value, so a literal of another type would show up as a change.
        if *shape == Shape::Dynamic { cast_literal(literal, &value.ty()) } else { literal }
    }

    /// Replaces free-form text with variables, apart from its references. Returns `None` for any other value.
    fn hide_text(&mut self, value: &Value, shape: &Shape, path: &str) -> Option<Expression> {
        let hides = |value: &Value| value.as_str().is_some_and(|text| self.text_kind.hides(text));
        let is_for_terraform = self.layout == StringLayout::Readable;
        let is_document = |value: &Value| is_for_terraform && value.as_str().is_some_and(is_document);

        // A list of arguments is one variable, unless it has references.
        let is_list = matches!(shape, Shape::List(element) if **element == Shape::String);
        if is_list && value.children().any(hides) {
            let has_reference = value.children().enumerate().any(|(index, item)| {
                let path = format!("{path}[{index}]");
                let text = item.as_str().unwrap_or_default();
                self.sources.find_exact(&path, item).is_some() || self.sources.find_embedded(&path, text).is_some()
            });
            if has_reference {
                return None;
            }
            if value.children().all(is_document) {
                return Some(self.add_document_variable(value, path));
            }
            return Some(Expression::call("nonsensitive", [self.add_variable(value, path)]));
        }

        let text = value.as_str().filter(|_| hides(value))?;
        if is_document(value) {
            let variable = self.add_document_variable(value, path);
            return Some(with_references(variable, text, &self.embedded_references(text, path)));
        }

        let mut parts = self.template_parts(text, path);
        if parts.len() == 1 {
            return Some(Expression::call("nonsensitive", [self.add_variable(value, path)]));
        }

        for part in &mut parts {
            if let TemplatePart::Text(text) = *part
                && !is_trivial(text)
            {
                let name = self.declare_variable(&Value::string(text), path, "a part of ");
                *part = TemplatePart::Code(format!("nonsensitive(var.{name})"));
            }
        }
        Some(Expression::template(parts))
    }

    fn convert_json(&mut self, value: &Json, path: &str) -> Expression {
        match value {
            Json::Array(items) => Expression::List(items.iter().map(|item| self.convert_json(item, path)).collect()),
            Json::Object(entries) => Expression::Object(
                entries.iter().map(|(key, entry)| (key.clone(), self.convert_json(entry, path))).collect(),
            ),
            Json::String(text) => self.convert_string(text, path),
            other => Expression::code(other),
        }
    }

    fn convert_string(&mut self, text: &str, path: &str) -> Expression {
        if self.layout == StringLayout::Readable {
            if is_multiline(text) {
                return Expression::multiline(self.template_parts(text, path));
            }
            if let Some(pieces) = split_json(text) {
                return self.convert_json_text(&pieces, path);
            }
        }

        Expression::template(self.template_parts(text, path))
    }

    /// Indents a JSON document that `jsonencode` cannot reproduce. The code removes the added whitespace again.
    fn convert_json_text(&mut self, pieces: &[(usize, &str)], path: &str) -> Expression {
        // No line of a heredoc should end with a space, so the code restores a space that follows every comma.
        let has_spaced_commas = pieces.iter().any(|(_, piece)| piece.ends_with(", "))
            && !pieces.iter().any(|(_, piece)| piece.ends_with(','));

        let mut indented: String = pieces.iter().map(|(depth, piece)| "  ".repeat(*depth) + piece + "\n").collect();
        if has_spaced_commas {
            indented = indented.replace(", \n", ",\n");
        }

        let replace =
            |text, old, new| Expression::call("replace", [text, Expression::string(old), Expression::string(new)]);
        let mut document = Expression::multiline(self.template_parts(&indented, path));
        if has_spaced_commas {
            document = replace(document, ",\n", ", \n");
        }
        replace(document, "/\n */", "")
    }

    /// Splits a string at the generated values in it, which become references.
    fn template_parts<'t>(&mut self, text: &'t str, path: &str) -> Vec<TemplatePart<'t>> {
        let mut parts = Vec::new();
        let mut start = 0;
        for (range, reference) in self.embedded_references(text, path) {
            parts.push(TemplatePart::Text(&text[start..range.start]));
            parts.push(TemplatePart::Code(reference));
            start = range.end;
        }

        parts.push(TemplatePart::Text(&text[start..]));
        parts
    }

    /// Returns the position of each generated value in `text`, with the code that refers to it.
    fn embedded_references(&mut self, text: &str, path: &str) -> Vec<(Range<usize>, String)> {
        let mut references = Vec::new();
        let mut start = 0;
        while let Some((range, index, reference)) = self.sources.find_embedded(path, &text[start..]) {
            references.push((start + range.start..start + range.end, reference.to_owned()));
            self.referenced.push((path.to_owned(), index));
            start += range.end;
        }
        references
    }

    /// Declares a variable for documents. Plans print them, so only a secret is a reason to hide them from policies.
    fn add_document_variable(&mut self, value: &Value, path: &str) -> Expression {
        let content = json::to_json(value, &value.ty()).unwrap_or_default();
        let has_secret = value.children().any(is_sensitive)
            || contains_credential(&content)
            || self.secrets.is_in_json(&content, Exposure::Private);

        let variable = self.add_variable(value, path);
        if has_secret {
            return Expression::call("nonsensitive", [variable]);
        }

        if let Some(declared) = self.variables.last_mut() {
            declared.is_sensitive = false;
        }
        variable
    }

    fn add_variable(&mut self, value: &Value, path: &str) -> Expression {
        Expression::Code(format!("var.{}", self.declare_variable(value, path, "")))
    }

    /// Returns the name of a new variable. Its description starts with `qualifier`.
    fn declare_variable(&mut self, value: &Value, path: &str, qualifier: &str) -> String {
        // Earlier releases put the whole path in variable names, so reuse such a name if it is already declared.
        let full_name = snake_case(&format!("{} {path}", self.owner));
        let short_name = snake_case(&format!("{} {}", self.owner, self.label.as_deref().unwrap_or(path_suffix(path))));
        let name = self.identifiers.allocate(if self.declared.contains(&full_name) { &full_name } else { &short_name });

        let ty = value.ty();
        let label = self.label.as_ref().map(|label| format!(" for {label}")).unwrap_or_default();
        let is_missing = self.is_import && !value.is_known();
        self.variables.push(Variable {
            name: name.clone(),
            value: (!is_missing).then(|| json::to_json(value, &ty).unwrap_or_default()),
            is_new: self.is_new,
            is_sensitive: true,
            is_ephemeral: self.is_write_only,
            origin: format!("{qualifier}`{path}`{label} of {}", self.owner),
            ty,
        });

        name
    }
}

/// Wraps `literal` in a conversion to `ty`. The state records the type of a dynamic value, so a literal of another type
/// would show up as a change.
fn cast_literal(literal: Expression, ty: &Type) -> Expression {
    let function = match ty {
        Type::String => "tostring",
        Type::Number => "tonumber",
        Type::Bool => "tobool",
        Type::List(_) => "tolist",
        Type::Set(_) => "toset",
        Type::Map(_) => "tomap",
        Type::Dynamic | Type::Object(_) | Type::Tuple(_) => return literal,
    };
    Expression::call(function, [literal])
}
