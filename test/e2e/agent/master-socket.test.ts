// runner: tier ci
/** A template cannot disconnect the agent from HAProxy: without a usable stats socket, it uses the master socket. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { agentPaths, drain } from "../../../src/agent/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import {
  deltaShipment,
  fullShipment,
  get,
  makeIdentities,
  removeScratch,
  scratch,
  setOf,
  startPod,
} from "./harness.ts";

const SOCKET = 'stats socket "${HAPTIC_BASE}/haproxy-worker.sock"';

const files = (global: string, answer: string) =>
  setOf({
    "haproxy.cfg": `global
    ${global}
defaults
    mode http
    timeout client 5s
frontend http
    bind "\${HAPTIC_BIND_ADDRESS}:8080"
    http-request return status 503 if { var(proc.haptic.draining) -m bool }
    http-request return status 200 content-type text/plain lf-string %[str(a),map(maps/answer.map)]
`,
    "maps/answer.map": `a ${answer}\n`,
  });

for (const version of haproxyVersions) {
  needing(base, missingHaproxy(version))(
    `the agent can update HAProxy ${version} regardless of the stats socket line in haproxy.cfg`,
    async () => {
      const root = scratch("master");
      const identities = await makeIdentities(root);
      const pod = await startPod({ binary: testHaproxy(version)!, address: "127.77.91.1", identities, name: "pod" });
      let prev = "";
      let seq = 0;
      const next = () => ({ planId: `p${++seq}`, prev, token: { leader_epoch: 1, render_seq: seq } });
      const send = async ({ manifest, parts }: ReturnType<typeof fullShipment>) => {
        const outcome = await pod.client.apply(manifest, parts);
        assert.ok("result" in outcome, JSON.stringify(outcome));
        if (outcome.result.ok) prev = manifest.plan_id;
        return outcome.result;
      };
      try {
        for (const global of [
          "daemon",
          `${SOCKET} level user`,
          `${SOCKET} level admin`,
          SOCKET.replace("worker", "other"),
        ]) {
          const loaded = await send(fullShipment(files(global, "loaded"), { ...next(), mode: "reload" }));
          assert.is(loaded.ok, true, JSON.stringify(loaded));
          assert.is((await get(pod.address, "any")).body, "loaded");

          const rejected = await send(fullShipment(files(`unknown-${seq}`, "bad"), { ...next(), mode: "reload" }));
          assert.match(rejected.error?.message ?? "", "unknown keyword");

          const ops = [{ kind: "map_set", path: "maps/answer.map", key: "a", value: "changed" } as const];
          const changed = await send(
            deltaShipment(files(global, "loaded"), files(global, "changed"), { ...next(), ops }),
          );
          assert.is(changed.mode, "runtime", JSON.stringify(changed));
          assert.is((await get(pod.address, "any")).body, "changed");
        }
        const drained = await drain({
          ...agentPaths({ baseDir: pod.baseDir }),
          quietMs: 1,
          limitMs: 60_000,
          ignoredFrontends: [],
        });
        assert.is(drained.end, "quiet");
        await until("HAProxy reports that it drains", async () => (await get(pod.address, "any")).status === 503);
      } finally {
        await pod.close();
        removeScratch(root);
      }
    },
  );
}

base.run();
