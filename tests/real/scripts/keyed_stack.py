"""Runs the same scripts and program under Terraform and Pulumi, in a package or with the generic provider."""

import json
import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from harness import terraform
from harness.outcome import Outcome
from harness.sandbox import denobridge_binary, write_cli_config
from harness.workspace import Workspace
from scripts import file_package
from scripts.pulumi_host import PulumiHost
from scripts.terraform_host import TerraformHost

TENANTS = ("a", "b")

STACKS = ("terraform-package", "terraform-generic", "pulumi-package", "pulumi-generic")
# The other two stacks run a row under each tool and with each provider.
SLOW_STACKS = ("terraform-generic", "pulumi-package")

_GENERIC_ADDRESS = "example.test/test/denobridge"
_ALL = {"all": True}
_CONFIG = {"properties": {"tenant": {"type": "string"}}}


@dataclass
class Item:
    """A resource. In a string prop, `${NAME}` stands for the ID of another resource."""

    script: str
    props: dict[str, Any]
    write_only: dict[str, Any] = field(default_factory=dict)
    tenant: str = "a"
    import_id: str | None = None
    former_name: str | None = None
    creates_first: bool = False


def table_row(row: Callable[..., object], warnings: Sequence[str] = ()) -> object:
    """Return a test parameter for a guard that expects `warnings`."""
    return pytest.param(row, id=row.__name__, marks=[pytest.mark.guard(row.__name__), pytest.mark.warns(*warnings)])


class Stack:
    def __init__(self, workspace: Workspace, tool: str, is_generic: bool) -> None:
        self.workspace = workspace
        self.is_pulumi = tool == "pulumi"
        self.is_generic = is_generic
        self.host = PulumiHost(workspace) if self.is_pulumi else TerraformHost(workspace, tool)
        self.items: dict[str, Item] = {}
        self._versions = 0
        self._scripts: dict[str, str] = {}

        if self.is_pulumi:
            shutil.copytree(self._path(".pulumi"), self._path("empty-backend"))
        elif is_generic:
            self._override_provider()

    def install(self, scripts: dict[str, str]) -> None:
        if scripts == self._scripts:
            return

        self._scripts = scripts
        self._versions += 1
        file_package.write(self.host, scripts, version=f"1.0.{self._versions}", config=_CONFIG)

        if not self.is_generic:
            self._path("main.tf.json").unlink(missing_ok=True)
            self.host.install()

    def reset(self) -> None:
        """Forget all objects, and empty the server."""
        self.items = {}
        shutil.rmtree(self._path("server"), ignore_errors=True)
        self._path("server").mkdir()
        shutil.rmtree(self._path("cache/creates"), ignore_errors=True)
        self._path("cache").mkdir(exist_ok=True)
        self.forget()

    def forget(self) -> None:
        """Empty the state."""
        self._path("terraform.tfstate").unlink(missing_ok=True)

        if self.is_pulumi:
            shutil.rmtree(self._path(".pulumi"))
            shutil.copytree(self._path("empty-backend"), self._path(".pulumi"))

    def apply(self, *, refresh: bool = True, replace: str | None = None, adopts: bool | str = False) -> Outcome:
        """`adopts` is the value of `DENOBRIDGE_ADOPT`. `True` stands for the usual types."""
        flags = [f"--refresh={str(refresh).lower()}"]
        if replace:
            flags.append(f"--replace={self._address(replace)}")

        types = adopts if isinstance(adopts, str) else "site_note,site_member,denobridge_resource"
        self.workspace.env["DENOBRIDGE_ADOPT"] = types if adopts else ""
        try:
            return self._run(["up", "--yes", *flags], ["apply", "-auto-approve", *flags])
        finally:
            self.workspace.env["DENOBRIDGE_ADOPT"] = ""

    def plan(self) -> Outcome:
        return self._run(["preview", "--refresh"], ["plan"])

    def save_plan(self) -> Outcome:
        return self._run(["preview", "--save-plan=saved"], ["plan", "-out=saved"])

    def apply_saved_plan(self) -> Outcome:
        return self._run(["up", "--yes", "--skip-preview", "--plan=saved"], ["apply", "saved"])

    def destroy(self) -> Outcome:
        """Delete every object, without a refresh."""
        return self._run(["destroy", "--yes", "--skip-preview"], ["destroy", "-auto-approve", "-refresh=false"])

    def ids(self) -> dict[str, str]:
        """The ID of each resource in the state."""
        if isinstance(self.host, PulumiHost):
            entries = json.loads(self.host.pulumi.export())["deployment"].get("resources", [])
            managed = [entry for entry in entries if not entry["type"].startswith("pulumi:")]
            return {entry["urn"].rpartition("::")[2]: entry["id"] for entry in managed}

        file = self._path("terraform.tfstate")
        resources = json.loads(file.read_text())["resources"] if file.exists() else []
        return {item["name"]: instance["attributes"]["id"] for item in resources for instance in item["instances"]}

    def _run(self, pulumi: Sequence[str], arguments: Sequence[str]) -> Outcome:
        if isinstance(self.host, PulumiHost):
            self.host.pulumi.write(resources=self._pulumi_resources())
            return self.host.pulumi.run(*pulumi)

        self._path("main.tf.json").write_text(json.dumps(self._terraform_configuration()))
        command, *flags = arguments
        return terraform.outcome(*self.workspace.run([self.host.executable, command, "-json", *flags]))

    def _path(self, name: str) -> Path:
        return self.workspace.directory / name

    def _override_provider(self) -> None:
        folder = self.workspace.session.mkdir("generic")
        (folder / "terraform-provider-denobridge").symlink_to(denobridge_binary())
        write_cli_config(self._path("terraformrc"), overrides={_GENERIC_ADDRESS: folder})

        requirements = {"required_providers": {"denobridge": {"source": _GENERIC_ADDRESS}}}
        self._path("provider.tf.json").write_text(json.dumps({"terraform": requirements}))

    @property
    def _provider(self) -> str:
        return "denobridge" if self.is_generic else "site"

    def _type(self, item: Item) -> str:
        if self.is_pulumi:
            return "denobridge:index:Script" if self.is_generic else f"site:index:{item.script.title()}"
        return "denobridge_resource" if self.is_generic else f"site_{item.script}"

    def _address(self, name: str) -> str:
        kind = self._type(self.items[name])
        return f"urn:pulumi:dev::test::{kind}::{name}" if self.is_pulumi else f"{kind}.{name}"

    def _settings(self, tenant: str) -> dict[str, Any]:
        return {"config": {"tenant": tenant}} if self.is_generic else {"tenant": tenant, "permissions": _ALL}

    def _arguments(self, item: Item) -> dict[str, Any]:
        text = json.dumps(item.props)
        for name in self.items:
            reference = name if self.is_pulumi else self._address(name)
            text = text.replace(f"${{{name}}}", f"${{{reference}.id}}")

        props: dict[str, Any] = json.loads(text)
        if not self.is_generic:
            return props | item.write_only

        arguments = {"path": f"package/{item.script}.ts", "props": props, "permissions": _ALL}
        if item.write_only:
            arguments["writeOnlyProps" if self.is_pulumi else "write_only_props"] = item.write_only
        return arguments

    def _import_id(self, item: Item) -> str | None:
        if item.import_id is None or not self.is_generic:
            return item.import_id
        return json.dumps({"id": item.import_id, "path": f"package/{item.script}.ts", "permissions": _ALL})

    def _pulumi_resources(self) -> dict[str, Any]:
        kind = f"pulumi:providers:{self._provider}"
        # Pulumi starts a process for every provider of the program, even an unused one.
        tenants = sorted({TENANTS[0], *(item.tenant for item in self.items.values())})
        resources = {tenant: {"type": kind, "properties": self._settings(tenant)} for tenant in tenants}

        for name, item in self.items.items():
            options: dict[str, Any] = {"provider": f"${{{item.tenant}}}", "deleteBeforeReplace": not item.creates_first}
            if item.import_id is not None:
                options["import"] = self._import_id(item)
            if item.former_name:
                options["aliases"] = [{"name": item.former_name}]

            resources[name] = {"type": self._type(item), "properties": self._arguments(item), "options": options}
        return resources

    def _terraform_configuration(self) -> dict[str, Any]:
        providers = [{"alias": tenant} | self._settings(tenant) for tenant in TENANTS]
        configuration: dict[str, Any] = {"provider": {self._provider: providers}}

        for name, item in self.items.items():
            provider = f"{self._provider}.{item.tenant}"
            options = {"provider": provider, "lifecycle": {"create_before_destroy": item.creates_first}}
            resources = configuration.setdefault("resource", {}).setdefault(self._type(item), {})
            resources[name] = self._arguments(item) | options

            address = self._address(name)
            if item.import_id is not None:
                configuration.setdefault("import", []).append({"to": address, "id": self._import_id(item)})
            if item.former_name:
                former = f"{self._type(item)}.{item.former_name}"
                configuration.setdefault("moved", []).append({"from": former, "to": address})
        return configuration
