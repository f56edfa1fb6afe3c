"""The contents of the wheels and npm packages."""

import base64
import csv
import email
import hashlib
import tarfile
import unittest
import zipfile

from fixtures import (
    EXECUTABLES,
    REPOSITORY_URL,
    VERSION,
    build_release,
    npm_manifest,
    run_dist,
    shared_release,
    temporary_folder,
)

LICENCES = ["LICENSE-APACHE", "LICENSE-MIT", "THIRD-PARTY-LICENSES"]
WHEEL_TAGS = {
    "darwin_amd64": "macosx_11_0_x86_64",
    "darwin_arm64": "macosx_11_0_arm64",
    "linux_amd64": "manylinux2014_x86_64.manylinux_2_17_x86_64",
    "linux_arm64": "manylinux2014_aarch64.manylinux_2_17_aarch64",
    "windows_amd64": "win_amd64",
}
NPM_PLATFORMS = {
    "darwin_amd64": ("darwin", "x64", "@deno/darwin-x64"),
    "darwin_arm64": ("darwin", "arm64", "@deno/darwin-arm64"),
    "linux_amd64": ("linux", "x64", "@deno/linux-x64-glibc"),
    "linux_arm64": ("linux", "arm64", "@deno/linux-arm64-glibc"),
    "windows_amd64": ("win32", "x64", "@deno/win32-x64"),
}


def executable_name(platform: str) -> str:
    return "denobridge.exe" if platform == "windows_amd64" else "denobridge"


class LayoutTest(unittest.TestCase):
    def test_wheel_contents(self) -> None:
        for platform, tag in WHEEL_TAGS.items():
            [file] = shared_release().glob(f"pypi/denobridge-*-py3-none-{tag}.whl")
            stem = file.name.partition("-py3-")[0]

            with self.subTest(platform), zipfile.ZipFile(file) as wheel:
                executable = wheel.getinfo(f"{stem}.data/scripts/{executable_name(platform)}")
                self.assertEqual(wheel.read(executable), EXECUTABLES[platform])
                self.assertEqual(executable.external_attr >> 16, 0o100755)

                metadata = email.message_from_bytes(wheel.read(f"{stem}.dist-info/METADATA"))
                self.assertRegex(metadata["Requires-Dist"], r"^deno>=2\.")
                self.assertEqual(metadata["Project-URL"], f"Repository, {REPOSITORY_URL}")
                self.assertEqual(metadata.get_all("License-File"), LICENCES)
                for licence in LICENCES:
                    self.assertTrue(wheel.read(f"{stem}.dist-info/licenses/{licence}"))

                self.check_record(wheel, f"{stem}.dist-info/RECORD")

    def check_record(self, wheel: zipfile.ZipFile, record: str) -> None:
        expected = [[record, "", ""]]
        for name in set(wheel.namelist()) - {record}:
            content = wheel.read(name)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
            expected.append([name, f"sha256={digest}", str(len(content))])

        self.assertCountEqual(csv.reader(wheel.read(record).decode().splitlines()), expected)

    def test_npm_package_contents(self) -> None:
        for platform, (system, cpu, deno) in NPM_PLATFORMS.items():
            file = shared_release() / f"npm/denobridge-{system}-{cpu}-{VERSION}.tgz"

            with self.subTest(platform), tarfile.open(file) as package:
                manifest = npm_manifest(file.read_bytes())
                self.assertEqual(manifest["os"], [system])
                self.assertEqual(manifest["cpu"], [cpu])
                self.assertEqual(list(manifest["optionalDependencies"]), [deno])
                self.assertFalse(manifest.keys() & {"scripts", "dependencies", "peerDependencies"})

                for name in [manifest["bin"]["denobridge"], f"bin/{executable_name(platform)}"]:
                    self.assertEqual(package.getmember(f"package/{name}").mode, 0o755)
                for licence in LICENCES:
                    self.assertTrue(package.getmember(f"package/{licence}").size)

    def test_only_umbrella_declares_command_in_registry(self) -> None:
        """npm 10 removes the command when it skips a package for another platform that declares the same one."""
        manifests = [npm_manifest(file.read_bytes()) for file in shared_release().glob("npm/umbrella/*.tgz")]
        [umbrella] = [manifest for manifest in manifests if "bin" in manifest]

        names = [manifest["name"] for manifest in manifests]
        self.assertCountEqual(names, ["denobridge", *umbrella["optionalDependencies"]])

    def test_npm_packages_name_repository(self) -> None:
        urls = {npm_manifest(file.read_bytes())["repository"]["url"] for file in shared_release().rglob("*.tgz")}

        self.assertEqual(urls, {f"git+{REPOSITORY_URL}.git"})

    def test_release_is_reproducible(self) -> None:
        first = shared_release()
        second = build_release()

        for file in first.rglob("*.*"):
            self.assertTrue(file.read_bytes() == (second / file.relative_to(first)).read_bytes(), file.name)

    def test_rejects_invalid_options(self) -> None:
        cases = {
            "needs a package for every platform": ["--npm-umbrella"],
            "lists linux_amd64 twice": ["--binary", "linux_amd64=/bin/echo"],
            "not for darwin_arm64": ["--binary", "darwin_arm64=/bin/echo"],
        }

        for message, options in cases.items():
            with self.subTest(message):
                out = temporary_folder()
                result = run_dist(out, {"linux_amd64": EXECUTABLES["linux_amd64"]}, *options)

                self.assertIn(message, result.stderr)
                self.assertEqual(result.returncode, 1)
                self.assertEqual(list(out.iterdir()), [])
