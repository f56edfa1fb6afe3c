/**
 * The streams that carry the protocol.
 *
 * Commands inherit a script's stdin and stdout, where they could consume
 * requests or print responses. The host therefore gives a script that may run
 * commands a separate channel, which Deno exposes as Node's `process.send` and
 * which needs no permission.
 *
 * @module
 */

/** The two directions of a connection to the host. */
export interface HostStreams {
  readable: ReadableStream<Uint8Array>;
  writable: WritableStream<Uint8Array>;
}

/** A piece of the protocol's text. Other code may use the channel too. */
interface ChannelMessage {
  denobridge?: string;
}

/** The part of Node's `process` that implements the channel. */
interface Channel {
  send(message: ChannelMessage, callback: (error?: unknown) => void): void;
  on(event: "message", listener: (message: ChannelMessage) => void): void;
  on(event: "disconnect", listener: () => void): void;
}

/** The most bytes to send in one message. The host limits their size. */
const CHUNK_SIZE = 64 * 1024;

const FIRST_REQUEST_TIMEOUT_MS = 250;

/**
 * Returns streams over the IPC channel (`process.send`) if the host has opened
 * one, or else stdin and stdout.
 */
export async function connectToHost(): Promise<HostStreams> {
  const [preview, stdin] = Deno.stdin.readable.tee();
  const stdio = { readable: stdin, writable: Deno.stdout.writable };

  // Reading `process` loads Node's streams, which costs megabytes of memory.
  if (await declaresNoChannel(preview)) return stdio;

  const { process } = globalThis as { process?: Partial<Channel> };
  if (process?.send === undefined) return stdio;

  const channel = process as Channel;
  const readable = createReadable(channel);

  // Any message makes the host switch to the channel and close stdin.
  await send(channel, "");

  // Drain the request already on stdin, so that subprocesses cannot read it.
  await stdin.pipeTo(new WritableStream());

  return { readable, writable: createWritable(channel) };
}

/** Whether the host's first request, `health`, rules out a channel. */
async function declaresNoChannel(
  requests: ReadableStream<Uint8Array>,
): Promise<boolean> {
  const reader = requests.getReader();

  // A command that ran while the script loaded may have consumed the request.
  const timer = setTimeout(() => reader.cancel(), FIRST_REQUEST_TIMEOUT_MS);
  const { value } = await reader.read();
  clearTimeout(timer);
  reader.cancel();

  return new TextDecoder().decode(value).includes('"channel":false');
}

/** Creates a stream of the bytes that the host sends over `channel`. */
function createReadable(channel: Channel): ReadableStream<Uint8Array> {
  const encoder = new TextEncoder();

  return new ReadableStream({
    start(controller) {
      channel.on("message", (message) => {
        controller.enqueue(encoder.encode(message.denobridge));
      });
      channel.on("disconnect", () => controller.close());
    },
  });
}

/** Creates a stream that sends its bytes to the host, in chunks. */
function createWritable(channel: Channel): WritableStream<Uint8Array> {
  const decoder = new TextDecoder();

  return new WritableStream({
    async write(bytes) {
      for (let start = 0; start < bytes.length; start += CHUNK_SIZE) {
        const chunk = bytes.subarray(start, start + CHUNK_SIZE);
        await send(channel, decoder.decode(chunk, { stream: true }));
      }
    },
  });
}

/** Sends `text` to the host as one message, and resolves once it is written. */
function send(channel: Channel, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    channel.send({ denobridge: text }, (error) => {
      if (error) {
        reject(error);
      } else {
        resolve();
      }
    });
  });
}
