//! Lets the methods of a `#[resource]` take the current request types.
//!
//! For backwards compatibility, the `Resource` trait still uses the legacy request types, whose fields have different
//! names. A method that declares a current type is rewritten to take the legacy type and convert it on entry.

use proc_macro2::Span;
use quote::ToTokens;
use syn::{Error, FnArg, Ident, ImplItem, ItemImpl, PathArguments, Result, Signature, Type, parse_quote};

/// The methods that the trait declares with a legacy type, and their current request types.
const ADAPTED_METHODS: [(&str, &str); 4] = [
    ("create", "CreateRequest"),
    ("update", "UpdateRequest"),
    ("import", "ImportRequest"),
    ("import_by_identity", "ImportByIdentityRequest"),
];

/// The request types of all other methods.
const OTHER_REQUESTS: [&str; 10] = [
    "CloseRequest",
    "ConfigRequest",
    "ConfigureRequest",
    "DeleteRequest",
    "InvokeRequest",
    "ListRequest",
    "ModifyPlanRequest",
    "OpenRequest",
    "ReadRequest",
    "RenewRequest",
];

/// Reports the invalid signatures for which the compiler would recommend a legacy type.
pub(crate) fn check_signatures(item: &ItemImpl) -> Result<()> {
    // A macro call in the `impl` may define any method.
    let has_macro = item.items.iter().any(|item| matches!(item, ImplItem::Macro(_)));

    for (method, request) in ADAPTED_METHODS {
        let signature = item.items.iter().find_map(|item| match item {
            ImplItem::Fn(function) if function.sig.ident == method => Some(&function.sig),
            _ => None,
        });

        match signature {
            Some(signature) if is_invalid(item, signature, request) => {
                let message = format!("invalid parameters; expected `{}`", documented_signature(method, request));
                return Err(Error::new(signature.ident.span(), message));
            }
            None if method == "create" && !has_macro => {
                let message = format!("missing method; implement `{}`", documented_signature(method, request));
                return Err(Error::new_spanned(&item.self_ty, message));
            }
            _ => {}
        }
    }

    Ok(())
}

/// Whether the parameters cannot match the trait. An unfamiliar type passes if it may be an alias of a legacy type.
fn is_invalid(item: &ItemImpl, signature: &Signature, request: &str) -> bool {
    let parameters: Vec<&FnArg> = signature.inputs.iter().collect();
    let [FnArg::Receiver(receiver), FnArg::Typed(context), FnArg::Typed(parameter)] = parameters[..] else {
        return true;
    };
    if is_owned_or_mutable(&receiver.ty, "Self") || is_owned_or_mutable(&context.ty, "Context") {
        return true;
    }

    let Type::Path(declared) = &*parameter.ty else { return matches!(*parameter.ty, Type::Reference(_)) };
    let Some(declared) = declared.path.segments.last() else { return false };
    if declared.ident == request {
        return names_model(item, &declared.arguments);
    }

    let mut requests = ADAPTED_METHODS.iter().map(|(_, request)| request).chain(&OTHER_REQUESTS);
    let is_other_request = requests.any(|other| declared.ident == other);

    // Every request has a lifetime, which an `async fn` cannot omit.
    let lacks_lifetime = signature.asyncness.is_some() && declared.arguments.is_empty();
    is_other_request || lacks_lifetime
}

/// Whether `ty` is `name` or a mutable reference, where the trait takes a shared reference.
fn is_owned_or_mutable(ty: &Type, name: &str) -> bool {
    match ty {
        Type::Reference(reference) => reference.mutability.is_some(),
        Type::Path(declared) => declared.path.is_ident(name),
        _ => false,
    }
}

/// Whether a request's type argument is the resource's model instead of the resource.
fn names_model(item: &ItemImpl, arguments: &PathArguments) -> bool {
    let PathArguments::AngleBracketed(arguments) = arguments else { return false };
    let argument = source_text(&arguments.args.last());

    let model = item.items.iter().find_map(|item| match item {
        ImplItem::Type(alias) if alias.ident == "Model" => Some(source_text(&alias.ty)),
        _ => None,
    });
    let Some(model) = model else { return false };

    // A resource can be its own model.
    let is_own_model = model == "Self" || model == source_text(&item.self_ty);
    !is_own_model && (argument == model || argument == "Self::Model")
}

fn source_text(syntax: &impl ToTokens) -> String {
    syntax.to_token_stream().to_string().replace(' ', "")
}

fn documented_signature(method: &str, request: &str) -> String {
    let output = match method {
        "create" | "update" => "Outcome<Self::Model>",
        _ => "Result<Self::Model, Failure>",
    };
    format!("async fn {method}(&self, context: &Context, request: {request}<'_, Self>) -> {output}")
}

pub(crate) fn adapt_request_types(item: &mut ItemImpl) {
    for item in &mut item.items {
        let ImplItem::Fn(method) = item else { continue };
        let name = method.sig.ident.to_string();
        let Some(FnArg::Typed(parameter)) = method.sig.inputs.last_mut() else { continue };
        let Some(legacy_type) = legacy_request_type(&name, &parameter.ty) else { continue };

        // Give the method the signature that the trait expects.
        let argument = Ident::new("request", Span::mixed_site());
        let pattern = std::mem::replace(&mut *parameter.pat, parse_quote!(#argument));
        let declared_type = std::mem::replace(&mut *parameter.ty, legacy_type);

        let conversion = parse_quote!(let #pattern: #declared_type = ::core::convert::From::from(#argument););
        method.block.stmts.insert(0, conversion);
    }
}

fn legacy_request_type(method: &str, declared: &Type) -> Option<Type> {
    let Type::Path(declared) = declared else { return None };
    let type_name = declared.path.segments.last()?.ident.to_string();

    // Matching by name is safe: a user-defined type with the same name would not be a valid request for the method.
    Some(match (method, type_name.as_str()) {
        ("create", "CreateRequest") => parse_quote!(::denobridge_framework::typed::Planned<'_, Self>),
        ("update", "UpdateRequest") => parse_quote!(::denobridge_framework::typed::Change<'_, Self>),
        ("import", "ImportRequest") => parse_quote!(::denobridge_framework::typed::Sought<'_, Self, &str>),
        ("import_by_identity", "ImportByIdentityRequest") => {
            parse_quote!(::denobridge_framework::typed::Sought<'_, Self, Self::Identity>)
        }
        _ => return None,
    })
}
