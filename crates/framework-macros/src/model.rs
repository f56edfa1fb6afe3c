//! Implements `#[derive(Model)]`.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Data, DeriveInput, Error, Expr, Fields, Ident, Result, Type};

use crate::options::{FieldOptions, Nesting};
use crate::{flatten, rules, string_enum};

pub(crate) struct Field<'f> {
    ident: &'f Ident,
    pub ty: &'f Type,
    pub name: String,
    pub options: FieldOptions,
}

pub(crate) fn expand(input: &DeriveInput) -> Result<TokenStream> {
    if let Some(parameter) = input.generics.params.first() {
        return Err(Error::new(parameter.span(), "`Model` cannot be derived for generic types"));
    }
    if let Data::Enum(data) = &input.data {
        return string_enum::expand(input, data);
    }

    let fields = parse_fields(input)?;
    let has_flattened = fields.iter().any(|field| field.options.flatten);
    if !has_flattened {
        rules::check_relations(&fields)?;
    }
    let options = FieldOptions::parse(&input.attrs, true)?;

    let ident = &input.ident;
    let assertions = fields.iter().filter(|field| !field.options.flatten).map(expand_type_assertions);
    let conversions = expand_conversions(ident, &fields, options.timeouts);
    let definition = expand_definition(ident, &fields, &options);
    let flatten_impl = flatten::expand_impl(ident, &fields, options.timeouts);
    let flatten_assertions = has_flattened.then(|| flatten::expand_assertions(ident, &fields, options.timeouts));

    // The anonymous constant keeps these imports out of the user's module.
    Ok(quote! {
        const _: () = {
            use ::denobridge_framework::model::{Checks, FieldRules, Model, ModelError, ModelValue, Shape, ToValue, support};
            use support::denobridge_core::cty::{Type, Value};
            use support::denobridge_core::schema::Nesting;

            const _: bool = <#ident as ModelValue>::A_MODEL_CANNOT_BE_RECURSIVE;
            #(#assertions)*
            #conversions
            #definition
            #flatten_impl
            #flatten_assertions
        };
    })
}

fn parse_fields(input: &DeriveInput) -> Result<Vec<Field<'_>>> {
    let Data::Struct(data) = &input.data else {
        return Err(Error::new(input.span(), "`Model` can only be derived for structs and enums"));
    };
    let Fields::Named(fields) = &data.fields else {
        return Err(Error::new(input.span(), "`Model` can only be derived for structs with named fields"));
    };

    let mut parsed = Vec::new();
    for field in &fields.named {
        let Some(ident) = &field.ident else { continue };
        let options = FieldOptions::parse(&field.attrs, false)?;
        options.check_conflicts(ident.span())?;

        let name = options.name.clone().unwrap_or_else(|| ident.unraw().to_string());
        parsed.push(Field { ident, ty: &field.ty, name, options });
    }

    Ok(parsed)
}

/// Generates compile-time assertions that a field's type supports its options.
fn expand_type_assertions(field: &Field<'_>) -> TokenStream {
    let Field { ty, name, options, .. } = field;
    let assertion =
        |check: TokenStream, message: String| quote_spanned!(ty.span()=> const _: () = assert!(#check, #message););

    if let Some(nesting) = options.blocks {
        // `ModelValue::MODELS` counts the collections around a model: 0 for `Rule`, and 1 for `Vec<Rule>`.
        let collection_depth: u8 = match nesting {
            Nesting::Single | Nesting::Group | Nesting::Object => 0,
            Nesting::List | Nesting::Set | Nesting::Map => 1,
        };
        let mut assertions = assertion(
            quote!(matches!(<#ty as ModelValue>::MODELS, Some(#collection_depth))),
            format!(
                "`{name}` must be a model for single and group blocks, or a collection of models for list, set and \
                 map blocks"
            ),
        );

        // Without `min`, a single block may be omitted, which makes its value null.
        if nesting == Nesting::Single && options.min.is_none() {
            assertions.extend(assertion(
                quote!(<#ty as ModelValue>::HOLDS_NULL),
                format!("`{name}` is an optional block, so its type must be Option<_> or Tf<_>"),
            ));
        }
        return assertions;
    }

    // The field is an attribute, and Terraform does not allow blocks inside attributes.
    let mut assertions = assertion(
        quote!(!<#ty as ModelValue>::HAS_BLOCKS),
        format!("`{name}` contains a model with nested blocks, so it must be declared with `blocks`"),
    );

    // A write-only attribute is null in plans and state, even if the configuration always sets it.
    let is_always_set = options.required || options.default.is_some();
    if !is_always_set || options.write_only {
        assertions.extend(assertion(
            quote!(<#ty as ModelValue>::HOLDS_NULL),
            format!("`{name}` may be null: its type must be Option<_> or Tf<_>"),
        ));
    }

    if options.computed {
        assertions.extend(assertion(
            quote!(<#ty as ModelValue>::HOLDS_UNKNOWN),
            format!("`{name}` is computed and may be unknown during planning: its type must be Tf<_>"),
        ));
    }
    assertions
}

fn nesting_override(field: &Field<'_>) -> TokenStream {
    match field.options.blocks.or(field.options.nested) {
        None => quote!(support::As::Itself),
        Some(Nesting::Object) => quote!(support::As::Plain),
        Some(Nesting::List) => quote!(support::As::Nesting(Nesting::List)),
        Some(Nesting::Set) => quote!(support::As::Nesting(Nesting::Set)),
        Some(Nesting::Map | Nesting::Single | Nesting::Group) => quote!(support::As::Itself),
    }
}

/// Generates the conversion and validation code.
fn expand_conversions(ident: &Ident, fields: &[Field<'_>], is_timeouts: bool) -> TokenStream {
    let (flattened, own): (Vec<_>, Vec<_>) = fields.iter().partition(|field| field.options.flatten);
    let flattened_types: Vec<&Type> = flattened.iter().map(|field| field.ty).collect();

    let writes = own.iter().map(|field| {
        let Field { name, ident: field_ident, .. } = field;
        let nesting = nesting_override(field);
        quote!((#name, support::write(&self.#field_ident, #nesting)))
    });

    let mut object = quote!(Value::object::<&'static str>([#(#writes),*]));
    for Field { ident: field_ident, .. } in flattened {
        object = quote!(support::write_flattened(&#object, &self.#field_ident));
    }

    // A field whose type cannot hold null reads a null attribute as its default.
    let reads = fields.iter().map(|field| {
        let Field { name, ident: field_ident, .. } = field;
        if field.options.flatten {
            return quote!(#field_ident: ModelValue::from_value(object)?);
        }

        match &field.options.default {
            Some(default) => {
                let default = expand_default(default);
                quote!(#field_ident: support::field_or(object, #name, || #default)?)
            }
            None => quote!(#field_ident: support::field(object, #name)?),
        }
    });

    let checks = fields.iter().map(rules::expand_checks);
    let rules = own.iter().map(|field| {
        let name = &field.name;
        let attribute = field.options.blocks.is_none().then(|| expand_attribute(field));
        let rules = rules::expand_rules(field, attribute);
        quote!((#name, #rules))
    });

    let rules = quote! {
        FieldRules::model(::std::vec![#(#rules),*], #is_timeouts) #(.with_flattened::<#flattened_types>())*
    };

    let has_blocks = fields.iter().any(|field| field.options.blocks.is_some());
    let field_types = fields.iter().map(|field| field.ty);

    // The type and rules are built once per model. `let _` avoids unused warnings for a model without fields.
    quote! {
        impl ToValue for #ident {
            fn to_value(&self) -> Value {
                #object
            }
        }

        impl ModelValue for #ident {
            type Known = Self;

            const HAS_BLOCKS: bool = #has_blocks #(|| <#flattened_types as ModelValue>::HAS_BLOCKS)*;
            const MODELS: ::core::option::Option<u8> = ::core::option::Option::Some(0);
            const A_MODEL_CANNOT_BE_RECURSIVE: bool =
                true #(&& <#field_types as ModelValue>::A_MODEL_CANNOT_BE_RECURSIVE)*;

            fn shape() -> Shape {
                Shape::Models(Nesting::Single, ::std::boxed::Box::new(<Self as Model>::definition()))
            }

            fn ty() -> Type {
                static TYPE: ::std::sync::OnceLock<Type> = ::std::sync::OnceLock::new();
                ::core::clone::Clone::clone(TYPE.get_or_init(|| Self::shape().ty()))
            }

            fn rules() -> FieldRules {
                static RULES: ::std::sync::OnceLock<FieldRules> = ::std::sync::OnceLock::new();
                ::core::clone::Clone::clone(RULES.get_or_init(|| #rules))
            }

            fn from_value(value: &Value) -> ::core::result::Result<Self, ModelError> {
                let object = support::object(value, Self::ty)?;
                let _ = object;
                ::core::result::Result::Ok(Self { #(#reads),* })
            }

            fn known(&self) -> ::core::option::Option<&Self> {
                ::core::option::Option::Some(self)
            }

            fn check(value: &Value, checks: &mut Checks) {
                let _ = (value, &checks);
                #(#checks)*
            }
        }
    }
}

fn expand_definition(ident: &Ident, fields: &[Field<'_>], options: &FieldOptions) -> TokenStream {
    let additions = fields.iter().map(expand_addition);

    let name = ident.to_string();
    let description = options.description.expand_setter();
    let deprecated = options.deprecated.iter().map(|text| quote!(.deprecated(#text)));
    let computed = options.computed;
    quote! {
        impl Model for #ident {
            const NAME: &'static str = #name;

            fn definition() -> ::denobridge_framework::schema::BlockDefinition {
                let definition = ::denobridge_framework::schema::SchemaDefinition::default()
                    #description
                    #(#deprecated)*;
                ::denobridge_framework::schema::BlockDefinition { computed: #computed, ..definition.root }
                    #(#additions)*
            }
        }
    }
}

/// Generates the builder call that adds a field to the definition of its model.
fn expand_addition(field: &Field<'_>) -> TokenStream {
    let Field { ty, options, .. } = field;
    if options.flatten {
        return quote!(.with_flattened::<#ty>());
    }
    if options.blocks.is_some() {
        let block = expand_block(field);
        return quote!(.with_block(#block));
    }

    let attribute = expand_attribute(field);
    let variables = &options.variables;
    quote!(.with_attribute(support::with_environment(#attribute, &[#(#variables),*])))
}

fn expand_attribute(field: &Field<'_>) -> TokenStream {
    let Field { name, ty, options, .. } = field;
    let nesting = nesting_override(field);

    let flags = [
        (options.required, quote!(.required())),
        (options.optional, quote!(.optional())),
        (options.computed, quote!(.computed())),
        (options.keep, quote!(.use_state_for_unknown())),
        (options.replace, quote!(.requires_replace())),
        (options.sensitive, quote!(.sensitive())),
        (options.write_only, quote!(.write_only())),
    ];
    let flags = flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, setter)| setter);

    // Iterating over an `Option` lets `#(...)*` emit a setter only if the option is set.
    let one_of = options.one_of.iter().map(|values| quote!(.one_of(#values)));
    let description = options.description.expand_setter();
    let deprecated = options.deprecated.iter().map(|text| quote!(.deprecated(#text)));
    let attribute =
        quote!(support::attribute::<#ty>(#name, #nesting) #(#flags)* #(#one_of)* #description #(#deprecated)*);

    match options.default.as_ref().map(expand_default) {
        Some(default) => quote!(support::with_default(#attribute, #default)),
        None => attribute,
    }
}

fn expand_default(default: &Expr) -> TokenStream {
    match default {
        Expr::Array(array) => {
            let elements = array.elems.iter().map(expand_default);
            quote!(Value::tuple([#(#elements),*]))
        }
        _ => quote!(support::value(#default)),
    }
}

fn expand_block(field: &Field<'_>) -> TokenStream {
    let Field { name, ty, options, .. } = field;

    let nesting = options.blocks.map(Nesting::expand_variant);
    let min = options.min.iter().map(|count| quote!(.at_least(#count)));
    let max = options.max.iter().map(|count| quote!(.at_most(#count)));
    let computed = options.computed.then(|| quote!(.computed()));
    let description = options.description.expand_setter();
    let deprecated = options.deprecated.iter().map(|text| quote!(.deprecated(#text)));
    quote! {
        support::block::<#ty>(#name, Nesting::#nesting) #(#min)* #(#max)* #computed #description #(#deprecated)*
    }
}
