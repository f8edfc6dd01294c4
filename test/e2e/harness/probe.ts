/** Polls a health endpoint as a kubelet would, and records the longest response time. */
export interface ProbeReport {
  /** The number of responses with status 200. */
  readonly answers: number;
  /** The other statuses and the request errors. */
  readonly failures: readonly string[];
  readonly longestMs: number;
}

const PAUSE_MS = 10;
/** The kubelet's default probe timeout (`timeoutSeconds: 1`). */
export const KUBELET_MS = 1_000;

/** Starts polling. The returned function stops it and returns the report. */
export function probe(url: string): () => Promise<ProbeReport> {
  const failures: string[] = [];
  let answers = 0;
  let longestMs = 0;
  let ended = false;
  const asking = (async () => {
    while (!ended) {
      const began = performance.now();
      try {
        const answer = await fetch(url, { signal: AbortSignal.timeout(10 * KUBELET_MS) });
        await answer.arrayBuffer();
        if (answer.status === 200) answers += 1;
        else failures.push(String(answer.status));
      } catch (error) {
        failures.push(error instanceof Error ? error.message : String(error));
      }
      longestMs = Math.max(longestMs, performance.now() - began);
      await new Promise((wake) => setTimeout(wake, PAUSE_MS));
    }
  })();
  return async () => {
    ended = true;
    await asking;
    return { answers, failures, longestMs };
  };
}
