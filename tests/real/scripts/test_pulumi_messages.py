"""Under Pulumi, a warning keeps two similar names apart."""

import json

import pytest

from harness.workspace import Workspace
from scripts.pulumi_host import PulumiHost

SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

const Props = z.object({ name: z.string(), zone: z.string() });
const State = z.object({ expiresAt: z.string().optional() });

export default resource(Props, State).methods({
  create: ({ props }) => ({ id: props.name, state: { [props.zone]: "never" } }),
  delete: () => {},
});
"""


@pytest.fixture
def pulumi(session):
    with Workspace(session, []) as workspace:
        host = PulumiHost(workspace)
        (host.package / "denobridge.json").write_text(json.dumps({"name": "infra", "edition": 3}))
        (host.package / "site.ts").write_text(SCRIPT)
        (host.package / "page.ts").write_text(SCRIPT)
        host.install()

        yield host.pulumi


@pytest.mark.warns("may be lost")
def test_equal_names_get_their_types(pulumi):
    def write(zone):
        site = {"type": "infra:Site", "name": "web", "properties": {"name": "shop", "zone": zone}}
        page = {"type": "infra:Page", "name": "web", "properties": {"name": "index", "zone": "${site.name}"}}
        other = {"type": "infra:Page", "properties": {"name": "about", "zone": "${site.name}"}}
        pulumi.write(resources={"site": site, "page": page, "other": other})

    write("east")
    pulumi.deploy(preview=False).check()
    write("west")
    diagnostics = pulumi.preview().check().diagnostics

    assert 'infra:index:Page "web"' in diagnostics
    assert 'when infra:index:Site "web" is deleted' in diagnostics
    assert '"other"' in diagnostics
    assert 'Page "other"' not in diagnostics


@pytest.mark.warns("is not an output")
def test_misspelled_output_keeps_its_spelling(pulumi):
    pulumi.write(resources={"site": {"type": "infra:Site", "properties": {"name": "shop", "zone": "expires_at"}}})

    diagnostics = pulumi.deploy(preview=False).check().diagnostics

    assert "`expires_at` is not an output" in diagnostics
    assert "`expiresAt`" in diagnostics
