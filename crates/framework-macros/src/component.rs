//! Completes a component's trait `impl` and registers it for discovery.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{Error, ImplItem, ItemImpl, Result, parse_quote};

use crate::arguments::ComponentArgs;

/// A component kind that is defined by a trait `impl`.
pub(crate) struct ComponentSpec {
    /// The name of the trait and of the `ComponentKind` variant.
    pub trait_name: &'static str,
    /// The constructor of `hub::Component`.
    pub constructor: &'static str,
    /// Associated types that default to `()`.
    pub unit_types: &'static [&'static str],
    /// Pairs of a constant name and a method name. Each constant records whether the `impl` defines the method.
    pub written: &'static [(&'static str, &'static str)],
    /// Whether the component is registered as a value rather than as a type.
    pub is_value: bool,
}

impl ComponentSpec {
    /// Creates the specification of a component kind whose `impl` needs no generated types or constants.
    pub(crate) const fn basic(trait_name: &'static str, constructor: &'static str) -> Self {
        Self { trait_name, constructor, unit_types: &[], written: &[], is_value: true }
    }
}

pub(crate) fn expand(kind: &ComponentSpec, arguments: &ComponentArgs, mut item: ItemImpl) -> Result<TokenStream> {
    // `new` constructs a value, so it does not apply to components that are registered as types.
    let supported: &[&str] = if kind.is_value { &["name", "new", "capability"] } else { &["name", "capability"] };
    arguments.ensure_supported(supported)?;

    let implemented_trait = item.trait_.as_ref().and_then(|(path, _)| path.segments.last());
    if implemented_trait.is_none_or(|segment| segment.ident != kind.trait_name) {
        let message = format!("this attribute must be applied to an `impl {} for …` block", kind.trait_name);
        return Err(Error::new_spanned(&item.self_ty, message));
    }

    add_default_items(kind, &mut item);

    let marker = expand_marker(kind, arguments, &item)?;
    Ok(quote!(#item #marker))
}

fn add_default_items(kind: &ComponentSpec, item: &mut ItemImpl) {
    let has_item = |name: &str| {
        item.items.iter().any(|item| match item {
            ImplItem::Const(item) => item.ident == name,
            ImplItem::Fn(item) => item.sig.ident == name,
            ImplItem::Type(item) => item.ident == name,
            _ => false,
        })
    };

    // Stable Rust has no defaults for associated types, so set the omitted ones to `()` here.
    let types = kind.unit_types.iter().filter(|name| !has_item(name)).map(|name| {
        let name = format_ident!("{name}");
        parse_quote!(type #name = ();)
    });

    // These constants tell the framework which optional methods the `impl` defines.
    let constants = kind.written.iter().filter(|(name, _)| !has_item(name)).map(|(name, method)| {
        let name = format_ident!("{name}");
        let is_implemented = has_item(method);
        parse_quote!(const #name: bool = #is_implemented;)
    });

    let missing: Vec<ImplItem> = types.chain(constants).collect();
    item.items.extend(missing);
}

fn expand_marker(kind: &ComponentSpec, arguments: &ComponentArgs, item: &ItemImpl) -> Result<TokenStream> {
    let ty = &item.self_ty;
    let Some(name) = &arguments.name else {
        if arguments.new.is_some() || arguments.capability.is_some() {
            let message = "`new` and `capability` require `name`, because only named components are discovered";
            return Err(Error::new_spanned(ty, message));
        }
        return Ok(TokenStream::new());
    };

    let component = quote!(::denobridge_framework::hub::Component);
    let constructor = format_ident!("{}", kind.constructor);

    // Some kinds are registered as an instance, whose `new` expression may return a `Result`. The others are
    // registered by type alone.
    let construction = if kind.is_value {
        let new = match &arguments.new {
            Some(new) => quote!(#new),
            None => quote!(<#ty as ::core::default::Default>::default()),
        };
        quote!(::denobridge_framework::typed::support::into_component::<#ty, _>(#new).map(#component::#constructor))
    } else {
        quote!(::core::result::Result::Ok(#component::#constructor::<#ty>()))
    };

    Ok(arguments.expand_marker(kind.trait_name, &name.value(), &construction))
}
