/**
 * Finds the script's own lines in a stack trace.
 *
 * @module
 */

const MAX_FRAMES = 3;

/** A frame in a stack trace, such as `    at create (file:///a.ts:1:2)`. */
const FRAME_LINE = /^ +at /;

/** The text before a frame's function name, such as `    at async Object.`. */
const FRAME_PREFIX = /^ +at (async )?(Object\.)?/;

/** The last segment of a URL, such as `bucket.ts` in `file:///bucket.ts`. */
const FILE_NAME = /[^/]*$/;

/** The directory of the library's modules. */
const LIBRARY_DIRECTORY = new URL("..", import.meta.url).href;

/**
 * Returns the innermost frames of `thrown` that are in the script's directory,
 * such as `create (bucket.ts:12:5)`. Paths are relative to that directory.
 */
export function getScriptFrames(thrown: unknown): string[] {
  const directory = Deno.mainModule.replace(FILE_NAME, "");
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
    return stack.split("\n").filter((line) => FRAME_LINE.test(line));
  } catch {
    // `stack` may be a getter that throws.
    return [];
  }
}

/** Whether a frame is in this library or in an npm package. */
function isDependency(frame: string, directory: string): boolean {
  // The script itself may be under `node_modules`, so ignore its directory.
  const relative = frame.replace(directory, "/");
  return frame.includes(LIBRARY_DIRECTORY) ||
    relative.includes("/node_modules/");
}
