//! The go-plugin magic cookie.

/// The name and value of the environment variable that tells a plugin it was started by a host rather than by a user.
/// The value is not a secret.
pub(crate) const MAGIC_COOKIE: (&str, &str) =
    ("TF_PLUGIN_MAGIC_COOKIE", "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2");
