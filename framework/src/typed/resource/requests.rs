//! The requests that a resource's methods receive.

use denobridge_core::Diagnostics;

use super::Resource;
use super::compat::{Change, Planned, Sought};

/// The request for [`Resource::create`].
#[non_exhaustive]
pub struct CreateRequest<'r, R: Resource> {
    /// The planned state. Computed attributes may be unknown, and write-only attributes are null.
    pub plan: R::Model,
    /// The configuration, including write-only attributes.
    pub config: R::Model,
    /// The private state. Changes are saved.
    pub private: &'r mut R::Private,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// The request for [`Resource::read`].
pub struct ReadRequest<'r, R: Resource> {
    /// The prior state.
    pub state: R::Model,
    /// The private state. Changes are saved.
    pub private: &'r mut R::Private,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// The request for [`Resource::update`]. To delegate to `create`, pass it `request.into()`.
#[non_exhaustive]
pub struct UpdateRequest<'r, R: Resource> {
    /// The prior state.
    pub prior: R::Model,
    /// The planned state. Computed attributes may be unknown, and write-only attributes are null.
    pub plan: R::Model,
    /// The configuration, including write-only attributes.
    pub config: R::Model,
    /// The private state. Changes are saved.
    pub private: &'r mut R::Private,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// The request for [`Resource::delete`].
pub struct DeleteRequest<'r, R: Resource> {
    /// The prior state.
    pub prior: R::Model,
    /// The private state.
    pub private: &'r R::Private,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// The request for [`Resource::import`].
#[non_exhaustive]
pub struct ImportRequest<'r, R: Resource> {
    /// The import ID.
    pub id: String,
    /// The private state to store with the object.
    pub private: &'r mut R::Private,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

/// The request for [`Resource::import_by_identity`].
#[non_exhaustive]
pub struct ImportByIdentityRequest<'r, R: Resource> {
    /// The identity. Its optional attributes may be null.
    pub identity: R::Identity,
    /// The private state to store with the object.
    pub private: &'r mut R::Private,
    /// Append warnings here to show them without failing the operation.
    pub warnings: &'r mut Diagnostics,
}

#[doc(hidden)]
impl<'r, R: Resource> From<Planned<'r, R>> for CreateRequest<'r, R> {
    fn from(Planned { state, config, private, warnings }: Planned<'r, R>) -> Self {
        Self { plan: state, config, private, warnings }
    }
}

#[doc(hidden)]
impl<'r, R: Resource> From<CreateRequest<'r, R>> for Planned<'r, R> {
    fn from(CreateRequest { plan, config, private, warnings }: CreateRequest<'r, R>) -> Self {
        Self { state: plan, config, private, warnings }
    }
}

#[doc(hidden)]
impl<'r, R: Resource> From<Change<'r, R>> for UpdateRequest<'r, R> {
    fn from(Change { prior, state, config, private, warnings }: Change<'r, R>) -> Self {
        Self { prior, plan: state, config, private, warnings }
    }
}

#[doc(hidden)]
impl<'r, R: Resource> From<UpdateRequest<'r, R>> for Planned<'r, R> {
    fn from(UpdateRequest { plan, config, private, warnings, .. }: UpdateRequest<'r, R>) -> Self {
        Self { state: plan, config, private, warnings }
    }
}

#[doc(hidden)]
impl<'r, R: Resource> From<Sought<'r, R, &str>> for ImportRequest<'r, R> {
    fn from(Sought { by, private, warnings }: Sought<'r, R, &str>) -> Self {
        Self { id: by.to_owned(), private, warnings }
    }
}

#[doc(hidden)]
impl<'r, R: Resource> From<Sought<'r, R, R::Identity>> for ImportByIdentityRequest<'r, R> {
    fn from(Sought { by, private, warnings }: Sought<'r, R, R::Identity>) -> Self {
        Self { identity: by, private, warnings }
    }
}
