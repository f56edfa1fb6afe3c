"""The script library's functions under real hosts: rewriting a class, and props with `x-contents`."""

import json
import shutil

import pytest

from scripts.host import Instance, Output

HEADER = """
import { resource, ZodResourceProvider } from "@denobridge/script-sdk";
import { z } from "zod";
"""

BUILD = """
export default resource(z.object({ text: z.string() })).methods({
  async create({ props, run }) {
    await run("sh", ["-c", "mkdir -p dist && cat > dist/page"], { input: props.text });
  },
});
"""

UPLOAD = """
const Props = z.object({ site: z.string().meta(KEYWORDS), build: z.string().optional() });

function upload(site: string) {
  Deno.writeTextFileSync("uploads", Deno.readTextFileSync(`${site}/page`) + " ", { append: true });
  return { id: site };
}
"""

NOTICE = "export default resource(z.object({ site: z.string() })).methods({ create() {}, update() {} });"

AS_CLASS = "export default new ZodResourceProvider(Props, { create: ({ site }) => upload(site) });"
AS_FUNCTION = "export default resource(Props).methods({ create: ({ props }) => upload(props.site) });"


def install(host, version, definition, keywords):
    manifest = {"name": "glue", "version": version, "edition": 3, "permissions": {"*": ["read", "write", "run=sh"]}}
    upload = UPLOAD.replace("KEYWORDS", json.dumps(keywords))

    (host.package / "denobridge.json").write_text(json.dumps(manifest))
    (host.package / "build.ts").write_text(HEADER + BUILD)
    (host.package / "notice.ts").write_text(HEADER + NOTICE)
    (host.package / "upload.ts").write_text(HEADER + upload + definition)
    host.install()


# Pulumi refreshes with the provider in the state, which belongs to the previous SDK.
@pytest.mark.slow_variants("opentofu", "pulumi")
@pytest.mark.warns("has changed since its SDK was generated")
def test_rewritten_class_adopts_contents(host):
    project = host.workspace.directory
    program = {
        "build": Instance("Build", {"text": "first"}),
        "upload": Instance("Upload", {"site": "dist", "build": Output("build", "id")}),
        # Replacing the upload deletes nothing, so there must be no warning about this dependent.
        "notice": Instance("Notice", {"site": Output("upload", "site")}),
    }

    install(host, "1.0.0", AS_CLASS, {})
    host.apply(program).check()

    install(host, "1.1.0", AS_FUNCTION, {})
    assert host.plan(program).check().planned == {}

    install(host, "1.2.0", AS_FUNCTION, {"x-contents": True})
    assert host.apply(program).check().applied == {"upload": "update"}

    (project / "dist/page").write_text("edited")
    assert host.apply(program).check().applied == {"upload": "replace"}

    # The folder only exists once the apply has built it.
    shutil.rmtree(project / "dist")
    program["build"].props["text"] = "rebuilt"
    host.apply(program).check()
    assert host.plan(program).check().planned == {}
    assert (project / "uploads").read_text().split() == ["first", "edited", "rebuilt"]

    shutil.rmtree(project / "dist")
    assert sorted(host.destroy().check().deleted) == ["build", "notice", "upload"]
