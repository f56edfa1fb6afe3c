// Pure functions for DNS names.
import { DiagnosticsError, FunctionProvider } from "@denobridge/script-sdk";

export default new FunctionProvider({
  /** Converts a string to a valid DNS label. */
  label(text: string): string {
    const label = text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
    return label.replace(/^-/, "").replace(/-$/, "").slice(0, 63);
  },

  /** Splits a DNS name into labels. */
  labels(name: string): string[] {
    if (name === "") {
      const detail = "The name must not be empty.";
      throw DiagnosticsError.at(["arguments", 0], "Invalid name", detail);
    }
    return name.split(".");
  },
}, {
  schema: {
    label: {
      description: "Converts a string to a valid DNS label.",
      parameters: [{ name: "text", schema: { type: "string" } }],
      returns: { type: "string" },
    },
    labels: {
      description: "Splits a DNS name into labels.",
      parameters: [{ name: "name", schema: { type: "string" } }],
      returns: { type: "array", items: { type: "string" } },
    },
  },
});
