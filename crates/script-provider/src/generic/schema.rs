//! The generic provider's schemas. Names and types match the Go provider, so configurations and states work with both.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::{Annotations, Attribute, Block, Description, DescriptionKind, Nesting, Schema};

use crate::client::DETECT_WRITE_ONLY_CHANGES;
use crate::lifecycle::object::WRITE_ONLY_VERSION;
use crate::lifecycle::write_only;
use denobridge_deno::limits::setting;

fn with_description(mut attribute: Attribute, text: &str) -> Attribute {
    attribute.description = Description { text: text.to_owned(), kind: DescriptionKind::Markdown };
    attribute
}

fn required(attribute: Attribute, text: &str) -> Attribute {
    Attribute { required: true, ..with_description(attribute, text) }
}

fn optional(attribute: Attribute, text: &str) -> Attribute {
    Attribute { optional: true, ..with_description(attribute, text) }
}

fn computed(attribute: Attribute, text: &str) -> Attribute {
    Attribute { computed: true, ..with_description(attribute, text) }
}

/// Returns a free-form attribute: dynamic in Terraform and a map in Pulumi. The contract requires an object, and Pulumi
/// YAML can index a map but not an untyped value.
fn dynamic_attribute(name: &str) -> Attribute {
    let annotations = Annotations { union_of: vec![Type::map(Type::Dynamic)], ..Annotations::default() };
    Attribute { annotations: Some(Arc::new(annotations)), ..Attribute::new(name, Type::Dynamic) }
}

fn schema(attributes: Vec<Attribute>, text: &str) -> Schema {
    let description = Description { text: text.to_owned(), kind: DescriptionKind::Markdown };
    Schema { version: 0, block: Block { attributes, description, ..Block::default() } }
}

/// Returns the schema of the provider configuration.
pub(crate) fn provider() -> Schema {
    let number = |name: &str, text: &str| optional(Attribute::new(name, Type::Number), text);
    let limits = vec![
        number(
            setting::START,
            "The timeout in seconds for a script to start and respond to `health`. Defaults to 60, because the \
             first start may download dependencies.",
        ),
        number(setting::CALL, "The timeout in seconds for each script call. Set to 0 to disable it. Defaults to 1800."),
        number(
            setting::STOP,
            "The time in seconds that a script has to exit after `shutdown`, or to finish a change after Ctrl-C. By \
             default, a script has 5 seconds to exit, and a change may finish.",
        ),
        number(setting::IDLE, "The time in seconds after which an idle script process is stopped. Defaults to 60."),
        number(setting::DOWNLOAD, "The time in seconds that a download of Deno may make no progress. Defaults to 300."),
        number(
            setting::MESSAGE_BYTES,
            "The maximum size in bytes of a message from a script. Defaults to 268435456 (256 MiB).",
        ),
        number(setting::PROCESSES, "The maximum number of concurrent processes per script. Defaults to 16."),
    ];

    schema(
        vec![
            optional(
                Attribute::new("deno_binary_path", Type::String),
                "The path of the Deno executable, or a name to look up on PATH. Defaults to the `DENOBRIDGE_DENO` \
                 environment variable, then `deno` on PATH, then a downloaded release.",
            ),
            optional(
                Attribute::new("deno_version", Type::String),
                "The required Deno version: a release such as `v2.1.4`, a range such as `^2.1` or `>=2.1, <2.4`, \
                 or `latest`. Defaults to 2.0.0 or later. Ignored if `deno_binary_path` is set.",
            ),
            optional(
                Attribute::new("deno_download", Type::Bool),
                "Whether to download Deno if no suitable version is installed. Defaults to `true`.",
            ),
            optional(
                Attribute::new("deno_mirror", Type::String),
                "The base URL of a mirror to download Deno from instead of GitHub. It must serve paths such as \
                 `v2.1.4/deno-x86_64-unknown-linux-gnu.zip`, each with a `.sha256sum` file. Can also be set with \
                 the `DENOBRIDGE_DENO_MIRROR` environment variable.",
            ),
            optional(
                Attribute::new("inherit_environment", Type::list(Type::String)),
                "The environment variables to pass to scripts, in addition to those that Deno requires. A \
                 trailing `*` matches any suffix. Defaults to all variables.",
            ),
            optional(
                Attribute::new("fresh_processes", Type::Bool),
                "Whether to start a new process for each script call. Defaults to `false`, which reuses processes.",
            ),
            optional(
                Attribute::new("transport", Type::String),
                "The default transport for scripts: `jsonrpc` for stdin and stdout, `http` for scripts written \
                 for `deno serve`, or `auto` to detect it. Defaults to `auto`.",
            ),
            optional(
                Attribute::nested("remote", Nesting::Single, remote_attributes()),
                "Settings for scripts hosted on a remote server. A script whose `path` is under `url` is called \
                 over HTTP instead of being downloaded and run locally.",
            ),
            optional(
                dynamic_attribute("config"),
                "Free-form configuration for scripts that request it, such as an endpoint or a region. Changing \
                 it does not update resources.",
            ),
            Attribute {
                sensitive: true,
                ..optional(
                    dynamic_attribute("sensitive_config"),
                    "Sensitive configuration for scripts, such as an API token. It is redacted from logs and \
                     messages.",
                )
            },
            optional(
                Attribute::new(DETECT_WRITE_ONLY_CHANGES, Type::Bool),
                "Whether a changed write-only value causes an update. A resource can override this. Defaults to \
                 `true`.",
            ),
            optional(
                Attribute::nested("limits", Nesting::Single, limits),
                "Timeouts and limits on message size and process count for scripts.",
            ),
            optional(
                Attribute::new(super::INTEGRATIONS_SETTING, Type::String),
                "The path of an integrations (policy hooks) file, relative to the working directory. The \
                 `DENOBRIDGE_INTEGRATIONS` environment variable takes precedence.",
            ),
        ],
        "Manages infrastructure with Deno scripts.",
    )
}

/// Returns the attributes that all components share.
fn script_attributes(props: &str) -> Vec<Attribute> {
    vec![
        required(
            Attribute::new("path", Type::String),
            "The path of the script, relative to the working directory, or a `file:`, `https:`, `jsr:` or `npm:` \
             specifier.",
        ),
        optional(dynamic_attribute("props"), props),
        optional(
            Attribute::new("config_file", Type::String),
            "The path of the Deno configuration file. By default, Deno searches the script's directory and its \
             parents. Set to `/dev/null` to use no configuration.",
        ),
        optional(
            Attribute::nested("permissions", Nesting::Single, permission_attributes()),
            "The Deno permissions to grant to the script. Defaults to none.",
        ),
        optional(
            Attribute::new("transport", Type::String),
            "The transport for this script: `jsonrpc` for stdin and stdout, `http` for a script written for `deno \
             serve`, or `auto` to detect it. Defaults to the provider's setting, or `auto`.",
        ),
    ]
}

fn result_attributes() -> [Attribute; 2] {
    [
        computed(dynamic_attribute("result"), "The result returned by the script."),
        Attribute {
            sensitive: true,
            ..computed(dynamic_attribute("sensitive_result"), "The sensitive result returned by the script.")
        },
    ]
}

fn remote_attributes() -> Vec<Attribute> {
    vec![
        required(
            Attribute::new("url", Type::String),
            "The base URL of the remote scripts, such as `https://example.com/scripts/`.",
        ),
        Attribute {
            sensitive: true,
            ..optional(
                Attribute::new("token", Type::String),
                "The bearer token that the remote server requires. It is only sent to `url`.",
            )
        },
    ]
}

/// Returns the schema of `denobridge_resource`.
pub(crate) fn resource() -> Schema {
    let mut attributes = script_attributes(
        "The desired properties of the object, in a format that the script defines. Defaults to `{}`.",
    );
    attributes.extend([
        Attribute {
            write_only: true,
            ..optional(
                dynamic_attribute("write_only_props"),
                "Additional properties that are passed to the script but never stored. Changes are detected with \
                 a salted hash.",
            )
        },
        optional(
            Attribute::new(DETECT_WRITE_ONLY_CHANGES, Type::Bool),
            "Whether a changed write-only value causes an update. Defaults to the provider's setting.",
        ),
        Attribute {
            computed: true,
            ..optional(Attribute::new(WRITE_ONLY_VERSION, Type::Number), write_only::VERSION_DESCRIPTION)
        },
        computed(dynamic_attribute("state"), "The outputs returned by the script."),
        Attribute {
            sensitive: true,
            ..computed(dynamic_attribute("sensitive_state"), "The sensitive outputs returned by the script.")
        },
        computed(Attribute::new("id", Type::String), "The ID that the script assigned to the object."),
        optional(
            Attribute::new("detect_script_changes", Type::Bool),
            "Whether to call `update` when the contents of the file at `path` change. A change of an imported \
             local module only causes a warning. Defaults to `false`.",
        ),
        computed(
            Attribute::new("script_digest", Type::String),
            "The digest of the script that last created or updated the object. Only set if \
             `detect_script_changes` is enabled.",
        ),
    ]);
    schema(attributes, "Manages a resource with a Deno script.")
}

/// Returns the schema of `denobridge_datasource`.
pub(crate) fn data_source() -> Schema {
    let mut attributes = script_attributes("The properties to pass to the script. Defaults to `{}`.");
    attributes.extend(result_attributes());
    schema(attributes, "Reads data with a Deno script.")
}

/// Returns the schema of `denobridge_ephemeral_resource`.
pub(crate) fn ephemeral_resource() -> Schema {
    let mut attributes = script_attributes("The properties to pass to the script. Defaults to `{}`.");
    attributes.extend(result_attributes());
    schema(
        attributes,
        "Opens a temporary resource, such as a token, with a Deno script. It lasts for one run and is never \
         stored.",
    )
}

/// Returns the schema of the `denobridge_resource` list resource.
pub(crate) fn list_resource() -> Schema {
    schema(
        script_attributes("The search criteria, in a format that the script defines. Defaults to `{}`."),
        "Lists existing objects with a Deno script.",
    )
}

/// Returns the schema of `denobridge_action`.
pub(crate) fn action() -> Schema {
    schema(
        script_attributes("The properties to pass to the script. Defaults to `{}`."),
        "Runs an action with a Deno script.",
    )
}

/// Returns the attributes of `permissions`.
pub(crate) fn permission_attributes() -> Vec<Attribute> {
    let list = |name: &str, text: &str| optional(Attribute::new(name, Type::list(Type::String)), text);
    vec![
        optional(Attribute::new("all", Type::Bool), "Whether to grant all permissions except those in `deny`."),
        list(
            "allow",
            "The Deno permissions to grant, without the `--allow-` prefix, such as `read`, `net=example.com:443` or \
         `env=HOME`.",
        ),
        list("deny", "The permissions to deny. Takes precedence over `allow` and `all`."),
    ]
}
