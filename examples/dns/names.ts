// Functions for DNS names. Functions are pure: they receive no permissions and
// no provider configuration.
import { DiagnosticsError, FunctionProvider } from "@denobridge/script-sdk";

export default new FunctionProvider({
  /** Returns the reverse DNS name of an IPv4 address. */
  reverse(address: string): string {
    const parts = address.split(".");
    if (parts.length !== 4) {
      const detail = `"${address}" is not a valid IPv4 address.`;
      throw DiagnosticsError.at(
        ["arguments", 0],
        "Invalid IPv4 address",
        detail,
      );
    }
    return `${parts.reverse().join(".")}.in-addr.arpa`;
  },

  /** Converts a string to a valid DNS label. */
  label(text: string): string {
    const label = text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
    return label.replace(/^-/, "").replace(/-$/, "").slice(0, 63);
  },
});
