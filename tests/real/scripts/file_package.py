"""A package whose server is the folder `server` of the project, with one JSON file for each object."""

import json
from typing import Any

from harness.outcome import Outcome
from scripts.host import Host

# Importing `node:fs` would add half to the time in which a script starts.
_HEADER = """\
import { dataSource, resource } from "@denobridge/script-sdk";
import { z } from "zod";

function exists(name) {
  try {
    return Boolean(Deno.statSync(`server/${name}`));
  } catch {
    return false;
  }
}

const load = (name) => JSON.parse(Deno.readTextFileSync(`server/${name}`));
const save = (name, object) => Deno.writeTextFileSync(`server/${name}`, JSON.stringify(object));
const remove = (name) => Deno.removeSync(`server/${name}`);

"""


def install(host: Host, scripts: dict[str, str], **manifest: Any) -> None:
    write(host, scripts, **manifest)
    host.install()


def write(host: Host, scripts: dict[str, str], **manifest: Any) -> None:
    """Write the scripts. They use the executable's own library, so that an earlier release can run them too."""
    config_file = host.package / "deno.json"
    config = json.loads(config_file.read_text())
    config["imports"] = {"zod": config["imports"]["zod"]}
    config_file.write_text(json.dumps(config))

    defaults = {"name": "site", "version": "1.0.0", "edition": 3, "permissions": {"*": ["read", "write"]}}
    (host.package / "denobridge.json").write_text(json.dumps(defaults | manifest))

    for name, source in scripts.items():
        (host.package / f"{name}.ts").write_text(_HEADER + source)

    (host.workspace.directory / "server").mkdir(exist_ok=True)


def load(host: Host, name: str) -> Any:
    return json.loads((host.workspace.directory / "server" / name).read_text())


def save(host: Host, name: str, value: Any) -> None:
    (host.workspace.directory / "server" / name).write_text(json.dumps(value))


def printed(outcome: Outcome) -> str:
    """Return the errors and the warnings of a run."""
    diagnostics = [event["diagnostic"] for event in outcome.events if "diagnostic" in event]
    return "\n".join([outcome.diagnostics, *(f"{item['summary']}: {item['detail']}" for item in diagnostics)])
