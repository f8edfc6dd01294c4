/**
 * Tests that a failing API server does not affect traffic. Changes that still reach the controller are served, and the
 * others once the server recovers. docs/guides/troubleshooting.md describes this behavior.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Test } from "uvu";
import * as assert from "uvu/assert";
import type { TcpRelay } from "../../cluster/kube/tcp-relay.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { clusterVersion } from "../../support/tier.ts";
import { ingress } from "../../unit/examples/objects.ts";
import { Cluster, CONFIG } from "../harness/cluster.ts";
import { ask, served } from "../harness/hosts.ts";
import type { Network } from "../harness/isolation.ts";
import { underLoad } from "../harness/load.ts";
import type { ApiChoice } from "../harness/planes.ts";
import { HOST, OTHER, OTHER_HOST, Site } from "../harness/site.ts";
import { AGENT_FLAGS, extent, OUTAGE_MS } from "./extent.ts";
import { routed } from "./route.ts";

/** A change that reaches the controller must be served within this time. */
const OTHERS_MS = 5_000;
const HEALED_MS = 45_000;
/** A watch abandons a connection that has been silent for this long. */
const SILENCE_MS = 90_000;

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
}
interface EventObject {
  readonly involvedObject: { readonly name: string };
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}

export function apiFaultsProof(base: Test, network: Network, api: ApiChoice): void {
  const missing = network.missing ?? api.missing ?? missingHaproxy(clusterVersion);
  const test = needing(base, missing);
  const part = extent(test);
  let cluster: Cluster;
  let relay: TcpRelay;
  let site: Site;
  let hosts = 0;
  test.before(async () => {
    cluster = new Cluster({
      api,
      version: clusterVersion,
      agentFlags: AGENT_FLAGS,
      pods: 2,
      prefix: network.prefix,
      controllerKubeconfig: async (server, folder) => {
        const route = await routed(server.controllerKubeconfig, folder);
        ({ relay } = route);
        return route.kubeconfig;
      },
    });
    await cluster.start();
    site = new Site(cluster);
    await site.create();
  });
  test.after(async () => {
    await cluster.close();
    await relay.close();
  });

  /** Adds a host for an existing Service, so that no EndpointSlice changes. */
  const newName = async (): Promise<string> => {
    hosts += 1;
    const host = `name-${hosts}.example`;
    const { metadata, ...rest } = ingress(`name-${hosts}`, host, [{ service: OTHER }], {
      ingressClassName: "haptic",
    }) as { metadata: object };
    await cluster.apply({ ...rest, metadata: { ...metadata, uid: undefined } });
    return host;
  };
  const condition = async (): Promise<Condition | undefined> => {
    const config = (await cluster.client.get(CONFIG.target, CONFIG.name)) as unknown as {
      status?: { conditions?: readonly Condition[] };
    };
    return config.status?.conditions?.find(({ type }) => type === "Validated");
  };
  const eventOf = async (reason: string, type: string, text: RegExp): Promise<void> => {
    await eventually(
      `an Event ${type} ${reason} names it`,
      async () => {
        const { items } = await cluster.client.list({ apiVersion: "v1", resource: "events", namespace: "default" });
        return (items as unknown as EventObject[]).some(
          (event) =>
            event.involvedObject.name === CONFIG.name &&
            event.reason === reason &&
            event.type === type &&
            text.test(event.message),
        );
      },
      HEALED_MS,
    );
  };
  /** Waits until the fault is reported at the debug endpoint and in the log. */
  const named = async (object: RegExp, reason: string, limitMs = 20_000): Promise<void> => {
    let seen: unknown;
    await eventually(
      `the debug endpoint names ${object} ${reason}`,
      async () => {
        const faults = await cluster.faults();
        seen = faults;
        return faults.some((fault) => object.test(fault.object) && fault.reason === reason);
      },
      limitMs,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${JSON.stringify(seen)}\n${cluster.tail()}`, { cause: error });
    });
    await eventually(`the log names ${reason}`, () =>
      cluster.lines.some((line) => line.includes('"msg":"Fault"') && line.includes(`"${reason}"`) && object.test(line)),
    );
  };
  /**
   * Waits until the backend pod `by` and a new host are served and no fault remains. The configuration must be valid.
   */
  const healed = async (by: string): Promise<void> => {
    await served(cluster, OTHER_HOST, { by, limitMs: HEALED_MS });
    await served(cluster, await newName(), { limitMs: HEALED_MS });
    await eventually("no fault is left", async () => (await cluster.faults()).length === 0, HEALED_MS);
    await cluster.settled();
    assert.is((await condition())?.status, "True");
  };
  let pids: number[] = [];
  test.before.each(async () => {
    pids = await cluster.workerPids();
  });
  test.after.each(async () => {
    assert.equal(await cluster.workerPids(), pids, "no worker was replaced");
  });

  part(false)(`${api.name}: an API outage fails no request, and later changes reach HAProxy`, async () => {
    site.unharmed(
      await underLoad(cluster, { host: HOST }, async () => {
        const away = cluster.api.outage(OUTAGE_MS);
        await named(/^watchedResources\.|"watchedResources\./, "WatchFailed");
        await away;
        await healed(await site.moveOther());
      }),
    );
  });

  part(false)(`${api.name}: after an etcd compaction the controller relists and deploys missed changes`, async () => {
    const lists = async (): Promise<number> => {
      const { apiRequests = {} } = (await cluster.counters()) as unknown as { apiRequests?: Record<string, number> };
      return Object.entries(apiRequests).reduce((sum, [name, count]) => sum + (/list/.test(name) ? count : 0), 0);
    };
    const before = await lists();
    site.unharmed(
      await underLoad(cluster, { host: HOST }, async () => {
        relay.down();
        const by = await site.moveOther();
        await cluster.api.expire?.();
        relay.up();
        await healed(by);
      }),
    );
    assert.ok((await lists()) > before, "the lists were read again");
  });

  part(false)(`${api.name}: changes made while watches stall reach HAProxy once they resume`, async () => {
    site.unharmed(
      await underLoad(cluster, { host: HOST }, async () => {
        relay.freeze();
        const by = await site.moveOther();
        await sleep(3_000);
        relay.thaw();
        await healed(by);
      }),
    );
  });

  part(false)(`${api.name}: the controller replaces half-open API connections and deploys missed changes`, async () => {
    site.unharmed(
      await underLoad(cluster, { host: HOST, pauseMs: 100 }, async () => {
        relay.forget();
        const by = await site.moveOther();
        await served(cluster, OTHER_HOST, { by, deadlineMs: SILENCE_MS + 45_000 });
        await healed(by);
      }),
    );
  });

  part(false)(
    `${api.name}: a webhook that blocks status and Event writes is reported and delays no HAProxy update`,
    async () => {
      site.unharmed(
        await underLoad(cluster, { host: HOST }, async () => {
          await cluster.api.failWrites(true);
          try {
            // A new webhook registration takes up to a second to become effective.
            await sleep(1_500);
            await cluster.setSnippet("global-top-900-edit", "{% if %}");
            await named(/HAProxyTemplateConfig/, "ConfigInvalid");
            await named(/HAProxyTemplateConfig/, "StatusWriteFailed", HEALED_MS);
            await served(cluster, OTHER_HOST, { by: await site.moveOther(), deadlineMs: OTHERS_MS });
            await served(cluster, await newName(), { deadlineMs: OTHERS_MS });
          } finally {
            await cluster.api.failWrites(false);
          }
          await eventually(
            "the condition is told at last",
            async () => (await condition())?.reason === "ConfigInvalid",
            HEALED_MS,
          );
          await cluster.setSnippet("global-top-900-edit", undefined);
          await eventually("and mended", async () => (await condition())?.status === "True", HEALED_MS);
          await healed(await site.moveOther());
        }),
      );
    },
  );

  part(true)(
    `${api.name}: losing RBAC access to EndpointSlices is reported, and HAProxy keeps the last known endpoints`,
    async () => {
      site.unharmed(
        await underLoad(cluster, { host: HOST }, async () => {
          await cluster.api.forbid(true);
          relay.cut();
          await named(/watchedResources\.endpointSlices/, "WatchFailed");
          const by = await moveOtherUnseen();
          await served(cluster, await newName(), { deadlineMs: OTHERS_MS });
          await eventOf("WatchFailed", "Warning", /watchedResources\.endpointSlices/);
          await cluster.api.forbid(false);
          await healed(by);
          await eventOf("Resolved", "Normal", /./);
        }),
      );
    },
  );

  part(false)(
    `${api.name}: a controller started without EndpointSlice access renders nothing, and pods keep serving`,
    async () => {
      site.unharmed(
        await underLoad(cluster, { host: HOST }, async () => {
          await cluster.stopController();
          await cluster.api.forbid(true);
          cluster.startController();
          await named(/HAProxyTemplateConfig/, "ConfigHeld").catch(() =>
            named(/HAProxyTemplateConfig/, "ConfigInvalid"),
          );
          const refused = await eventually("the condition names it", async () => {
            const found = await condition();
            return found?.status === "False" && found;
          });
          assert.match(refused.message, /endpointslices/);
          assert.is((await cluster.counters()).renders, 0);
          assert.is((await ask(cluster, 0, OTHER_HOST)).status, 200);
          await cluster.api.forbid(false);
          await eventually("the condition is well", async () => (await condition())?.status === "True", 90_000);
          await healed(await site.moveOther());
        }),
      );
    },
  );

  /** Adds an endpoint that the controller cannot see yet. The old one stays, because HAProxy still routes to it. */
  async function moveOtherUnseen(): Promise<string> {
    const [more] = await cluster.newEndpoints(OTHER, 1);
    await cluster.setEndpoints(OTHER, [...cluster.endpointsOf(OTHER), more!]);
    return more!.pod;
  }
}
