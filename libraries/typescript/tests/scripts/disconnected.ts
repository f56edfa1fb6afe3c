// A data source whose client throws outside of any call.
import { connect } from "node:net";
import { connection, DatasourceProvider } from "../../mod.ts";

let opens = 0;
const open = () => `client ${++opens}`;
const unchecked = connection({ open });
const checked = connection({ open, isAlive: () => true });

const requested = Promise.withResolvers<void>();
const thrown = Promise.withResolvers<void>();
requested.promise.then(async () => {
  const server = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const socket = connect(server.addr.port, "127.0.0.1");
  socket.resume().on("close", () => {
    setTimeout(thrown.resolve);
    throw new Error("hung up");
  });

  (await server.accept()).close();
  server.close();
});

new DatasourceProvider({
  async read(props: { hasCheck?: boolean; throws?: boolean }, context) {
    if (!props.throws) return (props.hasCheck ? checked : unchecked)(context);

    requested.resolve();
    await thrown.promise;
    return "thrown";
  },
});
