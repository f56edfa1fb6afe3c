// A data source that prints the steps of its two connections.
import { connection, DatasourceProvider } from "../../mod.ts";

const pause = () => new Promise((resolve) => setTimeout(resolve, 20));

const closed = Promise.withResolvers<void>();

const tunnel = connection({
  open({ run }) {
    run("sleep", ["600"]).catch(() => console.error("stopped the command"));
  },
  close() {
    throw new Error("the tunnel is gone");
  },
});

const database = connection({
  async open(call) {
    await tunnel(call);
    return "client";
  },
  async close(client) {
    await pause();
    console.error(`closed the ${client}`);
    closed.resolve();
  },
});

new DatasourceProvider({
  async read(props: { hangs?: boolean }, context) {
    const client = await database(context);
    await pause();

    if (props.hangs) {
      await context.progress("waiting");
      await closed.promise;
    }

    console.error("finished the call");
    return client;
  },
});
