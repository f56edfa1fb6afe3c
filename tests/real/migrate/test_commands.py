"""Checks the commands that a migration runs, and those that it prints."""

import os
import select
import signal
import subprocess
from contextlib import suppress
from itertools import takewhile

import pytest

from harness.sandbox import denobridge_binary

WAIT_SECONDS = 60


@pytest.mark.slow
@pytest.mark.parametrize("program", ["pulumi", "terraform"])
def test_sigterm_stops_child_processes(tools_for, program):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", 'resource "random_pet" "name" {}\n')
    tools.create("tf")
    # The stand-in holds a pipe open until it exits. Unlike a process ID, the pipe does not count a zombie as running.
    pipe = tools.root / "pipe"
    os.mkfifo(pipe)
    tools.stand_in(program, f'exec 9> "{pipe}"\necho $$ >&9\nexec sleep 600')
    command = [denobridge_binary(), "migrate", "to-pulumi", "--from=tf", "--to=pu", "--write"]
    with (
        open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb", buffering=0) as reader,
        subprocess.Popen(command, cwd=tools.root, env=tools.workspace.env, stdin=subprocess.DEVNULL) as migration,
    ):
        children = []
        try:
            assert select.select([reader], [], [], WAIT_SECONDS)[0], f"the migration did not run {program}"
            children += reader.read(4096).split()
            migration.terminate()
            assert migration.wait(WAIT_SECONDS) != 0
            # The migration may have started several children. An empty read means that all of them have exited.
            while select.select([reader], [], [], 10)[0]:
                started = reader.read(4096).split()
                children = children + started if started else []
                if not children:
                    break
            assert children == []
        finally:
            migration.kill()
            for child in children:
                with suppress(ProcessLookupError):
                    os.kill(int(child), signal.SIGKILL)


@pytest.mark.slow
def test_release_commands_suit_the_shell(tools_for):
    tools = tools_for("random_pet")
    tools.write("tf/main.tf", r"""resource "random_pet" "site" { for_each = toset(["it's $a\\b", "staying"]) }""")
    tools.terraform("tf", "init")
    tools.terraform("tf", "workspace", "new", "prod")
    tools.create("tf")

    def release_commands(shell, *migration):
        tools.workspace.env["SHELL"] = shell
        output = tools.migrate(*migration, "--write", "--no-verify")
        lines = output.partition("still manages these resources")[2].splitlines()[1:]
        return "\n".join(takewhile(lambda line: line.startswith("  "), lines))

    to_pulumi = ("to-pulumi", "tf", "pu", r"""--target=random_pet.site["it's $a\\b"]""")
    to_terraform = ("to-terraform", "pu", "out")
    fish, powershell = r"""site["it\'s $a\\\\b"]'""", r"""site["it''s $a\\b"]'"""
    assert f" 'random_pet.{fish}" in release_commands("/usr/bin/fish", *to_pulumi)
    commands = release_commands("/usr/bin/pwsh", *to_pulumi)
    assert f" 'random_pet.{powershell}" in commands
    assert "$env:TF_WORKSPACE" in commands
    assert f"::{fish}" in release_commands("/usr/bin/fish", *to_terraform)
    assert f"::{powershell}" in release_commands("/usr/bin/pwsh", *to_terraform)

    tools.run("sh", "-ec", release_commands("/bin/sh", *to_pulumi))
    assert list(tools.instances("tf")) == ['random_pet.site["staying"]']
