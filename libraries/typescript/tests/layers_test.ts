// Imports between the folders of `src/` point down, including those of types.
import { deepEqual, ok } from "node:assert/strict";

/** The folders and top-level modules. Each may import its own and later layers. */
const LAYERS = [
  ["testing/"],
  ["rest/resource/"],
  ["rest/client/"],
  ["integration/"],
  ["define/"],
  ["components/", "shared_process.ts"],
  ["connection/"],
  ["call/"],
  ["commands/"],
  ["runtime/"],
  ["results/"],
  ["schema/", "json_schema.ts", "zod_meta.d.ts"],
  ["protocol/"],
  ["errors/"],
  ["values/"],
  ["config.ts", "version.ts"],
];

const SOURCES = new URL("../src/", import.meta.url);

/** Captures the relative specifier of an import or a re-export. */
const IMPORT = /\b(?:from|import)[\s(]*"(\.[^"]+)"/g;

/** Yields the path of each module in a folder of `src/`, at any depth. */
function* listModules(folder = ""): Generator<string> {
  for (const entry of Deno.readDirSync(new URL(folder, SOURCES))) {
    if (entry.isDirectory) yield* listModules(`${folder}${entry.name}/`);
    else if (entry.name.endsWith(".ts")) yield folder + entry.name;
  }
}

/** Returns the position of a module's layer, from the top. */
function getDepth(module: URL): number {
  const depth = LAYERS.findIndex((paths) =>
    paths.some((path) => module.href.startsWith(SOURCES.href + path))
  );
  ok(depth >= 0, `${module} belongs to no layer`);
  return depth;
}

Deno.test("no folder imports one above it", () => {
  const upwardImports: string[] = [];

  for (const path of listModules()) {
    const module = new URL(path, SOURCES);
    const depth = getDepth(module);

    const source = Deno.readTextFileSync(module);
    for (const [, specifier] of source.matchAll(IMPORT)) {
      if (getDepth(new URL(specifier, module)) >= depth) continue;
      upwardImports.push(`${path} imports ${specifier}`);
    }
  }

  deepEqual(upwardImports, []);
});
