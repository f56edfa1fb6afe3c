//! A loopback registry for shell tests and manual testing.
//!
//! ```sh
//! loopback-registry FOLDER NAMESPACE/TYPE VERSION EXECUTABLE [NAMESPACE/TYPE VERSION EXECUTABLE]… &
//! ```
//!
//! Publishes signed providers for this platform. Once ready, it writes `localhost:PORT` to `FOLDER/host`. Use `FOLDER/ca.pem`
//! as `SSL_CERT_FILE`. Exits when stdin closes.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use denobridge_registry_testing::{CertificateAuthority, Package, Registry, SigningKey};

#[tokio::main]
async fn main() -> io::Result<()> {
    let mut arguments = env::args_os().skip(1).map(PathBuf::from);
    let usage = || io::Error::other("usage: loopback-registry FOLDER [NAMESPACE/TYPE VERSION EXECUTABLE]…");
    let dir = arguments.next().ok_or_else(usage)?;
    let rest: Vec<PathBuf> = arguments.collect();
    let authority = CertificateAuthority::new();
    let registry = Registry::start(&authority).await;
    let key = SigningKey::new();
    for provider in rest.chunks(3) {
        let [name, version, executable] = provider else { return Err(usage()) };
        let package = Package::new(&name.to_string_lossy(), &version.to_string_lossy());
        registry.publish(&package.with_executable_from(executable), &[&key]);
    }
    fs::write(dir.join("ca.pem"), authority.certificate_pem())?;
    write_atomic(&dir.join("host"), &registry.host())?;
    tokio::task::spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink())).await??;
    Ok(())
}

fn write_atomic(path: &Path, text: &str) -> io::Result<()> {
    let aside = path.with_extension("new");
    fs::write(&aside, text)?;
    fs::rename(aside, path)
}
