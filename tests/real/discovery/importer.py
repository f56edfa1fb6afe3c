"""Runs `denobridge import` for one tool, and checks the result with that tool."""

import json
import re
from typing import Any

from migrate.tools import Tools

_SECRETS_FILE = "secrets.auto.tfvars.json"
_PROGRAMS = {"yaml": "Main.yaml", "python": "__main__.py", "typescript": "index.ts"}


class Importer:
    """`target` is `terraform`, `tofu` or the language of a Pulumi project."""

    def __init__(self, tools: Tools, provider: str, target: str = "terraform", folder: str = "project") -> None:
        self.tools = tools
        self.target = target
        self.folder = folder
        self.is_pulumi = target in _PROGRAMS
        self.command = ["import", provider, f"--dir={folder}", f"--tool={'pulumi' if self.is_pulumi else target}"]
        if not self.is_pulumi:
            tools.executable = target

    def run(self, *flags: str, succeeds: bool = True) -> str:
        result = self.tools.run_read_only(*self.command, *flags, succeeds=succeeds)
        return result.stdout + result.stderr

    def scan(self, *flags: str) -> Any:
        return json.loads(self.tools.run_read_only(*self.command, "--json", *flags).stdout)

    def write(self, *flags: str) -> str:
        own = f"--language={self.target}" if self.is_pulumi else f"--secrets-file={self.folder}/{_SECRETS_FILE}"
        return self.run("--write", own, *flags)

    def write_with_secret(self, variable: str, value: str, *flags: str) -> str:
        """Write the code, and supply its only unreadable secret. `variable` is the name for Terraform."""
        if not self.is_pulumi:
            output = self.write(*flags)
            self.tools.write(f"{self.folder}/own.{_SECRETS_FILE}", json.dumps({variable: value}))
            return output

        stopped = self.run("--write", f"--language={self.target}", *flags, succeeds=False)
        [key] = re.findall(r"config set --secret (\S+)", stopped)
        self.tools.pulumi(self.folder, "config", "set", "--secret", key, stdin=value)
        return self.write(*flags)

    def code(self) -> str:
        return self.tools.read(f"{self.folder}/{_PROGRAMS.get(self.target, 'imported.tf')}")

    def changes(self) -> dict[str, str]:
        """The action for each resource that a plan with a refresh would change."""
        if self.is_pulumi:
            self.tools.workspace.env["PULUMI_ENABLE_STREAMING_JSON_PREVIEW"] = "false"
            steps = json.loads(self.tools.pulumi(self.folder, "preview", "--refresh", "--json"))["steps"]
            return {
                step["urn"].rpartition("::")[2]: step["op"] for step in steps if step["op"] not in ("same", "refresh")
            }
        planned = self.tools.terraform_outcome(self.folder, "plan").planned
        return {name: action for name, action in planned.items() if action not in ("import", "noop")}

    def leaks(self, *secrets: str) -> list[str]:
        return [place for place in self.tools.leaks(secrets, self.folder) if not place.endswith(_SECRETS_FILE)]


def with_status(report: Any, status: str) -> list[Any]:
    return [found for found in report["objects"] if found["status"] == status]


def type_statuses(report: Any) -> dict[str, str]:
    return {entry["type"]: entry["status"] for entry in report["types"]}
