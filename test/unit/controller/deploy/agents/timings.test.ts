import { test } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedClock } from "xstate";
import { readReloadTimings } from "../../../../../src/agent/reload/timings.ts";
import { withTimings } from "../../../../../src/controller/deploy/agents/timings.ts";

const { signal } = new AbortController();
const hang = (limited: AbortSignal) =>
  new Promise((resolve) => limited.addEventListener("abort", () => resolve(limited.reason.message)));

test("requests to an agent time out after the currently configured deploymentTimeout or syncTimeout", async () => {
  const clock = new SimulatedClock();
  const dataplane = { deploymentTimeout: "3s", syncTimeout: "5s" };
  const port = withTimings(
    () => ({ state: (_, limited) => hang(limited), apply: (_, _parts, limited) => hang(limited) }),
    () => ({ dataplane }),
    clock,
  )("pod");
  const requests = [port.apply({}, [], signal), port.state({}, signal)];
  dataplane.syncTimeout = "1s";
  requests.push(port.apply({}, [], signal));
  clock.increment(5_000);
  assert.equal(
    (await Promise.all(requests)).map((message) => message.split("dataplane.")[1]),
    ["deploymentTimeout (3000 ms)", "syncTimeout (5000 ms)", "syncTimeout (1000 ms)"],
  );
});

test("the reload interval and timeout are sent to the agent only if they differ from the CRD's defaults", async () => {
  const send = (dataplane: object) =>
    withTimings(
      () => ({ apply: readReloadTimings }),
      () => ({ dataplane }),
      new SimulatedClock(),
    )("pod").apply({}, [], signal);
  assert.equal(await send({ minDeploymentInterval: "0s", reloadVerificationTimeout: "9s" }), {
    reload_interval_ms: 0,
    reload_timeout_ms: 9_000,
  });
  assert.equal(await send({ minDeploymentInterval: "2s" }), {
    reload_interval_ms: undefined,
    reload_timeout_ms: undefined,
  });
  assert.throws(() => readReloadTimings({ reload_interval_ms: "5s" }), /reload_interval_ms must be an integer/);
});

test.run();
