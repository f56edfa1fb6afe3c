//! Registers typed components with a builder or hub.

use std::sync::Arc;

use super::{
    Action, Capability, DataSource, EphemeralResource, Function, ListResource, Resource, StateStore, action,
    capability, data_source, ephemeral_resource, function, list_resource, resource, state_store,
};
use crate::hub::Component;
use crate::provider::ProviderBuilder;

macro_rules! kinds {
    ($($(#[$doc:meta])* $add:ident, $make:ident($kind:ident);)*) => {
        /// Typed components, for [`crate::Hub::register`] and [`ProviderBuilder::component_of`].
        impl Component {
            $(
                $(#[$doc])*
                #[must_use]
                pub fn $make<C: $kind>(component: C) -> Self {
                    Self::$kind(Arc::new($make::Adapter(component)))
                }
            )*

            /// Wraps a function defined with `#[function]`.
            #[must_use]
            pub fn function<F: Function>() -> Self {
                Self::Function(Arc::new(function::Adapter::<F>::default()))
            }

            /// A state store.
            #[must_use]
            pub fn state_store<S: StateStore>() -> Self {
                Self::StateStore(Arc::new(state_store::Adapter::<S>::default()))
            }
        }

        /// Typed components.
        impl ProviderBuilder {
            $(
                $(#[$doc])*
                #[must_use]
                pub fn $add<C: $kind>(self, name: impl Into<Arc<str>>, component: C) -> Self {
                    self.component(name, Component::$make(component))
                }
            )*

            /// Adds a function defined with `#[function]`, under [`Function::NAME`].
            #[must_use]
            pub fn add_function<F: Function>(self) -> Self {
                self.component(F::NAME, Component::function::<F>())
            }

            /// Adds a state store with its full type name.
            #[must_use]
            pub fn add_state_store<S: StateStore>(self, name: impl Into<Arc<str>>) -> Self {
                self.component(name, Component::state_store::<S>())
            }
        }
    };
}

kinds! {
    /// A managed resource. Register it with its full type name, such as `example_thing`.
    add_resource, resource(Resource);
    /// A data source. Register it with its full type name.
    add_data_source, data_source(DataSource);
    /// An ephemeral resource. Register it with its full type name.
    add_ephemeral_resource, ephemeral_resource(EphemeralResource);
    /// An action. Register it with its full type name.
    add_action, action(Action);
    /// A list resource. Register it with the name of its managed resource.
    add_list_resource, list_resource(ListResource);
    /// A capability. Diagnostics and [`ProviderBuilder::component_of`] refer to it by name.
    add_capability, capability(Capability);
}
