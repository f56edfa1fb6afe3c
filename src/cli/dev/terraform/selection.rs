//! Chooses between the user's mirror, the project's own mirror and the one from `--mirror`.
//!
//! The project's own mirror, `terraform.d/plugins`, holds a complete provider and takes precedence over any launcher.
//! It is chosen if:
//!
//! - It already has the package, except in a Terragrunt unit.
//! - A `provider_installation` block lists it, or hides the user's mirror.
//! - The root module uses remote runs.
//! - The address has a registry's hostname. A launcher would hide that address's releases from other projects.
//! - The user's mirror is read-only or has another provider at that address, or the platform is Windows.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use denobridge_package_support::identity::{LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_process::files::without_dots;
use denobridge_process::user_file;
use denobridge_registry::{ProviderAddress, ProviderSearch};
use denobridge_script_package::marker;
use denobridge_script_provider::generic::PROVIDER_NAME;
use hcl_edit::structure::Block;

use super::installed::{Installed, always_uses_cache};
use super::launcher::{self, Layout};
use super::mirror::{Content, Mirror, has_release, is_complete_provider, is_from_dev, unpacked_providers};
use super::{Installation, PROJECT_MIRROR};
use crate::cli::dev::projects::is_configuration_file;
use crate::cli::hosts::terraform::{hidden_mirror_hint, load_provider_search, user_mirror_dir};
use crate::cli::hosts::{SystemEnv, Tool, check_writable, file_name, sorted_entries};
use crate::cli::plugin_files::{OPENTOFU_REGISTRY, TERRAFORM_REGISTRY};

/// The places to install into.
#[derive(Default)]
pub(super) struct Selection {
    /// The mirrors, in the order in which the tools search them.
    pub mirrors: Vec<Mirror>,
    pub launcher_layout: Layout,
    pub needs_marker: bool,
    /// Earlier installations that would hide the new one.
    pub obsolete_copies: Vec<PathBuf>,
    pub warnings: BTreeSet<String>,
}

impl Selection {
    pub(super) fn new(installation: &Installation<'_>, installed: &Installed<'_>, requested: Option<&Path>) -> Self {
        let configs = CliConfigs::load(installation);
        let user = user_mirror(installation);

        // Even with another mirror, `init` can select a launcher that was installed for another project.
        let has_launcher = user.iter().flat_map(|user| &user.dirs).any(|dir| dir.exists());

        let mut selection = match (requested, user) {
            (None, Some(user)) => Self::automatic(installation, user, &configs),
            (requested, _) => {
                let mirror = requested_mirror(installation, requested.unwrap_or(Path::new(PROJECT_MIRROR)));
                Self { warnings: configs.hidden_hints(&mirror), mirrors: vec![mirror], ..Self::default() }
            }
        };

        if selection.shares_cache_with_complete_provider(installation, installed) {
            selection.launcher_layout = Layout::Unpacked;

            // The launcher of the other root modules must change its layout too.
            let is_selected = |user: &Mirror| selection.mirrors.iter().any(|mirror| mirror.root == user.root);
            let user = user_mirror(installation).filter(|user| has_launcher && !is_selected(user));
            selection.mirrors.extend(user);
        }

        let adds_launcher = selection.mirrors.iter().any(|mirror| matches!(mirror.content, Content::Launcher));
        selection.needs_marker = has_launcher || adds_launcher;
        selection
    }

    /// Returns `true` if root modules with the launcher and with a complete provider can take turns in a plugin cache.
    fn shares_cache_with_complete_provider(&self, installation: &Installation<'_>, installed: &Installed<'_>) -> bool {
        if !always_uses_cache(installation.system) {
            return false;
        }

        let name = installation.name();
        let is_in_selection = self.mirrors.iter().any(|mirror| match mirror.content {
            Content::Executable(_) => true,
            // The complete provider may belong to another checkout, which only an earlier command has seen.
            Content::Launcher => mirror.dirs.iter().any(|dir| launcher::is_unpacked(dir, name)),
        });

        let modules = installation.checkout.dirs.iter();
        let own_mirrors = modules.map(|dir| dir.join(PROJECT_MIRROR).join(installation.address.qualified()));
        let mut providers = own_mirrors.flat_map(|dir| unpacked_providers(&dir));
        let is_in_checkout =
            providers.any(|dir| is_complete_provider(&dir, name) && !self.obsolete_copies.contains(&dir));

        is_in_selection || is_in_checkout || installed.caches_complete_provider()
    }

    fn automatic(installation: &Installation<'_>, user: Mirror, configs: &CliConfigs) -> Self {
        let project = Mirror::with_executable(installation, installation.project().join(PROJECT_MIRROR));
        let is_terragrunt_unit = installation.is_terragrunt_unit();

        let warnings = configs.hidden_hints(&user);
        if !warnings.is_empty() && configs.hidden_hints(&project).is_empty() && !is_terragrunt_unit {
            return Self { mirrors: vec![project], ..Self::default() };
        }

        let is_required = !warnings.is_empty()
            || configs.list(&project)
            || uses_registry_address(installation)
            || has_remote_backend(installation.project());

        // Terragrunt adds a file to its copy of a unit's mirror, so no checksum in a lock file can match that copy.
        if is_terragrunt_unit && !is_required {
            let installed = project.dirs.iter().flat_map(|dir| unpacked_providers(dir));
            let obsolete_copies = installed.filter(|dir| is_from_dev(dir, installation.name())).collect();
            return Self { mirrors: vec![user], obsolete_copies, ..Self::default() };
        }

        // An earlier installation in the project would hide the launcher, and lock files have its checksum.
        let keeps_project = is_required || project.dirs.iter().any(|dir| dir.exists());
        let mirrors = if keeps_project { vec![project, user] } else { vec![user] };
        Self { mirrors, warnings, ..Self::default() }
    }
}

fn requested_mirror(installation: &Installation<'_>, path: &Path) -> Mirror {
    let root = without_dots(&installation.project().join(path));

    if cfg!(windows) || root.starts_with(installation.project()) || installation.has_fixed_source() {
        return Mirror::with_executable(installation, root);
    }
    Mirror::with_launcher(installation, root)
}

/// Returns the user's mirror, unless it is read-only or a launcher in it could hide another provider.
fn user_mirror(installation: &Installation<'_>) -> Option<Mirror> {
    let name = installation.name();
    let address = installation.address.recommended();
    if cfg!(windows) || name == PROVIDER_NAME || !Path::new(&address).starts_with(LOCAL_REGISTRY_HOST) {
        return None;
    }

    let root = user_mirror_root(installation.system)?;
    let dir = root.join(address);

    let is_taken = has_release(&dir, name, installation.version)
        || unpacked_providers(&dir).any(|provider| !marker::has_launcher(&provider, name));
    if is_taken || check_writable(&dir).is_err() {
        return None;
    }

    Some(Mirror { dirs: vec![dir], ..Mirror::with_launcher(installation, root) })
}

/// Returns a folder of the user's that both tools search by default.
fn user_mirror_root(system: &SystemEnv) -> Option<PathBuf> {
    let default = user_mirror_dir(system).ok()?;
    let config_dir = default.parent()?;

    // Once `~/.terraform.d` exists, OpenTofu ignores the credentials in its XDG folder.
    let uses_xdg = system.var_path("XDG_CONFIG_HOME").is_some_and(|dir| dir.join("opentofu").exists());
    if config_dir.exists() || !uses_xdg {
        return Some(default);
    }

    let home = config_dir.parent()?;
    if cfg!(target_os = "macos") {
        return Some(home.join("Library/Application Support/io.terraform/plugins"));
    }

    let data_dir = system.var_path("XDG_DATA_HOME").unwrap_or_else(|| home.join(".local/share"));
    Some(data_dir.join("terraform/plugins"))
}

/// Returns `true` if the checkout refers to the provider as `local/NAME`, which the user's mirror does not serve.
fn uses_registry_address(installation: &Installation<'_>) -> bool {
    let suffix = format!("{LOCAL_NAMESPACE}/{}\"", installation.name());
    let sources =
        [format!("\"{suffix}"), format!("{TERRAFORM_REGISTRY}/{suffix}"), format!("{OPENTOFU_REGISTRY}/{suffix}")];

    // Search the text, because Terragrunt keeps `required_providers` in strings. A false match only installs more.
    let files = installation.checkout.files.iter();
    files
        .filter(|file| is_configuration_file(file) || file_name(file).ends_with(".hcl"))
        .filter_map(|file| user_file::read_text(file).ok())
        .any(|text| sources.iter().any(|source| text.contains(source)))
}

/// Returns `true` if the root module in `dir` can run on a remote worker, which receives only the project's files.
fn has_remote_backend(dir: &Path) -> bool {
    let is_remote =
        |block: &Block| block.has_ident("cloud") || (block.has_ident("backend") && block.has_labels(&["remote"]));

    sorted_entries(dir)
        .iter()
        .filter(|file| is_configuration_file(file))
        .filter_map(|file| user_file::read_text(file).ok())
        .filter_map(|text| hcl_edit::parser::parse_body(&text).ok())
        .any(|body| body.get_blocks("terraform").any(|settings| settings.body.blocks().any(is_remote)))
}

/// Each tool's CLI configuration, with the provider's address in that tool.
struct CliConfigs(Vec<(ProviderSearch, ProviderAddress)>);

impl CliConfigs {
    fn load(installation: &Installation<'_>) -> Self {
        let source = installation.address.recommended();
        let has_host = source.split('/').count() == 3;

        let mut configs = Vec::new();
        for (tool, default_host) in [(Tool::Terraform, TERRAFORM_REGISTRY), (Tool::OpenTofu, OPENTOFU_REGISTRY)] {
            let qualified = if has_host { source.clone() } else { format!("{default_host}/{source}") };

            // The tools report an invalid configuration themselves.
            let search = load_provider_search(installation.system, tool).ok();
            configs.extend(search.zip(ProviderAddress::parse(&qualified).ok()));
        }
        Self(configs)
    }

    /// Returns `true` if a `provider_installation` block lists the mirror. `init` fails if such a mirror is missing.
    fn list(&self, mirror: &Mirror) -> bool {
        self.0
            .iter()
            .any(|(search, address)| search.installation_file().is_some() && search.searches(&mirror.root, address))
    }

    /// Returns the fix for each `provider_installation` block that hides the mirror. Both tools usually read the same one.
    fn hidden_hints(&self, mirror: &Mirror) -> BTreeSet<String> {
        self.0.iter().filter_map(|(search, address)| hidden_mirror_hint(search, &mirror.root, address)).collect()
    }
}
