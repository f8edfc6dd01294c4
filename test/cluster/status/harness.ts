/**
 * Runs the bundled libraries and two simulated pods against the embedded API. The controller's clock moves only when a
 * test advances it.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createController } from "../../../src/controller/compose.ts";
import { createCompiler } from "../../../src/controller/config/compiler.ts";
import { CONFIG, emptyConfig, withLibraries } from "../../e2e/harness/configuration.ts";
import { InProcessCluster, readObjects } from "../../e2e/harness/in-process.ts";
import { gateway, listener } from "../../libraries/gateway/objects.ts";
import { FakeAgent, makeWorld } from "../../simulation/world.ts";
import { scaled } from "../../support/time-factor.ts";

const GROUPS = {
  Gateway: "gateway.networking.k8s.io/v1",
  GatewayClass: "gateway.networking.k8s.io/v1",
  HTTPRoute: "gateway.networking.k8s.io/v1",
  Ingress: "networking.k8s.io/v1",
  EndpointSlice: "discovery.k8s.io/v1",
  HAProxyTemplateConfig: CONFIG.target.apiVersion,
};
const apiVersionOf = (kind) => GROUPS[kind] ?? "v1";

/** An agent that can accept a plan without loading it, as when its reload interval has not passed. */
class PacedAgent extends FakeAgent {
  /** The plan that the HAProxy worker keeps serving. If undefined, reloads are immediate. */
  heldAt: string | undefined;

  override port() {
    const port = super.port();
    const held = () => this.heldAt && { running_plan_id: this.heldAt, worker_ops_plan_id: this.heldAt };
    return {
      ...port,
      state: async (...args) => ({ ...(await port.state(...args)), ...held() }),
      apply: async (...args) => {
        const answer = await port.apply(...args);
        if (answer.kind !== "result" || !held() || answer.result.mode === "noop") return answer;
        return { ...answer, result: { ...answer.result, ...held(), mode: "scheduled" } };
      },
    };
  }
}

export type Stage = Awaited<ReturnType<typeof startStage>>;

export async function startStage(host: string, spec = {}) {
  const cluster = await new InProcessCluster().open(host);
  const { api, admin: kube } = cluster;
  const world = makeWorld(1);
  const { clock } = world;
  const agents = new Map<string, PacedAgent>();
  const compile = createCompiler(world.ports({ kube }), undefined);
  const start = () =>
    createController(
      world.ports({
        kube,
        namespace: "default",
        configName: CONFIG.name,
        connect: (address) => (agents.get(address) ?? new FakeAgent()).port(),
        compile: (assembled, ...args) =>
          compile({ ...assembled, spec: { ...assembled.spec, validationTests: {} } }, ...args),
        check: () => stage.checkDone.then(() => ({ accepted: true, message: "", tookMs: 1 })),
      }),
    );

  const stage = {
    api,
    kube,
    /** Configuration checks wait for this promise, so that a test can delay them. */
    checkDone: Promise.resolve(),
    controller: undefined,
    list: (kind) => api.objects.list(apiVersionOf(kind), kind),
    get: (kind, name) => stage.list(kind).find(({ metadata }) => metadata.name === name),
    remove: (kind, name) => api.objects.delete({ apiVersion: apiVersionOf(kind), kind, name }),
    patch: (kind, name, patch, subresource?) =>
      api.objects.patch({ apiVersion: apiVersionOf(kind), kind, name }, patch, subresource),
    put(...objects) {
      for (const { metadata, ...rest } of objects) {
        const { uid: _uid, creationTimestamp: _created, generation: _generation, ...kept } = metadata;
        api.objects.apply({ ...rest, metadata: kept });
      }
    },
    /** The Events with the given reason on the named object. */
    events: (name, reason) =>
      stage.list("Event").filter((event) => event.involvedObject.name === name && event.reason === reason),
    addPod(name) {
      const podIP = `10.0.0.${agents.size + 1}`;
      const agent = new PacedAgent();
      agents.set(`${podIP}:5555`, agent);
      const metadata = { name, namespace: "default", labels: { "app.kubernetes.io/component": "loadbalancer" } };
      stage.put({
        apiVersion: "v1",
        kind: "Pod",
        metadata,
        spec: { nodeName: `worker-${name}`, containers: [{ name: "agent", image: "haptic" }] },
      });
      stage.patch("Pod", name, { status: { phase: "Running", podIP } }, "status");
      stage.setReady(name, true);
      return agent;
    },
    setReady: (name, isReady) =>
      stage.patch(
        "Pod",
        name,
        { status: { conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] } },
        "status",
      ),
    /** Lets simulated time pass in steps, with real time for the API in between. */
    async advance(ms, steps = 20) {
      for (let step = 0; step < steps; step++) {
        await sleep(10);
        clock.increment(ms / steps);
      }
    },
    /** Polls a condition. Each poll advances simulated time by `stepMs`, up to `limitMs` in total. */
    async until(what, condition, { stepMs = 20, limitMs = Infinity } = {}) {
      const began = clock.now();
      for (let poll = 0; poll < scaled(2_500); poll++) {
        const value = condition();
        if (value) return value;
        await stage.advance(clock.now() - began < limitMs ? stepMs : 0, 1);
      }
      throw new Error(`timed out: ${what}\n${JSON.stringify(stage.controller.faults().slice(0, 10))}`);
    },
    async restart() {
      await stage.controller.close();
      stage.controller = start();
    },
    async close() {
      await stage.controller.close();
      await cluster.close();
    },
  };

  await cluster.define(...readObjects("examples/gateway/crds.yaml"));
  const own = emptyConfig();
  // Disable leader election, because jumps of the simulated clock would expire the Lease.
  Object.assign(own.spec, { controller: { leaderElection: { enabled: false } }, ...spec });
  const { libraries, config } = withLibraries([], own);
  stage.put(...libraries, config, gateway("edge", [listener("http", "HTTP", 80)]), {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "haptic" },
    spec: { controller: "haproxy-haptic.org/ingress" },
  });
  const pods = { a: stage.addPod("a"), b: stage.addPod("b") };
  stage.controller = start();
  await stage.until("the Gateway has a status", () => stage.get("Gateway", "edge").status?.listeners);
  return Object.assign(stage, { pods });
}
