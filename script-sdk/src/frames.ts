/**
 * Finds the script's own lines in a stack trace.
 *
 * @module
 */

const MAX_FRAMES = 3;

/** The text before the function name in a line of a stack trace. */
const FRAME_PREFIX = /^ +at (async )?(Object\.)?/;

/** The directory of the library's modules. */
const LIBRARY = new URL(".", import.meta.url).href;

/**
 * Returns the innermost frames of `thrown` that are in the script's directory,
 * such as `create (bucket.ts:12:5)`. Paths are relative to that directory.
 */
export function getScriptFrames(thrown: unknown): string[] {
  const directory = Deno.mainModule.replace(/[^/]*$/, "");
  if (directory === "") return [];

  const frames: string[] = [];
  for (const frame of getStackFrames(thrown)) {
    if (!frame.includes(directory) || isDependency(frame, directory)) continue;

    const relative = frame.replace(directory, "");
    frames.push(relative.replace(FRAME_PREFIX, ""));
  }

  return frames.slice(0, MAX_FRAMES);
}

/** Returns the lines of a stack trace that name a frame. Never throws. */
export function getStackFrames(thrown: unknown): string[] {
  try {
    const stack = thrown instanceof Error ? String(thrown.stack) : "";
    return stack.split("\n").filter((line) => /^ +at /.test(line));
  } catch {
    return [];
  }
}

/** Whether a frame is in this library or in an npm package. */
function isDependency(frame: string, directory: string): boolean {
  const relative = frame.replace(directory, "/");
  return frame.includes(LIBRARY) || relative.includes("/node_modules/");
}
