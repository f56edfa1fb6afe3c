"""A committed copy of a release's script library is reported only if it has edits."""

import shutil


def test_only_an_edited_copy_is_reported(box):
    copy = box.work / "denobridge-sdk"
    shutil.copytree(box.library, copy, ignore=shutil.ignore_patterns("tests", "deno.*", ".gitignore"))
    released = (copy / "mod.ts").read_text()

    box.append("denobridge-sdk/mod.ts", "// Mine.\n")
    assert "mod.ts are ignored" in box.run("denobridge new action first")

    (copy / "mod.ts").write_text(released)
    assert "warning" not in box.run("denobridge new action second")
