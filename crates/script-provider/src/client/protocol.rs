//! The requests that denobridge sends to scripts. The OpenRPC documents list their fields and doc comments.
//!
//! Responses have no such types, because a malformed response must still yield its ID. See [`super::response`].

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::diagnostics::ScriptMethod;
use crate::contracts::package_types::SchemaFunctionCall;
use crate::contracts::types::{Members, OrNull, Step};

/// The params of a method.
pub(crate) trait Request: Serialize + JsonSchema {
    const METHOD: ScriptMethod;
}

macro_rules! requests {
    ($($request:ty => $method:ident,)*) => {
        $(impl Request for $request {
            const METHOD: ScriptMethod = ScriptMethod::$method;
        })*
    };
}

requests! {
    CreateRequest => Create,
    FindRequest => Find,
    ReadRequest => Read,
    UpdateRequest => Update,
    DeleteRequest => Delete,
    ModifyPlanRequest => ModifyPlan,
    ListRequest => List,
    ReadDataRequest => ReadData,
    OpenRequest => Open,
    RenewRequest => Renew,
    CloseRequest => Close,
    InvokeRequest => Invoke,
    CallRequest => CallFunction,
    EvaluateRequest => Evaluate,
    MigrateStateRequest => MigrateState,
    HashContentsRequest => HashContents,
    ValidateRequest => Validate,
}

/// The params of `configure`, which the process pool sends.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ConfigureRequest {
    /// The provider's free-form `config`.
    pub config: Json,
    /// The provider's free-form `sensitive_config`.
    pub sensitive_config: Json,
    /// The paths of unknown values, which are `null`. Each path starts with `config` or `sensitiveConfig`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Option<Vec<Vec<Step>>>")]
    pub unknown_paths: Vec<Vec<Json>>,
    /// Whether the provider has no configuration yet. The script should then skip its setup.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub validate_only: Option<bool>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CreateRequest {
    /// The desired props.
    pub props: Json,
    /// Additional props that are never stored. Omitted if none are configured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_only_props: Option<Json>,
    /// Whether `try` or `check` makes the call. Only sent if the script declares `find: "adopt"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trial: Option<bool>,
    /// Whether to send `reportWrite` after the test for an existing object. Only sent if the script declares `find: "adopt"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reports_write: Option<bool>,
    /// Set to `true` if the script is embedded or remote, so that its user cannot edit it. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uneditable: Option<bool>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FindRequest {
    /// The props of the object that is about to be created.
    pub props: Json,
    /// Additional props that are never stored. Omitted if none are configured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_only_props: Option<Json>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ReadRequest {
    /// The object's ID.
    #[schemars(with = "String")]
    pub id: Json,
    /// The stored props, or `null` after an import without props.
    pub props: Json,
    /// The stored state, or `null` if there is none.
    pub state: Json,
    /// The stored sensitive state, or `null` if there is none.
    pub sensitive_state: Json,
    /// Reads with the same value had no write between them. Only sent if the schema has `sharesReads: true` in
    /// `x-component`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct UpdateRequest {
    /// The object's ID.
    #[schemars(with = "String")]
    pub id: Json,
    /// The desired props.
    pub next_props: Json,
    /// The stored props.
    pub current_props: Json,
    /// The stored state, or `null` if there is none.
    pub current_state: Json,
    /// The stored sensitive state, or `null` if there is none.
    pub current_sensitive_state: Json,
    /// Additional props that are never stored. Omitted if none are configured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_write_only_props: Option<Json>,
    /// Whether the script must apply the write-only props. Omitted if it is `false` and none are configured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_only_changed: Option<bool>,
    /// How the object entered the state. Only recorded for the resources of a package.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
    /// Set to `true` if the update finishes a failed `create` or an adoption. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<bool>,
    /// Set to `true` if the update adopts an object that an interrupted create has made from the desired props. Otherwise
    /// omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resumed: Option<bool>,
    /// The next props that lack a secret which the server chose, with its stored value. Omitted if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chosen_props: Option<Json>,
    /// The last `respelledValues` that `create` or `update` returned for the object. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub respelled_values: Option<Json>,
    /// Set to `true` if the script is embedded or remote, so that its user cannot edit it. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uneditable: Option<bool>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct DeleteRequest {
    /// The object's ID.
    #[schemars(with = "String")]
    pub id: Json,
    /// The object's props.
    pub props: Json,
    /// The stored state, or `null` if there is none.
    pub state: Json,
    /// The stored sensitive state, or `null` if there is none.
    pub sensitive_state: Json,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ModifyPlanRequest {
    /// The object's ID, or `null` for a create.
    #[schemars(with = "OrNull<String>")]
    pub id: Json,
    /// The planned operation.
    pub plan_type: PlanType,
    /// The desired props, or `null` for a delete.
    pub next_props: Json,
    /// The stored props, or `null` for a create.
    pub current_props: Json,
    /// The stored state, or `null` for a create or if there is none.
    pub current_state: Json,
    /// The stored sensitive state, or `null` for a create or if there is none.
    pub current_sensitive_state: Json,
    /// The paths of unknown values, which are `null` in `nextProps`. Each path starts with `nextProps`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Option<Vec<Vec<Step>>>")]
    pub unknown_paths: Vec<Vec<Json>>,
    /// The names of the configured write-only props. Only sent if `origin` is `import`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_only_names: Option<Vec<String>>,
    /// Whether a planned update must apply the write-only props. Only sent to a package, or with `checksFacts`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write_only_changed: Option<bool>,
    /// How the object entered the state. Only recorded for the resources of a package.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
    /// Set to `true` if the script is embedded or remote, so that its user cannot edit it. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uneditable: Option<bool>,
}

/// The operation that is planned for an object.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum PlanType {
    /// The object will be created.
    Create,
    /// The object will be updated.
    Update,
    /// The object will be deleted.
    Delete,
}

/// How an object entered the state.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Origin {
    /// The script created the object.
    Create,
    /// The object was imported.
    Import,
    /// The object was imported, and the user has declared that it has no unreadable values besides the configured ones.
    #[serde(rename = "complete-import")]
    CompleteImport,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ListRequest {
    /// The search criteria, in a format that the script defines.
    pub props: Json,
    /// Whether to include each object's props and state.
    pub include_object: bool,
    /// The maximum number of objects to return, or `null` for no limit.
    #[schemars(with = "OrNull<u64>")]
    pub limit: Option<usize>,
    /// The cursor from the previous page, or `null` for the first page.
    pub cursor: Json,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct ReadDataRequest {
    /// The configured props.
    pub props: Json,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct OpenRequest {
    /// The configured props.
    pub props: Json,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RenewRequest {
    /// The private data from `open` or the latest `renew`. Omitted if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub private_data: Option<Json>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CloseRequest {
    /// The private data from `open` or the latest `renew`. Omitted if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub private_data: Option<Json>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct InvokeRequest {
    /// The configured props.
    pub props: Json,
}

#[derive(Clone, Serialize, JsonSchema)]
pub(crate) struct CallRequest {
    /// The function's name.
    pub function: String,
    /// The function's arguments.
    pub arguments: Vec<Json>,
}

/// A batch of function calls.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "EvaluateParams")]
pub(crate) struct EvaluateRequest {
    /// The calls to evaluate.
    #[schemars(with = "Vec<SchemaFunctionCall>")]
    pub calls: Vec<CallRequest>,
}

/// An object that was stored with an older `stateVersion`.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "MigrateStateParams")]
pub(crate) struct MigrateStateRequest {
    /// The stored props and outputs, as one object.
    #[schemars(with = "Members")]
    pub attributes: Json,
    /// The `stateVersion` that they were stored with.
    #[schemars(with = "u32")]
    pub from_version: i64,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct HashContentsRequest {
    /// The value of the prop: a path or a list of paths.
    pub path: Json,
    /// The patterns that the keyword excludes.
    pub exclude: Vec<String>,
    /// The hash in the state. Return it if an earlier way of hashing gives it for the current contents.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stored: Option<String>,
}

#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ValidateRequest {
    /// The name of the function whose argument `props` holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub function: Option<String>,
    /// The position of that argument, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<u32>")]
    pub position: Option<usize>,
    /// The props, the search criteria or a function's argument. Unknown values are null.
    pub props: Json,
    /// The write-only props of a resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Members>")]
    pub write_only_props: Option<Json>,
    /// The paths of the unknown values, as in an issue. An index is a number.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unknown_paths: Option<Vec<Vec<Json>>>,
    /// The stored props. An invalid value that has not changed is not an issue.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Members>")]
    pub current_props: Option<Json>,
    /// Whether `props` holds the search criteria of `list`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub list: Option<bool>,
}
