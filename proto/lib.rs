//! Support for the build scripts that compile the `.proto` files. A packaged crate cannot read files outside its own
//! directory.

use std::error::Error;
use std::fs;
use std::path::Path;

use syn::{Item, TraitItem};

/// The include directory of the `.proto` files. It exists only on the machine that runs the build.
pub const DIRECTORY: &str = env!("CARGO_MANIFEST_DIR");

/// Gives each method of the generated server traits in `dir` a default that returns `UNIMPLEMENTED`, so that a new
/// RPC does not break implementations. tonic's own option would remove the released stream types from the traits.
#[doc(hidden)]
pub fn add_default_methods(dir: &Path) -> Result<(), Box<dyn Error>> {
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "rs") {
            let mut file = syn::parse_file(&fs::read_to_string(&path)?)?;
            file.items.iter_mut().for_each(add_defaults);
            fs::write(path, prettyplease::unparse(&file))?;
        }
    }
    Ok(())
}

fn add_defaults(item: &mut Item) {
    match item {
        Item::Mod(module) => module.content.iter_mut().flat_map(|(_, items)| items).for_each(add_defaults),
        Item::Trait(service) => {
            for member in &mut service.items {
                if let TraitItem::Fn(method) = member {
                    let message = format!("`{}` is not implemented", method.sig.ident);
                    method.default = Some(syn::parse_quote!({ Err(tonic::Status::unimplemented(#message)) }));
                }
            }
        }
        _ => {}
    }
}
