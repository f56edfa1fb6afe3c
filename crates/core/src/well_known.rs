//! Names that several denobridge crates must agree on. Not a stable API.

/// The name of denobridge's Pulumi plugin, and of the generic provider under both tools.
pub const PLUGIN_NAME: &str = "denobridge";

/// The names of Pulumi's Go plugin for Terraform providers, which denobridge can replace.
pub const GO_PLUGIN_NAMES: [&str; 2] = ["terraform-provider", "terraform-bridge"];

/// The hostname of providers that are installed locally. RFC 6761 reserves `.invalid`, so nobody can register this name
/// and serve another provider under it.
pub const LOCAL_REGISTRY_HOST: &str = "denobridge.invalid";

/// The namespace of providers on [`LOCAL_REGISTRY_HOST`].
pub const LOCAL_NAMESPACE: &str = "local";

/// The version of a provider or package that declares none.
pub const DEFAULT_VERSION: &str = "0.0.0";

/// The prefix of the type token of a Pulumi provider resource.
pub const PROVIDER_TOKEN_PREFIX: &str = "pulumi:providers:";

/// The source type of a state move from another Pulumi provider, such as a dynamic provider. The state has the engine's
/// `id`, and the stored outputs that match the target's attributes.
pub const FOREIGN_PULUMI_RESOURCE: &str = "pulumi_resource";

/// The text by which `denobridge run` recognizes, in Pulumi's engine events, the warning that an object no longer
/// exists.
#[doc(hidden)]
pub const NOT_IN_SAVED_PLAN: &str = "no longer exists, and the saved plan does not allow creating it";
