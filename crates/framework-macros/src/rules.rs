//! Generates the validators and plan rules of a model's fields.

use proc_macro2::TokenStream;
use quote::{format_ident, quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{Error, Expr, Result};

use crate::model::Field;

/// Checks that relations such as `conflicts_with` only refer to fields that exist in the model.
pub(crate) fn check_relations(fields: &[Field<'_>]) -> Result<()> {
    for field in fields {
        for name in field.options.relations.iter().flat_map(|(_, names)| names) {
            if fields.iter().all(|other| other.name != name.value()) {
                return Err(Error::new(name.span(), "this model has no attribute or block with that name"));
            }
        }
    }
    Ok(())
}

/// Generates the statements that validate one field of the model.
pub(crate) fn expand_checks(field: &Field<'_>) -> TokenStream {
    let Field { name, ty, options, .. } = field;
    if options.flatten {
        return quote!(<#ty as ModelValue>::check(value, checks););
    }

    // Validators receive the known value, without an `Option` or `Tf` wrapper.
    let known = quote!(<#ty as ModelValue>::Known);
    let element = quote!(<#known as support::Collection>::Element);

    let validators = options.validators.iter().map(|validator| wrap_validator(validator, &known));
    let element_checks = options.element_validators.iter().map(|validator| {
        let validator = wrap_validator(validator, &quote!(<#element as ModelValue>::Known));
        quote!(support::check_elements::<#element>(value, #name, checks, #validator);)
    });
    let key_checks = options.key_validators.iter().map(|validator| {
        let validator = wrap_validator(validator, &quote!(::std::string::String));
        quote!(support::check_keys::<#known>(value, #name, checks, #validator);)
    });

    let one_of = options.one_of.iter().map(|values| quote!(support::check_one_of(value, #name, checks, #values);));
    let relations = options.relations.iter().map(|(relation, others)| {
        let relation = format_ident!("{relation}");
        quote!(support::Relation::#relation.check::<Self>(value, #name, &[#(#others),*], checks);)
    });

    quote! {
        support::check_field::<#ty>(value, #name, checks, &[#(#validators),*]);
        #(#element_checks)* #(#key_checks)* #(#one_of)* #(#relations)*
    }
}

/// Wraps a validator in a closure, so that its parameter may be `&str` for a `String`.
fn wrap_validator(validator: &Expr, argument: &TokenStream) -> TokenStream {
    let call = quote_spanned!(validator.span()=> support::ValidatorResult::into_reason((#validator)(known)));
    quote!(&|known: &#argument| #call)
}

/// Generates the `FieldRules` of a field. `attribute` is the expression for its definition, or `None` for a block.
pub(crate) fn expand_rules(field: &Field<'_>, attribute: Option<TokenStream>) -> TokenStream {
    let Field { ty, options, .. } = field;
    let variables = &options.variables;
    let replaces = options.replace;
    let base = match attribute {
        Some(attribute) => quote!(FieldRules::attribute::<#ty>(#attribute, &[#(#variables),*])),
        None => quote!(FieldRules::block::<#ty>(#replaces)),
    };

    // Values that cannot be compared are treated as different, and as requiring replacement.
    let known = quote!(<#ty as ModelValue>::Known);
    let equal = options.equal.iter().map(|equal| {
        quote!(.with_equality(|left, right| {
            support::compare::<#ty>(left, right, |left, right| left.zip(right).is_some_and(
                |(left, right): (&#known, &#known)| (#equal)(left, right)
            ))
            .unwrap_or(false)
        }))
    });
    let condition = options.replace_if.iter().map(|condition| {
        quote!(.with_replacement_if(|prior, planned| support::compare::<#ty>(prior, planned, #condition).unwrap_or(true)))
    });
    let presence = options.always_present.then(|| quote!(.always_present()));

    quote!(#base #(#equal)* #(#condition)* #presence)
}
