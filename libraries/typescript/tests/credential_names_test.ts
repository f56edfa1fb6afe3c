// Checks the names that the plugin must judge alike.
import { deepEqual } from "node:assert/strict";
import { isCredentialName } from "../src/schema/secrets.ts";
import names from "./credential_names.json" with { type: "json" };

Deno.test("recognizes the plugin's credential names and two headers", () => {
  const headers = ["Proxy-Authorization", "Set-Cookie"];
  const credentials = [...names.words, ...names.credentials, ...headers];

  deepEqual(credentials.filter(isCredentialName), credentials);
  deepEqual(names.others.filter(isCredentialName), []);
});
