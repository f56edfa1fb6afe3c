"""The GitHub action's script, with a release on loopback."""

import hashlib
import os
import subprocess
import unittest
from pathlib import Path

from fixtures import ROOT, VERSION, shared_release, tarball, temporary_folder, write_executable
from server import serve

RELEASE = f"/owner/name/releases/download/v{VERSION}"
ARCHIVE = f"{RELEASE}/denobridge-v{VERSION}-linux-amd64.tar.gz"
CHECKSUMS = f"{RELEASE}/SHA256SUMS"


class ActionTest(unittest.TestCase):
    def setUp(self) -> None:
        self.home = temporary_folder()
        self.temp = temporary_folder()
        self.site = self.enterContext(serve())
        self.checksum = self.publish()

    def publish(self, platform: str = "linux-amd64", version: str = VERSION) -> str:
        """Serves an executable that logs its arguments, and returns the archive's checksum."""
        script = f'#!/bin/sh\necho "$*" >> "$HOME/calls"\necho denobridge {version}\n'
        executable = "denobridge.exe" if platform == "windows-amd64" else "denobridge"
        archive = tarball({executable: script.encode()})

        name = f"denobridge-v{VERSION}-{platform}.tar.gz"
        checksum = hashlib.sha256(archive).hexdigest()
        checksums = f"{'0' * 64}  pulumi-resource-{name}\n{checksum}  {name}\n"
        self.site.files = {f"{RELEASE}/{name}": archive, CHECKSUMS: checksums.encode()}

        return checksum

    def run_action(self, **variables: str) -> subprocess.CompletedProcess[str]:
        env = {
            "ACTION_REPOSITORY": "owner/name",
            "GITHUB_ACTION_PATH": str(ROOT),
            "GITHUB_OUTPUT": str(self.home / "output"),
            "GITHUB_PATH": str(self.home / "path"),
            "GITHUB_SERVER_URL": self.site.url,
            "HOME": str(self.home),
            "INPUT_PLUGINS": "",
            "INPUT_RELEASE": "",
            "INPUT_SHA256": "",
            "INPUT_VERSION": "",
            "PATH": f"{self.home}:{os.environ['PATH']}",
            "RUNNER_ARCH": "X64",
            "RUNNER_OS": "Linux",
            "RUNNER_TEMP": str(self.temp),
        }

        command = ["bash", ROOT / "packaging/action/install.sh"]
        return subprocess.run(command, cwd=self.home, env=env | variables, capture_output=True, text=True)

    def lines(self, name: str) -> list[str]:
        file = self.home / name

        return file.read_text().splitlines() if file.exists() else []

    def assert_installs(self, **variables: str) -> None:
        result = self.run_action(**variables)

        self.assertEqual(result.returncode, 0, result.stderr)

    def assert_fails(self, message: str, **variables: str) -> None:
        result = self.run_action(**variables)

        self.assertIn(message, result.stderr)
        self.assertEqual(result.returncode, 1)
        self.assertEqual(self.lines("path"), [])
        self.assertEqual(list(self.temp.iterdir()), [])

    def test_installs_release_and_plugins(self) -> None:
        self.assert_installs(INPUT_PLUGINS="terraform, opentofu\npulumi")

        [folder] = self.lines("path")
        self.assertTrue(os.access(f"{folder}/denobridge", os.X_OK))
        self.assertEqual(self.lines("output"), [f"version={VERSION}", f"path={folder}/denobridge"])
        self.assertEqual(self.lines("calls"), ["--version", "install terraform", "install opentofu", "install pulumi"])

    def test_selects_archive_of_runner(self) -> None:
        write_executable(self.home / "cygpath", b'#!/bin/sh\necho "$2"\n')
        runners = {
            "linux-arm64": ("Linux", "ARM64"),
            "darwin-amd64": ("macOS", "X64"),
            "darwin-arm64": ("macOS", "ARM64"),
            "windows-amd64": ("Windows", "X64"),
        }

        for platform, (system, architecture) in runners.items():
            self.assertTrue((shared_release() / f"cli/denobridge-v{VERSION}-{platform}.tar.gz").exists())
            self.publish(platform)
            self.assert_installs(RUNNER_OS=system, RUNNER_ARCH=architecture, INPUT_VERSION=f"v{VERSION}")

    def test_installs_from_folder(self) -> None:
        for path, content in self.site.files.items():
            (self.home / Path(path).name).write_bytes(content)

        self.assert_installs(INPUT_RELEASE=".")
        self.assertEqual(self.site.requests, [])

    def test_pinned_checksum_takes_precedence(self) -> None:
        self.assert_fails("checksum mismatch", INPUT_SHA256="1" * 64)
        self.assert_installs(INPUT_SHA256=self.checksum.upper())

    def test_never_runs_corrupt_archive(self) -> None:
        self.site.files[ARCHIVE] += b"\0"

        self.assert_fails("checksum mismatch")
        self.assertEqual(self.lines("calls"), [])

    def test_requires_checksum(self) -> None:
        self.site.files[CHECKSUMS] = b""
        self.assert_fails("SHA256SUMS has no entry")

        del self.site.files[CHECKSUMS]
        self.assert_fails(f"failed to download {self.site.url}{CHECKSUMS}")

    def test_reports_missing_release(self) -> None:
        self.assert_fails("failed to download", INPUT_VERSION="9.9.9")

    def test_downloads_from_own_repository_inside_another_action(self) -> None:
        path = self.temp / "_actions/owner/name/v1"
        path.parent.mkdir(parents=True)
        path.symlink_to(ROOT)

        result = self.run_action(ACTION_REPOSITORY="company/setup", GITHUB_ACTION_PATH=str(path))
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_rejects_other_version(self) -> None:
        self.publish(version="0.0.1")

        self.assert_fails("contains denobridge 0.0.1", INPUT_PLUGINS="pulumi")
        self.assertEqual(self.lines("calls"), ["--version"])

    def test_rejects_invalid_inputs(self) -> None:
        self.assert_fails("invalid version", INPUT_VERSION="latest")
        self.assert_fails("unknown plugin", INPUT_PLUGINS="tofu")
        self.assert_fails("no release for Linux X86", RUNNER_ARCH="X86")
        self.assert_fails("no repository", ACTION_REPOSITORY="")
        self.assert_fails("does not use HTTPS", INPUT_RELEASE=self.site.url.replace("http", "ftp"))

        self.assertEqual(self.site.requests, [])
