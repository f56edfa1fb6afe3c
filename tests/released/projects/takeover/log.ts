export function log(line: string): void {
  Deno.writeTextFileSync("journal", `${line}\n`, { append: true });
}
