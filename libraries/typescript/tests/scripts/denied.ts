import { execFileSync, execSync } from "node:child_process";
import { lookup } from "node:dns/promises";
import { DatasourceProvider } from "../../mod.ts";

function wrap(cause: unknown): never {
  throw new Error("No server is available", { cause });
}

const actions: Record<string, () => unknown> = {
  shell: () => execSync("true"),
  program: () => execFileSync("true"),
  failing: () => execFileSync("false"),
  host: () => lookup("localhost"),
  wrapped: () => lookup("localhost").catch(wrap),
  coded: () =>
    lookup("localhost").catch((cause) => {
      throw Object.assign(new Error("Unavailable", { cause }), { code: 14 });
    }),
  aggregated: () => Promise.any([Promise.reject(), actions.wrapped()]),
  wrappedFailure: () => Promise.resolve().then(actions.failing).catch(wrap),
};

new DatasourceProvider<{ name: string }, unknown>({
  read: ({ name }) => actions[name](),
});
