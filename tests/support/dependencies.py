"""Fills the folder "site" with an npm registry, a JSR registry, a remote module and a Deno mirror.

Arguments: the URL that serves the folder, and the Deno version for the mirror.
"""

import base64
import datetime
import hashlib
import io
import json
import pathlib
import sys
import tarfile
import zipfile

URL, DENO_VERSION = sys.argv[1:]
JUST_PUBLISHED = {"young"}


def publish(path: str, content: bytes) -> None:
    file = pathlib.Path("site", path)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)


def npm(name: str, code: str, versions: tuple[str, ...] = ("1.0.0",), **fields: object) -> None:
    releases = {}
    for version in versions:
        manifest = {"name": name, "version": version, "type": "module", "main": "index.js", "license": "ISC", **fields}
        files = {"package.json": json.dumps(manifest), "index.js": code.replace("VERSION", version), "LICENSE": name}
        buffer = io.BytesIO()
        with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
            for file, text in files.items():
                entry = tarfile.TarInfo(f"package/{file}")
                entry.size = len(text)
                archive.addfile(entry, io.BytesIO(text.encode()))
        tarball, path = buffer.getvalue(), f"npm/{name}/-/{name.split('/')[-1]}-{version}.tgz"
        publish(path, tarball)
        integrity = "sha512-" + base64.b64encode(hashlib.sha512(tarball).digest()).decode()
        dist = {"tarball": f"{URL}/{path}", "integrity": integrity, "shasum": hashlib.sha1(tarball).hexdigest()}
        releases[version] = {**manifest, "dist": dist}
    metadata = {"name": name, "dist-tags": {"latest": versions[-1]}, "versions": releases}
    if name in JUST_PUBLISHED:
        metadata["time"] = dict.fromkeys(versions, datetime.datetime.now(datetime.UTC).isoformat())
    publish(f"npm/{name}/index.html", json.dumps(metadata).encode())


def jsr(name: str, files: dict[str, bytes]) -> None:
    manifest = {}
    for path, content in files.items():
        publish(f"{name}/1.0.0{path}", content)
        manifest[path] = {"size": len(content), "checksum": f"sha256-{hashlib.sha256(content).hexdigest()}"}
    publish(f"{name}/meta.json", json.dumps({"versions": {"1.0.0": {}}}).encode())
    publish(f"{name}/1.0.0_meta.json", json.dumps({"exports": {".": "./mod.ts"}, "manifest": manifest}).encode())


def windows_deno() -> None:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        archive.writestr("deno.exe", "Deno for Windows")
    path = f"deno/v{DENO_VERSION}/deno-x86_64-pc-windows-msvc.zip"
    publish(path, buffer.getvalue())
    publish(f"{path}.sha256sum", hashlib.sha256(buffer.getvalue()).hexdigest().encode())


npm("tiny", 'export default "tiny VERSION";', ("1.0.0", "1.1.0"))
npm("unused", "")
npm("reader", 'export default Deno.readTextFileSync(new URL("LICENSE", import.meta.url));')
npm("native-linux", "", os=["linux"])
npm("native-windows", "", os=["win32"])
npm(
    "@acme/api",
    'export { default } from "tiny";',
    dependencies={"tiny": "1.0.0"},
    optionalDependencies={"native-linux": "1", "native-windows": "1"},
)
npm("young", 'export default "young VERSION";')
npm("client", 'export { default } from "tiny";', dependencies={"tiny": "^1"})
npm("outer", 'export { default } from "client";', dependencies={"client": "^1"})
npm("plugin", 'export { default } from "tiny";', peerDependencies={"tiny": "^1"})
npm(
    "adapter",
    'export { default } from "tiny";',
    peerDependencies={"tiny": "^1"},
    peerDependenciesMeta={"tiny": {"optional": True}},
)
jsr("@acme/lib", {"/mod.ts": b'export { default } from "npm:tiny@1.1";', "/LICENSE": b"The license of @acme/lib\n"})
publish("remote.ts", b'export default "remote";')
windows_deno()
