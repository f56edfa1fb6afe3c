"""Runs the recipes of the guide "Connect to a service"."""

import json
import re
import sys
import threading
from contextlib import contextmanager
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from harness.sandbox import ROOT
from harness.servers.etcd import Etcd
from harness.servers.moto import Moto
from harness.servers.postgresql import PostgreSQL
from harness.servers.relay import listen
from scripts.host import Instance, Output, copy_npm_packages

GUIDE = ROOT / "docs/guides/connect-to-a-service.md"
MOTO_ACCOUNT = "123456789012"

# A resource that uses one recipe in its `create`.
USER = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";
IMPORTS

export default resource(z.object({ name: z.string() })).methods({ async create(call) { BODY } });
"""

# Restarts the server, and returns `next` as its ID. References order it between two resources.
RESTART = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

export default resource(z.object({ url: z.string(), after: z.string(), next: z.string() })).methods({
  async create({ props }) {
    await fetch(`${props.url}/stop`, { method: "POST" });
    await fetch(`${props.url}/start`, { method: "POST" });
    return { id: props.next };
  },
});
"""

ETCD = """\
import { connection } from "@denobridge/script-sdk";
import { Etcd3 } from "npm:etcd3@1";

export const etcd = connection({
  open: ({ config }) => new Etcd3({ hosts: config.url }),
  close: (client) => client.close(),
});
"""

# Forwards the port of `-L`, and records its start and its end.
SSH = """\
import asyncio, signal, sys

local_port, host, port = sys.argv[sys.argv.index("-L") + 1].split(":")

def log(event):
    with open("ssh.log", "a") as file:
        print(event, file=file)

async def copy(reader, writer):
    while data := await reader.read(65536):
        writer.write(data)
    writer.close()

async def forward(reader, writer):
    far_reader, far_writer = await asyncio.open_connection(host, int(port))
    await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))

async def main():
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    log("start")
    await asyncio.start_server(forward, "127.0.0.1", int(local_port))
    await stopped.wait()
    log("stop")

asyncio.run(main())
"""

HOSTS = pytest.mark.parametrize("host", ["terraform", "pulumi"], indirect=True)


@pytest.fixture
def service():
    """A server that records the path of each POST. Each token is valid for two requests."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            token = f"token-{server.paths.count('/login') + (self.path == '/login')}"

            is_valid = self.headers["Authorization"] == f"Bearer {token}" and server.tokens.count(token) < 2
            is_accepted = self.path != "/things" or is_valid
            if is_accepted:
                server.paths.append(self.path)
            if is_accepted and self.path == "/things":
                server.tokens.append(token)

            self.send_response(HTTPStatus.OK if is_accepted else HTTPStatus.UNAUTHORIZED)
            self.end_headers()
            self.wfile.write(json.dumps({"token": token}).encode())

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.paths = []
        server.tokens = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@contextmanager
def remote_control(server):
    """Yields a URL at which a script can stop and start `server`, and checks that a script has started it."""
    actions = {"/stop": server.stop, "/start": server.start}
    paths = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            actions[self.path]()
            paths.append(self.path)

            self.send_response(HTTPStatus.NO_CONTENT)
            self.end_headers()

    with listen(Handler) as port:
        yield f"http://127.0.0.1:{port}"

    assert paths == ["/stop", "/start"]


def install(host, recipes, settings, imports="", body=None):
    """Installs the guide's manifest and the named files, and a resource `User` that runs `body`."""
    files = dict(re.findall(r"```\w+\n// (\S+)\n(.*?)```", GUIDE.read_text(), re.DOTALL))
    files |= {"restart.ts": RESTART, "_etcd.ts": ETCD}
    for name in recipes:
        (host.package / name).write_text(files[name].replace("npm:zod@4", "zod"))

    # A test sets only the settings of its recipe.
    manifest = json.loads(files["denobridge.json"])
    del manifest["config"]["required"]
    (host.package / "denobridge.json").write_text(json.dumps(manifest))

    if body:
        (host.package / "user.ts").write_text(USER.replace("IMPORTS", imports).replace("BODY", body))

    for name in recipes:
        for package in re.findall(r'"(npm:(?!zod)[^"]+)"', files[name]):
            copy_npm_packages(package, host.workspace.directory / host.workspace.env["DENO_DIR"])

    host.settings |= settings
    host.install()


def users(count):
    return {f"user{number}": Instance("User", {"name": str(number)}) for number in range(count)}


def apply_with_restart(host, server, kind, first, second):
    """Creates two resources of type `kind` in one apply, and restarts `server` between them."""
    with remote_control(server) as url:
        program = {
            "first": Instance(kind, {"name": first}),
            "restart": Instance("Restart", {"url": url, "after": Output("first", "id"), "next": second}),
            "second": Instance(kind, {"name": Output("restart", "id")}),
        }
        host.apply(program).check()


def database_settings(host, server):
    setting = "databaseUrl" if host.executable.name == "pulumi" else "database_url"
    return {setting: f"postgres://127.0.0.1:{server.sql('show port')}/postgres?user=postgres"}


@HOSTS
@pytest.mark.slow_variants("pulumi")
def test_database_pool_survives_a_restart(host, session):
    server = session.shared(PostgreSQL)
    install(host, ["_database.ts", "role.ts", "restart.ts"], database_settings(host, server))

    names = (f"{host.workspace.prefix}-first", f"{host.workspace.prefix}-second")
    query = f"select count(*) from pg_roles where rolname in {names}"
    apply_with_restart(host, server, "Role", *names)
    assert server.sql(query) == "2"

    host.destroy().check()
    assert server.sql(query) == "0"


@HOSTS
@pytest.mark.slow
def test_etcd_client_survives_a_restart(host):
    server = Etcd(host.workspace.session)
    body = "await (await etcd(call)).put(call.props.name).value('1'); return { id: call.props.name };"
    install(host, ["_etcd.ts", "restart.ts"], {"url": server.url}, 'import { etcd } from "./_etcd.ts";', body)

    apply_with_restart(host, server, "User", "first", "second")

    assert server.keys() == ["first", "second"]


@HOSTS
@pytest.mark.slow
def test_waits_for_a_starting_server(host, session):
    server = session.shared(PostgreSQL)
    wait = re.search(r"const pool = await call\.waitFor.*", GUIDE.read_text())[0]
    role = f"{host.workspace.prefix}-app"

    with remote_control(server) as url:
        # The server starts only after it has refused the connection.
        body = f"""
            await fetch("{url}/stop", {{ method: "POST" }});
            await database(call).catch(() => fetch("{url}/start", {{ method: "POST" }}));
            {wait}
            await pool.query('create role "{role}"');
        """
        imports = 'import { database } from "./_database.ts";'
        install(host, ["_database.ts"], database_settings(host, server), imports, body)
        host.apply(users(1)).check()

    assert server.sql(f"select count(*) from pg_roles where rolname = '{role}'") == "1"


@HOSTS
@pytest.mark.slow
def test_one_pool_for_each_database(host, session):
    server = session.shared(PostgreSQL)
    names = [f"{host.workspace.prefix}-first", f"{host.workspace.prefix}-second"]
    for name in names:
        server.sql(f'create database "{name}"')

    # A temporary table is visible only to the client that created it.
    body = """
        await (await databaseNamed(call.props.name)(call)).query("create temp table own as select current_database()");
        await (await databaseNamed(call.props.name)(call)).query("create table copied as table own");
    """
    imports = 'import { databaseNamed } from "./_databases.ts";'
    install(host, ["_database.ts", "_databases.ts"], database_settings(host, server), imports, body)

    host.apply({f"user{number}": Instance("User", {"name": name}) for number, name in enumerate(names)}).check()

    assert [server.sql("table copied", name) for name in names] == names


@HOSTS
def test_login_is_renewed_and_closed(host, service):
    settings = {"url": f"http://127.0.0.1:{service.server_port}", "password": "right-password"}
    body = "for (let count = 0; count < 3; count++) await api(call).post('/things');"
    install(host, ["_api.ts"], settings, 'import { api } from "./_api.ts";', body)

    host.apply(users(1)).check()

    assert service.paths == ["/login", "/things", "/things", "/logout", "/login", "/things", "/logout"]


@HOSTS
@pytest.mark.slow_variants("terraform")
def test_one_tunnel_serves_all_calls(host, service):
    ssh = host.workspace.session.mkdir("ssh") / "ssh"
    ssh.write_text(f"#!{sys.executable}\n{SSH}")
    ssh.chmod(0o755)
    host.workspace.env["PATH"] = f"{ssh.parent}:{host.workspace.env['PATH']}"

    settings = {"bastion": "bastion", "target": f"127.0.0.1:{service.server_port}"}
    body = "await (await fetch(`http://127.0.0.1:${await tunnel(call)}/ping`, { method: 'POST' })).text();"
    install(host, ["_tunnel.ts"], settings, 'import { tunnel } from "./_tunnel.ts";', body)

    host.apply(users(3)).check()

    assert service.paths == ["/ping"] * 3
    assert (host.workspace.directory / "ssh.log").read_text() == "start\nstop\n"


@pytest.mark.guard
@HOSTS
def test_cloud_sdk_checks_the_account(host, session):
    credentials = host.workspace.directory / "credentials.json"
    credentials.write_text(json.dumps({"Version": 1, "AccessKeyId": "helper", "SecretAccessKey": "helper"}))
    profile = host.workspace.directory / "aws.config"
    profile.write_text(f"[default]\nregion = us-east-1\ncredential_process = cat {credentials}\n")

    endpoint = f"http://127.0.0.1:{session.shared(Moto).port}"
    host.workspace.env |= {"AWS_CONFIG_FILE": str(profile), "AWS_ENDPOINT_URL": endpoint}
    imports = 'import { ssm } from "./_aws.ts";'

    install(host, ["_aws.ts"], {"account": "999999999999"}, imports, "await ssm(call);")
    assert f"are for account {MOTO_ACCOUNT}" in host.apply(users(1)).diagnostics

    install(host, ["_aws.ts"], {"account": MOTO_ACCOUNT}, imports, "await ssm(call);")
    host.apply(users(1)).check()
