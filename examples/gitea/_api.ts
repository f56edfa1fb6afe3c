import { defineApi } from "@denobridge/script-sdk/rest";

// `denobridge new sdk` generates this type in a package with its own library.
interface Config {
  url: string;
  username: string;
  caCertificate?: string;
  sensitive: { password: string };
}

export const api = defineApi((config) => {
  const { url, username, caCertificate, sensitive } = config as Config;
  return {
    baseUrl: `${url.replace(/\/$/, "")}/api/v1`,
    // Gitea manages access tokens only with a password.
    auth: { username, password: sensitive.password },
    caCertificate,
    naming: "snake_case",
    paging: { style: "page", query: { limit: 50 } },
    // Gitea also returns 404 for private objects that it hides.
    verifyPath: "/user",
  };
});
