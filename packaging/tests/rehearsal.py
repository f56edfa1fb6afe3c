"""Runs the steps of the release workflow against local servers, and installs denobridge from those servers.

`cargo xtask rehearse` installs the tools, and starts this script in a network namespace that has only loopback.
"""

import argparse
import json
import os
import shlex
import shutil
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import registries
from fixtures import EXECUTABLES, ROOT, VERSION

sys.path.append(str(ROOT / "tests/sandbox"))

from isolation import Sandbox, write_script

WORKFLOW_VARIABLES = {
    "GITHUB_REF_NAME": f"v{VERSION}",
    "GITHUB_REPOSITORY": "example/denobridge",
    "GITHUB_SERVER_URL": "https://github.invalid",
}

# The steps inherit these variables, to find Cargo and its downloads.
RUST_VARIABLES = ("CARGO", "RUSTUP_")

# The number of uploads that succeed before a simulated outage.
UPLOAD_LIMIT = 2

# Runs a program, but fails each `publish` command after the first UPLOAD_LIMIT.
UNRELIABLE_CLIENT = """
if [ "$1" = publish ] && [ -n "$UPLOAD_LIMIT" ]; then
  echo >> {counter}
  [ "$(wc -l < {counter})" -le "$UPLOAD_LIMIT" ] || {{ echo "simulated outage" >&2; exit 1; }}
fi
exec {program} "$@"
"""

# The commands that install denobridge by name in an empty home folder, and the executable that they create.
INSTALLATIONS = {
    "pip": ("python3 -m venv venv && venv/bin/pip install denobridge=={version}", "venv/bin/denobridge"),
    "uv": ("uv tool install denobridge=={version}", ".local/bin/denobridge"),
    "npm 10": ("npm10 install --prefix . denobridge@{version}", "node_modules/.bin/denobridge"),
    "npm 10 --global": ("npm10 install --global --prefix . denobridge@{version}", "bin/denobridge"),
    "npm 11": ("npm install --prefix . denobridge@{version}", "node_modules/.bin/denobridge"),
    "npm 11 --global": ("npm install --global --prefix . denobridge@{version}", "bin/denobridge"),
    "npm 10, release asset": ("npm10 install --prefix . {tarball}", "node_modules/.bin/denobridge"),
}


class Runner(Sandbox):
    """Stands in for the workflow's runners. The home folder is also the working directory."""

    timeout_seconds = 3600

    def __init__(self, root: Path, xtask: Path, tools: Path, binary: Path | None) -> None:
        super().__init__(root / "runner", [root / "programs", os.environ["PATH"]])
        self.root = root
        self.xtask = xtask
        self.binary = binary
        self.dist = self.home / "dist"

        self.env |= {"CARGO_HOME": str(Path.home() / ".cargo"), "RUSTUP_HOME": str(Path.home() / ".rustup")}
        self.env |= {name: value for name, value in os.environ.items() if name.startswith(RUST_VARIABLES)}
        self.env |= WORKFLOW_VARIABLES | registries.CLIENT_SETTINGS | {"CARGO_NET_OFFLINE": "true"}

        (self.home / ".npmrc").write_text(registries.NPMRC)
        prepare_programs(root / "programs", tools)

    def run(self, step: str, *arguments: str, env: dict[str, str] | None = None) -> None:
        self.execute([self.xtask, "release", step, *arguments], env=env)

    def expect_failure(self, step: str, message: str, env: dict[str, str] | None = None) -> None:
        result = self.execute([self.xtask, "release", step], env=env, succeeds=False)

        assert message in result.stderr, result.stderr


def prepare_programs(folder: Path, tools: Path) -> None:
    clients = {
        "npm": tools / "node_modules/npm11/bin/npm-cli.js",
        "npm10": tools / "node_modules/npm10/bin/npm-cli.js",
        "uv": tools / "python/bin/uv",
    }
    for name, program in clients.items():
        counter = shlex.quote(str(folder / f"{name}.uploads"))
        write_script(folder / name, UNRELIABLE_CLIENT.format(counter=counter, program=shlex.quote(str(program))))

    gh = shlex.join([sys.executable, str(Path(__file__).with_name("fake_gh.py"))])
    write_script(folder / "gh", f'exec {gh} "$@"')

    (folder / "python3").symlink_to(sys.executable)
    (folder / "node").symlink_to(shutil.which("node") or sys.exit("node was not found on PATH"))


def check(runner: Runner, step: str) -> None:
    runner.expect_failure(step, "does not match the version", {"GITHUB_REF_NAME": "v0.0.0"})
    runner.run(step)


def build(runner: Runner, step: str) -> None:
    options = [f"--binary={runner.binary}"] if runner.binary else []
    runner.run(step, *options)

    # The next job receives only the executables, without their permissions.
    shutil.rmtree(runner.dist)
    (runner.home / "binaries/linux_amd64/denobridge").chmod(0o644)

    for platform in EXECUTABLES.keys() - {"linux_amd64"}:
        folder = runner.home / "binaries" / platform
        folder.mkdir()

        name = "denobridge.exe" if platform == "windows_amd64" else "denobridge"
        (folder / name).write_bytes(EXECUTABLES[platform])


def package(runner: Runner, step: str) -> None:
    gpg = ["gpg", "--batch", "--pinentry-mode=loopback", "--passphrase="]
    runner.execute([*gpg, "--quick-generate-key", "Rehearsal <rehearsal@example.invalid>", "rsa2048", "sign", "1d"])
    key = runner.execute([*gpg, "--armor", "--export-secret-keys"]).stdout
    runner.execute(["gpgconf", "--kill", "gpg-agent"])

    runner.run(step, env={"GPG_PRIVATE_KEY": key})

    [signature] = runner.dist.glob("terraform/*_SHA256SUMS.sig")
    runner.execute([*gpg, "--verify", signature, signature.with_suffix("")])


def draft(runner: Runner, step: str) -> None:
    state = runner.home / "releases.json"

    def uploaded() -> dict[str, str]:
        [release] = json.loads(state.read_text())
        assert release["isDraft"] and release["body"]

        return {asset["name"]: asset["digest"] for asset in release["assets"] if asset["digest"]}

    publish_with_outage(runner, step, "terraform/*", lambda: set(uploaded()))

    # The two checksum files list every asset except themselves and the signature.
    assets = uploaded()
    for checksums in [runner.dist / "SHA256SUMS", *runner.dist.glob("terraform/*_SHA256SUMS")]:
        del assets[checksums.name]

        for digest, name in map(str.split, checksums.read_text().splitlines()):
            assert assets.pop(name) == f"sha256:{digest}", name

    assert list(assets) == [f"terraform-provider-denobridge_{VERSION}_SHA256SUMS.sig"], assets


def pypi(runner: Runner, step: str) -> None:
    def uploaded() -> set[str]:
        return {file.name for file in runner.root.glob("pypi/denobridge-*.whl")}

    publish_with_outage(runner, step, "pypi/*", uploaded)


def npm(runner: Runner, step: str) -> None:
    def uploaded() -> set[str]:
        names = {file.name for file in runner.root.glob("npm/denobridge/*.tgz")}

        # Verdaccio may omit the scope from a file name.
        scoped = runner.root.glob("npm/@denobridge/*/*.tgz")
        return names | {f"denobridge-{file.parent.name}-{VERSION}.tgz" for file in scoped}

    publish_with_outage(runner, step, "npm/umbrella/*", uploaded)


def publish_with_outage(runner: Runner, step: str, pattern: str, uploaded: Callable[[], set[str]]) -> None:
    """Interrupts a step. It must then refuse different files, resume with the same ones, and be repeatable."""
    files = {file.name: file for file in runner.dist.glob(pattern)}

    runner.expect_failure(step, "simulated outage", {"UPLOAD_LIMIT": str(UPLOAD_LIMIT)})
    partial = uploaded()
    assert len(partial) == UPLOAD_LIMIT, partial

    changed = files[max(partial)]
    original = changed.read_bytes()
    changed.write_bytes(original + b"\0")

    runner.expect_failure(step, "already exists with different content")
    assert uploaded() == partial, "the step uploaded files despite the conflict"

    changed.write_bytes(original)
    runner.run(step)
    assert uploaded() >= files.keys(), uploaded()

    # Any further upload would fail.
    runner.run(step, env={"UPLOAD_LIMIT": "0"})


# The arguments of `cargo xtask release` in the workflow, in order. test_workflow.py compares them.
STEPS = {"check": check, "build": build, "package": package, "draft": draft, "pypi": pypi, "npm": npm}


def publish_dependencies(runner: Runner, folder: Path) -> None:
    for wheel in folder.glob("*.whl"):
        shutil.copy(wheel, runner.root / "pypi")

    for tarball in folder.glob("*.tgz"):
        runner.execute(["npm", "publish", tarball, "--tag=latest", "--provenance=false"])

    registries.backdate_npm_packages(runner.root / "npm")


def install_and_run(runner: Runner, install: str, executable: str) -> None:
    """Installs denobridge as a new user. The user has no Deno, so the sample provider runs with the package's Deno."""
    user = Sandbox(runner.root / "user", [runner.root / "programs", os.defpath])
    user.env |= registries.CLIENT_SETTINGS

    tarball = shlex.quote(str(runner.dist / f"npm/denobridge-linux-x64-{VERSION}.tgz"))
    user.execute(["sh", "-c", install.format(version=VERSION, tarball=tarball)])

    denobridge = user.home / executable
    assert user.execute([denobridge, "--version"]).stdout == f"denobridge {VERSION}\n"

    user.execute([denobridge, "new", "package", "demo"])
    user.execute([denobridge, "check", "demo", "--allow-requested", "--yes"])
    shutil.rmtree(user.home)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("xtask", type=Path)
    parser.add_argument("tools", type=Path, help="the folder of the servers, package managers and dependencies")
    parser.add_argument("--binary", type=Path, help="the executable to release instead of an optimized build")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory() as temporary:
        root = Path(temporary)
        runner = Runner(root, options.xtask, options.tools, options.binary)

        with (
            registries.package_index(options.tools, root / "pypi", runner.env),
            registries.npm_registry(options.tools, root / "npm", runner.env),
        ):
            publish_dependencies(runner, options.tools / "dependencies")

            for step, rehearse in STEPS.items():
                rehearse(runner, step)
                print(f"cargo xtask release {step}: passed")

            for name, (install, executable) in INSTALLATIONS.items():
                install_and_run(runner, install, executable)
                print(f"{name}: installed denobridge and ran a provider")


if __name__ == "__main__":
    main()
