import { type Params, serve } from "../../../scripts/rpc.ts";

/** Serves a component whose `read` returns `sample`, and the props that it received as JSON. */
export function echo(
  description: unknown,
  sample: Record<string, unknown> | null,
) {
  return serve({
    health: () => ({ ok: true }),
    schema: () => description,
    read: ({ props }: Params) => ({
      result: { ...sample, received: JSON.stringify(props) },
    }),
  });
}
