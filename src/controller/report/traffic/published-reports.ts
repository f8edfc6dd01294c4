/** Reads the failures that the leader has published, for a standby's live page. It reads only when it is asked. */
import { isDeepStrictEqual } from "node:util";
import {
  API_VERSION,
  type BackendFinding,
  type FailingBackend,
  type HAProxyCfg,
} from "../../../engine/config/index.ts";
import { cfgName } from "../../../adapters/publish/index.ts";
import type { ControllerPorts } from "../../ports.ts";

const MAX_AGE_MS = 5_000;
const TIMEOUT_MS = 3_000;

/** Empty if the status cannot be read. */
interface Reports {
  readonly failing?: ReadonlyMap<string, FailingBackend>;
  readonly requestFindings?: ReadonlyMap<string, BackendFinding>;
}

type Ports = Pick<ControllerPorts, "kube" | "namespace" | "configName" | "clock">;

const byName = <T extends { readonly name: string }>(items: readonly T[]): Map<string, T> =>
  new Map(items.map((item) => [item.name, item]));

async function read({ kube, namespace, configName }: Ports): Promise<Reports> {
  const target = { apiVersion: API_VERSION, resource: "haproxycfgs", namespace };
  const cfg = await kube.get(target, cfgName(configName), AbortSignal.timeout(TIMEOUT_MS));
  const { failingBackends = [], backendFindings = [] } = (cfg as unknown as HAProxyCfg).status ?? {};
  // The standby's own render has the endpoints.
  const requests = backendFindings.filter(({ reason }) => reason !== "NoEndpoints");
  return { failing: byName(failingBackends), requestFindings: byName(requests) };
}

/** The result is the same object while the status says the same. */
export function followPublishedReports(ports: Ports): () => Promise<Reports> {
  let latest: Promise<Reports> = Promise.resolve({});
  let readAt = -Infinity;
  return () => {
    if (ports.clock.now() - readAt < MAX_AGE_MS) return latest;
    readAt = ports.clock.now();
    latest = Promise.all([latest, read(ports).catch((): Reports => ({}))]).then(([known, next]) =>
      isDeepStrictEqual(known, next) ? known : next,
    );
    return latest;
  };
}
