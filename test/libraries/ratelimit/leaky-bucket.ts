/**
 * Checks a rate limit against a leaky bucket. The proxy decides at an unknown time between a request and its response,
 * so the model keeps both bounds, and the result holds on a slow machine too.
 */
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { generator, whole } from "../../support/random.ts";

interface Bucket {
  /** The requests that pass at once. */
  readonly capacity: number;
  readonly intervalMs: number;
  /** A client that keeps the bucket filled for this long may gain one request. */
  readonly exactMs?: number;
}

/** The proxies count in whole milliseconds. */
const ROUNDING_MS = 5;

/** Returns a function that sends one request of a new client, and fails if the bucket would have decided otherwise. */
export function checkedClient(send, { capacity, intervalMs, exactMs = Infinity }: Bucket) {
  // The bounds of the time at which the bucket is empty.
  let earliest = 0;
  let latest = 0;
  let filledSince = 0;
  const history: string[] = [];
  return async () => {
    const sent = performance.now();
    const response = await send();
    const received = performance.now();
    if (latest < sent) filledSince = sent;
    const isAdmitted = response.status === 200;
    history.push(`${response.status} at ${Math.round(sent)}`);
    const room = (capacity - 1) * intervalMs;
    const gain = Math.floor((received - filledSince + ROUNDING_MS) / exactMs) * intervalMs;
    const shortestWait = earliest - room - received - gain - ROUNDING_MS;
    const longestWait = latest - room - sent + ROUNDING_MS;
    assert.ok(isAdmitted ? shortestWait <= 0 : longestWait > 0, `the last answer is wrong: ${history.join(", ")}`);
    if (isAdmitted) {
      earliest = Math.max(earliest, sent) + intervalMs;
      latest = Math.max(latest, received) + intervalMs;
    } else if (response.headers["retry-after"] !== undefined) {
      const seconds = Number(response.headers["retry-after"]);
      const isRight = seconds * 1_000 >= shortestWait && seconds <= Math.ceil(longestWait / 1_000);
      assert.ok(isRight, `Retry-After is ${seconds}, for a wait of ${shortestWait} to ${longestWait} ms`);
    }
    return response;
  };
}

/** Uses up the burst, then sends a seeded mix of bursts and pauses. Odd seeds never let the bucket drain. */
export async function sendSequence(send, bucket: Bucket, seed: number, durationMs: number): Promise<void> {
  const random = generator(seed);
  const request = checkedClient(send, bucket);
  const longestPause = Math.min(durationMs / 3, bucket.intervalMs * (seed % 2 === 1 ? 1 : 2 * bucket.capacity));
  for (let i = 0; i < bucket.capacity + 2; i++) await request();
  for (let paused = 0; paused < durationMs;) {
    const pause = random() * longestPause;
    paused += pause;
    await sleep(pause);
    for (let count = 1 + whole(random, Math.min(12, bucket.capacity + 2)); count > 0; count--) await request();
  }
}
