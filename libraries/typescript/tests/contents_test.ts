import { equal, notEqual } from "node:assert/strict";
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { hashContents } from "../src/components/contents.ts";

const SITE = { "index.html": "one", "css/main.css": "two" };

/** Hashes a new folder with `files`, after `prepare` has changed it. */
async function hashFolder(
  files: Record<string, string>,
  exclude: string[] = [],
  prepare?: (root: string) => Promise<void>,
  stored?: string,
) {
  const root = await Deno.makeTempDir();
  try {
    for (const [name, text] of Object.entries(files)) {
      await Deno.mkdir(dirname(`${root}/${name}`), { recursive: true });
      await Deno.writeTextFile(`${root}/${name}`, text);
    }

    await prepare?.(root);
    return await hashContents({ path: root, exclude, stored });
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}

Deno.test("the stored format of a hash is stable", async () => {
  equal(
    await hashFolder(SITE),
    "016ea5073850fc92bba7aff866be40fa493765177f22613d63c31893986536cf",
  );
});

Deno.test("a hash ignores the details of a checkout", async () => {
  const files = { ...SITE, ".git/HEAD": "main" };
  const hash = await hashFolder(files, [], async (root) => {
    await Deno.utime(`${root}/index.html`, 0, 0);
    await Deno.mkdir(`${root}/empty`);
    await Deno.symlink("..", `${root}/css/cycle`);
    await Deno.symlink("missing", `${root}/broken`);
  });

  equal(hash, await hashFolder(SITE));
});

Deno.test("a hash ignores the files that tools and systems add", async () => {
  const original = await hashFolder(SITE);

  for (
    const name of [
      "css/.terragrunt-module-manifest",
      ".terragrunt-cache/a/main.tf",
      "css/.DS_Store",
      "._index.html",
      "Thumbs.db",
      "desktop.ini",
    ]
  ) {
    equal(await hashFolder({ ...SITE, [name]: "" }), original, name);
  }
});

Deno.test("a hash of version 0.5.0 holds until its files change", async () => {
  const files = { ...SITE, ".DS_Store": "Bud1" };
  const stored =
    "51d116d8baec2a7df5b97dd0c90d5317bfbffae62cef5d299f3e78e6ed1ecb6c";
  const edited = { ...files, "index.html": "new" };

  equal(await hashFolder(files, [], undefined, stored), stored);
  equal(
    await hashFolder(edited, [], undefined, stored),
    await hashFolder(edited),
  );
});

Deno.test("a file has the hash that filesha256 returns", async () => {
  const path = await Deno.makeTempFile();
  const bytes = new Uint8Array(700_000).map((_, index) => index % 251);
  await Deno.writeFile(path, bytes);

  const hash = await hashContents({ path });
  await Deno.remove(path);

  equal(hash, createHash("sha256").update(bytes).digest("hex"));
});

Deno.test("edited, added and renamed files change a hash", async () => {
  const original = await hashFolder(SITE);

  notEqual(await hashFolder({ ...SITE, "css/main.css": "new" }), original);
  notEqual(await hashFolder({ ...SITE, ".hidden": "" }), original);
  notEqual(await hashFolder({ "index.html": "one", "a.css": "two" }), original);
});

Deno.test("exclude matches names and anchored paths", async () => {
  const exclude = ["cache/", "/dist", "*.log", "css/**/tmp"];
  const original = await hashFolder(SITE);

  for (const name of ["css/cache/a", "dist/a", "css/a.log", "css/a/b/tmp"]) {
    equal(await hashFolder({ ...SITE, [name]: "" }, exclude), original, name);
  }
  for (const name of ["css/dist/a", "no-cache", "catalog", "tmp"]) {
    notEqual(await hashFolder({ ...SITE, [name]: "" }, exclude), original);
  }
});

Deno.test("a missing path has no hash", async () => {
  const file = import.meta.filename!;

  notEqual(await hashContents({ path: [file] }), null);
  equal(await hashContents({ path: [file, "missing"] }), null);
});
