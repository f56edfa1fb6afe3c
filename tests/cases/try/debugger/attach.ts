// A debugger that attaches late, stays at one breakpoint, and changes a variable there.
const [port, seconds] = Deno.args.map(Number);
const sleep = (seconds: number) =>
  new Promise((resolve) => setTimeout(resolve, seconds * 1000));

async function findTarget(): Promise<string> {
  for (let attempt = 0; attempt < 1200; attempt++) {
    const response = await fetch(`http://127.0.0.1:${port}/json`).catch(
      () => {},
    );
    const targets = await response?.json();
    if (targets?.length) return targets[0].webSocketDebuggerUrl;
    await sleep(0.05);
  }
  throw new Error("no script is waiting for a debugger");
}

const url = await findTarget();
await sleep(seconds);

const socket = new WebSocket(url);
let id = 0;
const send = (method: string, params = {}) =>
  socket.send(JSON.stringify({ id: ++id, method, params }));

socket.onopen = () => {
  send("Runtime.enable");
  send("Debugger.enable");
  send("Runtime.runIfWaitingForDebugger");
};
socket.onmessage = async ({ data }) => {
  const { method, params } = JSON.parse(data);
  if (method === "Runtime.executionContextDestroyed") socket.close();
  if (method !== "Debugger.paused") return;

  const [{ callFrameId, functionName }] = params.callFrames;
  console.log(`paused in ${functionName}`);
  await sleep(seconds);

  const expression = "result.id = 'debugged'";
  send("Debugger.evaluateOnCallFrame", { callFrameId, expression });
  send("Debugger.resume");
};
