/**
 * A load generator. A lane is a set of workers that each send one kind of request to one address in sequence. Like a
 * real client, it honors `Connection: close` and GOAWAY, and retries h2 streams that were refused unprocessed (RFC 9113
 * section 8.7), so only failures that a user would see count.
 */
import { http1Client } from "./http1.ts";
import { http2Client } from "./http2.ts";
import type { Client, LanePlan, LaneReport, LoadGenerator } from "./types.ts";

const REPEATS = 5;
const FAILURES_KEPT = 20;

function percentiles(latencies: Float64Array): LaneReport["latency"] {
  const at = (share: number): number =>
    latencies[Math.min(latencies.length - 1, Math.floor(latencies.length * share))] ?? 0;
  return { p50: at(0.5), p95: at(0.95), p99: at(0.99), max: latencies.at(-1) ?? 0 };
}

/** Starts sending a lane's requests. */
export function startLane(plan: LanePlan): LoadGenerator {
  const start = performance.now();
  const expected = new Set(plan.expect ?? [200]);
  const latencies: number[] = [];
  const failures: string[] = [];
  const statuses: Record<string, number> = {};
  let requests = 0;
  let failed = 0;
  let repeated = 0;
  let started = 0;
  let stopping = false;

  const fail = (reason: string): void => {
    failed += 1;
    if (failures.length < FAILURES_KEPT) failures.push(`+${Math.round(performance.now() - start)} ms: ${reason}`);
  };

  const one = async (client: Client): Promise<void> => {
    const startedAt = performance.now();
    let attempt = await client.request();
    for (let repeat = 0; attempt.kind === "refused" && repeat < REPEATS; repeat++) {
      repeated += 1;
      attempt = await client.request();
    }
    const endedAt = performance.now();
    requests += 1;
    if (attempt.kind === "refused") return fail(`refused ${REPEATS} times`);
    if (attempt.kind === "failure") return fail(attempt.reason);
    latencies.push(endedAt - startedAt);
    statuses[attempt.status] = (statuses[attempt.status] ?? 0) + 1;
    if (!expected.has(attempt.status)) fail(`status ${attempt.status}`);
    plan.onResponse?.({ status: attempt.status, headers: attempt.headers, body: attempt.body, startedAt, endedAt });
  };

  const work = async (): Promise<void> => {
    const client = plan.protocol === "h2" ? http2Client(plan) : http1Client(plan);
    while (!stopping && started < (plan.limit ?? Infinity)) {
      started += 1;
      await one(client);
      if ((plan.pauseMs ?? 0) > 0) await new Promise((wake) => setTimeout(wake, plan.pauseMs));
    }
    client.close();
  };

  const report = (): LaneReport => ({
    name: plan.name,
    requests,
    failed,
    repeated,
    failures: [...failures],
    statuses: { ...statuses },
    latency: percentiles(Float64Array.from(latencies).sort()),
  });
  const done = Promise.all(Array.from({ length: plan.workers }, work)).then(report);
  return {
    report,
    done,
    stop: () => {
      stopping = true;
      return done;
    },
  };
}

/** Sums the counters of several lanes, and collects their failures. */
export function sumOf(
  reports: readonly LaneReport[],
): Pick<LaneReport, "requests" | "failed" | "repeated" | "failures"> {
  const total = (key: "requests" | "failed" | "repeated"): number => reports.reduce((sum, one) => sum + one[key], 0);
  return {
    requests: total("requests"),
    failed: total("failed"),
    repeated: total("repeated"),
    failures: reports.flatMap((one) => one.failures.map((failure) => `${one.name} ${failure}`)),
  };
}
