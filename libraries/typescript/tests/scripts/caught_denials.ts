import * as node from "node:child_process";
import { DatasourceProvider } from "../../mod.ts";

const closed = (child: node.ChildProcess) =>
  new Promise((resolve) => child.on("error", resolve).on("close", resolve));

const actions = {
  spawn: () => new Deno.Command("true").spawn().status,
  output: () => new Deno.Command("true").output(),
  outputSync: () => new Deno.Command("true").outputSync(),
  nodeSpawn: () => closed(node.spawn("true")),
  execFile: () => closed(node.execFile("true")),
  spawnSync: () => node.spawnSync("true"),
  execFileSync: () => node.execFileSync("true"),
  exec: () => closed(node.exec("true")),
  execSync: () => node.execSync("true"),
  granted: () => node.execFileSync("false", { env: {} }),
  missing: () => new Deno.Command("no-such-program").output(),
  file: () => Deno.writeTextFile("denied.txt", ""),
  variables: () => Deno.env.toObject(),
};

async function attemptTwice(name: keyof typeof actions): Promise<void> {
  const attempt = async () => await actions[name]();
  await Promise.allSettled([attempt(), attempt()]);
}

new DatasourceProvider<{ name: keyof typeof actions }, unknown>({
  read: ({ name }) => attemptTwice(name).then(() => ({})),
}, {
  async configure() {
    await attemptTwice("output");
    throw new Error("No credentials");
  },
});
