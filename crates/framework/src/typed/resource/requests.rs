//! The requests that a resource's methods receive.

use denobridge_core::Diagnostics;

use super::Resource;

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

impl<'r, R: Resource> From<UpdateRequest<'r, R>> for CreateRequest<'r, R> {
    fn from(UpdateRequest { plan, config, private, warnings, .. }: UpdateRequest<'r, R>) -> Self {
        Self { plan, config, private, warnings }
    }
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
