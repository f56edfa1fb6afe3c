//! Parses the arguments of the component attribute macros.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::parse::Parser;
use syn::{Error, Expr, LitStr, Result};

/// The arguments of a component attribute.
#[derive(Default)]
pub(crate) struct ComponentArgs {
    pub name: Option<LitStr>,
    pub new: Option<Expr>,
    pub capability: Option<LitStr>,
    pub summary: Option<LitStr>,
    pub deprecated: Option<LitStr>,
    /// The names of all arguments that were passed.
    keys: Vec<syn::Path>,
}

impl ComponentArgs {
    pub(crate) fn parse(tokens: proc_macro::TokenStream) -> Result<Self> {
        let mut arguments = Self::default();
        let parser = syn::meta::parser(|meta| {
            let key = meta.path.get_ident().map(ToString::to_string).unwrap_or_default();
            match key.as_str() {
                "name" => arguments.name = Some(meta.value()?.parse()?),
                "new" => arguments.new = Some(meta.value()?.parse()?),
                "capability" => arguments.capability = Some(meta.value()?.parse()?),
                "summary" => arguments.summary = Some(meta.value()?.parse()?),
                "deprecated" => arguments.deprecated = Some(meta.value()?.parse()?),
                _ => {
                    return Err(
                        meta.error("unknown argument; expected `name`, `new`, `capability`, `summary` or `deprecated`")
                    );
                }
            }

            // Record the key, so that `ensure_supported` can point at an argument that the component kind rejects.
            arguments.keys.push(meta.path.clone());
            Ok(())
        });

        parser.parse(tokens)?;
        Ok(arguments)
    }

    /// Rejects arguments that this component kind does not support.
    pub(crate) fn ensure_supported(&self, allowed: &[&str]) -> Result<()> {
        for key in &self.keys {
            if !allowed.iter().any(|name| key.is_ident(name)) {
                let message = format!("unsupported argument; expected one of: {}", allowed.join(", "));
                return Err(Error::new_spanned(key, message));
            }
        }
        Ok(())
    }

    /// Generates the discovery marker. `make` is an expression of type `Result<Component, String>`.
    pub(crate) fn expand_marker(&self, kind: &str, name: &str, make: &TokenStream) -> TokenStream {
        let kind = format_ident!("{kind}");
        let capability = self.capability.iter().map(|capability| quote!(.of_capability(#capability)));
        quote! {
            ::denobridge_framework::mark! {
                ::denobridge_framework::discovery::Marker::new(
                    ::denobridge_framework::hub::ComponentKind::#kind,
                    #name,
                    ::core::module_path!(),
                    || #make,
                )
                #(#capability)*
            }
        }
    }
}
