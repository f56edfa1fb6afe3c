// Runs first in a shared process. The library's `shared_process.ts` uses it.

// denobridge inserts a function that imports each script.
const scripts = {/* SCRIPTS */};

const { env } = Deno;
const directory = Deno.cwd();
let hasChangedVariable = false;

// Node's `process.env` calls these methods too.
for (const method of ["set", "delete"]) {
  const original = env[method];

  env[method] = (name, ...value) => {
    const previous = env.get(name);
    original.call(env, name, ...value);
    hasChangedVariable ||= env.get(name) !== previous;
  };
}

globalThis[Symbol.for("denobridge.shared")] = {
  scripts,
  isUnchanged: () => !hasChangedVariable && Deno.cwd() === directory,
};
