//! Inspects the local paths that a package's parameters name.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use denobridge_hosts::pulumi_project;
use denobridge_process::files::relative;
use denobridge_registry::Environment;

/// The first bytes of ELF, 64-bit Mach-O, universal Mach-O and Windows executables.
const MAGIC_NUMBERS: [&[u8]; 4] = [b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe", b"MZ"];

/// Returns `true` if `program` is a compiled executable, and not a script.
pub fn is_native_executable(program: &Path) -> bool {
    let Ok(mut file) = File::open(program) else { return false };

    let mut header = [0; 4];
    file.read_exact(&mut header).is_ok() && MAGIC_NUMBERS.iter().any(|magic| header.starts_with(magic))
}

/// Returns the path to store in an SDK. It is relative to the project folder, where Pulumi starts the plugin, so it
/// works in every checkout. Outside a project, the path is unchanged.
pub fn stored_path(path: &str, environment: &Environment) -> String {
    let current_dir = environment.resolve("");
    let Some((project_dir, _)) = pulumi_project::find_nearest(&current_dir) else { return path.to_owned() };

    let absolute_path = current_dir.join(path);
    let is_project_relative = path.starts_with("./") && current_dir == project_dir;
    let is_external = Path::new(path).is_absolute() && !absolute_path.starts_with(project_dir);
    if is_project_relative || is_external || path.starts_with('~') {
        return path.to_owned();
    }

    relative(&absolute_path, project_dir).unwrap_or_else(|| path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_path_is_relative_to_project() {
        let dir = tempfile::tempdir().unwrap();
        let home = dir.path().to_str().unwrap();
        std::fs::create_dir_all(dir.path().join("project/deep/er")).unwrap();
        std::fs::write(dir.path().join("project/Pulumi.yaml"), "").unwrap();
        let inside = format!("{home}/project/bin/terraform-provider-x");
        for (directory, given, kept) in [
            ("project", "./terraform-provider-x", "./terraform-provider-x"),
            ("project", "terraform-provider-x", "./terraform-provider-x"),
            ("project", "bin/terraform-provider-x", "./bin/terraform-provider-x"),
            ("project", &inside, "./bin/terraform-provider-x"),
            ("project", "../terraform-provider-x", "../terraform-provider-x"),
            ("project/deep", "./terraform-provider-x", "./deep/terraform-provider-x"),
            ("project/deep/er", "../../bin/terraform-provider-x", "./bin/terraform-provider-x"),
            ("project/deep", "../../terraform-provider-x", "../terraform-provider-x"),
            ("project", "/opt/terraform-provider-x", "/opt/terraform-provider-x"),
            ("project", "~/terraform-provider-x", "~/terraform-provider-x"),
            ("", "bin/terraform-provider-x", "bin/terraform-provider-x"),
        ] {
            let environment = Environment::new([], dir.path().join(directory));
            assert_eq!(stored_path(given, &environment), kept, "{given} in {directory:?}");
        }
    }
}
