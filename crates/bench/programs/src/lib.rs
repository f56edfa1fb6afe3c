//! Code shared by the benchmark programs.

pub mod load;

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// A typical line in a script's log.
pub const SAMPLE_LOG_LINE: &str = "step 2 of the creation succeeded, and the service responded without delay\n";

/// Generates a distinct secret with the size of a private key.
pub fn fake_private_key(number: usize) -> String {
    const LINE_COUNT: u32 = 26;

    let mut key = String::new();
    for line in 0..LINE_COUNT {
        let mut hasher = DefaultHasher::new();
        (number, line).hash(&mut hasher);

        // Repeat the 16 hexadecimal digits to fill a line of 64 characters.
        key.push_str(&format!("{:016x}", hasher.finish()).repeat(4));
        key.push('\n');
    }
    key
}
