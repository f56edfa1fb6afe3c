//! Generates a provider function from a Rust function.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Error, FnArg, Ident, ItemFn, Pat, PatType, Result, ReturnType, Type};

use crate::arguments::ComponentArgs;
use crate::options::parse_doc_comment;

/// How a parameter takes its argument.
enum ParameterKind {
    /// `context: &Context`, which is not part of the Terraform signature.
    Context,
    /// An owned type, such as `String`.
    Value(Box<Type>),
    /// `&str`, or a reference to anything else.
    Reference(Box<Type>),
    /// A trailing `&[T]`: the variadic parameter.
    Variadic(Box<Type>),
}

struct Parameter {
    ident: Ident,
    name: String,
    description: String,
    kind: ParameterKind,
}

pub(crate) fn expand(arguments: &ComponentArgs, mut function: ItemFn) -> Result<TokenStream> {
    arguments.ensure_supported(&["name", "summary", "deprecated", "capability"])?;
    if let Some(parameter) = function.sig.generics.params.first() {
        return Err(Error::new(parameter.span(), "provider functions cannot be generic"));
    }

    let parameters = parse_parameters(&mut function)?;
    let ident = &function.sig.ident;
    let name = match &arguments.name {
        Some(name) => name.value(),
        None => ident.unraw().to_string(),
    };

    let signature = expand_signature(arguments, &function, &parameters);
    let body = expand_body(&function, &parameters);
    let visibility = &function.vis;
    let documentation = format!("The provider function `{name}`. Pass this type to `add_function`.");
    let marker = arguments.expand_marker(
        "Function",
        &name,
        &quote!(::core::result::Result::Ok(::denobridge_framework::hub::Component::function::<#ident>())),
    );

    // A braced struct only occupies the type namespace, so it can share the function's name.
    Ok(quote! {
        #function

        #[doc = #documentation]
        #[allow(non_camel_case_types)]
        #visibility struct #ident {}

        impl ::denobridge_framework::typed::Function for #ident {
            const NAME: &'static str = #name;

            fn signature() -> ::denobridge_framework::typed::support::FunctionSignature {
                use ::denobridge_framework::typed::support;
                #signature
            }

            async fn call(
                context: &::denobridge_framework::Context,
                arguments: ::std::vec::Vec<::denobridge_framework::typed::support::Value>,
            ) -> ::core::result::Result<
                ::denobridge_framework::typed::support::Value,
                ::denobridge_framework::typed::FunctionFailure,
            > {
                use ::denobridge_framework::typed::support;
                let _ = context;
                #body
            }
        }

        #marker
    })
}

/// Parses the parameters and strips their doc comments, which rustc does not allow there.
fn parse_parameters(function: &mut ItemFn) -> Result<Vec<Parameter>> {
    let last = function.sig.inputs.len().saturating_sub(1);
    let mut parameters = Vec::new();

    for (position, input) in function.sig.inputs.iter_mut().enumerate() {
        let FnArg::Typed(PatType { attrs, pat, ty, .. }) = input else {
            return Err(Error::new(input.span(), "provider functions cannot take `self`"));
        };

        let kind = parameter_kind(ty, position == last);
        let is_context = matches!(kind, ParameterKind::Context);
        if is_context && position > 0 {
            return Err(Error::new(ty.span(), "`&Context` must be the first parameter"));
        }

        let description = parse_doc_comment(attrs).text;
        attrs.retain(|attribute| !attribute.path().is_ident("doc"));

        let ident = match &**pat {
            Pat::Ident(pattern) => pattern.ident.unraw(),
            // The context is not part of the provider function's signature, so it needs no name.
            Pat::Wild(_) if is_context => format_ident!("context"),
            _ => {
                let message = "provider function parameters must be named; patterns are not supported";
                return Err(Error::new(pat.span(), message));
            }
        };

        // A leading underscore only marks the parameter as unused, so hide it from users.
        let name = ident.to_string().trim_start_matches('_').to_owned();
        parameters.push(Parameter { ident, name, description, kind });
    }

    Ok(parameters)
}

fn parameter_kind(ty: &Type, is_last: bool) -> ParameterKind {
    let Type::Reference(reference) = ty else { return ParameterKind::Value(Box::new(ty.clone())) };

    // Arguments are decoded into owned values, so `&str` needs a `String` and `&[T]` needs a `Vec<T>`.
    match &*reference.elem {
        Type::Slice(slice) if is_last => ParameterKind::Variadic(slice.elem.clone()),
        Type::Path(path) if path.path.segments.last().is_some_and(|segment| segment.ident == "Context") => {
            ParameterKind::Context
        }
        Type::Path(path) if path.path.is_ident("str") => {
            ParameterKind::Reference(Box::new(syn::parse_quote!(::std::string::String)))
        }
        Type::Slice(slice) => {
            let element = &slice.elem;
            ParameterKind::Reference(Box::new(syn::parse_quote!(::std::vec::Vec<#element>)))
        }
        other => ParameterKind::Reference(Box::new(other.clone())),
    }
}

fn expand_signature(arguments: &ComponentArgs, function: &ItemFn, parameters: &[Parameter]) -> TokenStream {
    let return_type = result_type(&function.sig.output);

    let documentation = parse_doc_comment(&function.attrs).text;
    let summary = match &arguments.summary {
        Some(summary) => summary.value(),
        // Default to the first paragraph of the doc comment, joined into one line.
        None => documentation.split("\n\n").next().unwrap_or_default().replace('\n', " "),
    };
    let deprecation = match &arguments.deprecated {
        Some(text) => quote!(::core::option::Option::Some(::std::string::String::from(#text))),
        None => quote!(::core::option::Option::None),
    };

    let expand_parameter = |parameter: &Parameter, ty: &Type| {
        let Parameter { name, description, .. } = parameter;
        quote!(support::parameter::<#ty>(#name, #description))
    };
    let positional = parameters.iter().filter_map(|parameter| match &parameter.kind {
        ParameterKind::Value(ty) | ParameterKind::Reference(ty) => Some(expand_parameter(parameter, ty)),
        ParameterKind::Context | ParameterKind::Variadic(_) => None,
    });

    let variadic = parameters.iter().find_map(|parameter| match &parameter.kind {
        ParameterKind::Variadic(ty) => Some(expand_parameter(parameter, ty)),
        _ => None,
    });
    let variadic = match variadic {
        Some(parameter) => quote!(::core::option::Option::Some(#parameter)),
        None => quote!(::core::option::Option::None),
    };

    quote! {
        support::FunctionSignature {
            parameters: ::std::vec![#(#positional),*],
            variadic: #variadic,
            summary: ::std::string::String::from(#summary),
            description: support::markdown(#documentation),
            deprecation: #deprecation,
            returns: support::returns::<#return_type>(),
        }
    }
}

/// Returns the function's return type, wrapped in `Result` if it is not one already.
fn result_type(output: &ReturnType) -> TokenStream {
    match output {
        ReturnType::Type(_, ty) if is_result(ty) => quote!(#ty),
        ReturnType::Type(_, ty) => {
            quote!(::core::result::Result<#ty, ::denobridge_framework::typed::FunctionFailure>)
        }
        ReturnType::Default => quote!(::core::result::Result<(), ::denobridge_framework::typed::FunctionFailure>),
    }
}

fn is_result(ty: &Type) -> bool {
    matches!(ty, Type::Path(path) if path.path.segments.last().is_some_and(|segment| segment.ident == "Result"))
}

fn expand_body(function: &ItemFn, parameters: &[Parameter]) -> TokenStream {
    // Decode each argument into an owned local. Reference and variadic parameters then borrow from that local.
    let bindings = parameters.iter().filter_map(|parameter| {
        let local = local_ident(parameter);
        match &parameter.kind {
            ParameterKind::Context => None,
            ParameterKind::Value(ty) | ParameterKind::Reference(ty) => {
                Some(quote!(let #local: #ty = arguments.next()?;))
            }
            ParameterKind::Variadic(ty) => Some(quote!(let #local: ::std::vec::Vec<#ty> = arguments.rest()?;)),
        }
    });

    let call_arguments = parameters.iter().map(|parameter| {
        let local = local_ident(parameter);
        match &parameter.kind {
            ParameterKind::Context => quote!(context),
            ParameterKind::Value(_) => quote!(#local),
            ParameterKind::Reference(_) | ParameterKind::Variadic(_) => quote!(&#local),
        }
    });

    let ident = &function.sig.ident;
    let await_suffix = function.sig.asyncness.map(|_| quote!(.await));
    let call = quote!(#ident(#(#call_arguments),*)#await_suffix);

    // Wrap the return value of an infallible function, so that `support::returned` always receives a `Result`.
    let outcome = match &function.sig.output {
        ReturnType::Type(_, ty) if is_result(ty) => call,
        _ => quote!(::core::result::Result::<_, ::denobridge_framework::typed::FunctionFailure>::Ok(#call)),
    };

    // `let _ = &mut arguments` avoids unused warnings for a function without parameters.
    quote! {
        let mut arguments = support::Arguments::new(arguments);
        #(#bindings)*
        let _ = &mut arguments;
        support::returned(#outcome)
    }
}

/// Returns the name of the local variable that holds a parameter's argument. The prefix prevents shadowing.
fn local_ident(parameter: &Parameter) -> Ident {
    format_ident!("argument_{}", parameter.ident)
}
