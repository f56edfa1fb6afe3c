/**
 * Sends one HTTP request, trusting an additional certificate.
 *
 * @module
 */

/** A request that can be sent several times. */
export interface Message {
  method: string;
  url: URL;
  headers: Headers;
  body?: Uint8Array<ArrayBuffer> | string;
  signal?: AbortSignal;
}

/** A complete response. */
export interface Reply {
  status: number;
  headers: Headers;
  text: string;
}

/** The connections of one API. */
export class Transport {
  readonly #certificate: string | undefined;
  readonly #client: Deno.HttpClient | undefined;
  /** The origins whose certificate `fetch` rejects for being an authority. */
  readonly #selfSigned = new Set<string>();

  constructor(certificate: string | undefined) {
    if (!certificate) return;
    if (!certificate.includes("-----BEGIN CERTIFICATE-----")) {
      throw new Error(
        "The CA certificate is not in PEM format\nhint: pass the file's content, not its path",
      );
    }
    this.#certificate = certificate;
    this.#client = Deno.createHttpClient({ caCerts: [certificate] });
  }

  /** Sends a request without following redirects. */
  async send(message: Message): Promise<Reply> {
    const { url, ...init } = message;
    if (this.#selfSigned.has(url.origin)) {
      return await this.#sendWithNode(message);
    }
    try {
      const response = await fetch(url, {
        ...init,
        redirect: "manual",
        client: this.#client,
      });
      const { status, headers } = response;
      return { status, headers, text: await response.text() };
    } catch (error) {
      // `openssl req -x509` marks its certificates as authorities.
      if (
        !this.#certificate || !reasonOf(error).includes("CaUsedAsEndEntity")
      ) throw error;
      this.#selfSigned.add(url.origin);
      return await this.#sendWithNode(message);
    }
  }

  /** Node's TLS client accepts such a certificate if it is itself trusted. */
  async #sendWithNode(
    { method, url, headers, body, signal }: Message,
  ): Promise<Reply> {
    const { request } = await import("node:https");
    // Without `rejectUnauthorized`, Node reads it from the environment.
    const options = {
      method,
      signal,
      headers: Object.fromEntries(headers),
      ca: this.#certificate,
      rejectUnauthorized: true,
    };
    return await new Promise((resolve, reject) => {
      request(url, options, (response) => {
        const received = Object.entries(response.headers).map((
          [name, value],
        ): [string, string] => [name, String(value)]);
        const reply = {
          status: response.statusCode!,
          headers: new Headers(received),
          text: "",
        };
        response.setEncoding("utf8")
          .on("data", (chunk) => reply.text += chunk)
          .on("end", () => resolve(reply))
          .on("error", reject);
      }).on("error", reject).end(body);
    });
  }
}

/** The message of a network error. Deno versions put it in different places. */
export function reasonOf(error: unknown): string {
  const { message, cause } = error as Error;
  return cause instanceof Error ? cause.message : String(message);
}
