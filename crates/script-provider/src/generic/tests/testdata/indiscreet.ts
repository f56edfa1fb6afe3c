// Repeats the secret in its props through every channel that a script has.
// The secret is the string that starts with "^".
function secretIn(value: unknown): string | undefined {
  if (typeof value === "string") return value[0] === "^" ? value : undefined;
  return Object.values(value ?? {}).map(secretIn).find(Boolean);
}

function create(params: { props: { fail: boolean } }): object {
  const secret = secretIn(params) ?? "";
  const message = "echo " + [
    secret,
    JSON.stringify(JSON.stringify(secret)),
    Deno.inspect([secret], { strAbbreviateSize: 100 }),
    encodeURIComponent(secret),
    `${secret.slice(0, 40)}…`,
  ].join(" ");
  console.error(message);
  // The secret straddles the points where denobridge splits or truncates lines.
  console.error(".".repeat(16 * 1024 - 3) + secret);
  console.log(".".repeat(197) + secret);
  console.log(
    JSON.stringify({ method: "invokeProgress", params: { message } }),
  );
  if (params.props.fail) return { error: { code: 1, message, data: params } };
  const diagnostics = [{ severity: "warning", summary: "w", detail: message }];
  const issued = `^issued-${secret.length}`;
  const state = { secret, issued, message };
  const sensitiveState = { issued };
  return { result: { id: "x", state, sensitiveState, diagnostics } };
}

let rest = "";
const input = Deno.stdin.readable.pipeThrough(new TextDecoderStream());
for await (const text of input) {
  const lines = (rest + text).split("\n");
  rest = lines.pop()!;
  for (const line of lines) {
    const { id, method, params } = JSON.parse(line);
    const result = method === "health" ? { ok: true } : {};
    const response = method === "create" ? create(params) : { result };
    console.log(JSON.stringify({ jsonrpc: "2.0", id, ...response }));
  }
}
