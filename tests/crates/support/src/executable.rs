//! Executables that a test writes and then runs.

use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};

/// Writes an executable that can be run immediately.
///
/// On Unix a child process writes the file. If the test process opened it, a fork on another thread could inherit the
/// descriptor, and running the file would fail with `ETXTBSY` until that fork calls `exec`.
///
/// # Errors
/// The file cannot be written.
pub fn write_executable(path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    if cfg!(not(unix)) {
        return std::fs::write(path, content);
    }
    let script = r#"cat > "$1" && chmod 755 "$1""#;
    let mut writer = Command::new("sh").args(["-c", script, "sh"]).arg(path).stdin(Stdio::piped()).spawn()?;
    let written = writer.stdin.take().map_or(Ok(()), |mut input| input.write_all(content.as_ref()));
    if !writer.wait()?.success() {
        return Err(io::Error::other(format!("cannot write {}", path.display())));
    }
    written
}
