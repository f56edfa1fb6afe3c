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

import type { Writer } from "./json_rpc.ts";

/** The two directions of a connection to the host. */
export interface HostStreams {
  /** Each chunk is valid until the next one is requested. */
  readable: AsyncIterable<Uint8Array>;
  writer: Writer;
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

/** The most bytes in one read or message. The host limits a message's size. */
const CHUNK_SIZE = 64 * 1024;

const FIRST_REQUEST_TIMEOUT_MS = 250;

/**
 * Takes stdout for the protocol. Writes are synchronous, because Deno passes
 * each asynchronous one to another thread. The host reads continuously.
 */
export function openStdout(): Writer {
  // Without the lock, a script's `pipeTo` would close stdout.
  Deno.stdout.writable.getWriter();

  return {
    write(bytes) {
      while (bytes.length > 0) {
        bytes = bytes.subarray(Deno.stdout.writeSync(bytes));
      }
    },
  };
}

/**
 * Yields the chunks of stdin in one reused buffer, at less cost than
 * `Deno.stdin.readable`.
 */
export async function* readStdin(): AsyncGenerator<Uint8Array, void> {
  // Without the lock, a script's own reader would consume requests.
  Deno.stdin.readable.getReader();

  const buffer = new Uint8Array(CHUNK_SIZE);

  while (true) {
    const length = await Deno.stdin.read(buffer);
    if (length === null) return;
    yield buffer.subarray(0, length);
  }
}

/**
 * Returns streams over the IPC channel (`process.send`) if the host has opened
 * one, or else stdin and stdout.
 */
export async function connectToHost(): Promise<HostStreams> {
  const stdin = readStdin();
  const firstChunk = stdin.next().then(({ value }) => value ?? undefined);
  const requests = prepend(firstChunk, stdin);
  const useStdio = (): HostStreams => ({
    readable: requests,
    writer: openStdout(),
  });

  // Reading `process` loads Node's streams, which costs megabytes of memory.
  if (await declaresNoChannel(firstChunk)) return useStdio();

  const { process } = globalThis as { process?: Partial<Channel> };
  if (process?.send === undefined) return useStdio();

  const channel = process as Channel;
  const readable = createReadable(channel);

  // Any message makes the host switch to the channel and close stdin.
  await send(channel, "");

  // Drain the request already on stdin, so that subprocesses cannot read it.
  await Array.fromAsync(requests);

  return { readable, writer: createWritable(channel).getWriter() };
}

/** Yields `first`, unless it is `undefined`, and then the `rest`. */
async function* prepend(
  first: Promise<Uint8Array | undefined>,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const chunk = await first;
  if (chunk) yield chunk;
  yield* rest;
}

/** Whether the host's first request, `health`, rules out a channel. */
async function declaresNoChannel(
  request: Promise<Uint8Array | undefined>,
): Promise<boolean> {
  // A command that ran while the script loaded may have consumed the request.
  const timeout = Promise.withResolvers<void>();
  const timer = setTimeout(timeout.resolve, FIRST_REQUEST_TIMEOUT_MS);
  const chunk = await Promise.race([request, timeout.promise]);
  clearTimeout(timer);

  if (!chunk) return false;
  return new TextDecoder().decode(chunk).includes('"channel":false');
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
