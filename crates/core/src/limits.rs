//! Limits that every decoder checks before recursing or allocating. The protocol servers configure prost and serde_json
//! to match, so the same limits apply to every input.

/// The maximum nesting depth of a value or type. go-cty has no limit. Real schemas stay below 30 levels, and a thread's
/// stack fits several times this many decoder frames.
pub const MAX_DEPTH: usize = 128;

/// The maximum message size in bytes. go-plugin hosts use the same 256 MiB.
pub const MAX_MESSAGE_BYTES: usize = 256 << 20;

/// The maximum number of digits in an expanded number. go-cty's 512-bit mantissa needs 155, and the rest allows for
/// exponents. Without a limit, `1e999999999` would expand to a gigabyte.
pub const MAX_NUMBER_DIGITS: usize = 4096;

/// The maximum size of a refinement payload, in bytes. Matches go-cty's limit.
pub const MAX_REFINEMENT_BYTES: usize = 1024;

/// The maximum length of a string prefix in a refinement, in bytes. Matches go-cty's limit.
pub const MAX_REFINEMENT_PREFIX_BYTES: usize = 256;
