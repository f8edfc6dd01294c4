/** If an agent reloads because HAProxy's runtime state differs from the files, operators can see that and why. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { get } from "../agent/harness.ts";
import { addHost, setEndpoints, startStage, startUpstreams } from "./harness.ts";

const PREFIX = "127.92.12";
const check = needing(test, missingHaproxy("3.4"));

interface Cfg {
  readonly status?: {
    readonly deployedToPods?: readonly { readonly mode?: string; readonly reasons?: readonly string[] }[];
  };
}

check(
  "when the agent sidecar reloads HAProxy to repair a wrong map entry, an HAProxyReloaded Event gives the cause",
  async () => {
    const upstream = `${PREFIX}.51`;
    const closeUpstreams = await startUpstreams([upstream], 9080);
    const stage = await startStage(PREFIX);
    const [pod] = stage.pods;
    const serves = (host: string): Promise<boolean> =>
      get(`${PREFIX}.11`, host).then(
        ({ body }) => body === upstream,
        () => false,
      );
    try {
      addHost(stage.api, "web", "web.example", [upstream], 9080);
      await until("the host is served", () => serves("web.example"), 60_000);
      await until("its reload is counted", () => stage.counters().reloads === 1);
      // HAProxy uses the first of two entries with the same key, so adding the correct entry succeeds but has no effect.
      await pod!.runtime("add map maps/path-prefix.map shop.example/ elsewhere");
      addHost(stage.api, "shop", "shop.example", [upstream], 9080);
      await until("the agent has healed it", () => serves("shop.example"), 30_000);
      await until(
        "it reloaded",
        async () => (await pod!.client.state({ plan: false })).own_reload !== undefined,
        30_000,
      );
      // Change a single object. Adding a host creates several objects, which may take two applies, and the status shows
      // only the reload reasons of the last apply.
      setEndpoints(stage.api, "web", [], 9080);
      await until("the next change is in force", async () => !(await serves("web.example")), 30_000);
      const reason = /the worker was read back: map maps\/path-prefix.map: an entry has another value/;
      const told = (): readonly string[] =>
        (stage.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg") as unknown as Cfg[]).flatMap(
          ({ status }) => status?.deployedToPods?.flatMap(({ reasons = [] }) => reasons) ?? [],
        );
      await until("it is published", () => told().some((text) => reason.test(text)), 30_000);
      assert.not.match(told().join(), "elsewhere");
      assert.is(stage.counters().reloads, 2);
      await until("an Event says so", () =>
        stage.api.objects
          .list("v1", "Event")
          .map((event) => event as unknown as { reason?: string; note?: string; message?: string })
          .some((event) => event.reason === "HAProxyReloaded" && reason.test(event.message ?? event.note ?? "")),
      );
    } finally {
      await stage.close();
      await closeUpstreams();
    }
  },
);

test.run();
