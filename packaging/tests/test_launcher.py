"""Both npm launchers, installed by npm. Python replaces the executable, so that each test can choose its behavior."""

import json
import os
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from fixtures import VERSION, npm_manifest, shared_release, tarball, temporary_folder
from server import Site, serve

DENO = "@deno/linux-x64-glibc"
PRINT_DENO = "import os; print(os.environ.get('DENOBRIDGE_BUNDLED_DENO'))"

# Prints each signal, until none has arrived for a while.
REPORT_SIGNALS = """
import signal
signals = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT]
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
print("ready")
timeout = 30
while received := signal.sigtimedwait(signals, timeout):
    print(signal.Signals(received.si_signo).name)
    timeout = 0.2
"""


def publish(registry: Site, package: bytes) -> None:
    manifest = npm_manifest(package)
    name = manifest["name"]
    manifest["dist"] = {"tarball": f"{registry.url}/{name}.tgz"}

    registry.files[f"/{name}.tgz"] = package
    registry.files[f"/{name}"] = json.dumps({"name": name, "versions": {manifest["version"]: manifest}}).encode()


class LauncherTest(unittest.TestCase):
    """The shell launcher of a platform package. A subclass repeats the tests for the Node.js launcher."""

    package = f"npm/denobridge-linux-x64-{VERSION}.tgz"
    install_option = "--global=false"
    command = "node_modules/.bin/denobridge"

    @classmethod
    def setUpClass(cls) -> None:
        cls.home = temporary_folder()
        cls.env = {"PATH": os.environ["PATH"], "HOME": str(cls.home), "LANG": "C.UTF-8"}
        cls.registry = cls.enterClassContext(serve())

        manifest = json.dumps({"name": DENO, "version": "2.99.0"}).encode()
        publish(cls.registry, tarball({"package/package.json": manifest, "package/deno": b"Deno"}))
        for package in shared_release().glob("npm/umbrella/*.tgz"):
            publish(cls.registry, package.read_bytes())

        npm = ["npm", "install", cls.install_option, "--ignore-scripts", "--no-audit", "--no-update-notifier"]
        npm += ["--prefix", cls.home, "--registry", cls.registry.url, shared_release() / cls.package]
        subprocess.run(npm, cwd=cls.home, env=cls.env, check=True, stdout=subprocess.DEVNULL)

        [cls.executable] = cls.home.rglob("linux-x64/bin/denobridge")
        cls.executable.unlink()
        cls.executable.symlink_to(Path(sys.executable).resolve())

    def start(self, code: str, *arguments: str, terminal: int | None = None) -> subprocess.Popen[str]:
        session = ["setsid"] if terminal is None else ["setsid", "--ctty"]
        process = subprocess.Popen(
            [*session, self.command, "-Suc", code, *arguments],
            cwd=self.home,
            env=self.env | {"TF_VAR_my-name": "value"},
            stdin=subprocess.PIPE if terminal is None else terminal,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def hide(self, path: Path) -> None:
        hidden = path.rename(self.home / "hidden")
        self.addCleanup(hidden.rename, path)

    def test_registry_requests(self) -> None:
        self.assertEqual(self.registry.requests, [f"/{DENO}", f"/{DENO}.tgz"])

    def test_passes_arguments_streams_and_exit_code(self) -> None:
        code = "import os, sys; print(sys.argv[1:], input(), os.getenv('TF_VAR_my-name'))"
        process = self.start(f"{code}; sys.stderr.write('failed'); sys.exit(7)", "a é", "", "$HOME *")

        self.assertEqual(process.communicate("yes\n"), ("['a é', '', '$HOME *'] yes value\n", "failed"))
        self.assertEqual(process.returncode, 7)

    def test_finds_deno(self) -> None:
        path = self.start(PRINT_DENO).stdout.read().strip()

        self.assertEqual(Path(path).read_text(), "Deno")

    def test_runs_without_deno(self) -> None:
        self.hide(next(self.home.rglob(DENO)))

        self.assertEqual(self.start(PRINT_DENO).stdout.read(), "None\n")

    def test_reports_missing_executable(self) -> None:
        self.hide(self.executable)
        process = self.start("")

        self.assertIn(str(self.executable), process.stderr.read())
        self.assertGreater(process.wait(), 0)

    def test_dies_by_same_signal(self) -> None:
        for number in [signal.SIGTERM, signal.SIGKILL]:
            self.assertEqual(self.start(f"import os; os.kill(os.getpid(), {number})").wait(), -number)

    def test_delivers_each_signal_once(self) -> None:
        cases = [
            (os.kill, signal.SIGINT),
            (os.kill, signal.SIGTERM),
            (os.kill, signal.SIGHUP),
            (os.killpg, signal.SIGINT),
            (os.killpg, signal.SIGTERM),
        ]

        for send, number in cases:
            with self.subTest(send=send.__name__, signal=number.name):
                process = self.start(REPORT_SIGNALS)
                self.assertEqual(process.stdout.readline(), "ready\n")

                send(process.pid, number)
                self.assertEqual(process.stdout.read(), f"{number.name}\n")
                self.assertEqual(process.wait(), 0)

    def test_terminal_input_and_ctrl_c_arrive_once(self) -> None:
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)

        process = self.start(f"assert open('/dev/tty').readline() == 'yes\\n'{REPORT_SIGNALS}", terminal=terminal)
        os.write(keyboard, b"yes\n")
        self.assertEqual(process.stdout.readline(), "ready\n")

        os.write(keyboard, b"\x03")
        self.assertEqual(process.stdout.read(), "SIGINT\n")
        self.assertEqual(process.wait(), 0)


class UmbrellaLauncherTest(LauncherTest):
    package = f"npm/umbrella/denobridge-{VERSION}.tgz"
    install_option = "--global"
    command = "bin/denobridge"

    def test_registry_requests(self) -> None:
        downloads = {path for path in self.registry.requests if path.endswith(".tgz")}

        self.assertEqual(downloads, {"/@denobridge/linux-x64.tgz", f"/{DENO}.tgz"})

    def test_reports_missing_platform_package(self) -> None:
        self.hide(self.executable.parents[1])
        process = self.start("")

        self.assertIn("@denobridge/linux-x64 is not installed", process.stderr.read())
        self.assertEqual(process.wait(), 1)

    def test_runs_inside_platform_package(self) -> None:
        """The Windows package has this layout."""
        self.command = shutil.copy(self.home / self.command, self.executable.parents[1] / "launcher.mjs")

        self.test_finds_deno()
