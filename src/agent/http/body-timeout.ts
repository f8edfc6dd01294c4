/** Timeouts for request bodies, so that a slow client cannot hold memory and disk space indefinitely. */
import type { IncomingMessage } from "node:http";
import { AgentRequestError } from "../../common/errors.ts";

export interface BodyTimeouts {
  /** Milliseconds without a byte. */
  readonly idleMs: number;
  /** Milliseconds for the whole body. */
  readonly totalMs: number;
}

/** With these timeouts, a client must send about 4 MiB/s to deliver the largest allowed body. */
export const BODY_TIMES: BodyTimeouts = { idleMs: 10_000, totalMs: 60_000 };

export interface BodyTimeout {
  /**
   * Call for each chunk.
   * @throws AgentRequestError (408) if the total timeout has passed.
   */
  readonly onData: () => void;
  /** Call when the body is complete. */
  readonly over: () => void;
}

const tooSlow = (what: string): AgentRequestError => new AgentRequestError(`the body came too slowly: ${what}`, 408);

/**
 * Starts the timeouts. `onIdle` is called on the idle timeout, while the body is still being read. Before that, the
 * socket is checked once more, because after a process pause the timer fires before buffered data is read.
 */
export function watchBody(
  request: IncomingMessage,
  { idleMs, totalMs }: BodyTimeouts,
  monotonic: () => number,
  onIdle: (error: AgentRequestError) => void,
): BodyTimeout {
  const { socket } = request;
  const startedAt = monotonic();
  const onTimeout = (): void => {
    const seen = socket.bytesRead;
    setImmediate(() => {
      if (socket.bytesRead === seen) onIdle(tooSlow(`nothing for ${idleMs / 1_000} s`));
    });
  };
  request.setTimeout(idleMs, onTimeout);
  return {
    onData: () => {
      if (monotonic() - startedAt > totalMs) throw tooSlow(`more than ${totalMs / 1_000} s in all`);
    },
    over: () => {
      request.off("timeout", onTimeout);
      request.setTimeout(0);
    },
  };
}
