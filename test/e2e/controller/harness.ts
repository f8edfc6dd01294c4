/** One in-process controller with the bundled libraries and real HAProxy pods, and Ingresses for it to serve. */
import { createServer, type Server } from "node:http";
import type { BasicCredentials } from "../../../src/agent/client.ts";
import type { EmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { AllowList } from "../../../src/adapters/httpcontent/index.ts";
import { ingress, service, slice } from "../../unit/examples/objects.ts";
import type { Pod } from "../agent/harness.ts";
import { emptyConfig, exampleConfig, withLibraries } from "../harness/configuration.ts";
import { InProcessCluster } from "../harness/in-process.ts";

export interface Counters {
  readonly applies: number;
  readonly reloads: number;
  readonly checks: number;
  readonly appliesRefused: number;
  readonly apiWrites: Readonly<Record<string, number>>;
}

export const CONFIG_NAME = "ingress";

/**
 * HTTP Basic authentication without TLS: the agents' credentials, and the Secret that the controller reads them from.
 */
export interface Legacy {
  readonly secret: string;
  readonly credentials: BasicCredentials;
}

interface StageOptions {
  readonly pods?: number;
  readonly legacy?: Legacy;
  /** Loads examples/ingress instead of the libraries, for tests that edit the main template. */
  readonly example?: boolean;
}

/** test/unit/adapters/validation/bundled.test.ts runs a library's validation tests, so a stage need not. */
const withoutTests = ({ spec: { validationTests: _tests, ...spec }, ...library }) => ({ ...library, spec });

/** `prefix` is a loopback network that only this test uses, such as `127.92.1`. */
export async function startStage(prefix: string, { pods: podCount = 1, legacy, example = false }: StageOptions = {}) {
  const cluster = await new InProcessCluster().open(`${prefix}.1`);
  const { libraries, config } = example ? { libraries: [], config: exampleConfig() } : withLibraries([], emptyConfig());
  for (const object of [...libraries.map(withoutTests), config]) cluster.api.objects.apply(object);
  const pods: Pod[] = [];
  /** Starts another HAProxy pod, with an empty directory. */
  const addPod = async (): Promise<Pod> => {
    const index = pods.length;
    pods.push(await cluster.startPod(`haproxy-${index}`, `${prefix}.${11 + index}`, { basic: legacy?.credentials }));
    return pods[index]!;
  };
  while (pods.length < podCount) await addPod();
  const start = () =>
    cluster.startReplica({
      debugPort: 0,
      httpAllowList: new AllowList("127.0.0.1"),
      ...(legacy && { agents: { basicSecret: legacy.secret } }),
    });
  let controller = await start();
  return Object.assign(cluster, {
    pods,
    addPod,
    controller: () => controller,
    counters: () => controller.variables["counters"]?.() as Counters,
    async restartController() {
      await controller.close();
      controller = await start();
    },
  });
}

/** Creates the IngressClass, a Service, its endpoints and an Ingress that routes `host` to it. */
export function addHost(
  api: EmbeddedApi,
  name: string,
  host: string,
  endpoints: readonly string[],
  port: number,
): void {
  api.objects.apply({
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "haptic" },
    spec: { controller: "haproxy-haptic.org/ingress" },
  });
  api.objects.apply(service(name, [{ name: "http", port: 80, targetPort: port }]));
  setEndpoints(api, name, endpoints, port);
  const route = ingress(name, host, [{ service: name }], { ingressClassName: "haptic" });
  api.objects.apply({ ...route, metadata: { name, namespace: "default" } });
}

export function setEndpoints(api: EmbeddedApi, name: string, addresses: readonly string[], port: number): void {
  const endpoints = addresses.map((address, index) => ({ address, pod: `${name}-${index}` }));
  api.objects.apply(slice(name, endpoints, [{ name: "http", port }]));
}

/** Starts servers that respond with their address. */
export async function startUpstreams(addresses: readonly string[], port: number): Promise<() => Promise<void>> {
  const servers: Server[] = [];
  for (const address of addresses) {
    const server = createServer((_, response) => response.end(address));
    await new Promise<void>((resolve) => server.listen(port, address, resolve));
    servers.push(server);
  }
  return async () => {
    for (const server of servers) {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    }
  };
}
