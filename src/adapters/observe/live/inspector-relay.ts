/** `--inspect`: streams the statecharts to the relay server of `@statelyai/inspect`. */
import { distinctUntilChanged, interval, Observable, repeat } from "rxjs";
import { WebSocket } from "ws";
import type { LiveFeed } from "./feed.ts";
import { streamInspection } from "./inspector.ts";

type Log = Record<"info" | "warn", (fields: object, message: string) => void>;

const RECONNECT_MS = 1_000;
/**
 * How often the machine definitions are sent again. The relay replays only its last 200 messages to a new client, and
 * does not report that one has connected.
 */
const ANNOUNCE_MS = 10_000;
const HANDSHAKE_TIMEOUT_MS = 5_000;
/** The relay echoes the messages of its other clients, which are discarded. */
const MAX_INCOMING_BYTES = 4 << 20;

/** Reconnects until the returned function is called. Nothing is inspected or buffered while disconnected. */
export function connectInspector(
  url: string,
  feed: LiveFeed,
  log: Log,
  repeats: Observable<unknown> = interval(ANNOUNCE_MS),
): () => void {
  // The rest of the URL may hold credentials.
  const relay = new URL(url).origin;
  const connection = new Observable<Error | undefined>((subscriber) => {
    const socket = new WebSocket(url, { handshakeTimeout: HANDSHAKE_TIMEOUT_MS, maxPayload: MAX_INCOMING_BYTES });
    socket.on("open", () => {
      subscriber.next(undefined);
      subscriber.add(repeats.subscribe(streamInspection(socket, feed)));
    });
    socket.on("error", (error) => subscriber.next(error));
    socket.on("close", () => subscriber.complete());
    return () => socket.terminate();
  });
  const report = (error: NodeJS.ErrnoException | undefined): void => {
    if (error === undefined) {
      return log.info({ event: "inspector.connected", relay }, "Connected to the inspector relay");
    }
    const reason = error.code ?? error.message;
    log.warn({ event: "inspector.unreachable", relay, reason }, "Failed to connect to the inspector relay; retrying");
  };
  const subscription = connection
    .pipe(
      repeat({ delay: RECONNECT_MS }),
      distinctUntilChanged((before, after) => (before === undefined) === (after === undefined)),
    )
    .subscribe({ next: report, error: report });
  return () => subscription.unsubscribe();
}
