// Runs before a script, so that it can read unset variables without a grant.
// Deno still checks every access. This module only replaces a refusal with the
// result for an unset variable, so it cannot reveal a value.

// denobridge replaces this list with the variables of the process.
const names = ["$NAMES"];

const MAX_SHOWN_NAMES = 5;

const { env, permissions } = Deno;
const { NotCapable } = Deno.errors;
const ignoresCase = Deno.build.os === "windows";
const normalize = (name) => ignoresCase ? name.toUpperCase() : name;
const setVariables = new Set(names.map(normalize));

/** Returns "prompt" if neither `allow` nor `deny` matches the variable. */
function access(variable) {
  return permissions.querySync({ name: "env", variable }).state;
}

function needsNoGrant(name) {
  return !setVariables.has(normalize(name)) && access(name) === "prompt";
}

// Node's `process.env` calls these methods too. `set` keeps needing a grant,
// because subprocesses inherit the variable.
const unsetResults = { get: undefined, has: false, delete: undefined };
for (const [method, unsetResult] of Object.entries(unsetResults)) {
  const original = env[method];

  env[method] = function checked(name) {
    try {
      return original.call(env, name);
    } catch (error) {
      if (error instanceof NotCapable && needsNoGrant(name)) return unsetResult;

      // Start the stack trace at the caller.
      Error.captureStackTrace(error, checked);
      throw error;
    }
  };
}

// Deno refuses to list variables without the unrestricted `env` permission.
// But once any variable is denied, it silently lists only the readable ones.
const toObject = env.toObject;
let hasListed = false;

env.toObject = function checked() {
  let variables;
  try {
    variables = toObject.call(env);
  } catch (error) {
    Error.captureStackTrace(error, checked);
    throw error;
  }

  if (!hasListed) {
    hasListed = true;
    warnAboutOmissions(variables);
  }
  return variables;
};

function warnAboutOmissions(variables) {
  const omitted = names.filter((name) =>
    !Object.hasOwn(variables, name) && access(name) !== "granted"
  );
  if (omitted.length === 0) return;

  const shown = omitted.slice(0, MAX_SHOWN_NAMES).join(", ");
  const rest = omitted.length > MAX_SHOWN_NAMES ? " and others" : "";

  // `<4>` marks a warning. Scripts can replace `console`, so it is not used.
  const warning = "<4>the script listed its environment, and the list omits " +
    `variables that it may not read: ${shown}${rest}\n` +
    "  hint: grant them, or leave them out of `inherit_environment`\n";
  Deno.stderr.writeSync(new TextEncoder().encode(warning));
}
