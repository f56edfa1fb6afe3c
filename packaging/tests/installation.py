"""Runs the tutorial's example after each package manager installs, upgrades and removes denobridge.

`cargo xtask installation` builds the packages and starts this script.
"""

import argparse
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from user import User, prepare_programs

ROOT = Path(__file__).resolve().parents[2]
README_PASSPHRASE = "example"
NOTES = {"terraform.txt": "Hello from Terraform", "pulumi.txt": "Hello from Pulumi"}

INSTALL_MANAGERS = """
python3 -m venv python
python/bin/pip install uv==0.13.15
npm install --global --ignore-scripts --prefix . pnpm@10.34.10
"""


@dataclass(frozen=True)
class Installer:
    """The commands of a package manager. They run in ~/packages, and install only into that folder."""

    name: str
    registry: str
    install: str
    remove: str
    command: str
    setup: str = ""


NPM_NAME = "@denobridge/linux-x64"
INSTALLERS = [
    Installer(
        "pip",
        "pypi",
        setup="python3 -m venv .",
        install="bin/pip install",
        remove="bin/pip uninstall --yes denobridge deno",
        command="bin/denobridge",
    ),
    Installer("uv", "pypi", "uv tool install", "uv tool uninstall denobridge", "bin/denobridge"),
    *(
        Installer(
            f"{manager} {flag}".strip(),
            "npm",
            setup="echo {} > package.json",
            install=f"{manager} add {flag} --ignore-scripts",
            remove=f"{manager} remove {flag} {NPM_NAME}",
            command=command,
        )
        for manager in ["npm", "pnpm"]
        for flag, command in [("--global", "bin/denobridge"), ("", "node_modules/.bin/denobridge")]
    ),
]

# Only the package managers get this PATH, because pip also installs Deno into `bin`.
MANAGER_SETTINGS = """
mkdir -p packages
cd packages
export PATH=$PWD/bin:$PATH NPM_CONFIG_PREFIX=$PWD PNPM_HOME=$PWD/bin UV_TOOL_BIN_DIR=$PWD/bin
export UV_PYTHON_DOWNLOADS=never XDG_CACHE_HOME=$PWD/cache XDG_DATA_HOME=$PWD/data
"""


def install(user: User, installer: Installer, packages: Path) -> None:
    [package] = (packages / installer.registry).iterdir()
    user.run_online(f"{MANAGER_SETTINGS}{installer.install} {shlex.quote(str(package))}")


def download_zod(user: User) -> None:
    """Installs the example's dependency with the package's Deno, so that the example needs no network."""
    deno = next((path for path in (user.home / "packages").rglob("deno") if path.is_file()), None)
    assert deno is not None, "the package did not install Deno"

    user.run_online(f"{shlex.quote(str(deno))} cache npm:zod@4")


def readme_script() -> str:
    extract = ROOT / "tests/cases/install/readme/extract.py"

    return subprocess.check_output([sys.executable, extract, ROOT / "docs/guides/write-a-package.md"], text=True)


def check_notes(project: Path) -> None:
    for name, text in NOTES.items():
        assert (project / name).read_text() == text, f"{name} has unexpected contents"


def recreate_notes(user: User, project: Path) -> None:
    """Makes both plugins run the script again."""
    for name in NOTES:
        (project / name).unlink()

    user.run("cd project; terraform apply -auto-approve")
    user.run(f"cd project; PULUMI_CONFIG_PASSPHRASE={README_PASSPHRASE} pulumi up --yes --refresh --skip-preview")
    check_notes(project)


def check_installer(user: User, installer: Installer, packages: Path) -> None:
    project = user.home / "project"
    command = user.home / "packages" / installer.command
    define_command = f'denobridge() {{ {shlex.quote(str(command))} "$@"; }}\n'
    example = f"mkdir project; cd project\n{readme_script()}"

    user.run('[[ $EUID != 0 && -z "$(command -v cargo rustc deno denobridge)" ]]')
    user.run(MANAGER_SETTINGS + installer.setup)

    started = time.time()
    install(user, installer, packages / "current")
    installed = time.time() - started

    download_zod(user)
    user.run(define_command + example)
    check_notes(project)

    applied = (project / "terraform.txt").stat().st_mtime - started
    print(f"{installer.name}: installed after {installed:.1f} s, first resource applied after {applied:.1f} s")

    install(user, installer, packages / "next")
    user.run(define_command + "denobridge --version")
    recreate_notes(user, project)

    user.run(MANAGER_SETTINGS + installer.remove)
    assert not command.exists(), f"{command} was not removed"

    # The package manager's cache still has both executables.
    shutil.rmtree(user.home / "packages")
    recreate_notes(user, project)
    print(f"{installer.name}: both plugins work after an upgrade and after removal")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("packages", type=Path, help="the folder with the `current` and `next` packages")
    parser.add_argument("runtimes", type=Path, help="the environment with Python and Node.js")
    parser.add_argument("hosts", type=Path, nargs="+", help="Terraform, Pulumi and its YAML language host")
    options = parser.parse_args()

    os.umask(0o022)
    with tempfile.TemporaryDirectory() as temporary:
        root = Path(temporary)
        root.chmod(0o755)

        packages = root / "packages"
        shutil.copytree(options.packages, packages)
        packages.chmod(0o755)

        programs = root / "programs"
        options.runtimes.chmod(0o755)
        prepare_programs(programs, options.runtimes, options.hosts)

        managers = User(root / "managers", programs)
        managers.run_online(INSTALL_MANAGERS)
        (programs / "uv").symlink_to(managers.home / "python/bin/uv")
        (programs / "pnpm").symlink_to(managers.home / "bin/pnpm")

        for installer in INSTALLERS:
            user = User(root / "my home é", programs)
            check_installer(user, installer, packages)
            shutil.rmtree(user.home)


if __name__ == "__main__":
    main()
