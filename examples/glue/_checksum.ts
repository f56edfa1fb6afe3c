import { createHash } from "node:crypto";

/** Returns the SHA-256 checksum of `content` in hexadecimal. */
export function checksum(content: string | Uint8Array): string {
  return createHash("sha256").update(content).digest("hex");
}
