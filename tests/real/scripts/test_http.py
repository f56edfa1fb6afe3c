"""A server receives each write once, and the debug log shows the requests without their credentials."""

import base64
import json
import re
import ssl
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

import pytest

from harness.sandbox import denobridge_binary, tool
from harness.workspace import Workspace
from scripts.file_package import install, write
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost

OUTPUTS = {"id": "1", "minted": "SECRET-output", "codes": ["SECRET-item"], "nested": {"data": {"A": "SECRET-entry"}}}


class Handler(BaseHTTPRequestHandler):
    """Also acts as its own proxy. Closes the connection after a request to `/breaks`, without a response."""

    protocol_version = "HTTP/1.1"

    def respond(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
        path = urlsplit(self.path).path
        self.server.requests.append((self.command, self.path, self.client_address[1]))

        if path.startswith("/breaks"):
            self.close_connection = True
            return

        if path == "/things":
            self.server.thing = json.loads(body) | OUTPUTS
        result = {"access_token": "SECRET-access", "ticket": "SECRET-ticket"} if path == "/login" else self.server.thing
        status = 500 if path.startswith("/things") and self.server.thing.get("name") == "fails" else 200

        data = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.send_header("Location", "/next?access_token=SECRET-location")
        self.send_header("Set-Cookie", "session=SECRET-set-cookie")
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PATCH = do_DELETE = respond

    def log_message(self, format, *args):
        pass


@contextmanager
def serve(context=None):
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.requests, server.thing = [], {}
        server.url = f"{'https' if context else 'http'}://127.0.0.1:{server.server_port}"
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)

        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def denobridge(workspace, *arguments):
    command = [denobridge_binary(), *arguments]
    result = workspace.session.execute(command, cwd=workspace.directory, env=workspace.env, succeeds=None)
    return result.stdout + result.stderr


def create_certificate(workspace, is_authority):
    """Return a TLS context and its self-signed certificate."""
    options = (
        "-x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -days 2 -subj /CN=localhost -config /dev/null"
    )
    extensions = [
        "-addext",
        "subjectAltName=IP:127.0.0.1",
        "-addext",
        f"basicConstraints=critical,CA:{str(is_authority).upper()}",
    ]
    workspace.session.run(["openssl", "req", *options.split(), *extensions], cwd=workspace.directory)

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(workspace.directory / "cert.pem", workspace.directory / "key.pem")
    return context, workspace.directory / "cert.pem"


WRITES = """
const early = fetch;
const { DatasourceProvider } = await import("@denobridge/script-sdk");
const { RestClient } = await import("@denobridge/script-sdk/rest");

new DatasourceProvider({
  async read({ url, proxy, caCertificate }) {
    const clients = [new RestClient({ baseUrl: url }), new RestClient({ baseUrl: url, caCertificate })];
    const post = { method: "POST", body: "a" };
    const warmUp = async () => await (await fetch(url + "/warm")).text();

    const writes = [
      () => fetch(url + "/breaks/init", post),
      () => fetch(new Request(url + "/breaks/request", { method: "PATCH" })),
      () => fetch(url + "/breaks/inherited", Object.create(post)),
      () => early(url + "/breaks/early", post),
      ...clients.map((it, index) => () => it.get("/warm").then(() => it.post(`/breaks/client${index}`, {}))),
    ];
    for (const write of writes) await warmUp().then(write).catch(() => {});

    const client = Deno.createHttpClient({ proxy: { url: proxy } });
    await fetch("http://own.invalid/init", { ...post, client });
    await fetch(new Request("http://own.invalid/request", { ...post, client }).clone());
    return {};
  },
});
"""


@pytest.mark.guard
@pytest.mark.parametrize("route", ["direct", "proxy", "tls"])
@pytest.mark.parametrize("deno", ["deno", "deno-oldest"])
def test_write_is_sent_once(session, deno, route):
    with Workspace(session, []) as workspace:
        context, certificate = create_certificate(workspace, is_authority=False)
        (workspace.directory / "writes.ts").write_text(WRITES)

        with serve(context if route == "tls" else None) as server, serve() as own_proxy:
            url = "http://api.invalid" if route == "proxy" else server.url
            workspace.env |= {"DENOBRIDGE_DENO": str(tool(f"bin/{deno}")), "DENO_CERT": str(certificate)}
            workspace.env |= {"HTTP_PROXY": server.url, "NO_PROXY": "127.0.0.1"}
            workspace.env |= {"http_proxy": server.url, "no_proxy": "127.0.0.1"}

            props = json.dumps({"url": url, "proxy": own_proxy.url, "caCertificate": certificate.read_text()})
            output = denobridge(workspace, "try", "writes.ts", "--kind", "datasource", "--allow=net", "--props", props)

    writes = [path.rpartition("/")[2] for method, path, _ in server.requests if method != "GET"]
    assert writes == ["init", "request", "inherited", "early", "client0", "client1"], output
    assert [path for _, path, _ in own_proxy.requests] == ["http://own.invalid/init", "http://own.invalid/request"]

    # Reads share their connections.
    read_ports = [port for method, _, port in server.requests if method == "GET"]
    assert len(set(read_ports)) < len(read_ports)


NODE_WRITE = """
import { DatasourceProvider } from "@denobridge/script-sdk";

new DatasourceProvider({
  async read({ url }) {
    const { request } = await import(`node:${url.split(":")[0]}`);
    const send = (method, path) => new Promise((resolve) =>
      request(url + path, { method }, (response) => response.resume().on("close", resolve)).on("error", resolve).end()
    );

    for (const [method, path] of [["GET", "/warm"], ["GET", "/warm"], ["POST", "/breaks"]]) await send(method, path);
    return {};
  },
});
"""


@pytest.mark.guard
@pytest.mark.slow_variants("False")
@pytest.mark.parametrize("uses_tls", [False, True])
def test_node_client_sends_a_write_once(session, uses_tls):
    with Workspace(session, []) as workspace:
        context, certificate = create_certificate(workspace, is_authority=False)
        workspace.env |= {"NODE_EXTRA_CA_CERTS": str(certificate), "NO_PROXY": "127.0.0.1"}
        (workspace.directory / "write.ts").write_text(NODE_WRITE)

        with serve(context if uses_tls else None) as server:
            props = json.dumps({"url": server.url})
            output = denobridge(workspace, "try", "write.ts", "--kind", "datasource", "--allow=net", "--props", props)

    assert [method for method, _, _ in server.requests] == ["GET", "GET", "POST"], output
    assert len({port for _, _, port in server.requests}) == 1


SELF_SIGNED = """
import { DatasourceProvider } from "@denobridge/script-sdk";
import { RestClient } from "@denobridge/script-sdk/rest";

new DatasourceProvider({
  async read(options) {
    const client = new RestClient(options);
    return await client.get("/warm").then(() => client.post("/breaks", {}));
  },
});
"""


@pytest.mark.guard
def test_write_is_sent_once_to_a_self_signed_authority(session):
    with Workspace(session, []) as workspace:
        context, certificate = create_certificate(workspace, is_authority=True)
        (workspace.directory / "write.ts").write_text(SELF_SIGNED)
        workspace.env |= {"DENOBRIDGE_DENO": str(tool("bin/deno")), "NO_PROXY": "127.0.0.1"}

        with serve(context) as server:
            props = json.dumps({"baseUrl": server.url, "caCertificate": certificate.read_text()})
            output = denobridge(workspace, "try", "write.ts", "--kind", "datasource", "--allow=net", "--props", props)

    assert [method for method, _, _ in server.requests] == ["GET", "POST"], output


THING = """
import { connection } from "@denobridge/script-sdk";
import { defineApi, RestClient, RestResource } from "@denobridge/script-sdk/rest";

const ticket = connection({
  async open({ config }) {
    return (await new RestClient({ baseUrl: config.url }).post("/login", { pin: "SECRET-pin" })).ticket;
  },
});
const api = defineApi(({ url }) => ({
  baseUrl: url + "?version=visible-2",
  verifyPath: false,
  lag: 0,
  retry: { attempts: 1 },
  headers: { "X-Custom": "SECRET-custom", Cookie: "a=SECRET-own-cookie" },
  auth: [
    { token: "SECRET-header", header: "x-one" },
    { token: "SECRET query&", query: "q" },
    { token: "SECRET-cookie", cookie: "c" },
    { token: ticket, header: "x-two" },
    { tokenUrl: "/login", clientId: "id", clientSecret: "SECRET-client", parameters: { proof: "SECRET-proof" } },
  ],
}));

const storedFetch = fetch;
const sensitive = z.string().meta({ "x-sensitive": true });
const examples = [{ name: "fails", phrase: "SECRET-prop" }];

export default new RestResource(api, {
  path: "/things/{id}",
  props: z.object({ name: z.string(), phrase: sensitive }).meta({ examples }),
  state: z.object({ generated: sensitive, codes: z.array(sensitive), env: z.record(z.string(), sensitive) }),
  fields: { generated: "minted", env: { read: "nested", decode: (nested) => nested.data } },
  list: false,
  update: { partial: true },
  delete: false,
  create: {
    async body({ api, body }) {
      const { baseUrl } = api.options;
      await new RestClient({ baseUrl, auth: { username: "me", password: "SECRET-basic" } }).get("/basic");
      await new RestClient({ baseUrl, auth: { token: "SECRET-bearer" } }).get("/bearer");

      const init = { method: "POST", headers: { authorization: "SECRET-fetch" }, body: "visible-message" };
      await (await storedFetch(new URL("/hook/webhook-path?token=SECRET-parameter", baseUrl), init)).json();
      return body;
    },
  },
});
"""


@pytest.fixture
def server(host):
    with serve() as server:
        host.settings["url"] = server.url
        config = {"properties": {"url": {"type": "string"}}}
        install(host, {"thing": THING}, config=config, permissions={"*": ["net=127.0.0.1"]})
        yield server


def apply_with_log(host):
    program = {"a": Instance("Thing", {"name": "visible-name", "phrase": "SECRET-prop"})}

    if isinstance(host, PulumiHost):
        events = host.apply_with_preview(program, "--debug").check().events
        messages = [event["diagnosticEvent"]["message"] for event in events if "diagnosticEvent" in event]
        return "".join(message for message in messages if "[http]" in message)

    log = host.workspace.directory / "debug.log"
    host.workspace.env |= {"TF_LOG_PROVIDER": "debug", "TF_LOG_PATH": str(log)}
    host.apply(program).check()
    return log.read_text()


@pytest.mark.guard
@pytest.mark.slow_variants("opentofu")
@pytest.mark.parametrize("level", ["", "bodies"])
def test_log_shows_requests_without_credentials(host, server, level):
    host.workspace.env["DENOBRIDGE_LOG_HTTP"] = level
    log = apply_with_log(host)

    assert re.findall(r".*SECRET.*", log) == []
    for credentials in [b"me:SECRET-basic", b"id:SECRET-client"]:
        assert base64.b64encode(credentials).decode().rstrip("=") not in log

    query = r"version=visible-2&q=\(sensitive\)" if level else "version=…&q=…"
    assert re.search(rf"POST {server.url}/things\?{query} 200 \(\d+ ms, attempt 1\).*script=\S*thing\.ts", log), log
    assert len(re.findall(r"attempt 1\)", log)) == len(server.requests)

    for text in ["webhook-path", "visible-message", "visible-name", "visible-2", "response body"]:
        assert (text in log) == bool(level), text


@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_tools_show_requests(host, server):
    settings = ["--allow-requested", "--config", json.dumps({"url": server.url})]
    request = f"│ POST {server.url}/things?version=…&q=… "

    props = json.dumps({"name": "a", "phrase": "SECRET-prop"})
    command = ["try", "package/thing.ts", *settings, "--props", props]
    assert request not in denobridge(host.workspace, *command)
    assert f"{request}200" in denobridge(host.workspace, *command, "--verbose")

    for flags in [[], ["--verbose"]]:
        assert denobridge(host.workspace, "check", "package", "--yes", *settings, *flags).count(f"{request}500") == 1


LOOKUP = """
const values = z.record(z.string(), z.string()).meta({ "x-sensitive": true });

export default dataSource(z.object({ url: z.string() }), z.object({ values })).methods({
  read: async ({ props }) => ({ result: { values: (await (await fetch(props.url)).json()).data } }),
});
"""


@pytest.mark.guard
@pytest.mark.parametrize("host", ["terraform"], indirect=True)
def test_body_hides_the_sensitive_values_of_the_result(host):
    host.workspace.env["DENOBRIDGE_LOG_HTTP"] = "bodies"
    write(host, {"lookup": LOOKUP}, permissions={"*": ["net=127.0.0.1"]})

    with serve() as server:
        server.thing = {"data": {"dsn": "SECRET-value"}, "note": "visible"}
        props = json.dumps({"url": server.url})
        output = denobridge(host.workspace, "try", "package/lookup.ts", "--allow-requested", "--props", props, "-v")

    assert '< {"data":{"dsn":"(sensitive)"},"note":"visible"}' in output, output
