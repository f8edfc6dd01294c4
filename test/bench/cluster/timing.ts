import { setTimeout as sleep } from "node:timers/promises";
import { options } from "./options.ts";

const TIMEOUT_MS = 600_000;
const NOTICE_INTERVAL_MS = 60_000;
/** The pause between two timed changes; longer than the watchers' debounce window. */
export const PAUSE_MS = 200;

export const median = (samples: number[]): number =>
  samples.toSorted((a, b) => a - b)[samples.length >> 1] ?? Number.NaN;

/** Milliseconds until `condition` holds. The pause grows with the wait, so that polling leaves the CPU to the proxy. */
export async function timeUntil(what: string, condition: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  for (let noticeAt = NOTICE_INTERVAL_MS; ;) {
    let lastError;
    const holds = await condition().catch((error) => void (lastError = error));
    const elapsed = performance.now() - start;
    if (holds) return elapsed;
    if (elapsed > TIMEOUT_MS) throw new Error(`timed out: ${what}. Keep the logs with --logs DIR.`);
    if (elapsed > noticeAt) {
      console.error(`Still waiting for ${what}${lastError ? `: ${lastError.message}` : ""}`);
      noticeAt += NOTICE_INTERVAL_MS;
    }
    await sleep(Math.min(50, elapsed / 40));
  }
}

/** Milliseconds from the start of `write` until `condition` holds. */
export async function timeChange(what: string, write, condition): Promise<number> {
  const [elapsed] = await Promise.all([timeUntil(what, condition), write()]);
  return elapsed;
}

/** Yields the round numbers. A proxy that needs seconds per change gets fewer rounds. */
export function* rounds(): Generator<number> {
  const deadline = performance.now() + options.rounds * 3_000;
  for (let round = 0; round < options.rounds && performance.now() < deadline; round++) yield round;
}
