// The API client that all scripts in this directory share. It reads the URL and
// the token from the provider configuration.
//
//   config            { api }      such as "https://api.example.net"
//   sensitive config  { token }
import { z } from "npm:zod@^4.3.6";

/** A DNS record in the API's format. */
export const DnsRecord = z.object({
  zone: z.string(),
  name: z.string(),
  type: z.enum(["A", "CNAME", "TXT"]),
  value: z.string(),
  ttl: z.int().describe("The time to live, in seconds."),
});

export type DnsRecord = z.infer<typeof DnsRecord>;

interface Config {
  api?: string;
  sensitive?: { token?: string };
}

export class Api {
  readonly #address: string;
  readonly #token: string;
  readonly #signal: AbortSignal;

  /** Reads the provider configuration from a method's argument. */
  constructor({ config, signal }: { config: unknown; signal: AbortSignal }) {
    const { api, sensitive } = (config ?? {}) as Config;
    if (!api || !sensitive?.token) {
      throw new Error(
        "The provider configuration must set `api` in `config` and " +
          "`token` in `sensitive_config`.",
      );
    }
    this.#address = api;
    this.#token = sensitive.token;
    this.#signal = signal;
  }

  /** Sends a request. Throws on any error status. */
  async request<T>(method: string, path: string, body?: unknown): Promise<T> {
    const response = await this.#send(method, path, body);
    return await response.json();
  }

  /** Fetches an object. Returns `undefined` if it does not exist. */
  async find<T>(path: string): Promise<T | undefined> {
    const response = await this.#send("GET", path, undefined, 404);
    return response.status === 404 ? undefined : await response.json();
  }

  /** Deletes an object. Succeeds if it does not exist. */
  async remove(path: string): Promise<void> {
    await this.#send("DELETE", path, undefined, 404);
  }

  async #send(method: string, path: string, body: unknown, expected?: number) {
    const response = await fetch(this.#address + path, {
      method,
      headers: { authorization: `Bearer ${this.#token}` },
      body: body === undefined ? undefined : JSON.stringify(body),
      // An aborted POST could still create a record, whose ID would be lost.
      signal: method === "POST" ? undefined : this.#signal,
    });
    if (!response.ok && response.status !== expected) {
      const reason = await response.text();
      throw new Error(`${method} ${path}: ${response.status} ${reason}`);
    }
    return response;
  }
}
