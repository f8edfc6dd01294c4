/** Deploys renders of the bundled libraries to a real agent and HAProxy, through the controller's pod sessions. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { agentPaths } from "../../../src/agent/index.ts";
import { connectAgents } from "../../../src/controller/deploy/agents/connection.ts";
import { PodSessions } from "../../../src/controller/deploy/pod-sessions.ts";
import { PlanCache } from "../../../src/controller/plans/plan-cache.ts";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import {
  makeIdentities,
  type PodOptions,
  removeScratch,
  scratch,
  SERVER_NAME,
  startPod,
} from "../../e2e/agent/harness.ts";
import { type HaproxyVersion, missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { fromHaproxy, needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { scaled } from "../../support/time-factor.ts";
import { backendRef, gateway, listener, podPort, route, withGatewayClass } from "../gateway/objects.ts";
import { type Libraries, type Rendered, send } from "../harness/index.ts";
import { onAllVersionsAtOnce } from "../harness/suite.ts";
import type { ApplyRecord } from "../../../src/controller/plans/apply-record.ts";

type Options = ConstructorParameters<typeof Libraries>[0] & { readonly agent?: Partial<PodOptions> };
export type LivePod = Awaited<ReturnType<typeof startLivePod>>;

/** An HTTPRoute for NAME.gateway.test on the pod's Gateway. */
export const httpRoute = (name: string, service: string, rule: object = {}) =>
  route(name, [{ backendRefs: [backendRef(service)], ...rule }], { hostnames: [`${name}.gateway.test`] });

const timeout = (): AbortSignal => AbortSignal.timeout(scaled(60_000));

async function startLivePod(version: HaproxyVersion, { agent, ...options }: Options) {
  const root = scratch("lifecycle");
  const identities = await makeIdentities(root);
  const addresses = await takeAddresses();
  const address = addresses.pod(0);
  process.env["HAPTIC_WORKER_SOCKET"] = agentPaths({ baseDir: join(root, "pod") }).workerSocket;
  const pod = await startPod({ binary: testHaproxy(version)!, address, identities, name: "pod", ...agent });
  const libraries = withGatewayClass({ version, ...options }).put(gateway("edge", [listener("http", "HTTP", 80)]));
  let plans = new PlanCache();
  let seq = 0;
  let epoch = 1;
  let rendered: Rendered;
  let last: ApplyRecord;
  const transport = { tls: { dir: identities.controllerDir, serverName: SERVER_NAME } };
  const connect = (release = { PodSessions, connectAgents }) => {
    const made = new release.PodSessions({
      connect: release.connectAgents(transport),
      plans,
      epoch: () => epoch,
      seq: () => seq,
      now: () => performance.now(),
      onApply: (record) => (last = record),
      pause: () => Promise.resolve(),
    });
    made.follow([{ id: "pod", namespace: "default", name: "pod", address: `${address}:5555`, version }]);
    return made;
  };
  let sessions = connect();
  const portOf = (host: string) => {
    if (host.endsWith(".tcp.test")) return podPort(rendered, 9000);
    return host.endsWith(".gateway.test") ? podPort(rendered) : 8080;
  };
  const get = (host: string, more: Parameters<typeof send>[1] = {}) =>
    send(address, { host, ...(more.tls === undefined && { port: portOf(host) }), ...more });
  async function apply(next: Rendered): Promise<string> {
    rendered = next;
    const { result } = rendered;
    plans.put(result.plan);
    // After a deferred reload, the session's view of the pod is stale, so the agent may reject the first attempt.
    let reply = await sessions.send("pod", result.plan.id, ++seq, "delta", timeout());
    if (reply.kind === "moved") {
      reply = await sessions.send("pod", result.plan.id, seq, "delta", timeout());
    }
    if (reply.kind !== "applied") throw new Error(JSON.stringify(reply));
    return reply.mode;
  }
  return {
    ...pod,
    address,
    /** The options with which a controller reaches the agent. */
    transport,
    libraries,
    portOf,
    get,
    /** The Service that responded, or else the status. */
    outcome: async (host: string, more = {}) => (await get(host, more)).outcome,
    workerPid: async () => /^Pid: (\d+)/m.exec(await pod.runtime("show info"))![1],
    log: () => readFileSync(join(root, "pod.log"), "utf8"),
    /** Stores the objects, renders and applies. Returns the agent's mode, such as `runtime`. */
    deploy: async (...objects: object[]) => apply(await libraries.put(...objects).render()),
    apply,
    /** Whether a leader that reads the pod's state would send it the applied plan again. */
    needsRepeat: async () => (await sessions.readState("pod", false, timeout())).needsRepeat,
    reasons: () => last.reasons.join("\n"),
    /** Marks the applied plan as the last good one. */
    promote: () => sessions.promote("pod", rendered.result.plan.id, timeout()),
    revert: () => sessions.revert("pod", rendered.result.plan.id, timeout()),
    uploadPlan: () => sessions.storeBlob("pod", rendered.result.plan.id, timeout()),
    /** Another leader takes over. It knows only what the pod stores, unless it has rendered the plans itself. */
    async failOver({ hasPlans = false, release } = {}) {
      if (!hasPlans) plans = new PlanCache();
      await sessions.close();
      epoch += 1;
      sessions = connect(release);
    },
    /** Starts a request whose body the backend echoes while it is being sent. */
    async openStream(host: string) {
      const headers = { host, "transfer-encoding": "chunked" };
      const outgoing = request({
        host: address,
        port: portOf(host),
        method: "POST",
        path: "/stream",
        headers,
        agent: false,
      });
      outgoing.on("error", () => {}).write("open");
      const [response] = (await once(outgoing, "response")) as [IncomingMessage];
      const chunks = response.setEncoding("utf8")[Symbol.asyncIterator]();
      await chunks.next();
      return {
        async isOpen(): Promise<boolean> {
          outgoing.write("ping");
          return (await chunks.next().catch(() => undefined))?.value === "ping";
        },
        close: () => void outgoing.destroy(),
      };
    },
    async close() {
      await sessions.close();
      await pod.close();
      addresses.release();
      removeScratch(root);
    },
  };
}

type SuiteOptions = Options & { readonly missing?: string };
type Define = (name: string, run: (pod: LivePod, version: HaproxyVersion) => Promise<void>) => void;

const NEVER_DIVERGES = "the agent never logs that the running HAProxy differs from the deployed configuration";
const assertNeverDiverged = (pod: LivePod | undefined): void =>
  assert.equal(pod?.log().match(/.*agent\.(worker_diverged|invariant_violated).*/g), null);

/**
 * Runs a group of tests in order against one pod, for each HAProxy version of the test tier.
 * Older versions skip the tests of `testOn34`.
 */
export function podSuite(
  name: string,
  { missing, ...options }: SuiteOptions,
  define: (test: Define, testOn34: Define) => void,
): void {
  for (const version of haproxyVersions) {
    const test = needing(suite(`${name} on HAProxy ${version}`), missing ?? missingHaproxy(version));
    let pod: LivePod | undefined;
    const withPod =
      (add: typeof test): Define =>
      (title, run) =>
        add(`${title} (${version})`, async () => run((pod ??= await startLivePod(version, options)), version));
    define(withPod(test), withPod(fromHaproxy(test, "3.4", version)));
    test(`${NEVER_DIVERGES} (${version})`, () => assertNeverDiverged(pod));
    test.after(() => pod?.close());
    test.run();
  }
}

/** A `podSuite` for tests that mostly wait. Each runs on all versions at once, so it must not change shared state. */
export function concurrentPodSuite(
  name: string,
  { missing, ...options }: SuiteOptions,
  define: (test: Define) => void,
): void {
  const test = needing(suite(name), missing ?? haproxyVersions.map(missingHaproxy).find(Boolean));
  const pods = new Map<HaproxyVersion, LivePod>();
  test(`${name}: the pods start`, async () => {
    // One after another, because each takes its socket's path from the environment.
    for (const version of haproxyVersions) pods.set(version, await startLivePod(version, options));
  });
  define((title, run) => test(title, () => onAllVersionsAtOnce((version) => run(pods.get(version)!, version))));
  test(NEVER_DIVERGES, () => onAllVersionsAtOnce(async (version) => assertNeverDiverged(pods.get(version))));
  test.after(() => Promise.all(pods.values().map((pod) => pod.close())));
  test.run();
}
