"""Generates SDKs with `pulumi package gen-sdk`, as a user does outside a project."""

import json
import socket
import sys
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import compilers
from harness.programs import Toolchain
from harness.pulumi import Installation
from harness.sandbox import SetupError, free_port, tool
from harness.session import Session


def generate(session: Session, language: str, name: str, arguments: Sequence[str]) -> Path:
    """Returns the folder of the SDK that the plugin generates for `arguments`."""
    toolchain = session.shared(Toolchain)
    folder = session.mkdir(name)
    env = session.shared(Installation).env | {"PATH": f"{toolchain.generators}:{session.env['PATH']}"}

    plugin = toolchain.bin / "pulumi-resource-denobridge"
    source = [str(plugin), "--", *arguments]
    if language == "dotnet":
        source = [str(_schema_with_local_logo(session, folder, source, env))]

    options = ["--language", language, "--local", "--out", str(folder)]
    session.run([tool("bin/pulumi"), "package", "gen-sdk", *options, *source], cwd=folder, env=env)
    return folder / language


def compile_all(session: Session, language: str, packages: Mapping[str, Sequence[str]]) -> list[str]:
    """Generates and compiles one SDK for each entry. Returns the errors of the generator and the compiler."""
    sdks: list[Path] = []
    errors: list[str] = []

    def add(name: str) -> None:
        try:
            sdks.append(generate(session, language, name, packages[name]))
        except SetupError as error:
            errors.append(str(error)[:4000])

    with ThreadPoolExecutor(2) as pool:
        list(pool.map(add, packages))
    return errors + (compilers.CHECKS[language](session, sorted(sdks)) if sdks else [])


def _schema_with_local_logo(session: Session, folder: Path, source: list[str], env: dict[str, str]) -> Path:
    """The .NET generator downloads the package's logo, by default from GitHub."""
    (folder / "Pulumi.yaml").write_text("name: app\nruntime: dotnet\n")
    schema = json.loads(session.run([tool("bin/pulumi"), "package", "get-schema", *source], cwd=folder, env=env))

    file = folder / "schema.json"
    file.write_text(json.dumps(schema | {"logoUrl": session.shared(_LogoServer).url}))
    return file


class _LogoServer:
    def __init__(self, session: Session) -> None:
        port = free_port()
        self.url = f"http://127.0.0.1:{port}/"
        command = [sys.executable, "-m", "http.server", "--bind", "127.0.0.1", str(port)]
        session.serve(command, lambda: socket.create_connection(("127.0.0.1", port)).close(), cwd=session.mkdir("logo"))
