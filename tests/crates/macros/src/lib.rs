//! The attribute with which a test declares its tools.

use denobridge_test_support::Needs;
use proc_macro::TokenStream;
use quote::quote;

/// Declares the tools of a test, as in `#[needs(deno, terraform)]`. Put it above `#[test]`.
///
/// `cargo test` ignores the test if a tool is missing. Rust's test harness cannot ignore a test at run time, so this
/// attribute looks for the tools at compile time.
#[proc_macro_attribute]
pub fn needs(names: TokenStream, test: TokenStream) -> TokenStream {
    let attribute = match names.to_string().parse::<Needs>() {
        Ok(needs) => needs.ignore_reason().map(|reason| quote!(#[ignore = #reason])).unwrap_or_default(),
        Err(error) => {
            let message = error.to_string();
            quote!(compile_error!(#message);)
        }
    };

    TokenStream::from_iter([attribute.into(), test])
}
