"""A mock API for each workspace, and the scripts that manage its objects."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

from differential.probes.probe import Action, ServerObject
from harness.servers.http_api import HttpApi, Request, Response
from harness.workspace import Workspace
from scripts import quirky_api

# The schema has neither `x-computed` nor `x-equality`, like that of a first script.
_PROPS = """
const Props = z.object({
  name: z.string(),
  size: z.int(),
  color: z.string(),
  labels: z.record(z.string(), z.string()),
  owner: z.string().optional(),
  zone: z.string().optional(),
  note: z.string().optional(),
});
"""

_SEND = """
async function send(url, method, body, signal) {
  const response = await fetch(url, { method, body: body && JSON.stringify(body), signal });
  if (!response.ok) throw new Error(`${method} returned ${response.status}`);
  return response.status === 204 ? null : await response.json();
}
"""

_RESOURCE = """
export default resource(Props).methods({
  async create({ props, config, reportId }) {
    const { id } = await send(`${config.url}/things`, "POST", props);
    await reportId(id);
    return { id };
  },
  async read({ id, config, signal }) {
    return { props: Props.parse(await send(`${config.url}/things/${id}`, "GET", undefined, signal)) };
  },
  async update({ id, props, config, signal }) {
    await send(`${config.url}/things/${id}`, "PUT", { owner: null, zone: null, note: null, ...props }, signal);
  },
  async delete({ id, config, signal }) {
    await send(`${config.url}/things/${id}`, "DELETE", undefined, signal);
  },
});
"""

_REST = """
import { defineApi, RestResource } from "@denobridge/script-sdk/rest";

const api = defineApi(({ url }) => ({ baseUrl: url, verifyPath: "/things/health", paging: { style: "none" } }));

export default new RestResource(api, { path: "/things/{id}", props: Props, update: { partial: true } });
"""

# Writes to the object of another resource, as `aws_ec2_tag` does.
_OWNERSHIP = """
export default resource(z.object({ thing: z.string(), owner: z.string() })).methods({
  async create({ props: { thing, owner }, config }) {
    await send(`${config.url}/things/${thing}`, "PATCH", { owner });
  },
});
"""

RESOURCE_SCRIPTS = {"thing": _PROPS + _SEND + _RESOURCE, "ownership": _SEND + _OWNERSHIP}
REST_SCRIPTS = RESOURCE_SCRIPTS | {"thing": _PROPS + _REST}


class ThingServer(HttpApi):
    """Serves `QuirkyApi` behind the workspace's fault injection, and counts polls."""

    def __init__(self, workspace: Workspace) -> None:
        self.api = workspace.enter_context(quirky_api.serve())
        self.api.quirks |= {"allows_duplicates", "strips_hash"}
        super().__init__(int(self.api.url.rpartition(":")[2]), {})

        # The reads of each path since the last write. `None` until the command has written.
        self._reads: Counter[str] | None = None
        self._polls = 0

        relay = self.relay_url(lambda is_write, client, _: workspace.gate.admit(is_write, client))
        self.url = workspace.enter_context(relay)

    def send(self, request: Request) -> Response:
        if self.is_write(request):
            self._reads = Counter()
        elif self._reads is not None:
            self._reads[request.path] += 1
            self._polls = max(self._polls, self._reads[request.path])

        return super().send(request)

    def take_polls(self) -> int:
        """Return the most reads of one object that followed a write, and start counting again."""
        polls, self._polls, self._reads = self._polls, 0, None
        return polls


def server(workspace: Workspace) -> ThingServer:
    return workspace.session.once((ThingServer, workspace.prefix), lambda: ThingServer(workspace))


def read(workspace: Workspace) -> Iterator[ServerObject]:
    api = server(workspace).api
    for thing in api.answer("GET", "/things", {})[1]:
        yield ServerObject(thing["name"], thing, thing.pop("id"))


def change(**fields: Any) -> Action:
    """Change an object on the server. A dictionary adds entries to the stored one."""

    def act(workspace: Workspace, name: str) -> None:
        for thing in server(workspace).api.things.values():
            if thing["name"] == name:
                thing |= {key: thing[key] | item if isinstance(item, dict) else item for key, item in fields.items()}

    return act


def fill_in_note(workspace: Workspace, _name: str) -> None:
    """From now on, the server returns a note of its own while the object has none."""
    server(workspace).api.quirks.add("chooses_value")
