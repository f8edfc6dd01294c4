/** Runs examples/gateway under `haptic dev`. */
import { join } from "node:path";
import { startDevCluster } from "../../../src/toolkit/devcluster/cluster.ts";
import type { DevSession } from "../../../src/toolkit/devcluster/session.ts";
import { testHaproxy } from "../../support/parts.ts";

export const GATEWAY_PORT = 8000;

export const httpRoute = (name: string, rule: object, hostname = `${name}.test`) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "HTTPRoute",
  metadata: { name, namespace: "default" },
  spec: { parentRefs: [{ name: "edge" }], hostnames: [hostname], rules: [rule] },
});

export async function withExample(scenario: (session: DevSession, address: string) => Promise<void>): Promise<void> {
  const lines: string[] = [];
  const cluster = startDevCluster(
    {
      manifests: join(import.meta.dirname, "../../../examples/gateway"),
      haproxy: testHaproxy("3.4"),
      environment: process.env,
      configName: undefined,
      keep: false,
      webhook: true,
      controllers: 1,
      pods: 1,
      httpPort: 8080,
      apiPort: 6443,
    },
    { line: (text) => void lines.push(text) },
  );
  try {
    await cluster.live;
    await scenario(cluster.session, cluster.session.pods[0]!.spec.address);
  } catch (error) {
    throw new Error(`${String(error)}\n${lines.slice(-40).join("\n")}`, { cause: error });
  } finally {
    await cluster.stop();
  }
}
