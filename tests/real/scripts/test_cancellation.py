"""A cancelled job stores the objects whose IDs were reported, before the CI system kills it."""

import json
import signal
import subprocess
import time

import pytest

from harness.sandbox import TIMEOUT_SECONDS, tool
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost

# Both calls ignore their signal, and share a process. `late` reports its ID after `early` is abandoned.
SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
export default resource(z.object({ name: z.string() })).methods({
  async create({ props: { name }, reportId, signal }) {
    if (name === "early") await reportId("early-id");
    await Deno.writeTextFile(name, "");
    while (!signal.aborted) await sleep(20);
    await sleep(name === "early" ? 600_000 : 3000);
    await reportId(`${name}-id`);
    await sleep(200);
    return { id: `${name}-id` };
  },
  delete() {},
});
"""


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform", "pulumi"], indirect=True)
def test_reported_id_survives(host):
    workspace = host.workspace
    is_pulumi = isinstance(host, PulumiHost)
    manifest = {"name": "ci", "version": "1.0.0", "permissions": {"*": ["write"]}}
    (host.package / "denobridge.json").write_text(json.dumps(manifest))
    (host.package / "cluster.ts").write_text(SCRIPT)
    host.install()
    program = {name: Instance("Cluster", {"name": name}) for name in ("early", "late")}
    host.plan(program).check()

    command = [tool("bin/terraform"), "apply", "-auto-approve", "-json"]
    if is_pulumi:
        command = [tool("bin/pulumi"), "up", "--yes", "--skip-preview", "--stack=dev"]

    # A new session has no terminal.
    with subprocess.Popen(
        command, cwd=workspace.directory, env=workspace.env, stdout=subprocess.PIPE, text=True, start_new_session=True
    ) as job:
        try:
            while not all((workspace.directory / name).exists() for name in program):
                assert job.poll() is None
                time.sleep(0.05)
            job.send_signal(signal.SIGINT)
            output, _ = job.communicate(timeout=TIMEOUT_SECONDS)
        finally:
            job.kill()

    assert "did not stop within 2s" in output and "early-id" in output
    assert 'unfinished object "late-id"' not in output.replace("\\", "")
    assert "terraform untaint" in output and "DENOBRIDGE_UNTAINT" in output

    if is_pulumi:
        assert "early-id" in output.partition("Diagnostics:")[0]
        workspace.env["DENOBRIDGE_UNTAINT"] = "early"
    else:
        host.run(tool("bin/terraform"), "untaint", "ci_cluster.early")
    assert set(host.plan(program).check().planned.values()) <= {"update"}
