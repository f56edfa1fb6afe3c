"""A language host that registers the resources in Pulumi.yaml through Pulumi's Python SDK.

It sends the same requests as a program with a generated SDK. Unlike the YAML host, it never loads the package schema.
The server is the one that runs inline programs for the Automation API.
"""

import json
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any

import grpc
import pulumi
from pulumi.automation._server import LanguageServer
from pulumi.runtime.proto.language_pb2_grpc import add_LanguageRuntimeServicer_to_server
from pulumi.runtime.settings import register_package

_REFERENCE = re.compile(r"\$\{(\w+\.\w+)\}")


def _resolve(value: Any, outputs: dict[str, Any]) -> Any:
    """Replace each `${resource.property}` with that output."""
    match value:
        case list():
            return [_resolve(item, outputs) for item in value]
        case dict():
            return {key: _resolve(item, outputs) for key, item in value.items() if item is not None}
        case str() if _REFERENCE.search(value):
            parts = _REFERENCE.split(value)
            parts[1::2] = [outputs[reference] for reference in parts[1::2]]
            return pulumi.Output.concat(*parts)
        case _:
            return value


def _program() -> None:
    plugin = json.loads(Path("sdks/aws.yaml").read_text())
    package = [plugin["parameterization"][key] for key in ("name", "version", "value")]
    source = Path("Pulumi.yaml").read_text()
    references = [reference.split(".") for reference in _REFERENCE.findall(source)]
    outputs: dict[str, Any] = {}
    for name, entry in json.loads(source)["resources"].items():
        used = {key for owner, key in references if owner == name}
        # The SDK creates an output only for the properties that it receives.
        properties = dict.fromkeys(used - {"id"}) | _resolve(entry["properties"], outputs)
        package_ref = register_package(plugin["name"], plugin["version"], "", *package)
        resource = pulumi.CustomResource(entry["type"], name, properties, package_ref=package_ref)
        outputs |= {f"{name}.{key}": getattr(resource, key) for key in used}


class _Host(LanguageServer):  # type: ignore[misc]
    def Run(self, request: Any, context: Any) -> Any:
        request.args[:] = sys.argv[-1:]  # The inline server reads the engine's address from the request.
        return super().Run(request, context)


if __name__ == "__main__":
    server = grpc.server(ThreadPoolExecutor())
    add_LanguageRuntimeServicer_to_server(_Host(_program), server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    print(port, flush=True)
    with suppress(KeyboardInterrupt):  # The engine stops language hosts with SIGINT.
        server.wait_for_termination()
