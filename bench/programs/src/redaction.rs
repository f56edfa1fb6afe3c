//! Measures the redaction engine for `cargo xtask bench redaction`. The argument is the number of secrets.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::hint::black_box;
use std::time::Instant;

use denobridge_core::mask::Secrets;
use serde_json::json;

const LINE: &str = "step 2 of the creation went well, and the service responded in good time\n";

/// A secret with the size of a private key.
fn key(number: u32) -> String {
    let line = |line: u32| {
        let mut hasher = DefaultHasher::new();
        (number, line).hash(&mut hasher);
        format!("{:016x}", hasher.finish()).repeat(4) + "\n"
    };
    (0..26).map(line).collect()
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let count: u32 = std::env::args().nth(1).ok_or("expected the number of secrets")?.parse()?;
    let keys: Vec<String> = (0..count).map(key).collect();
    let mut secrets = Secrets::default();
    let start = Instant::now();
    for key in &keys {
        secrets.add_text(key);
        black_box(secrets.clone().mask(&format!("{LINE}{key}")));
    }
    let call = start.elapsed().as_secs_f64() / f64::from(count);
    let log = LINE.repeat((1 << 20) / LINE.len());
    let start = Instant::now();
    black_box(secrets.mask(&log));
    println!("{}", json!({ "call": call, "search": start.elapsed().as_secs_f64() }));
    Ok(())
}
