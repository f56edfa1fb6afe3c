// Tries each way to use an environment variable, and writes the results to a file.
import { execFileSync } from "node:child_process";
import process from "node:process";
import { serve } from "./_rpc.ts";

function attempt(action: () => unknown): string {
  try {
    return String(action());
  } catch (error) {
    return error instanceof Deno.errors.NotCapable ? "refused" : String(error);
  }
}

function probe({ props }: { props: { names: string[] } }) {
  const lines = props.names.map((name) => {
    const results = [
      () => Deno.env.get(name),
      () => Deno.env.has(name),
      () => process.env[name],
      () => delete process.env[name],
      () => (process.env[name] = "new") && Deno.env.get(name),
    ];
    return `${name}: ${results.map(attempt).join(" ")}`;
  });

  const lists = [
    () => "PATH" in Deno.env.toObject(),
    () => Object.keys(process.env).includes("PATH"),
    () => "PATH" in { ...process.env },
    () => execFileSync("true").length === 0,
  ];
  lines.push(`list: ${lists.map(attempt).join(" ")}`, "");

  Deno.writeTextFileSync("results", lines.join("\n"));
  return { result: {} };
}

await serve({ read: probe });
