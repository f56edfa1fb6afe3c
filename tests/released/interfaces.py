"""The public interfaces of the working tree and its binary, as facts (see facts.py)."""

import json
import re
from collections.abc import Callable, Iterator

import schemas
from facts import REQUIRES
from rust_api import rust
from sandbox import REPOSITORY, Sandbox
from scenarios import PACKAGES, PLUGIN
from typescript_types import exported_declarations

# Released flags that are now hidden aliases. Each takes a value.
HIDDEN_FLAGS = {
    "denobridge build": ["--allow"],
    "denobridge dev": ["--allow"],
    "denobridge import": ["--config", "--to"],
}


def typescript(box: Sandbox) -> Iterator[str]:
    for entry, name, declaration in exported_declarations(box, REPOSITORY / "script-sdk"):
        path = f"{entry} {name}"
        yield path

        definition = declaration.get("def", {})
        for member in definition.get("properties", []) + definition.get("methods", []):
            if member.get("accessibility") != "private":
                yield f"{path}.{member['name']}"


def protocols(box: Sandbox) -> Iterator[str]:
    for kind in ("resource", "datasource", "ephemeral", "action", "function"):
        yield from schemas.openrpc(box.json(f"denobridge contract {kind}"), kind)
    yield from schemas.openapi(box.json("denobridge contract http"))
    document = json.loads((REPOSITORY / "docs/reference/integration-protocol.schema.json").read_text())
    for direction, name in zip(schemas.directions(document), ("to_host", "to_integration"), strict=True):
        yield from direction.facts(document["$defs"][name], name)


def flags(box: Sandbox) -> Iterator[str]:
    yield from _command(box, "denobridge")
    package = f"pulumi package get-schema {PLUGIN} --"
    text = box.run(f"{package} --help", fails=True)
    yield from (f"package {flag}" for flag in re.findall(r"^ +(--\w[\w-]*)", text, re.MULTILINE))
    if _takes_value(box, package, "--allow"):
        yield "package --allow"


def _takes_value(box: Sandbox, command: str, flag: str) -> bool:
    """Detects a flag that the help omits. An unknown flag fails with another message."""
    return "a value is required for" in box.run(f"{command} {flag}", fails=True)


def _command(box: Sandbox, command: str) -> Iterator[str]:
    yield command
    text = box.run(f"{command} -h")
    usage = text.partition("Usage:")[2].splitlines()[0]
    yield from (f"{command}{REQUIRES}argument {n + 1}" for n in range(usage.count(" <")))
    for short, long, value in re.findall(r"^  (?:(-\w), |    )(--[\w-]+)( <)?", text, re.MULTILINE):
        yield from (f"{command} {flag}{' VALUE' if value else ''}" for flag in (short, long) if flag)
    yield from (f"{command} {flag} VALUE" for flag in HIDDEN_FLAGS.get(command, []) if _takes_value(box, command, flag))
    for values in re.findall(r"\[possible values: (.*?)\]", text):
        yield from (f"{command} accepts {value}" for value in values.split(", "))
    subcommands = "".join(re.findall(r"^(?:\w+ c|C)ommands:\n((?:.+\n)+)", text, re.MULTILINE))
    for name in re.findall(r"^  (?!help\b)(\S+)", subcommands, re.MULTILINE):
        # A subcommand is written like an accepted value, so one may replace the other.
        yield f"{command} accepts {name}"
        yield from _command(box, f"{command} {name}")


def variables(box: Sandbox) -> Iterator[str]:
    """Environment variables that both the documentation and the binary name."""
    pages = [*REPOSITORY.glob("docs/**/*.md"), REPOSITORY / "serve/README.md"]
    documentation = "".join(page.read_text() for page in pages)
    binary = box.binary.read_bytes()
    names = set(re.findall(r"\b(?:DENOBRIDGE|PULUMI|TF)_\w+", documentation))
    return (name for name in names if name.encode() in binary)


def terraform_schemas(box: Sandbox) -> Iterator[str]:
    box.restore("terraform")
    providers = box.json("terraform providers schema -json")["provider_schemas"]
    for address in ("brad-jones/denobridge", "acme/infra"):
        yield from schemas.tree(providers[f"registry.terraform.io/{address}"], address)


def pulumi_schemas(box: Sandbox) -> Iterator[str]:
    for arguments in ("", *PACKAGES.values()):
        yield from schemas.pulumi_package(box.json(f"pulumi package get-schema {PLUGIN} -- {arguments}"))


INTERFACES: dict[str, Callable[[Sandbox], Iterator[str]]] = {
    function.__name__: function
    for function in (rust, typescript, protocols, flags, variables, terraform_schemas, pulumi_schemas)
}
