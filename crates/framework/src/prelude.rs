//! Common imports for providers: `use denobridge_framework::prelude::*;`.

pub use denobridge_core::cty::{Number, Path, Value};
pub use denobridge_core::{Diagnostic, Diagnostics};
pub use denobridge_framework_macros::{
    action, capability, data_source, ephemeral_resource, function, list_resource, resource, state_store,
};

pub use crate::context::Context;
pub use crate::model::{Model, ModelValue, Secret, StringEnum, Tf, ToValue};
pub use crate::plan::PlanKind;
pub use crate::provider::{BuildError, ProviderBuilder};
pub use crate::typed::{
    Action, Capability, CloseRequest, ConfigRequest, ConfigureRequest, CreateRequest, DataSource, DeleteRequest,
    EphemeralResource, Failure, Function, FunctionFailure, Identity, ImportByIdentityRequest, ImportRequest,
    InvokeRequest, ListRequest, ListResource, ListResult, ModifyPlanRequest, Moves, OpenRequest, Outcome, ReadRequest,
    RenewRequest, Resource, StateStore, UpdateRequest, Upgrades,
};
pub use crate::validators;
