"""Package behavior that needs a host: locks, replacement order, defaults and the REST starter."""

import json
import shutil

import pytest

from harness.sandbox import SetupError, denobridge_binary, free_port
from harness.servers.http_api import HttpApi
from scripts.host import Instance

HEADER = """
import { ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "zod";
"""

# Like an API that can only replace a whole list, which loses overlapping writes.
MEMBER = """
export default new ZodResourceProvider(z.object({ file: z.string(), name: z.string() }), {
  async create({ file, name }, context) {
    LOCK
    const before = await Deno.readTextFile(file);
    await new Promise((resolve) => setTimeout(resolve, 400));
    await Deno.writeTextFile(file, `${before} ${name}`);
    return { id: name };
  },
  read: (_id, props) => ({ props }),
  update() {},
  delete() {},
}, OPTIONS);
"""


def install(host, scripts):
    manifest = {"name": "demo", "version": "1.0.0", "permissions": {"*": ["read", "write", "env"]}}
    (host.package / "denobridge.json").write_text(json.dumps(manifest))
    for name, source in scripts.items():
        (host.package / f"{name}.ts").write_text(HEADER + source)
    host.install()


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform", "pulumi"], indirect=True)
def test_serialized_calls_lose_no_write(host):
    locking = MEMBER.replace("LOCK", "await context.lock(file);").replace("OPTIONS", "{}")
    exclusive = MEMBER.replace("LOCK", "").replace("OPTIONS", "{ concurrent: false }")
    install(host, {"user": locking, "group": locking, "member": exclusive})
    shared, own = (host.workspace.directory / name for name in ("shared", "own"))
    shared.touch()
    own.touch()
    program = {
        f"{kind.lower()}{index}": Instance(kind, {"file": str(file), "name": f"{kind}{index}"})
        for kind, file in (("User", shared), ("Group", shared), ("Member", own))
        for index in range(3)
    }
    host.apply(program).check()
    assert (len(shared.read_text().split()), len(own.read_text().split())) == (6, 3)


CERTIFICATE = r"""
import process from "node:process";

// Popular npm clients list the environment as they load.
const variables = Object.keys(process.env);
const Props = z.object({
  name: z.string().meta({ "x-replaces": true }),
  note: z.string().default("Don't edit C:\\new"),
}).meta({ "x-create-first": true, description: `Sees ${variables.length} variables` });
const log = (line: string) => Deno.writeTextFile("calls", `${line}\n`, { append: true });

export default new ZodResourceProvider(Props, {
  create: ({ name, note }) => log(`create ${name} ${note}`).then(() => ({ id: name })),
  read: (_id, props) => ({ props }),
  update() {},
  delete: (id) => log(`delete ${id}`),
});
"""


@pytest.mark.slow
@pytest.mark.parametrize("host", ["pulumi"], indirect=True)
def test_create_first_and_awkward_default(host):
    install(host, {"certificate": CERTIFICATE})
    for name in "ab":
        host.apply({"tls": Instance("Certificate", {"name": name})}).check()
    calls = (host.workspace.directory / "calls").read_text().splitlines()
    assert calls == ["create a Don't edit C:\\new", "create b Don't edit C:\\new", "delete a"]
    plugin = shutil.which("pulumi-resource-denobridge", path=host.workspace.env["PATH"])
    schema = json.loads(host.run("pulumi", "package", "get-schema", plugin, "--", "./package"))
    (resource,) = schema["resources"].values()
    assert "default" not in resource["inputProperties"]["note"]
    assert resource["description"].startswith("Sees 0 variables")


KEY = """
const Props = z.object({ keep: z.boolean().optional() }).meta({ examples: [{ keep: true }] });
const State = z.object({ token: z.string().optional() });
let exists = false;

export default new ZodResourceProvider(Props, State, {
  create: () => (exists = true, { id: "a", state: { token: "once" } }),
  read: () => exists ? { props: {}, state: {} } : { exists: false },
  update: () => ({}),
  delete: () => void (exists = false),
});
"""


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_check_reports_lost_values(host):
    install(host, {"key": KEY})
    with pytest.raises(SetupError) as failure:
        host.run(denobridge_binary(), "check", host.package, "--yes", "--allow-requested")
    report = str(failure.value)
    assert "a refresh loses `token`\n" in report
    assert "permanent diff at `keep`" in report
    assert report.count('add "x-unreadable": true') >= 2


@pytest.mark.slow
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_rest_starter_passes_its_checks(host, session):
    deno, port = host.workspace.env["DENOBRIDGE_DENO"], free_port()
    host.run(denobridge_binary(), "new", "package", "my-api", "--rest")
    shutil.rmtree(host.package)
    package = (host.workspace.directory / "my-api").rename(host.package)
    config = ["--config", package / "deno.json"]
    host.run(deno, "fmt", "--check", *package.glob("*.*"))
    host.run(deno, "test", *config, "--no-lock", "--cached-only", "--allow-net=127.0.0.1", package / "project_test.ts")
    server = HttpApi(port, {"Authorization": "Bearer example-token"})
    command = [deno, "serve", "--no-config", "--host=127.0.0.1", f"--port={port}", package / "_mock.ts"]
    session.serve(command, lambda: server.call("GET", "/user"))
    host.workspace.env |= {"MY_API_URL": f"http://127.0.0.1:{port}", "MY_API_TOKEN": "example-token"}
    check = [denobridge_binary(), "check", package, "--probe", "--fix", "--allow-requested", "--yes"]
    assert "1 of 1 resources passed" in host.run(*check)
    fixes = json.loads((package / "project.fixes.json").read_text())
    assert fixes["options"]["update"] == {"method": "PATCH", "partial": True}
    host.assert_upgrades_from_itself()
