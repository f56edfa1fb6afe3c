//! Lets the methods of a `#[resource]` take the current request types.
//!
//! The signatures in the `Resource` trait keep the released types, whose fields have other names. A method that declares
//! a current type gets the released signature, and converts its argument first.

use proc_macro2::Span;
use syn::{FnArg, Ident, ImplItem, ItemImpl, Type, parse_quote};

pub(crate) fn adapt_request_types(item: &mut ItemImpl) {
    for item in &mut item.items {
        let ImplItem::Fn(method) = item else { continue };
        let name = method.sig.ident.to_string();
        let Some(FnArg::Typed(parameter)) = method.sig.inputs.last_mut() else { continue };
        let Some(released) = legacy_request_type(&name, &parameter.ty) else { continue };
        let argument = Ident::new("request", Span::mixed_site());
        let pattern = std::mem::replace(&mut *parameter.pat, parse_quote!(#argument));
        let declared = std::mem::replace(&mut *parameter.ty, released);
        method.block.stmts.insert(0, parse_quote!(let #pattern: #declared = ::core::convert::From::from(#argument);));
    }
}

fn legacy_request_type(method: &str, declared: &Type) -> Option<Type> {
    let Type::Path(declared) = declared else { return None };
    // A provider's own type may have the same name, but it cannot be the request of this method.
    Some(match (method, declared.path.segments.last()?.ident.to_string().as_str()) {
        ("create", "CreateRequest") => parse_quote!(::denobridge_framework::typed::Planned<'_, Self>),
        ("update", "UpdateRequest") => parse_quote!(::denobridge_framework::typed::Change<'_, Self>),
        ("import", "ImportRequest") => parse_quote!(::denobridge_framework::typed::Sought<'_, Self, &str>),
        ("import_by_identity", "ImportByIdentityRequest") => {
            parse_quote!(::denobridge_framework::typed::Sought<'_, Self, Self::Identity>)
        }
        _ => return None,
    })
}
