import { execFileSync, execSync } from "node:child_process";
import { lookup } from "node:dns/promises";
import { DatasourceProvider } from "../../mod.ts";

const actions = {
  shell: () => execSync("true"),
  program: () => execFileSync("true"),
  failing: () => execFileSync("false"),
  host: () => lookup("localhost"),
};

new DatasourceProvider<{ name: keyof typeof actions }, unknown>({
  read: ({ name }) => actions[name](),
});
