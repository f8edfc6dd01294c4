// runner: tier full
// runner: needs kubernetes, haproxy
// runner: limit 900 s
/**
 * Replays a story for each fault of `test/simulation/orders` on a real kube-apiserver, under traffic. The expectations
 * are those of docs/concepts/lost-inputs.md. `HAPTIC_CASES=REGEX` selects tests by title, and `HAPTIC_COMPARE=0.8.0`
 * plays them to that release.
 */
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { missingRealPlane } from "../../cluster/kube/real-plane.ts";
import { startBackend } from "../../libraries/harness/index.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers, readAnswers, whileAnswering } from "./answers.ts";
import { MarkedInstallation, storable } from "./api-faults/marked-installation.ts";
import * as objects from "./objects.ts";
import { eventually } from "./system.ts";

const ALL = /./;
const ROUTES = /httproutes/;
/** Longer than the four seconds for which the controller may hold a change back. */
const FAULT_MS = 5_000;
const selection = new RegExp(process.env["HAPTIC_CASES"] ?? "");

const test = needing(base, missingRealPlane());
const cluster = new MarkedInstallation(process.env["HAPTIC_COMPARE"]);
test.after(() => cluster.close());

let host: string;
let serial = 0;
/** The Secrets that were deleted after their last user. */
const unusedSecrets: string[] = [];

const route = (name: string, path = `/${name}`, more = {}) =>
  objects.httpRoute("ann", name, [{ type: "PathPrefix", value: path }], more);

const HASHES = { MD5: "-apr1", "SHA-crypt": "-5" };
/** Each story has its own salt, so that no two share a user list in HAProxy. */
function passwordFile(name: string, password: string, hash = "MD5") {
  const hashed = execFileSync("openssl", ["passwd", HASHES[hash], "-salt", `s${serial}`, password], {
    encoding: "utf8",
  });
  return { ...objects.secret("ann", `${name}-users`, { auth: `user:${hashed}` }), immutable: true };
}

/** A Secret and a policy with this name, in the order in which Helm creates them. */
function passwordFor(target: string, name: string, password: string, hash?: string) {
  const secret = passwordFile(name, password, hash);
  const authentication = { basic: { secretRef: { name: secret.metadata.name } } };
  return [secret, objects.routePolicy("ann", name, { targetRefs: [objects.routeRef(target)], authentication })];
}

/** Serves `/NAME` to the password `old`. */
async function serveGuarded(name: string, hash?: string) {
  const [secret, policy] = passwordFor(name, name, "old", hash);
  const url = `${host}/${name}`;
  await cluster.apply(secret, policy, route(name));
  await awaitAnswers(cluster, { [url]: 401, [`${url} user:old`]: "blue" });
  await cluster.settle();
  const removeGuard = async (): Promise<void> => {
    await cluster.remove(policy);
    await cluster.remove(secret);
    unusedSecrets.push(secret.metadata.name);
  };
  return { url, secret, policy, removeGuard };
}

/** Lets the fault last, and requires that another tenant's changes arrive meanwhile. */
async function outlastHolds(): Promise<void> {
  await cluster.moveEndpoint();
  await sleep(FAULT_MS);
  await cluster.moveEndpoint();
}

async function recover(): Promise<void> {
  await cluster.recover();
  await cluster.settle();
}

async function expectingReloads(expected: number, work: () => Promise<void>): Promise<void> {
  const before = await cluster.countReloads();
  await work();
  const reloads = (await cluster.countReloads()).map((count, pod) => count - before[pod]!);
  assert.equal(reloads, [expected, expected]);
}

function story(title: string, work: (name: string) => Promise<void>): void {
  if (!selection.test(title)) return;
  test(title, async () => {
    assert.ok(host, "the installation has not started");
    await work(`story-${serial++}`).finally(recover);
  });
}

test("the installation starts", async () => {
  const green = [objects.service("ann", "green"), objects.endpoints("ann", "green", "green")];
  await cluster.start([
    ...(await objects.clusterObjects()),
    ...objects.workload("ann"),
    ...green,
    objects.gateway(["ann"]),
  ]);
  host = `ann.gateway.test:${await cluster.gatewayPort()}`;
});

// HAProxy changes its SHA-crypt passwords only at a reload. A rename changes none.
for (const [hash, reloads] of Object.entries({ MD5: 0, "SHA-crypt": 1 })) {
  story(`while lists take 5 s, renaming a policy and its Secret with ${hash} fails no request`, async (name) => {
    const { url, removeGuard } = await serveGuarded(name, hash);
    await expectingReloads(0, () =>
      whileAnswering(cluster, { [url]: 401, [`${url} user:old`]: "blue" }, async () => {
        cluster.congest({ lists: { pattern: ALL, latencyMs: 5_000 } });
        await cluster.apply(...passwordFor(name, `${name}-renamed`, "old", hash));
        await removeGuard();
        await outlastHolds();
        await cluster.settle();
      }),
    );
  });

  story(`while lists get 500, a removed policy keeps its deleted Secret with ${hash}`, async (name) => {
    const { url, removeGuard } = await serveGuarded(name, hash);
    await expectingReloads(reloads, () =>
      whileAnswering(cluster, { [`${url} user:old`]: "blue" }, async () => {
        await whileAnswering(cluster, { [url]: 401 }, async () => {
          cluster.congest({ lists: { pattern: ALL, fault: 500 } });
          await removeGuard();
          await outlastHolds();
        });
        await recover();
        await awaitAnswers(cluster, { [url]: "blue" });
        await cluster.settle();
      }),
    );
  });
}

story("while lists get 429, a rename that changes the password applies at once", async (name) => {
  const { url, removeGuard } = await serveGuarded(name);
  const meanwhile = { [url]: 401, [`${url} user:old`]: ["blue", 401], [`${url} user:new`]: [401, "blue"] };
  const changed = { [url]: 401, [`${url} user:old`]: 401, [`${url} user:new`]: "blue" };
  await expectingReloads(0, async () => {
    await whileAnswering(cluster, meanwhile, async () => {
      cluster.congest({ lists: { pattern: ALL, fault: 429 } });
      await cluster.apply(...passwordFor(name, `${name}-renamed`, "new"));
      await removeGuard();
      await awaitAnswers(cluster, changed);
    });
    await whileAnswering(cluster, changed, () => outlastHolds().then(recover));
  });
});

story("while lists hang, a kept policy follows its replaced Secret, and only other users lose it", async (name) => {
  const { url, secret, policy } = await serveGuarded(name);
  const other = `${name}-other`;
  const targetRefs = [objects.routeRef(other)];
  await cluster.apply(objects.routePolicy("ann", other, { ...policy.spec, targetRefs }), route(other));
  await awaitAnswers(cluster, { [`${host}/${other} user:old`]: "blue" });
  await cluster.settle();
  const changed = { [`${url} user:old`]: 401, [`${url} user:new`]: "blue" };
  await whileAnswering(cluster, { [url]: 401 }, async () => {
    cluster.congest({ lists: { pattern: ROUTES, fault: "hang" } });
    await cluster.remove(policy);
    await cluster.moveEndpoint();
    await cluster.remove(secret);
    await cluster.apply(passwordFile(name, "new"));
    await awaitAnswers(cluster, changed);
    await whileAnswering(cluster, changed, async () => {
      await cluster.remove(secret);
      await awaitAnswers(cluster, { [`${host}/${other} user:new`]: 503 });
      await outlastHolds();
    });
  });
  await recover();
  await awaitAnswers(cluster, { [url]: "blue" });
});

story("at 400 ms, while the watch of an unused kind fails, removing a password fails no request", async (name) => {
  const { url, removeGuard } = await serveGuarded(name);
  await cluster.fail("grpcroutes", 500);
  await eventually("the watch is stale", async () =>
    (await cluster.leader()).replica!.faults().some(({ reason }) => reason === "WatchFailed"),
  );
  await expectingReloads(0, () =>
    whileAnswering(cluster, { [url]: [401, "blue"], [`${url} user:old`]: "blue" }, async () => {
      cluster.congest({ latencyMs: 400 });
      await removeGuard();
      await awaitAnswers(cluster, { [url]: "blue" });
      await cluster.moveEndpoint();
    }),
  );
});

story("at 1.5 s, a deleted timeout holds no endpoint of another team back", async (name) => {
  const targetRefs = [objects.routeRef(name)];
  const policy = objects.routePolicy("ann", name, { targetRefs, backend: { timeouts: { server: "7s" } } });
  await cluster.apply(policy, route(name));
  await awaitAnswers(cluster, { [`${host}/${name}`]: "blue" });
  await cluster.settle();
  // A busy machine can delay the endpoint as long as a hold would, so the test watches for the hold itself.
  const { replica } = await cluster.leader();
  const holdStates = new Set<string>();
  const sampler = setInterval(() => holdStates.add(JSON.stringify(replica!.states()["changeHold"])), 20);
  await whileAnswering(cluster, { [`${host}/${name}`]: "blue" }, async () => {
    cluster.congest({ latencyMs: 1_500 });
    await cluster.remove(policy);
    await cluster.moveEndpoint();
    await cluster.settle();
  }).finally(() => clearInterval(sampler));
  assert.equal([...holdStates], [JSON.stringify({ enabled: "idle" })]);
});

story("after a crash, endpoints flow although an unused kind cannot be listed", async (name) => {
  const { url } = await serveGuarded(name);
  await whileAnswering(cluster, { [url]: 401, [`${url} user:old`]: "blue" }, async () => {
    cluster.congest({ lists: { pattern: /grpcroutes/, fault: 500 } });
    await cluster.crashLeader();
    await outlastHolds();
  });
});

story("a wider route keeps serving if the API server is lost just after a narrower one is created", async (name) => {
  const url = `${host}/${name}/api`;
  // The Service is in use, because a new term's fast lane closes a route with a new backend until its check ends.
  await cluster.apply(route(name), route(`${name}-green`, undefined, { service: "green" }));
  await awaitAnswers(cluster, { [url]: "blue", [`${host}/${name}-green`]: "green" });
  await cluster.settle();
  // Otherwise a list for the admission could start the outage.
  await cluster.setWebhook(false);
  await whileAnswering(cluster, { [url]: ["blue", "green"] }, async () => {
    (await cluster.leader()).proxy.onList = (path) => {
      if (path.includes("policies")) for (const { proxy } of cluster.controllers) proxy.cutOff();
    };
    await cluster.apply(route(`${name}-api`, `/${name}/api`, { service: "green" }));
    await until("no controller leads", () => cluster.controllers.every(({ replica }) => !replica!.leads()));
    await sleep(FAULT_MS);
    await readAnswers(cluster, { [url]: "blue" });
    await recover();
    await awaitAnswers(cluster, { [url]: "green" });
  });
});

const authority = await createAuthority("pods", new Date());
const identity = await authority.issue(["pod.test"], "server");
/** It speaks only TLS, so a request in plain text gets 502. */
const securePod = await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } });

/** Serves `/NAME` from a Service in `namespace` whose policy requires TLS. */
async function serveOverTls(name: string, namespace: string) {
  const metadata = { namespace, name };
  const resource = (kind: string, spec: object) => ({
    apiVersion: "gateway.networking.k8s.io/v1",
    kind,
    metadata,
    spec,
  });
  const ca = { apiVersion: "v1", kind: "ConfigMap", metadata, data: { "ca.crt": authority.certificate } };
  const policyFor = (...services: string[]) =>
    resource("BackendTLSPolicy", {
      targetRefs: services.map((each) => ({ group: "", kind: "Service", name: each })),
      validation: { hostname: "pod.test", caCertificateRefs: [{ group: "", kind: "ConfigMap", name }] },
    });
  const grant = resource("ReferenceGrant", {
    from: [{ group: "gateway.networking.k8s.io", kind: "HTTPRoute", namespace: "ann" }],
    to: [{ group: "", kind: "Service" }],
  });
  const slice = { ...objects.endpoints(namespace, "blue", name), ports: [{ name: "http", port: securePod.port }] };
  const secured = route(name, `/${name}`, { backendRefs: [{ namespace, name, port: 80 }] });
  await cluster.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  await cluster.apply(objects.service(namespace, name), storable(slice), ca, grant, policyFor(name, "other"), secured);
  await awaitAnswers(cluster, { [`${host}/${name}`]: "secure" });
  await cluster.settle();
  return { secured, ca, policyFor };
}

const TLS_REMOVALS = {
  "drops its Service": { namespace: "ann", remove: ({ policyFor }) => cluster.apply(policyFor("other")) },
  "in another namespace is deleted with its CA": {
    namespace: "bob",
    remove: async ({ policyFor, ca }) => {
      await cluster.remove(policyFor());
      await cluster.remove(ca);
    },
  },
};
for (const [edit, { namespace, remove }] of Object.entries(TLS_REMOVALS)) {
  story(`while routes lag, a deleted route keeps its TLS when the BackendTLSPolicy ${edit}`, async (name) => {
    const url = `${host}/${name}`;
    const site = await serveOverTls(name, namespace);
    await expectingReloads(0, () =>
      whileAnswering(cluster, { [url]: ["secure", 404] }, async () => {
        await cluster.fail("httproutes", "lagging");
        await cluster.remove(site.secured);
        await remove(site);
        await outlastHolds();
        await readAnswers(cluster, { [url]: "secure" });
        await recover();
        await awaitAnswers(cluster, { [url]: 404 });
      }),
    );
  });
}

test("Events ask for a missing Secret, but for none that was deleted after its policy", async () => {
  const [missing, policy] = passwordFor("last", "last", "any");
  await cluster.setWebhook(false);
  await eventually("the webhook is off", () => cluster.apply(policy, route("last")).then(() => true));
  const messages = await eventually("an Event asks for the missing Secret", async () => {
    const { items } = await cluster.admin.list({ apiVersion: "v1", resource: "events" });
    const all = items.map(({ message }) => message);
    return all.some((message) => message.includes(missing.metadata.name)) && all;
  });
  // A kept policy reads copies with the prefix `deleted-`.
  const isNeedless = (message: string) => [...unusedSecrets, "deleted-"].some((name) => message.includes(name));
  assert.equal(messages.filter(isNeedless), []);
});

test.run();
