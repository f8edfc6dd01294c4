// runner: tier full
// runner: needs helm, kubernetes
// runner: limit 400 s
/** A release on a real kube-apiserver without a node, so no controller ever runs. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { test as base } from "uvu";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { slimChart } from "../../support/shared/slim-chart.ts";
import { needing } from "../../support/skip.ts";
import { startRealPlane } from "../kube/real-plane.ts";
import { chart, everything, helm, storeOf } from "./render.ts";

const test = needing(base, missingPrograms("helm", "kubectl", "kube-apiserver", "etcd"));
let plane;

const run = (program, command, input) =>
  execFileSync(programPath(program), [`--kubeconfig=${plane.kubeconfig}`, ...command.split(" ")], {
    input,
    encoding: "utf8",
    stdio: "pipe",
    maxBuffer: 1 << 26,
  });
const kubectl = (command, object) => run("kubectl", command, object && JSON.stringify(object));
const upgradeTo = (folder, values, ...args) =>
  helm(
    [
      "upgrade",
      "--install",
      "haptic",
      folder,
      "--set=preRolloutValidation.enabled=false,crds.upgradeJob.enabled=false",
      `--kubeconfig=${plane.kubeconfig}`,
      "--set=controller.webhook.enabled=true",
      ...args,
    ],
    values,
  );
/** For the tests that do not depend on the libraries' templates. */
const upgrade = (...args) => upgradeTo(slimChart(), ...args);
const secret = (name) => JSON.parse(kubectl(`get secret ${name} -o json`)).data;
const certificates = () =>
  ["agent-tls", "controller-tls", "default-certificate", "webhook-tls"].map((name) =>
    atob(secret(`haptic-${name}`)["tls.crt"]),
  );
const ingress = (metadata, number = 80) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "Ingress",
  metadata,
  spec: { defaultBackend: { service: { name: "web", port: { number } } } },
});

test.before(async () => {
  plane = await startRealPlane("127.98.41.1");
  kubectl("create -f -", ingress({ name: "guarded", finalizers: ["example.com/guard"] }));
});
test.after(() => plane?.close());

test("the Varnish cache installs, and its token survives an upgrade and appears only in its Secret", async () => {
  await upgradeTo(chart, everything);
  const { token } = secret("haptic-cache");
  assert.match(atob(token), /^\w{40}$/);
  assert.equal(JSON.parse(kubectl("get statefulset haptic-cache -o json")).spec.replicas, 2);
  const varnish = { enabled: true, workload: "deployment", autoscaling: { enabled: true } };
  await upgradeTo(chart, { cache: { varnish }, networkPolicy: { enabled: true } });
  assert.equal(secret("haptic-cache").token, token);
  const objects = kubectl("get deploy,svc,cm,hpa,pdb,netpol,haproxytemplateconfigs -o json");
  const kinds = JSON.parse(objects).items.filter(({ metadata }) => metadata.name === "haptic-cache");
  assert.equal(kinds.length, 6);
  assert.ok(!objects.includes(token) && !objects.includes(atob(token)));
});

test("the chart installs Valkey for rate limits, and helm upgrade keeps its generated password", async () => {
  await upgrade({ rateLimit: everything.rateLimit, networkPolicy: everything.networkPolicy });
  const store = storeOf(JSON.parse(kubectl("get htplcfg haptic -o json")));
  kubectl("apply --server-side --validate=strict --dry-run=server -f -", store);
  kubectl("get service/haptic-valkey poddisruptionbudget/haptic-valkey networkpolicy/haptic-valkey");
  const { password } = secret("haptic-valkey");
  await upgrade({ rateLimit: everything.rateLimit });
  assert.equal(secret("haptic-valkey").password, password);
});

test("helm upgrade regenerates the agent, webhook and default certificates only if their DNS names or validity period change", async () => {
  const first = certificates();
  await upgrade({});
  assert.deepEqual(certificates(), first);
  await upgrade({
    tls: { agentName: "new.example" },
    defaultCertificate: { dnsNames: ["*.example.com"] },
    controller: { webhook: { selfSigned: { certValidityDays: 30 } } },
  });
  const [agent, controller, fallback, webhook] = certificates().map((pem) => new X509Certificate(pem));
  assert.deepEqual([agent.subjectAltName, fallback.subjectAltName], ["DNS:new.example", "DNS:*.example.com"]);
  assert.ok(controller.verify(new X509Certificate(atob(secret("haptic-agent-tls")["ca.crt"])).publicKey));
  assert.equal(Math.round((webhook.validToDate - webhook.validFromDate) / 86_400_000), 30);
  const trusted = atob(kubectl("get validatingwebhookconfiguration -o jsonpath={..webhooks[0].clientConfig.caBundle}"));
  assert.equal(trusted, webhook.toString() + first[3]);
});

test("helm upgrade renews an expiring generated certificate, but never replaces a CA-issued one", async () => {
  const authority = await createAuthority("company", new Date(Date.UTC(2001, 0)));
  const { certificate } = await authority.issue(["haptic-webhook.default.svc"], "server");
  const { validFromDate, validToDate } = new X509Certificate(certificate);
  for (const name of ["default-certificate", "webhook-tls"]) {
    kubectl(`patch secret haptic-${name} -p ${JSON.stringify({ data: { "tls.crt": btoa(certificate) } })}`);
  }
  const certValidityDays = Math.floor((validToDate - validFromDate) / 86_400_000);
  await upgrade({ controller: { webhook: { selfSigned: { certValidityDays } } } }, "--force-conflicts");
  assert.deepEqual(
    certificates()
      .slice(2)
      .map((pem) => pem === certificate),
    [true, false],
  );
});

test("after kubectl changes a field that Helm owns, an upgrade needs --force-conflicts", async () => {
  kubectl('patch htplcfg haptic --type=merge -p {"spec":{"dataplane":{"port":5556}}}');
  await assert.rejects(upgrade({}), /conflict/);
  await upgrade({}, "--force-conflicts");
  assert.equal(kubectl("get htplcfg haptic -o jsonpath={.spec.dataplane.port}"), "5555");
});

test("while the admission webhook is down, creating a HAPTIC Ingress fails, but helm rollback and helm uninstall succeed", async () => {
  const controller = {
    config: {
      watchedResources: {
        secrets: { enableValidationWebhook: true },
        ingressClasses: { enableValidationWebhook: true },
      },
    },
  };
  for (const port of [80, 81]) {
    await upgradeTo(chart, {
      controller,
      commonLabels: { port: `${port}` },
      extraObjects: [ingress({ name: "own" }, port)],
    });
  }
  assert.throws(() => kubectl("create -f -", ingress({ name: "new" })), /failed calling webhook/);
  const ofClass = (ingressClassName) => {
    const object = ingress({ name: "classed" });
    return { ...object, spec: { ...object.spec, ingressClassName } };
  };
  const annotated = (name) => ingress({ name: "annotated", annotations: { "kubernetes.io/ingress.class": name } });
  for (const object of [ofClass, annotated]) {
    assert.throws(() => kubectl("create -f -", object("haptic")), /failed calling webhook/);
    kubectl("create -f -", object("nginx"));
  }
  kubectl("delete ingress classed annotated");
  kubectl("delete ingress guarded --wait=false");
  kubectl('patch ingress guarded --type=merge -p {"metadata":{"finalizers":null}}');
  run("helm", "rollback haptic");
  assert.equal(kubectl("get ingress -o jsonpath={..number}"), "80");
  run("helm", "uninstall haptic");
  assert.equal(
    kubectl("get ingress,validatingwebhookconfiguration,secret,htplcfg,htpllib -o name"),
    "secret/haptic-default-certificate\n",
  );
});

test.run();
