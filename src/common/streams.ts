/** Reads streams of a bounded size. */
import type { Readable } from "node:stream";
import { getStreamAsBuffer, MaxBufferError } from "get-stream";

/** Returns undefined, and destroys the stream, as soon as it exceeds `maxBytes`. */
export async function readAtMost(stream: Readable, maxBytes: number): Promise<Buffer | undefined> {
  try {
    // Node's iterator leaves the socket of a server's request open for the response.
    return await getStreamAsBuffer(stream.iterator(), { maxBuffer: maxBytes });
  } catch (error) {
    if (error instanceof MaxBufferError) return undefined;
    // get-stream adds the received bytes to the error. They may be secret, and errors are logged.
    Reflect.deleteProperty(error as Error, "bufferedData");
    throw error;
  }
}
