//! Components whose values are Rust structs.
//!
//! ```
//! use denobridge_framework::prelude::*;
//!
//! #[derive(Model)]
//! struct Greeting {
//!     #[tf(computed, use_state_for_unknown)]
//!     id: Tf<String>,
//!     #[tf(required)]
//!     name: Tf<String>,
//! }
//!
//! struct Greetings;
//!
//! #[resource]
//! impl Resource for Greetings {
//!     type Model = Greeting;
//!
//!     async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Greeting> {
//!         let name = request.plan.name.require()?.clone();
//!         Ok(Greeting { id: name.into(), ..request.plan })
//!     }
//!
//!     async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Greeting>, Failure> {
//!         Ok(Some(request.state))
//!     }
//!
//!     async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
//!         Ok(())
//!     }
//! }
//!
//! let provider = ProviderBuilder::new("hello").add_resource("hello_greeting", Greetings).build().unwrap();
//! # let _ = provider;
//! ```
//!
//! Each trait is adapted to its counterpart in [`crate::erased`], which the server calls.

mod action;
mod capability;
mod config;
mod data_source;
mod diff;
mod ephemeral_resource;
mod failure;
mod function;
mod identity;
mod list_resource;
mod precision;
mod private;
mod registration;
mod resource;
mod schema_check;
mod state_store;
#[doc(hidden)]
pub mod support;
mod values;

pub use action::{Action, InvokeRequest};
pub use capability::Capability;
pub use config::ConfigureRequest;
pub use data_source::{ConfigRequest, DataSource};
pub use diff::{FieldChange, changes};
pub use ephemeral_resource::{CloseRequest, EphemeralResource, OpenRequest, RenewRequest};
pub use failure::{Failure, Incomplete, Outcome};
pub use function::{Function, FunctionFailure};
pub use identity::Identity;
pub use list_resource::{ListRequest, ListResource, ListResult};
pub use private::Private;
pub use resource::{
    CreateRequest, DeleteRequest, ImportByIdentityRequest, ImportRequest, ModifyPlanRequest, Moved, Moves, ReadRequest,
    Resource, UpdateRequest, Upgrades,
};
pub use state_store::StateStore;

#[cfg(test)]
mod tests;
