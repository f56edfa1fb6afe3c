// A data source that prints the steps of its two connections.
import { connection, DatasourceProvider } from "../../mod.ts";

const pause = () => new Promise((resolve) => setTimeout(resolve, 20));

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
  },
});

new DatasourceProvider({
  async read(_, context) {
    const client = await database(context);
    await pause();

    console.error("finished the call");
    return client;
  },
});
