"""Drives Pulumi programs in Go and Java that import generated SDKs.

Java programs run under Pulumi's language host. Go programs run under the host in `tests/tools/languages`.
"""

import json
import os
import zipfile
from pathlib import Path

from harness import compilers
from harness.programs import Program
from harness.sandbox import SetupError


class CompiledProgram(Program):
    """Pulumi runs the file `binary`, which `write` builds."""

    binary: str

    def _build(self, sdk: Path) -> None:
        """An SDK is compiled with the program."""

    def _install(self, sdk: Path) -> None:
        """The build finds an SDK in `sdks`."""

    def _select_binary(self, errors: list[str]) -> None:
        if errors:
            raise SetupError("the program does not compile:\n" + "\n".join(errors))

        runtime = {"name": self.runtime, "options": {"binary": self.binary}}
        (self.directory / "Pulumi.yaml").write_text(json.dumps(self._project | {"runtime": runtime}))

        host = f"pulumi-language-{self.runtime}"
        self._add_to_path(host, self._toolchain.generators / host)

    def _add_to_path(self, name: str, program: Path) -> None:
        folder = self._session.mkdir("bin")
        (folder / name).symlink_to(program)
        self.workspace.env["PATH"] = f"{folder}{os.pathsep}{self.workspace.env['PATH']}"


class Go(CompiledProgram):
    runtime = "go"
    suffix = ".go"
    binary = "./app"

    def write(self, source: str) -> None:
        folder = self._session.mkdir("go")
        (folder / "main.go").write_text(source)

        self._select_binary(compilers.build_go(folder, self.sdks, "-o", str(self.directory / self.binary), "."))


class Java(CompiledProgram):
    """A program is the class `App`."""

    runtime = "java"
    suffix = ".java"
    binary = "app.jar"

    def write(self, source: str) -> None:
        sources = self._session.mkdir("sources")
        classes = self._session.mkdir("classes")
        (sources / "App.java").write_text(source)

        self._select_binary(compilers.build_java(classes, [sources, *self.sdks]))
        self._write_archive([classes, *(sdk / "src/main/resources" for sdk in self.sdks)])
        self._add_to_path("java", compilers.system_program("java"))

    def _write_archive(self, folders: list[Path]) -> None:
        # A manifest continues a line after a line break and a space.
        class_path = " \n ".join(library.as_uri() for library in compilers.java_libraries())
        manifest = f"Manifest-Version: 1.0\nMain-Class: App\nClass-Path: {class_path}\n"

        with zipfile.ZipFile(self.directory / self.binary, "w") as archive:
            archive.writestr("META-INF/MANIFEST.MF", manifest)
            for folder in folders:
                for file in filter(Path.is_file, folder.rglob("*")):
                    archive.write(file, file.relative_to(folder))
