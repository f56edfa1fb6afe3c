"""A stand-in for the `gh release` commands that the release workflow uses. It stores the releases in ~/releases.json.

If UPLOAD_LIMIT is set, the command fails after that many assets, and leaves an incomplete one as GitHub does.
"""

import argparse
import hashlib
import json
import os
import sys
from pathlib import Path
from typing import Any

STATE = Path.home() / "releases.json"

Release = dict[str, Any]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="gh")
    parser.add_argument("group", choices=["release"])
    parser.add_argument("command", choices=["create", "list", "upload", "view"])
    parser.add_argument("tag", nargs="?")
    parser.add_argument("files", nargs="*", type=Path)

    for flag in ["--clobber", "--draft", "--prerelease", "--verify-tag"]:
        parser.add_argument(flag, action="store_true")
    for option in ["--json", "--limit", "--notes-file", "--title"]:
        parser.add_argument(option)

    return parser.parse_intermixed_args()


def upload(release: Release, files: list[Path], clobber: bool) -> None:
    limit = int(os.environ.get("UPLOAD_LIMIT", len(files)))

    for count, file in enumerate(files):
        others = [asset for asset in release["assets"] if asset["name"] != file.name]
        if others != release["assets"] and not clobber:
            sys.exit(f"{file.name} already exists")

        asset = {"name": file.name, "state": "starter", "digest": None}
        release["assets"] = [*others, asset]
        if count == limit:
            sys.exit("simulated outage")

        asset |= {"state": "uploaded", "digest": f"sha256:{hashlib.sha256(file.read_bytes()).hexdigest()}"}


def run(options: argparse.Namespace, releases: list[Release]) -> None:
    if options.command == "list":
        print(json.dumps([{options.json: release[options.json]} for release in releases]))
        return

    # Like GitHub, accept a second draft for the same tag.
    if options.command == "create":
        notes = Path(options.notes_file).read_text()
        releases.append({"tagName": options.tag, "isDraft": options.draft, "body": notes, "assets": []})

    release = next(release for release in reversed(releases) if release["tagName"] == options.tag)
    if options.command == "view":
        print(json.dumps({options.json: release[options.json]}))
    else:
        upload(release, options.files, options.clobber)


def main() -> None:
    releases = json.loads(STATE.read_text()) if STATE.exists() else []

    try:
        run(parse_arguments(), releases)
    finally:
        STATE.write_text(json.dumps(releases))


if __name__ == "__main__":
    main()
