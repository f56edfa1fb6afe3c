"""The temporary folders and the environment in which the steps run, isolated from the user's settings."""

import os
import shutil
import sys
from pathlib import Path

from commands import Command, Failure, expect
from isolation import Sandbox, write_cli_config

FIXTURES = Path(__file__).resolve().parent / "fixtures"

# Other variables could hold credentials, or change the behavior of a tool.
INHERITED_VARIABLES = [
    "COMSPEC",
    "PATHEXT",
    "QEMU_LD_PREFIX",
    "SYSTEMDRIVE",
    "SYSTEMROOT",
    "TEMP",
    "TMP",
    "TMPDIR",
    "WINDIR",
]

WINE_VARIABLES = {
    # Wine decodes file names with the locale's encoding.
    "LC_ALL": "C.UTF-8",
    "WINEDEBUG": "-all",
    # Otherwise Wine offers to download Mono and Gecko.
    "WINEDLLOVERRIDES": "mscoree,mshtml=",
}


def find_program(name: str) -> Path:
    path = shutil.which(name)
    if path is None:
        raise Failure(f"{name} is not on PATH\nhint: install Deno, OpenTofu and Pulumi")

    return Path(path).absolute()


def copy_fixture(name: str, folder: Path) -> None:
    """Copy a file with CRLF line endings, as Git checks it out on Windows."""
    text = (FIXTURES / name).read_text(encoding="utf-8")
    (folder / name).write_text(text, encoding="utf-8", newline="\r\n")


class Workspace(Sandbox):
    """The files and programs that all steps share."""

    def __init__(self, root: Path, denobridge: Path, emulator: str | None) -> None:
        expect(denobridge.is_file(), f"{denobridge} is not a file")

        self.is_qemu = emulator == "qemu"
        self.is_wine = emulator == "wine"
        self.is_windows = self.is_wine or sys.platform == "win32"

        self.root = root
        self.package = root / "demo"
        self.mirror = root / "mirror"
        self.logs = root / "logs"
        self.bin = root / "bin"
        for folder in [self.mirror, self.logs, self.bin]:
            folder.mkdir()

        super().__init__(root / "home", [self.bin, os.environ["PATH"]])

        # Under Wine, Pulumi is the Linux program.
        suffix = ".exe" if self.is_wine else ""
        self.programs = {
            "denobridge": denobridge.absolute(),
            "deno": find_program(f"deno{suffix}"),
            "tofu": find_program(f"tofu{suffix}"),
            "pulumi": find_program("pulumi"),
        }

    def native(self, path: Path) -> str:
        """Format an absolute path for the platform under test. Wine maps the Linux root to drive Z."""
        return "Z:" + str(path).replace("/", "\\") if self.is_wine else str(path)

    def expose_to_host(self, mirror: Path) -> None:
        """Under qemu, OpenTofu is the x86-64 program, so offer it each ARM64 package under that platform's name."""
        if not self.is_qemu:
            return

        for package in list(mirror.rglob("*linux_arm64*")):
            alias = package.with_name(package.name.replace("linux_arm64", "linux_amd64"))
            if package.is_dir():
                shutil.copytree(package, alias, copy_function=os.link)
            else:
                alias.hardlink_to(package)

    def environment(self) -> dict[str, str]:
        env = {name: os.environ[name] for name in INHERITED_VARIABLES if name in os.environ}
        env |= self.env
        env["USER"] = "smoke"

        if self.is_windows:
            for name in ["APPDATA", "LOCALAPPDATA", "USERPROFILE"]:
                env[name] = self.native(self.home)

        if self.is_wine:
            folders = [self.bin, self.programs["deno"].parent, self.programs["tofu"].parent]
            env |= WINE_VARIABLES
            env["WINEPATH"] = ";".join(self.native(folder) for folder in folders)

        return env


class Project:
    """The working folder of one step. It installs providers only from the workspace's mirror."""

    def __init__(self, workspace: Workspace, name: str, *fixtures: str) -> None:
        self.workspace = workspace
        self.dir = workspace.root / name
        self.dir.mkdir()

        for fixture in fixtures:
            copy_fixture(fixture, self.dir)

        self.cli_config = workspace.home / f"{name}.tfrc"
        self.use_mirror(workspace.mirror)

    def use_mirror(self, mirror: Path) -> None:
        write_cli_config(self.cli_config, mirror=self.workspace.native(mirror))

    def use_override(self, address: str, folder: Path) -> None:
        write_cli_config(self.cli_config, overrides={address: self.workspace.native(folder)})

    def start(self, program: str, *arguments: str | Path) -> Command:
        workspace = self.workspace
        words = [workspace.native(word) if isinstance(word, Path) else word for word in arguments]

        env = workspace.environment()
        env["TF_CLI_CONFIG_FILE"] = workspace.native(self.cli_config)

        return Command([str(workspace.programs[program]), *words], self.dir, env, workspace.logs)

    def run(self, program: str, *arguments: str | Path, code: int = 0, prints: str = "") -> None:
        self.start(program, *arguments).finish(codes=(code,), prints=prints)

    def expect_notes(self, expected: dict[str, str]) -> None:
        """Check the objects that `fixtures/note.ts` manages."""
        found = {file.name: file.read_text(encoding="utf-8") for file in self.dir.glob("notes/*")}
        expect(found == expected, f"expected the notes {expected}, but found {found}")
