// runner: tier full
// runner: alone
// runner: limit 300 s
/** The controller's checks run with their real priority, on a CPU that other processes keep busy. */
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { writeScript } from "../../support/scripts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers } from "./answers.ts";
import { clusterObjects, endpoints, tenant } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const controller = { haproxyBinary: "", leaseTimes: { leaseDuration: "12s", renewDeadline: "10s", retryPeriod: "1s" } };
const system = new System({ size: 1, hasIdleChecks: true, controller });
const log = join(system.root, "niceness");
const lastNiceness = () => readFileSync(log, "utf8").trim().split("\n").at(-1);
const loops: ChildProcess[] = [];

test.before(async () => {
  const cpu = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1];
  const script = `#!/bin/sh\nnice >>${log}\nexec taskset -c ${cpu} ${testHaproxy("3.4")} "$@"\n`;
  controller.haproxyBinary = writeScript("pinned-haproxy", script);
  await system.start([...(await clusterObjects()), ...(await tenant("shop"))]);
  for (let count = 0; count < 5; count++) {
    loops.push(
      spawn("taskset", ["-c", cpu, "sh", "-c", `while kill -0 ${process.pid}; do :; done`], { stdio: "ignore" }),
    );
  }
});
test.after(async () => {
  for (const loop of loops) loop.kill();
  await system.close();
});

test("a change is deployed while its background check starves", async () => {
  system.put(endpoints("shop", "green"));
  await awaitAnswers(system, { "shop.test/": "green" });
  await eventually("the background check has started", () => lastNiceness() === "19");
});

test("a new configuration does not wait for the starving check", async () => {
  const { handle } = await system.leader();
  let planId: string | undefined;
  handle.bus.subscribe("test", ["ITERATION.ACCEPTED"], (event) => (planId = event.planId));
  system.configure({ "global-top-900-note": { template: "userlist edited\n" } });
  await eventually("the pod has the new configuration", () => handle.variables["pods"]()[0].applied === planId);
  assert.equal(handle.faults(), []);
});

test("the only controller deploys and validates again after it has lost its Lease", async () => {
  const { handle } = await system.leader();
  const objects = await tenant("new");
  handle.bus.subscribe("test", ["TERM.ENDED"], () => system.put(...objects.splice(0)));
  const [lease] = system.api.objects.list("coordination.k8s.io/v1", "Lease");
  const leases = { apiVersion: lease.apiVersion, resource: "leases", namespace: "default" };
  await system.client.mergePatch(leases, lease.metadata.name, { spec: { holderIdentity: "gone" } });
  await awaitAnswers(system, { "new.test/": "blue" });
  await eventually("the first check of the term has passed", () => handle.states()["planStore"] === "open");
});

test.run();
