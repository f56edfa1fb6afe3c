import type { Call } from "@denobridge/script-sdk";

interface Config {
  address: string;
  sensitive: { token: string };
}

/** Calls Vault and returns the response's `data`, or `undefined` if there is none. */
export async function vault<T>(
  { config, signal }: Call,
  method: "GET" | "POST" | "DELETE",
  path: string,
  body?: unknown,
): Promise<T | undefined> {
  const { address, sensitive } = config as Config;
  const escaped = path.split("/").map(encodeURIComponent).join("/");
  const response = await fetch(new URL(`/v1/${escaped}`, address), {
    method,
    headers: { "X-Vault-Token": sensitive.token },
    body: JSON.stringify(body),
    // An aborted POST could still create an object, whose ID would be lost.
    signal: method === "POST" ? undefined : signal,
  });
  const text = await response.text();
  if (response.status === 404 && method !== "POST") return undefined;
  if (!response.ok) {
    throw new Error(`${method} ${path} returned ${response.status}: ${text}`);
  }
  return text ? JSON.parse(text).data : undefined;
}
