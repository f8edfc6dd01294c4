/** The real cert-manager issues and renews the recipes' certificates and the chart's own. The tests build on one another. */
// runner: needs node, helm, pebble, cert-manager
// runner: limit 1500 s
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { argoValues } from "../../cluster/chart/gitops-guide.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { missingGoProgram } from "../../parts/go-programs.ts";
import { missingPebble } from "../../parts/pebble.ts";
import { provideNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { assertOutput, parsePage } from "../docs/recipe-page.ts";
import { HOST, NAMESPACE, Release, until } from "../install/release.ts";
import {
  agentCertificates,
  editIngress,
  fromEachPod,
  metric,
  webhookCertificates,
  withoutFailedEdit,
} from "./cert-manager-release.ts";
import { buildSolverImage, servedCertificate, startCertManager } from "./cert-manager.ts";

const test = needing(base, (await provideNode())?.reason ?? missingPebble() ?? missingGoProgram("cert-manager"));
const release = new Release();
const imageFolder = mkdtempSync(join(tmpdir(), "haptic-cert-manager-"));
const VALUES = { tls: argoValues.tls, defaultCertificate: argoValues.defaultCertificate };
/** Answers with the lines of the recipes' `web` that they show. */
const WEB = `require("http").createServer(({ headers }, response) =>
  response.end("Name: web\\nX-Forwarded-Proto: " + headers["x-forwarded-proto"] + "\\n")).listen(8080)`;
let node;
let certManager;

const readRecipe = (path) => parsePage(path, readFileSync(join(import.meta.dirname, "../../..", path), "utf8"));
const ingressRecipe = readRecipe("docs/recipes/cert-manager.md");
const gatewayRecipe = readRecipe("docs/recipes/cert-manager-gateway.md");

const serials = (certificates) => certificates.map(({ serialNumber }) => serialNumber);
const addressOf = (object, path) =>
  until(`${object} has an address`, () => node.kubectl("get", object, `-o=jsonpath={${path}}`));
const ingressAddress = () => addressOf("ingress/shop", ".status.loadBalancer.ingress[*].ip");
const gatewayAddress = () => addressOf("gateway/campus", ".status.addresses[*].value");
const reloads = () => metric(release, "loadbalancer", "haptic_agent_reloads_total");

function applyRecipe({ files }) {
  const manifest = [...files.values()].join("\n---\n");
  const local = manifest.replace(/(?<=server: )https:\S+/g, certManager.pebble.directory);
  return node.exec(["kubectl", "apply", "-f-"], local);
}

/** The token of the pending challenge for a host. */
const tokenFor = (host) =>
  node.kubectl("get", "challenges", `-o=jsonpath={.items[?(@.spec.dnsName=="${host}")].spec.token}`);

/** Runs the recipe's `curl` commands for this URL scheme. They trust only Pebble's root. */
async function runCommands({ checks }, scheme, address) {
  const selected = checks.filter(({ command }) => command.includes(` ${scheme}://`));
  assert.notEqual(selected.length, 0);
  for (const check of selected) {
    const { hostname } = new URL(check.command.split(" ").at(-1));
    const flags = `-m${scaled(10)} --connect-to ::${address}: --cacert ${certManager.pebble.rootFile}`;
    await certManager.waitFor(check.command, async () => {
      const token = await tokenFor(hostname);
      const output = await node.exec(["sh", "-c", `${check.command.replace("TOKEN", token)} ${flags}`]);
      assertOutput(check, output);
      // Without a solver, `web` answers a challenge's path with 200 too.
      if (check.command.includes("TOKEN")) assert.match(output, new RegExp(`^${token}\\.\\S+$`, "m"));
      return true;
    });
  }
}

/** Waits until `read` returns this certificate for both pods. */
const untilInUse = (what, certificate, read) =>
  certManager.waitFor(`${what} is in use`, async () => {
    assert.deepEqual(serials(await read()), serials([certificate, certificate]));
    return true;
  });

const untilSolversAreGone = () =>
  certManager.waitFor("the solvers are gone", async () => {
    const solvers = "--selector=acme.cert-manager.io/http01-solver";
    return (await node.kubectl("get", "ingresses,httproutes,services,pods", solvers, "-o=name")) === "";
  });

/** The certificate for a host from each HAProxy pod behind the Service with this load balancer address. */
async function servedByEachPod(address, host, caFile) {
  const { items } = JSON.parse(await node.kubectl("get", "services", "--all-namespaces", "-o=json"));
  const { spec } = items.find(({ status }) => status.loadBalancer.ingress?.[0].ip === address);
  const { targetPort } = spec.ports.find(({ port }) => port === 443);
  const port = targetPort === "https" ? 8443 : targetPort;
  return fromEachPod(release, "loadbalancer", (pod) => servedCertificate(node, `${pod}:${port}`, host, caFile));
}

/** Requires that clients get the Secret's certificate before and after its renewal. */
async function renewServed(name, host, address) {
  const served = () => servedByEachPod(address, host, certManager.pebble.rootFile);
  await untilInUse(`the first ${name}`, await certManager.stored("default", name), served);
  await untilInUse(`the renewed ${name}`, await certManager.renew("default", name), served);
  await untilSolversAreGone();
}

// uvu hides errors that hooks throw, so the start is a test.
test("the chart installs with certificates from cert-manager, and its webhook denies an invalid Ingress", async () => {
  await release.start([(await buildSolverImage(imageFolder)).archive]);
  ({ node } = release);
  const patch = [{ op: "replace", path: "/spec/template/spec/containers/0/args", value: [WEB] }];
  await node.kubectl("patch", "deployment/web", "--type=json", `--patch=${JSON.stringify(patch)}`);
  await node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  certManager = await startCertManager(node);
  await release.upgrade(VALUES);
  await release.kubectl("wait", "certificates,issuers", "--all", "--for=condition=Ready", timeoutFlag(60));
  await editIngress(release);
  const invalid = node.kubectl("annotate", "ingress/web", "haproxy-haptic.org/timeout-connect=soon");
  await assert.rejects(invalid, /denied the request/);
});
test.after(async () => {
  await release.stop();
  rmSync(imageFolder, { recursive: true, force: true });
});

// A challenge stays pending until its host has a DNS record.
test("an Ingress with a pending challenge answers it over HTTP, and has the default certificate and an Event", async () => {
  await applyRecipe(ingressRecipe);
  const address = await ingressAddress();
  await runCommands(ingressRecipe, "http", address);
  const fallback = await certManager.stored(NAMESPACE, "haptic-default-certificate");
  await untilInUse("the default certificate", fallback, () => servedByEachPod(address, "shop.example.com"));
  const event = "--field-selector=involvedObject.name=shop,reason=CertificateNotFound";
  await until("the Ingress has the Event", () => node.kubectl("get", "events", event, "-o=name"));
});

test("the Ingress gets a certificate from Pebble and serves its renewal, both without a reload", async () => {
  const address = await ingressAddress();
  const before = await reloads();
  certManager.pebble.addRecord("shop.example.com", address);
  await runCommands(ingressRecipe, "https", address);
  await renewServed("shop-tls", "shop.example.com", address);
  assert.deepEqual(await reloads(), before);
});

test("a Gateway and a ListenerSet answer their challenges, and get certificates from Pebble", async () => {
  await applyRecipe(gatewayRecipe);
  const address = await gatewayAddress();
  await runCommands(gatewayRecipe, "http", address);
  for (const host of ["campus.example.com", "library.example.com"]) certManager.pebble.addRecord(host, address);
  await runCommands(gatewayRecipe, "https", address);
});

test("the Gateway and the ListenerSet serve their renewed certificates", async () => {
  const address = await gatewayAddress();
  await Promise.all(["campus", "library"].map((name) => renewServed(`${name}-tls`, `${name}.example.com`, address)));
});

/** A client certificate cannot be seen from outside, so this compares the expiry that the controllers export. */
const untilControllersUse = ({ validToDate }) =>
  certManager.waitFor("the controllers' certificate is in use", async () => {
    const expiries = await metric(release, "controller", "haptic_transport_certificate_expiry_timestamp_seconds");
    return expiries.every((seconds) => seconds * 1_000 === validToDate.getTime());
  });

test("the chart's CA and certificates are renewed and come into use, and no admission or apply fails", () =>
  withoutFailedEdit(release, async () => {
    const renew = (name) => certManager.renew(NAMESPACE, `haptic-${name}`);
    const address = await ingressAddress();
    await renew("ca");
    // The agents now have the new CA certificate, while the controllers still have the old one.
    await untilInUse("the agents' certificate", await renew("agent-tls"), () => agentCertificates(release));
    await editIngress(release);
    const [controller, webhook, fallback] = await Promise.all(
      ["controller-tls", "webhook-tls", "default-certificate"].map(renew),
    );
    await untilControllersUse(controller);
    await untilInUse("the webhook's certificate", webhook, () => webhookCertificates(release));
    await untilInUse("the default certificate", fallback, () => servedByEachPod(address, HOST));
  }));

test("cert-manager renews short-lived certificates by itself, and no admission or apply fails when they expire", async () => {
  // Without cert-manager's webhook, a lifetime may be shorter than an hour.
  const lifetime = scaled(75);
  const shortLived = { duration: `${lifetime}s`, renewBefore: `${scaled(50)}s` };
  const isShortLived = ({ validFromDate, validToDate }) => validToDate - validFromDate <= lifetime * 1_000;
  await withoutFailedEdit(release, async () => {
    await release.upgrade({ ...VALUES, "tls.certManager": shortLived }, undefined, "--no-hooks");
    const first = await certManager.waitFor("the certificates are short-lived", async () => {
      const names = ["controller", "agent", "webhook"].map((name) => `haptic-${name}-tls`);
      const certificates = await Promise.all(names.map((name) => certManager.stored(NAMESPACE, name)));
      return certificates.every(isShortLived) && certificates;
    });
    await until("they have expired", () => first.every(({ validToDate }) => validToDate < new Date()));
    const served = [...(await agentCertificates(release)), ...(await webhookCertificates(release))];
    assert.ok(served.every((each) => isShortLived(each) && each.validToDate > new Date()));
  });
});

test("after that expiry, the same controllers connect to a new HAProxy pod and configure it", async () => {
  const [pod] = await release.podsOf("loadbalancer");
  await release.kubectl("delete", "pod", pod, timeoutFlag(90));
  await release.kubectl("rollout", "status", "deployment/haptic-haproxy", timeoutFlag(120));
  await editIngress(release);
});

test.run();
