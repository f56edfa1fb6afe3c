//! One resource for each kind of nesting, with every plan option.

use std::collections::HashMap;
use std::marker::PhantomData;

use denobridge_framework::prelude::*;

use crate::Echo;

#[derive(Model)]
struct Leaf {
    #[tf(required)]
    key: String,
    plain: Option<String>,
    #[tf(sensitive)]
    secret: Option<String>,
    #[tf(requires_replace)]
    zone: Option<String>,
    #[tf(default = "a")]
    tier: String,
    #[tf(default = "a", requires_replace)]
    class: String,
    #[tf(optional, computed, use_state_for_unknown)]
    address: Tf<String>,
    #[tf(optional, computed, requires_replace)]
    region: Tf<String>,
    #[tf(computed, use_state_for_unknown)]
    serial: Tf<String>,
    #[tf(computed)]
    etag: Tf<String>,
}

#[derive(Model)]
struct SimpleModel {
    #[tf(required)]
    key: String,
    plain: Option<String>,
}

#[derive(Model)]
struct OuterModel {
    #[tf(blocks = "list")]
    item: Vec<Leaf>,
}

macro_rules! resources {
    ($($name:literal $model:ident { $(#[$options:meta])? $ty:ty })*) => {
        $(
            #[derive(Model)]
            struct $model {
                note: Option<String>,
                $(#[$options])?
                item: $ty,
            }
        )*

        pub(crate) fn add(provider: ProviderBuilder) -> ProviderBuilder {
            provider.add_resource("parity_root", Echo::<Leaf>(PhantomData))
                $(.add_resource(concat!("parity_", $name), Echo::<$model>(PhantomData)))*
        }
    };
}

resources! {
    "single_attribute" SingleAttribute { Option<Leaf> }
    "list_attribute" ListAttribute { Option<Vec<Leaf>> }
    "set_attribute" SetAttribute { #[tf(nested = "set")] Option<Vec<Leaf>> }
    "map_attribute" MapAttribute { Option<HashMap<String, Leaf>> }
    "single_block" SingleBlock { #[tf(blocks = "single")] Option<Leaf> }
    "list_block" ListBlock { #[tf(blocks = "list")] Vec<Leaf> }
    "set_block" SetBlock { #[tf(blocks = "set")] Vec<Leaf> }
    "deep_block" DeepBlock { #[tf(blocks = "list")] Vec<OuterModel> }
    "replaced_list_attribute" ReplacedListAttribute { #[tf(requires_replace)] Option<Vec<SimpleModel>> }
    "replaced_list_block" ReplacedListBlock { #[tf(blocks = "list", requires_replace)] Vec<SimpleModel> }
    "replaced_set_block" ReplacedSetBlock { #[tf(blocks = "set", requires_replace)] Vec<SimpleModel> }
    "kept_single_attribute" KeptSingleAttribute { #[tf(optional, computed, use_state_for_unknown)] Tf<SimpleModel> }
}
