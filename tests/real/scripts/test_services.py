"""Runs the recipes of the guide "Connect to a service"."""

import json
import re
import sys
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from harness.sandbox import ROOT
from harness.servers.moto import Moto
from harness.servers.postgresql import PostgreSQL
from scripts.host import Instance, copy_npm_packages

GUIDE = ROOT / "docs/guides/connect-to-a-service.md"
MOTO_ACCOUNT = "123456789012"

# A resource that uses one recipe in its `create`.
USER = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";
IMPORTS

export default resource(z.object({ name: z.string() })).methods({ async create(call) { BODY } });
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


def install(host, recipes, settings, imports="", body=None):
    """Installs the guide's manifest and the named files, and a resource `User` that runs `body`."""
    files = dict(re.findall(r"```\w+\n// (\S+)\n(.*?)```", GUIDE.read_text(), re.DOTALL))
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


@HOSTS
@pytest.mark.slow_variants("pulumi")
def test_database_pool(host, session):
    server = session.shared(PostgreSQL)
    url = f"postgres://127.0.0.1:{server.sql('show port')}/postgres?user=postgres"
    setting = "databaseUrl" if host.executable.name == "pulumi" else "database_url"
    install(host, ["_database.ts", "role.ts"], {setting: url})

    name = f"{host.workspace.prefix}-app"
    query = f"select count(*) from pg_roles where rolname = '{name}'"
    host.apply({"app": Instance("Role", {"name": name})}).check()
    assert server.sql(query) == "1"

    host.destroy().check()
    assert server.sql(query) == "0"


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


@pytest.mark.slow_variants("pulumi")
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
