//! Generates the compile-time checks of `#[tf(flatten)]`.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::Ident;
use syn::spanned::Spanned;

use crate::model::Field;

/// Generates the `impl` that lets other models flatten this one.
pub(crate) fn expand_impl(ident: &Ident, fields: &[Field<'_>], is_timeouts: bool) -> TokenStream {
    let own = fields.iter().filter(|field| !field.options.flatten).map(|field| &field.name);
    let flattened = fields.iter().filter(|field| field.options.flatten).map(|field| field.ty);

    quote! {
        impl support::Flatten for #ident {
            const IS_TIMEOUTS: bool = #is_timeouts;
            const FIELD_NAMES: support::FieldNames = support::FieldNames {
                own: &[#(#own),*],
                flattened: &[#(<#flattened as support::Flatten>::FIELD_NAMES),*],
            };
        }
    }
}

/// Generates the checks of a model that flattens others. They are constants, because a macro cannot see the fields of
/// another struct.
pub(crate) fn expand_assertions(ident: &Ident, fields: &[Field<'_>], is_timeouts: bool) -> TokenStream {
    let names = quote!(<#ident as support::Flatten>::FIELD_NAMES);
    let mut assertions = quote_spanned!(ident.span()=> const _: () = #names.assert_unique(););

    for name in fields.iter().flat_map(|field| &field.options.relations).flat_map(|(_, names)| names) {
        assertions.extend(quote_spanned! {name.span()=>
            const _: () = assert!(#names.count(#name) > 0, "this model has no attribute or block with that name");
        });
    }

    // The fields of a timeouts struct would become ordinary attributes that limit nothing.
    for Field { ty, name, .. } in fields.iter().filter(|field| field.options.flatten && !is_timeouts) {
        let message = format!("`{name}` holds timeouts, so use `blocks = \"single\"` instead of `flatten`");
        assertions.extend(quote_spanned! {ty.span()=>
            const _: () = assert!(!<#ty as support::Flatten>::IS_TIMEOUTS, #message);
        });
    }

    assertions
}
