// Admission latency with the bundled libraries, relative to a bare `haproxy -c` of the same files. ROUTES=1000,5000 sets the sizes.
import { execFileSync } from "node:child_process";
import { Agent, request } from "undici";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createMirror } from "../../src/haproxy/mirror.ts";
import { PlanCache } from "../../src/controller/reconcile/plan-cache.ts";
import { ingress, service, startCluster } from "../cluster/admission/harness.ts";
import { testHaproxy } from "../support/parts.ts";
import { recordRow } from "../support/report.ts";

const BURST = 150;
const ROUNDS = 5;

async function timed(work) {
  const started = performance.now();
  await work();
  return performance.now() - started;
}

const slice = (name, index) => ({
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  metadata: { name, namespace: "default", labels: { "kubernetes.io/service-name": name } },
  addressType: "IPv4",
  endpoints: [1, 2].map((pod) => ({ addresses: [`10.${pod}.${index >> 8}.${index & 255}`] })),
  ports: [{ name: "http", port: 8080 }],
});

// The baseline needs the files that the controller rendered.
let plan;
const put = Reflect.get(PlanCache.prototype, "put");
PlanCache.prototype.put = function (rendered) {
  return put.call(this, (plan = rendered));
};

for (const routes of (process.env.ROUTES ?? "1000,5000").split(",").map(Number)) {
  test(`admission at ${routes} routes`, async () => {
    const cluster = await startCluster("127.94.22.1");
    const dispatcher = new Agent({ connect: { ca: cluster.ca } });
    const mirror = await createMirror();
    try {
      for (let index = 0; index < routes + BURST; index++) {
        const name = `app-${index}`;
        for (const object of [service(name), slice(name, index)]) cluster.api.objects.create(object);
        if (index < routes) cluster.api.objects.create(ingress(name, { service: name }));
      }
      const controller = await cluster.install("a");
      await mirror.update(plan.files.values());
      let uid = 0;
      // Sent as the API server would, over kept connections. Each adds a backend.
      const admit = async () => {
        const object = ingress(`new-${++uid}`, { service: `app-${routes + (uid % BURST)}` });
        const resource = { group: "networking.k8s.io", version: "v1", resource: "ingresses" };
        const body = JSON.stringify({
          apiVersion: "admission.k8s.io/v1",
          request: { uid: String(uid), operation: "CREATE", resource, object },
        });
        const { response } = await (
          await request(`${controller.webhookUrl}?timeout=10s`, { method: "POST", body, dispatcher })
        ).body.json();
        assert.equal(response.warnings, [], response.status?.message);
      };
      const steps = [
        () =>
          execFileSync(testHaproxy("3.4"), ["-c", "-dr", "-f", mirror.config], {
            cwd: mirror.directory,
            stdio: "ignore",
          }),
        admit,
        () => Promise.all(Array.from({ length: BURST }, admit)),
      ];
      const samples = steps.map(() => []);
      for (let round = 0; round < ROUNDS; round++)
        for (const [index, step] of steps.entries()) samples[index].push(await timed(step));
      const [bare, single, burst] = samples.map((each) => each.toSorted((a, b) => a - b)[ROUNDS >> 1]);
      for (const [name, p50, times] of [
        ["one admission", single, samples[1]],
        [`${BURST} parallel admissions`, burst, samples[2]],
      ]) {
        const max = Math.max(...times);
        recordRow({ name, objects: routes, p50, p95: max, p99: max, max, floor: bare, ratio: p50 / bare });
      }
      const show = (ms, target) => `${ms.toFixed(0)} ms = ${(ms / bare).toFixed(2)}x (target ${target}x)`;
      const checks = await controller.metric("haptic_webhook_haproxy_checks_total");
      console.log(
        `${routes} routes: haproxy -c ${bare.toFixed(0)} ms; one ${show(single, 1.3)}; ${BURST} parallel ${show(burst, 4)}; ${checks} checks for ${uid} requests`,
      );
      assert.ok(checks < uid / 10, "parallel requests share checks");
    } finally {
      await Promise.all([dispatcher.destroy(), mirror.close()]);
      await cluster.close();
    }
  });
}

test.run();
