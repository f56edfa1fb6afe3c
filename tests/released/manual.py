"""Runs an end-to-end case of a release's manual, in the environment that `tests/end_to_end` gives a case."""

import contextlib
import difflib
import os
import shutil
import signal
import subprocess
import tarfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import isolation
from sandbox import REGISTRY_VARIABLES, deno_cache, tool

# The pages, the cases that run their examples, and the files that those cases read.
FILES = [
    "README.md",
    "docs",
    "tests/cases/manual",
    "tests/cases/install/readme",
    "tests/scripts",
    "tests/support",
    ".ci/run",
]

CASES_DIR = "tests/cases/"
PLUGIN_NAMES = ["denobridge", "terraform-provider-denobridge", "pulumi-resource-denobridge"]
TOOLS = ["deno", "terraform", "tofu", "pulumi", "pulumi-language-yaml"]
GO_PROVIDERS = [f"terraform-provider-{name}" for name in ("time", "everything", "classic")]
TIMEOUT_SECONDS = 600


@dataclass(frozen=True)
class Difference:
    """A way in which a case of the release fails today, with the edit that a user makes to upgrade."""

    case: str
    """The case that fails, such as `manual/planning`."""
    file: str
    """The page or file to edit, such as `docs/scripts/planning.md`."""
    old: str
    new: str
    step: str
    """A quote from the changelog's newest section, which tells users to make this edit."""


def cases(archive: Path) -> list[str]:
    with tarfile.open(archive) as files:
        steps = [name for name in files.getnames() if name.startswith(CASES_DIR) and name.endswith("/steps.sh")]

    if not steps:
        raise ValueError(f"{archive} has no cases")
    return [name.removeprefix(CASES_DIR).removesuffix("/steps.sh") for name in steps]


class Manual(isolation.Sandbox):
    """A copy of the release's files, for one run of one case."""

    def __init__(self, archive: Path, root: Path, key_service: Mapping[str, str]) -> None:
        root = root.resolve()
        self.project = root / "project"
        self.sandbox = root / "sandbox"
        self.programs = root / "programs"

        with tarfile.open(archive) as files:
            files.extractall(self.project, filter="data")
        shutil.copytree(self.project / "tests/scripts", self.sandbox / "scripts")
        (self.sandbox / "backend").mkdir()
        self._link_programs()

        # A case decides which of the test tools are on PATH.
        tools_dir = str(Path(tool("deno")).parent)
        system_path = [folder for folder in os.environ["PATH"].split(os.pathsep) if folder != tools_dir]
        super().__init__(self.sandbox / ".home", [self.programs, *system_path])

        npmrc = Path.home() / ".npmrc"
        if npmrc.exists():
            (self.home / ".npmrc").symlink_to(npmrc)

        self.env |= {name: value for name, value in os.environ.items() if name.upper().startswith(REGISTRY_VARIABLES)}
        self.env |= key_service
        self.env |= {
            "PROJECT": str(self.project),
            "SUPPORT": str(self.project / "tests/support"),
            "SANDBOX": str(self.sandbox),
            "SCRIPTS": str(self.sandbox / "scripts"),
            "PROGRAMS": str(self.programs),
            "FAILED_ASSERTIONS": str(self.sandbox / "failed-assertions"),
            "NPM_CACHE": f"{deno_cache()}/npm",
            "DENO_DIR": str(self.sandbox / "deno-cache"),
            "GOGC": "400",
            "LANG": "C.UTF-8",
            "PYTHONUNBUFFERED": "1",
            "TF_CLI_CONFIG_FILE": isolation.write_cli_config(root / "terraform.rc"),
            "TF_IN_AUTOMATION": "1",
            "PULUMI_HOME": str(self.sandbox / "pulumi-home"),
            "PULUMI_BACKEND_URL": f"file://{self.sandbox}/backend",
            "PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES": ".*=disabled://plugins",
        }

    def _link_programs(self) -> None:
        self.programs.mkdir()
        for name in PLUGIN_NAMES:
            (self.programs / name).symlink_to(os.environ["DENOBRIDGE_TEST_BINARY"])
        for name in TOOLS + GO_PROVIDERS:
            (self.programs / name).symlink_to(tool(name))

    def run(self, case: str, edits: Sequence[Difference]) -> str | None:
        """Makes the edits and runs the case. Returns the reason if it fails."""
        for edit in edits:
            text = (self.project / edit.file).read_text()
            if edit.old not in text:
                raise ValueError(f"{edit.file} does not contain {edit.old!r}")
            (self.project / edit.file).write_text(text.replace(edit.old, edit.new))

        work = shutil.copytree(self.project / CASES_DIR / case, self.sandbox / "work")
        expected = (work / "expected.txt").read_text().splitlines()

        status = self._run_steps(work)
        output = (self.sandbox / "stdout").read_text()
        seen = [line.rstrip() for line in output.rstrip().splitlines()]

        # In a pipeline or a subshell, a failed assertion does not end the case.
        if status == 0 and seen == expected and not Path(self.env["FAILED_ASSERTIONS"]).exists():
            return None

        changes = "\n".join(difflib.unified_diff(expected, seen, "expected", "seen", lineterm=""))
        return f"{case} exited with {status}:\n{changes}\n{(self.sandbox / 'stderr').read_text()}"

    def _run_steps(self, work: Path) -> int:
        command = ["bash", "-c", 'set -uo pipefail; . "$SUPPORT/steps.sh"; . ./steps.sh']

        # A server that the case leaves running would keep a pipe open.
        with (self.sandbox / "stdout").open("w") as stdout, (self.sandbox / "stderr").open("w") as stderr:
            process = subprocess.Popen(
                command,
                cwd=work,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                start_new_session=True,
            )

        try:
            return process.wait(TIMEOUT_SECONDS)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
