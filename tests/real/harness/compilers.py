"""Compiles generated SDKs and the programs that use them. Each function returns the compiler's errors."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Callable, Sequence
from pathlib import Path

from harness.language_hosts import LanguageHosts
from harness.sandbox import ROOT, TIMEOUT_SECONDS, Command, SetupError, tool
from harness.session import Session

# The flags and modules with which the Pulumi CLI was built. With the same ones, Go reuses its compiled library.
_GO_FLAGS = ["-gcflags=all=-l -dwarf=false", "-gcflags=std=", "-ldflags=-s -w", "-mod=mod"]
_GO_MODULES = ROOT / "tests/tools/pulumi"
# Has the checksums of the modules that only an SDK's `config` package needs.
_GO_SDK_MODULES = ROOT / "tests/languages/go"

# Pulumi's generator causes these errors for every schema.
_PYTHON_BOILERPLATE = re.compile(r'_utilities\.py|cannot be assigned to parameter "props"')
# Only the type checker objects to these names, which hide a type or a method of `dict`, or have a hyphen in a stub.
# The SDK runs, so the names must stay.
_PYTHON_SHADOWING = re.compile(
    r"/(optional|any)\.py"
    r'|overrides (method|symbol) of same name in class "(dict|Mapping|MutableMapping)"'
    r"|config/__init__\.pyi"
    r'|Import symbol "Get\w+Result" has type'
)
# Pulumi's .NET library is not installed, so its types are unresolved.
_DOTNET_UNRESOLVED = re.compile("error CS0(246|234|616|115|308)")


def system_program(name: str) -> Path:
    path = shutil.which(name)
    if path is None:
        raise SetupError(f"{name} is not on PATH\nhint: install the prerequisites in tests/README.md")
    return Path(path)


def java_libraries() -> list[Path]:
    return sorted(tool("java").glob("*.jar"))


def go_module_path(sdk: Path) -> str:
    return (sdk / "go.mod").read_text().split()[1]


def build_go(folder: Path, sdks: Sequence[Path], *arguments: str) -> list[str]:
    """Runs `go build` in a new module that requires the SDKs."""
    module = (_GO_MODULES / "go.mod").read_text()
    for sdk in sdks:
        path = go_module_path(sdk)
        major = re.search(r"/v(\d+)$", path)
        module += f"require {path} v{major[1] if major else 0}.0.0\nreplace {path} => {sdk}\n"
        # The generated file requires another version of Pulumi's library, which Go would download.
        (sdk / "go.mod").write_text(f"module {path}\n\ngo 1.25\n")

    (folder / "go.mod").write_text(module)
    (folder / "go.sum").write_text("".join((pins / "go.sum").read_text() for pins in (_GO_MODULES, _GO_SDK_MODULES)))
    return _errors([system_program("go"), "build", *_GO_FLAGS, *arguments], folder, GOSUMDB="off", GOWORK="off")


def build_java(folder: Path, sources: Sequence[Path]) -> list[str]:
    """Compiles the Java files below `sources` into `folder`."""
    files = [file for source in sources for file in source.rglob("*.java")]
    (folder / "files.txt").write_text("".join(f'"{file}"\n' for file in files))

    options = ["-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-proc:none", "-nowarn", "-Xmaxerrs", "1000"]
    class_path = os.pathsep.join(map(str, java_libraries()))
    output = _errors([system_program("javac"), *options, "-cp", class_path, "-d", folder, "@files.txt"], folder)
    return [line for line in output if "error" in line]


def _check_go(session: Session, sdks: Sequence[Path]) -> list[str]:
    return build_go(session.mkdir("go"), sdks, *(f"{go_module_path(sdk)}/..." for sdk in sdks))


def _check_java(session: Session, sdks: Sequence[Path]) -> list[str]:
    # After a syntax error, javac checks nothing else.
    return [error for sdk in sdks for error in build_java(session.mkdir("java"), [sdk])]


def _check_dotnet(_: Session, sdks: Sequence[Path]) -> list[str]:
    """Finds syntax errors and duplicate declarations."""
    root = tool("dotnet/lib/dotnet")
    compiler = next(root.glob("sdk/*/Roslyn/bincore/csc.dll"))
    references = [
        f"-reference:{file}" for file in root.glob("shared/Microsoft.NETCore.App/*/System.Private.CoreLib.dll")
    ]

    options = ["-nologo", "-warn:0", "-target:library", "-recurse:*.cs"]
    command: Command = [root / "dotnet", compiler, *options, *references]
    environment = {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1", "DOTNET_CLI_TELEMETRY_OPTOUT": "1"}
    errors = [f"{sdk}/{line}" for sdk in sdks for line in _errors(command, sdk, **environment)]
    return [error for error in errors if not _DOTNET_UNRESOLVED.search(error)]


def _check_typescript(session: Session, sdks: Sequence[Path]) -> list[str]:
    folder = session.mkdir("typescript")
    project = {
        "extends": str(sdks[0] / "tsconfig.json"),
        "compilerOptions": {"noEmit": True, "skipLibCheck": True, "types": ["node"], "rootDir": str(session.directory)},
        "files": [str(file) for sdk in sdks for file in sdk.rglob("*.ts")],
    }
    (folder / "tsconfig.json").write_text(json.dumps(project))

    compiler = tool("languages/node_modules/typescript/bin/tsc")
    return _errors([session.shared(LanguageHosts).node, compiler, "--pretty", "false"], folder)


def _check_python(session: Session, sdks: Sequence[Path]) -> list[str]:
    checker = tool("languages/node_modules/pyright/index.js")
    command: Command = [session.shared(LanguageHosts).node, checker, "--pythonpath", tool("languages/venv/bin/python")]

    output = _errors([*command, *sdks], session.directory)
    errors = [line for line in output if " - error: " in line and not _PYTHON_BOILERPLATE.search(line)]
    return [error for error in errors if not _PYTHON_SHADOWING.search(error)]


def _errors(command: Command, folder: Path, **variables: str) -> list[str]:
    """Compilers run with the developer's environment, which locates their caches."""
    result = subprocess.run(
        command,
        cwd=folder,
        env=os.environ | variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=TIMEOUT_SECONDS,
        check=False,
    )
    if result.returncode and not re.search(r"error|\.go:", result.stdout):
        raise SetupError(f"{command[0]} failed:\n{result.stdout}")
    return result.stdout.splitlines() if result.returncode else []


CHECKS: dict[str, Callable[[Session, Sequence[Path]], list[str]]] = {
    "dotnet": _check_dotnet,
    "go": _check_go,
    "java": _check_java,
    "nodejs": _check_typescript,
    "python": _check_python,
}
