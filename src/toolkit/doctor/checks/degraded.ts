/** Reports HAProxy pods that recently handled requests without the rate limit store, the cache or the WAF. */
import { KubeError, messageOf } from "../../../common/errors.ts";
import { settingAt } from "../../../engine/config/index.ts";
import { error, type Finding, nameOf, warning } from "../../../diagnosis/findings/index.ts";
import type { Release } from "../release.ts";
import { findContainer, isReady, type Pod } from "../workloads.ts";

const RECENT_SECONDS = 300;
const TIMEOUT_MS = 10_000;
const SAMPLE = /^haptic_degraded_last_timestamp_seconds\{feature="([^"]*)",mode="([^"]*)"\} (\d+)$/gm;

interface Degradation {
  readonly report: typeof error;
  readonly code: string;
  readonly cause: string;
  /** `logs` is the command that prints the pod's logs. */
  readonly fix: (logs: string) => string;
}

const fixStore = (logs: string): string => `Restore the store. \`${logs} -c rate-limiter\` names the cause.`;
const fixWaf = (logs: string): string =>
  `Check that the SPOP agent runs and answers within spoaHub.timeout, and read \`${logs} --all-containers\`.`;

/** By the labels FEATURE/MODE of the metric. */
const DEGRADATIONS: Readonly<Record<string, Degradation>> = {
  "rate-limit/open": {
    report: warning,
    code: "RateLimitsPerPod",
    cause: "It counted shared rate limits alone, so clients get the limit once for each pod",
    fix: fixStore,
  },
  "rate-limit/closed": {
    report: error,
    code: "RateLimitsFailingClosed",
    cause: "It answered 503 because the rate limit store or its sidecar was unavailable",
    fix: fixStore,
  },
  "cache/open": {
    report: warning,
    code: "CacheBypassed",
    cause: "It sent requests past the cache because a shard failed or had no memory to free",
    fix: () =>
      "Check that the Varnish pods are ready, and that they and the HAProxy pods can reach each other. If so, raise cache.varnish.malloc.",
  },
  "waf/open": {
    report: warning,
    code: "WafFailingOpen",
    cause: "It let requests pass uninspected because the WAF gave no answer",
    fix: fixWaf,
  },
  "waf/closed": {
    report: error,
    code: "WafFailingClosed",
    cause: "It answered 503 because the WAF gave no answer",
    fix: fixWaf,
  },
};

function metricsPortOf(pod: Pod): number {
  const flag = findContainer(pod.spec, "agent")?.args?.findLast((arg) => arg.startsWith("--metrics-listen="));
  return Number(flag?.split(":").at(-1) ?? 9101);
}

function adviseOnMetrics(pod: Pod, cause: unknown): string {
  const port = metricsPortOf(pod);
  if (!(port > 0)) return "Give the agent a port with --metrics-listen.";
  const status = cause instanceof KubeError ? cause.status : 0;
  if (status === 403) return "Grant `get` on pods/proxy.";
  // The pod was just listed, so it is the proxy that is missing.
  if (status === 404 || status === 405) {
    return `This API server has no pod proxy, as under \`haptic dev\`. Look for haptic_degraded_requests_total in http://${pod.status?.podIP}:${port}/metrics.`;
  }
  return "Let the API server reach the agent's metrics port, for example with networkPolicy.monitoringFrom.";
}

async function readMetrics({ kube, namespace, signal }: Release, pod: Pod): Promise<string> {
  const port = metricsPortOf(pod);
  if (!(port > 0)) throw new Error("its agent serves no metrics");
  const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  return kube.podMetrics({ namespace, name: pod.metadata.name, port }, limited);
}

async function checkPod(release: Release, pod: Pod): Promise<Finding[]> {
  const object = nameOf("Pod", pod);
  let metrics: string;
  try {
    metrics = await readMetrics(release, pod);
  } catch (cause) {
    release.signal.throwIfAborted();
    // Only a warning, because many clusters do not let the API server connect to pods.
    return [
      warning(
        "DegradationUnknown",
        object,
        `Its metrics cannot be read, so degraded requests go unnoticed: ${messageOf(cause)}`,
        adviseOnMetrics(pod, cause),
      ),
    ];
  }
  const logs = `kubectl -n ${release.namespace} logs ${pod.metadata.name}`;
  return [...metrics.matchAll(SAMPLE)].flatMap(([, feature, mode, time]) => {
    const degradation = DEGRADATIONS[`${feature}/${mode}`];
    const age = Math.max(0, Math.round(Date.now() / 1_000 - Number(time)));
    if (degradation === undefined || age > RECENT_SECONDS) return [];
    const { report, code, cause, fix } = degradation;
    return [report(code, object, `${cause}. This last happened ${age} s ago.`, fix(logs))];
  });
}

export async function* checkDegraded(release: Release): AsyncGenerator<Finding> {
  const settings = await release.settings();
  if (!["sharedRateLimit.enabled", "sharedCache.enabled", "spoaHub"].some((path) => settingAt(settings, path))) return;
  const pods = (await release.haproxyPods()).filter(isReady);
  yield* (await Promise.all(pods.map((pod) => checkPod(release, pod)))).flat();
}
