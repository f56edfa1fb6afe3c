// Runs one operation on the inline program in `program.ts`, and prints the engine's events as JSON lines.
// Arguments: the operation, the project and the stack.
import { EngineEvent, LocalWorkspace } from "@pulumi/pulumi/automation";
import program from "./program";

async function run(
  operation: string,
  projectName: string,
  stackName: string,
): Promise<void> {
  if (
    operation !== "preview" && operation !== "up" &&
    operation !== "refresh" && operation !== "destroy"
  ) {
    throw new Error(`unknown operation ${operation}`);
  }
  const stack = await LocalWorkspace.selectStack(
    { projectName, stackName, program: async () => program() },
    { workDir: process.cwd() },
  );
  await stack[operation]({
    onEvent: (event: EngineEvent) => console.log(JSON.stringify(event)),
  });
}

run(process.argv[2], process.argv[3], process.argv[4]).catch((error) => {
  console.error(String(error));
  process.exitCode = 1;
});
