//! Implements `#[derive(Model)]` for enums, which become strings with a fixed set of values.

use proc_macro2::TokenStream;
use quote::quote;
use syn::ext::IdentExt;
use syn::{Attribute, DataEnum, DeriveInput, Error, Fields, LitStr, Result, Variant};

pub(crate) fn expand(input: &DeriveInput, data: &DataEnum) -> Result<TokenStream> {
    let ident = &input.ident;
    if let Some(attribute) = tf_attributes(&input.attrs).next() {
        return Err(Error::new_spanned(attribute, "an enum has no options; set `name` on its variants"));
    }
    if data.variants.is_empty() {
        return Err(Error::new(ident.span(), "`Model` cannot be derived for an enum without variants"));
    }

    let mut names = Vec::new();
    for variant in &data.variants {
        let name = variant_name(variant)?;
        if names.contains(&name) {
            return Err(Error::new(variant.ident.span(), format!("another variant already has the value \"{name}\"")));
        }
        names.push(name);
    }

    let variants: Vec<_> = data.variants.iter().map(|variant| &variant.ident).collect();

    // The anonymous constant keeps these imports out of the user's module.
    Ok(quote! {
        const _: () = {
            use ::denobridge_framework::model::{FieldRules, ModelError, ModelValue, Shape, StringEnum, ToValue, support};
            use support::denobridge_core::cty::{Type, Value};

            impl StringEnum for #ident {
                const VALUES: &'static [&'static str] = &[#(#names),*];

                fn as_str(&self) -> &'static str {
                    match self {
                        #(Self::#variants => #names,)*
                    }
                }

                fn parse(text: &str) -> ::core::result::Result<Self, ModelError> {
                    match text {
                        #(#names => ::core::result::Result::Ok(Self::#variants),)*
                        _ => ::core::result::Result::Err(support::unknown_variant(<Self as StringEnum>::VALUES)),
                    }
                }
            }

            impl ToValue for #ident {
                fn to_value(&self) -> Value {
                    Value::string(StringEnum::as_str(self))
                }
            }

            impl ModelValue for #ident {
                type Known = Self;

                fn shape() -> Shape {
                    Shape::Plain(Type::String)
                }

                fn rules() -> FieldRules {
                    FieldRules::enumeration(<Self as StringEnum>::VALUES)
                }

                fn from_value(value: &Value) -> ::core::result::Result<Self, ModelError> {
                    <Self as StringEnum>::parse(&<::std::string::String as ModelValue>::from_value(value)?)
                }

                fn known(&self) -> ::core::option::Option<&Self> {
                    ::core::option::Option::Some(self)
                }
            }
        };
    })
}

fn tf_attributes(attributes: &[Attribute]) -> impl Iterator<Item = &Attribute> {
    attributes.iter().filter(|attribute| attribute.path().is_ident("tf"))
}

fn variant_name(variant: &Variant) -> Result<String> {
    if !matches!(variant.fields, Fields::Unit) {
        return Err(Error::new_spanned(&variant.fields, "the variants of a `Model` enum cannot have fields"));
    }

    let mut name = to_snake_case(&variant.ident.unraw().to_string());
    for attribute in tf_attributes(&variant.attrs) {
        attribute.parse_nested_meta(|meta| {
            if !meta.path.is_ident("name") {
                return Err(meta.error("unknown variant option; expected `name`"));
            }
            name = meta.value()?.parse::<LitStr>()?.value();
            Ok(())
        })?;
    }
    Ok(name)
}

/// Converts `ReadOnly` to `read_only`, and `HTTPProxy` to `http_proxy`.
fn to_snake_case(name: &str) -> String {
    let letters: Vec<char> = name.chars().collect();
    let mut converted = String::new();

    for (index, letter) in letters.iter().enumerate() {
        if index > 0 && letter.is_uppercase() {
            let previous = letters[index - 1];
            let next_is_lowercase = letters.get(index + 1).is_some_and(|next| next.is_lowercase());

            // A word starts at the first capital of a run, or at the last one if lowercase letters follow.
            let starts_word = !previous.is_uppercase() || next_is_lowercase;
            if starts_word && previous != '_' {
                converted.push('_');
            }
        }
        converted.extend(letter.to_lowercase());
    }

    converted
}
