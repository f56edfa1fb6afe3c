//! Parses `#[tf(…)]` options.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::meta::ParseNestedMeta;
use syn::punctuated::Punctuated;
use syn::{Attribute, Error, Expr, ExprArray, ExprLit, Lit, LitInt, LitStr, Meta, Result, Token};

/// A description and its format.
#[derive(Default)]
pub(crate) struct Description {
    pub text: String,
    pub markdown: bool,
}

impl Description {
    /// Generates the builder call that sets the description, unless it is empty.
    pub(crate) fn expand_setter(&self) -> TokenStream {
        let text = &self.text;
        if text.is_empty() {
            TokenStream::new()
        } else if self.markdown {
            quote!(.markdown(#text))
        } else {
            quote!(.describe(#text))
        }
    }
}

/// The nesting mode that a `blocks` or `nested` option selects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Nesting {
    List,
    Set,
    Map,
    Single,
    Group,
    Object,
}

impl Nesting {
    fn parse(text: &LitStr, allowed: &[(&str, Nesting)]) -> Result<Self> {
        if let Some((_, nesting)) = allowed.iter().find(|(name, _)| *name == text.value()) {
            return Ok(*nesting);
        }

        let names: Vec<&str> = allowed.iter().map(|(name, _)| *name).collect();
        Err(Error::new(text.span(), format!("must be one of: {}", names.join(", "))))
    }

    /// Generates the name of the corresponding `schema::Nesting` variant.
    pub(crate) fn expand_variant(self) -> TokenStream {
        match self {
            Self::List => quote!(List),
            Self::Set => quote!(Set),
            Self::Map => quote!(Map),
            Self::Group => quote!(Group),
            Self::Single | Self::Object => quote!(Single),
        }
    }
}

/// The options of a field.
#[derive(Default)]
pub(crate) struct FieldOptions {
    pub name: Option<String>,
    pub required: bool,
    pub optional: bool,
    pub computed: bool,
    pub always_present: bool,
    pub keep: bool,
    pub replace: bool,
    pub sensitive: bool,
    pub write_only: bool,
    pub default: Option<Expr>,
    pub validators: Vec<Expr>,
    pub element_validators: Vec<Expr>,
    pub key_validators: Vec<Expr>,
    /// The field's relations, each as the name of a `support::Relation` variant and the attributes it refers to.
    pub relations: Vec<(&'static str, Vec<LitStr>)>,
    pub equal: Option<Expr>,
    pub replace_if: Option<Expr>,
    /// Environment variables, in order of precedence.
    pub variables: Vec<LitStr>,
    pub timeouts: bool,
    pub one_of: Option<ExprArray>,
    pub blocks: Option<Nesting>,
    pub nested: Option<Nesting>,
    pub flatten: bool,
    pub min: Option<LitInt>,
    pub max: Option<LitInt>,
    pub description: Description,
    pub deprecated: Option<String>,
    /// The number of options that were written.
    count: usize,
}

impl FieldOptions {
    /// Parses the doc comment and `#[tf(…)]` options of a field or struct. Structs support fewer options.
    pub(crate) fn parse(attributes: &[Attribute], is_struct: bool) -> Result<Self> {
        let mut options = Self { description: parse_doc_comment(attributes), ..Self::default() };
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("tf")) {
            attribute.parse_nested_meta(|meta| {
                options.count += 1;
                if is_struct { options.parse_struct_option(&meta) } else { options.parse_field_option(&meta) }
            })?;
        }
        Ok(options)
    }

    fn parse_struct_option(&mut self, meta: &ParseNestedMeta<'_>) -> Result<()> {
        match option_name(meta).as_str() {
            "computed" => self.computed = true,
            "description" => self.description = Description { text: parse_string(meta)?.value(), markdown: false },
            "deprecated" => self.deprecated = Some(parse_string(meta)?.value()),
            "timeouts" => self.timeouts = true,
            word => return Err(meta.error(unknown_option_message(word, STRUCT_OPTIONS))),
        }
        Ok(())
    }

    fn parse_field_option(&mut self, meta: &ParseNestedMeta<'_>) -> Result<()> {
        match option_name(meta).as_str() {
            "required" => self.required = true,
            "optional" => self.optional = true,
            "computed" => self.computed = true,
            "always_present" => self.always_present = true,
            "use_state_for_unknown" | "keep" => self.keep = true,
            "requires_replace" | "replace" => self.replace = true,
            "requires_replace_if" => self.replace_if = Some(parse_function(meta)?),
            "equal" => self.equal = Some(parse_function(meta)?),
            "env" => self.variables.push(parse_string(meta)?),
            "sensitive" => self.sensitive = true,
            "write_only" => self.write_only = true,
            "default" => self.default = Some(meta.value()?.parse()?),
            "validate" | "check" => self.validators.push(parse_function(meta)?),
            "validate_each" => self.element_validators.push(parse_function(meta)?),
            "validate_keys" => self.key_validators.push(parse_function(meta)?),
            "conflicts_with" => self.relations.push(("ConflictsWith", parse_names(meta)?)),
            "also_requires" => self.relations.push(("AlsoRequires", parse_names(meta)?)),
            "exactly_one_of" => self.relations.push(("ExactlyOneOf", parse_names(meta)?)),
            "at_least_one_of" => self.relations.push(("AtLeastOneOf", parse_names(meta)?)),
            "one_of" => self.one_of = Some(meta.value()?.parse()?),
            "blocks" => self.blocks = Some(Nesting::parse(&parse_string(meta)?, &BLOCK_NESTING_MODES)?),
            "nested" => self.nested = Some(Nesting::parse(&parse_string(meta)?, &ATTRIBUTE_NESTING_MODES)?),
            "flatten" => self.flatten = true,
            "min" => self.min = Some(meta.value()?.parse()?),
            "max" => self.max = Some(meta.value()?.parse()?),
            "name" => self.name = Some(parse_string(meta)?.value()),
            "description" => self.description = Description { text: parse_string(meta)?.value(), markdown: false },
            "deprecated" => self.deprecated = Some(parse_string(meta)?.value()),
            word => return Err(meta.error(unknown_option_message(word, FIELD_OPTIONS))),
        }
        Ok(())
    }

    /// Rejects conflicting options at compile time instead of at provider startup.
    pub(crate) fn check_conflicts(&self, span: Span) -> Result<()> {
        let error = |message: &str| Err(Error::new(span, message));

        if self.flatten && self.count > 1 {
            return error("`flatten` cannot be used with other options; set them on the flattened model's fields");
        }

        if self.replace && self.replace_if.is_some() {
            return error("use either `requires_replace` or `requires_replace_if`");
        }

        if self.blocks.is_some() {
            if self.required || self.optional {
                return error("a block is neither `required` nor `optional`; use `min` and `max` to require blocks");
            }

            let attribute_options = [
                ("always_present", self.always_present),
                ("use_state_for_unknown", self.keep),
                ("sensitive", self.sensitive),
                ("write_only", self.write_only),
                ("default", self.default.is_some()),
                ("one_of", self.one_of.is_some()),
                ("nested", self.nested.is_some()),
                ("equal", self.equal.is_some()),
                ("env", !self.variables.is_empty()),
            ];
            if let Some((option, _)) = attribute_options.iter().find(|(_, is_set)| *is_set) {
                return error(&format!("`{option}` cannot be used with `blocks`; set it on the block's attributes"));
            }
            return Ok(());
        }

        // The remaining rules apply to attributes.
        if self.min.is_some() || self.max.is_some() {
            return error("`min` and `max` can only be used with `blocks`");
        }
        if self.required && self.computed {
            return error("an attribute cannot be both `required` and `computed`");
        }
        if self.write_only && self.computed {
            return error("an attribute cannot be both `write_only` and `computed`");
        }

        if self.default.is_some() {
            if self.required {
                return error("a `required` attribute cannot have a default");
            }
            if self.write_only {
                return error("a `write_only` attribute cannot have a default, because defaults are stored in state");
            }
            if self.computed && !self.optional {
                return error("a `computed` attribute cannot have a default unless it is also `optional`");
            }
        }

        if self.always_present && !self.computed {
            return error("`always_present` requires `computed`");
        }
        if self.keep && !self.computed {
            return error("`use_state_for_unknown` requires `computed`");
        }
        if self.computed && !self.variables.is_empty() {
            return error("a setting with `env` cannot be `computed`");
        }

        Ok(())
    }
}

const STRUCT_OPTIONS: &[&str] = &["computed", "deprecated", "description", "timeouts"];

const FIELD_OPTIONS: &[&str] = &[
    "also_requires",
    "always_present",
    "at_least_one_of",
    "blocks",
    "computed",
    "conflicts_with",
    "default",
    "deprecated",
    "description",
    "env",
    "equal",
    "exactly_one_of",
    "flatten",
    "max",
    "min",
    "name",
    "nested",
    "one_of",
    "optional",
    "required",
    "requires_replace",
    "requires_replace_if",
    "sensitive",
    "use_state_for_unknown",
    "validate",
    "validate_each",
    "validate_keys",
    "write_only",
];

fn unknown_option_message(word: &str, known: &[&str]) -> String {
    const MAX_EDIT_DISTANCE: usize = 2;

    let closest = known.iter().map(|option| (strsim::damerau_levenshtein(word, option), option)).min();
    match closest {
        Some((distance, option)) if distance <= MAX_EDIT_DISTANCE => {
            format!("unknown option `{word}`; did you mean `{option}`?")
        }
        _ => format!("unknown option `{word}`; expected one of: {}", known.join(", ")),
    }
}

const BLOCK_NESTING_MODES: [(&str, Nesting); 5] = [
    ("list", Nesting::List),
    ("set", Nesting::Set),
    ("map", Nesting::Map),
    ("single", Nesting::Single),
    ("group", Nesting::Group),
];

const ATTRIBUTE_NESTING_MODES: [(&str, Nesting); 3] =
    [("list", Nesting::List), ("set", Nesting::Set), ("object", Nesting::Object)];

fn option_name(meta: &ParseNestedMeta<'_>) -> String {
    meta.path.get_ident().map(ToString::to_string).unwrap_or_default()
}

fn parse_string(meta: &ParseNestedMeta<'_>) -> Result<LitStr> {
    meta.value()?.parse()
}

/// Parses a function, written either as an expression or as a path in a string literal.
fn parse_function(meta: &ParseNestedMeta<'_>) -> Result<Expr> {
    match meta.value()?.parse()? {
        Expr::Lit(ExprLit { lit: Lit::Str(path), .. }) => path.parse(),
        expression => Ok(expression),
    }
}

/// Parses a list of attribute names, such as `["a", "b"]`.
fn parse_names(meta: &ParseNestedMeta<'_>) -> Result<Vec<LitStr>> {
    let input = meta.value()?;
    let content;
    syn::bracketed!(content in input);
    Ok(Punctuated::<LitStr, Token![,]>::parse_terminated(&content)?.into_iter().collect())
}

/// Returns the doc comment without the leading space of each line.
pub(crate) fn parse_doc_comment(attributes: &[Attribute]) -> Description {
    let mut lines = Vec::new();
    for attribute in attributes {
        if attribute.path().is_ident("doc")
            && let Meta::NameValue(doc) = &attribute.meta
            && let Expr::Lit(ExprLit { lit: Lit::Str(literal), .. }) = &doc.value
        {
            let line = literal.value();
            lines.push(line.strip_prefix(' ').unwrap_or(&line).trim_end().to_owned());
        }
    }

    Description { text: lines.join("\n").trim().to_owned(), markdown: true }
}
