"""What a user sees of a script's commands."""

import json

import pytest

from scripts.host import Instance
from scripts.pulumi_host import PulumiHost

SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

export default resource(z.object({ stream: z.boolean() })).methods({
  async create({ props, run }) {
    await run("/bin/sh", ["-c", "echo step $((6 * 7))"], props);
  },
});
"""


def install(host):
    manifest = {"name": "ci", "version": "1.0.0", "permissions": {"*": ["run=/bin/sh"]}}
    (host.package / "denobridge.json").write_text(json.dumps(manifest))
    (host.package / "job.ts").write_text(SCRIPT)

    host.settings = {"permissions": {"allow": ["run=/bin/sh"]}}
    host.install()


def preview(host):
    arguments = ["preview", "--stack=dev"] if isinstance(host, PulumiHost) else ["plan"]
    return host.run(host.executable, *arguments)


@pytest.mark.warns("The script cannot run commands")
@pytest.mark.parametrize("host", ["terraform", pytest.param("pulumi", marks=pytest.mark.slow)], indirect=True)
def test_plan_warns_about_a_loader_variable(host):
    install(host)
    program = {"job": Instance("Job", {"stream": False})}
    host.plan(program).check()
    assert "cannot run commands" not in preview(host)

    host.workspace.env["LD_LIBRARY_PATH"] = "/opt/lib"
    assert "cannot run commands" in preview(host)
    assert "env -u LD_LIBRARY_PATH" in host.apply(program).diagnostics

    del host.workspace.env["LD_LIBRARY_PATH"]
    host.apply(program).check()

    host.workspace.env["LD_LIBRARY_PATH"] = "/opt/lib"
    assert "cannot run commands" not in preview(host)


@pytest.mark.slow
@pytest.mark.parametrize("host", ["pulumi"], indirect=True)
@pytest.mark.parametrize("stream", [True, False])
def test_pulumi_shows_streamed_output(host, stream):
    install(host)
    host.plan({"job": Instance("Job", {"stream": stream})}).check()

    output = host.run(host.executable, "up", "--yes", "--skip-preview", "--stack=dev")
    assert ("step 42" in output) == stream
