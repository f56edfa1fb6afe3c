"""Under Pulumi, a script's dependents are replaced as the preview showed."""

import json

import pytest

from harness.workspace import Workspace
from scripts.host import Instance, Output
from scripts.pulumi_host import PulumiHost

SCRIPT = """\
import { resource } from "@denobridge/script-sdk";
import { z } from "zod";

export default resource(z.object({ name: z.string(), source: z.string() }).meta(META)).methods({
  create: ({ props }) => ({ id: props.name }),
  delete: () => {},
});
"""


@pytest.mark.guard
@pytest.mark.warns("may be lost")
def test_dependent_is_deleted_first_unless_it_creates_first(session):
    with Workspace(session, []) as workspace:
        host = PulumiHost(workspace)
        (host.package / "denobridge.json").write_text(json.dumps({"name": "infra", "edition": 3}))
        (host.package / "item.ts").write_text(SCRIPT.replace("META", "{}"))
        (host.package / "pair.ts").write_text(SCRIPT.replace("META", '{ "x-create-first": true }'))
        host.install()

        def program(source):
            return {
                "parent": Instance("Item", {"name": "parent", "source": source}),
                "by_id": Instance("Item", {"name": "first", "source": Output("parent", "id")}),
                "by_name": Instance("Item", {"name": "second", "source": Output("parent", "name")}),
                "creates_first": Instance("Pair", {"name": "third", "source": Output("parent", "id")}),
            }

        host.apply(program("old")).check()

        assert host.apply_with_preview(program("new")).check().deleted == ["by_id", "parent"]
