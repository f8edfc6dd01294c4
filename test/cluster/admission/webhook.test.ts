// runner: needs haproxy
// runner: needs-in-full kubernetes
// runner: limit 240 s
// The full tier runs these cases on a real kube-apiserver.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { passwords, weakAuthority } from "../../libraries/checks/changes.ts";
import { issue, secret } from "../../libraries/harness/index.ts";
import { until } from "../../support/poll.ts";
import { isFullTier } from "../../support/tier.ts";
import { ingress, service, startCluster } from "./harness.ts";

const templateSnippets = {
  "backend-directives-900-raw": { template: '{{ fallback(dig(ingress, "metadata", "annotations", "raw"), "") }}\n' },
};
const BAD = { annotations: { raw: "retrys 1" } };
const UNCHECKED = { labels: { unchecked: "yes" } };
let cluster, a, b, sidecar;
const socketPath = () => join(cluster.folder, "validator.sock");
const quarantined = (controller) =>
  controller.variables.inputRejections().map(({ object, reason }) => `${object.name} ${reason}`);
const hasFault = (controller, reason) => controller.faults().some((fault) => fault.reason === reason);

async function startSidecar() {
  sidecar = spawn(process.execPath, [
    join(import.meta.dirname, "../../../examples/validator/validator.mjs"),
    socketPath(),
    "test",
  ]);
  await once(sidecar.stdout, "data");
}

async function expectCode(code, ...request) {
  const reply = await cluster.send(...request);
  assert.is(reply.code, code, reply.message);
  return reply;
}

test.before(async () => {
  cluster = await startCluster("127.94.21.1", isFullTier);
  a = await cluster.install("a", { templateSnippets });
  await cluster.put(service("web", "a"));
  b = await cluster.install(
    "b",
    {
      validators: [{ name: "domains", socketPath: socketPath(), files: ["maps/host.map"] }],
    },
    {
      // Containers start in any order, so the controller must keep running until its validator sidecar is up.
      async beforeReady(controller) {
        await until("the sidecar is missed", () =>
          controller.faults().some(({ message }) => message.includes("validator domains")),
        );
        await startSidecar();
      },
    },
  );
});
test.after(async () => {
  sidecar?.kill();
  await cluster?.close();
});

test("the webhook admits a valid Ingress on create, update and server-side apply", async () => {
  assert.is((await expectCode(201, "create", ingress("shop"))).warnings, "");
  await expectCode(200, "update", ingress("shop", { annotations: { raw: "retries 2" } }));
  await expectCode(200, "apply", ingress("shop", { annotations: { raw: "retries 3" } }));
  await expectCode(201, "create", ingress(undefined, { generateName: "generated-" }));
});

test("a create, update or apply of an invalid Ingress is denied with HAProxy's error and not stored", async () => {
  for (const [verb, name, query] of [
    ["create", "new"],
    ["create", "new", "dryRun=All"],
    ["apply", "new"],
    ["apply", "shop"],
    ["update", "shop"],
  ]) {
    const { message } = await expectCode(403, verb, ingress(name, BAD), query);
    assert.match(message, "denied the request: HAProxy: unknown keyword 'retrys' in 'backend' section");
  }
  await expectCode(404, "get", ingress("new"));
  assert.is((await cluster.send("get", ingress("shop"))).body.metadata.annotations.raw, "retries 3");
});

test("the webhook's denial of a misspelled HAProxy action suggests the right one, not every keyword", async () => {
  const misspelled = ingress("new", { annotations: { raw: "http-request set-heder A b" } });
  const { message } = await expectCode(403, "create", misspelled);
  assert.match(message, "expects a known keyword, but got 'set-heder'. Did you mean 'set-header'");
});

test("an Ingress path with a query string is denied with a message that names the field", async () => {
  const object = ingress("query");
  object.spec.rules[0].http.paths[0].path = "/search?q";
  assert.match(
    (await expectCode(403, "create", object)).message,
    'request: spec.rules[].http.paths[].path: The path "/search?q"',
  );
});

test("a dry-run Ingress causes no conflict warning for a later Ingress with the same host", async () => {
  await expectCode(201, "create", ingress("dry"), "dryRun=All");
  assert.is((await expectCode(201, "create", ingress("wet", { hosts: ["dry.test"] }))).warnings, "");
});

test("an Ingress whose Service is missing is admitted with a ServiceNotFound warning", async () => {
  assert.match(
    (await expectCode(201, "create", ingress("early", { service: "later" }))).warnings,
    /ServiceNotFound.*later/,
  );
});

test("the webhook warns a new Ingress that its host is taken, without naming the Ingress in another namespace that has the host", async () => {
  await expectCode(201, "create", ingress("confidential", { namespace: "a", hosts: ["taken.test"] }));
  for (const hosts of [
    ["taken.test", "free.test"],
    ["free.test", "taken.test"],
  ]) {
    const attempt = async () => (await expectCode(201, "create", ingress("second", { hosts }), "dryRun=All")).warnings;
    await until("the conflict is reported", async () => (await attempt()).includes("RouteConflict"));
    assert.not.match(await attempt(), "confidential");
  }
});

test("the webhook admits an invalid Ingress of another IngressClass without running an HAProxy check", async () => {
  const checks = await a.metric("haptic_webhook_haproxy_checks_total");
  const { warnings } = await expectCode(
    201,
    "create",
    ingress("other", { className: "b", hosts: ["shop.test"], ...BAD }),
  );
  assert.is(warnings, "");
  assert.is(await a.metric("haptic_webhook_haproxy_checks_total"), checks);
});

test("of 150 Ingresses created in parallel, the webhook denies only the invalid ones", async () => {
  const objects = Array.from({ length: 150 }, (_, index) => ingress(`burst-${index}`, index % 70 === 9 ? BAD : {}));
  const replies = await Promise.all(objects.map((object) => cluster.send("create", object)));
  assert.equal(
    replies.map(({ code }) => code),
    objects.map(({ metadata }) => (metadata.annotations ? 403 : 201)),
  );
});

test("while an invalid Ingress is already stored in the cluster, the webhook admits valid new Ingresses", async () => {
  await expectCode(201, "create", ingress("stored", { ...BAD, ...UNCHECKED }));
  await expectCode(201, "create", ingress("before-quarantine"));
  await until("it is quarantined", () => quarantined(a).length === 1);
  await expectCode(201, "create", ingress("after-quarantine"));
  await expectCode(403, "update", ingress("stored", BAD));
  await expectCode(200, "update", ingress("stored"));
});

test("the webhook denies a new Ingress whose certificate HAProxy cannot load, but admits an Ingress with a valid certificate", async () => {
  const identity = await issue(["renewed.test", "healthy.test"]);
  const badChain = `${identity.certificate}\n${weakAuthority}`;
  const withTls = (name) => {
    const { spec, ...rest } = ingress(name);
    return { ...rest, spec: { ...spec, tls: [{ hosts: [`${name}.test`], secretName: name }] } };
  };
  const putSecret = (name, certificate) =>
    cluster.put({ ...secret(name, { ...identity, certificate }), metadata: { name, namespace: "default" } });
  const names = Array.from({ length: 30 }, (_, index) => `renewed-${index}`);
  await Promise.all(["healthy", ...names].map((name) => putSecret(name, identity.certificate)));
  await Promise.all(names.map((name) => expectCode(201, "create", withTls(name))));
  await Promise.all([...names, "unused"].map((name) => putSecret(name, badChain)));
  assert.is((await expectCode(201, "create", withTls("healthy"))).warnings, "");
  // The write is admitted with a warning until the watch delivers the Secret.
  await until("it is denied", async () => (await cluster.send("create", withTls("unused"), "dryRun=All")).code === 403);
  await Promise.all(names.map((name) => expectCode(200, "delete", withTls(name))));
});

test("a Secret with 60 bcrypt users of cost 12 does not block admission of another tenant's Ingress", async () => {
  const users = (count) => ({ ...passwords("users", count, "12"), metadata: { name: "users", namespace: "a" } });
  const guarded = ingress("guarded", { namespace: "a", annotations: { "haproxy-haptic.org/auth-secret": "users" } });
  await cluster.put(users(1));
  await expectCode(201, "create", guarded);
  let rendered = 0;
  a.bus.subscribe("test", ["PLAN.RENDERED"], () => (rendered += 1));
  await cluster.put(users(60));
  await until("the users are rendered", () => rendered > 0);
  assert.is((await expectCode(201, "create", ingress("neighbour"))).warnings, "");
  await expectCode(200, "delete", guarded);
});

test("the webhook denies an Ingress that an external validator rejects, and returns the validator's message", async () => {
  const foreign = { className: "b", hosts: ["shop.example"] };
  const { message } = await expectCode(403, "create", ingress("foreign", foreign));
  assert.match(message, /validator domains: maps\/host.map:\d+:1: host "shop.example" is outside/);
  await expectCode(201, "create", ingress("foreign", { ...foreign, ...UNCHECKED }));
  await until("it is quarantined", () => quarantined(b).length > 0 && !hasFault(b, "RenderFailed"));
  assert.equal(quarantined(b), ["foreign OutputValidationFailed"]);
  await expectCode(200, "delete", ingress("foreign"));
  await until("it is released", () => quarantined(b).length === 0);
});

test("while an external validator is down, admission returns 503 and rendering waits until it is back", async () => {
  const health = async () => (await fetch(`http://127.0.0.1:${b.debugPort}/healthz`)).status;
  sidecar.kill();
  await once(sidecar, "exit");
  assert.match(
    (await expectCode(503, "create", ingress("held", { className: "b" }))).message,
    "Validator domains is unavailable",
  );
  await expectCode(201, "create", ingress("unaffected"));
  let rendered = 0;
  b.bus.subscribe("test", ["PLAN.RENDERED"], () => (rendered += 1));
  let cause;
  b.bus.subscribe("failures", ["RENDER.FAILED"], (event) => (cause = event.cause));
  await expectCode(201, "create", ingress("held", { className: "b", ...UNCHECKED }));
  await until("it is reported", () => hasFault(b, "ValidatorUnavailable") && cause === "validatorUnavailable");
  assert.equal([rendered, quarantined(b), await health(), hasFault(b, "RenderFailed")], [0, [], 503, false]);
  await startSidecar();
  await until("the held change is rendered", () => rendered > 0 && !hasFault(b, "ValidatorUnavailable"));
  assert.equal([quarantined(b), await health()], [[], 200]);
});

test("with failurePolicy Ignore, an Ingress is admitted with a warning while an external validator is down", async () => {
  await b.close();
  await expectCode(200, "delete", {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingWebhookConfiguration",
    metadata: { name: "b" },
  });
  const validators = [{ name: "domains", socketPath: socketPath(), files: ["maps/host.map"] }];
  await cluster.install("c", { validators }, { failurePolicy: "Ignore" });
  await expectCode(403, "create", ingress("foreign", { className: "c", hosts: ["shop.example"] }));
  sidecar.kill();
  await once(sidecar, "exit");
  const { warnings } = await expectCode(201, "create", ingress("ignored", { className: "c" }));
  assert.match(warnings, "Not validated: Validator domains is unavailable.");
});

test("while the webhook's controller is down, creating an Ingress fails but deleting one succeeds", async () => {
  await a.close();
  await expectCode(500, "create", ingress("late"));
  await expectCode(200, "delete", ingress("shop"));
});

test.run();
