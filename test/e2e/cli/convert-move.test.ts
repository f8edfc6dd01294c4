// runner: tier full
// runner: needs haproxy, kubernetes, pebble
// runner: limit 900 s
/**
 * Runs the steps that `haptic convert` prints, in two batches and under traffic. The API server, its garbage collector,
 * kubectl, the webhook and Pebble are real. cert-manager is imitated.
 */
import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { test } from "uvu";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { missingRealPlane, startRealPlane } from "../../cluster/kube/real-plane.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { startIssuer } from "../../libraries/acme/issuer.ts";
import { solverIngress, solverRoute } from "../../libraries/acme/solvers.ts";
import { secret, send } from "../../libraries/harness/index.ts";
import { kubernetesFolder } from "../../parts/index.ts";
import { missingPebble } from "../../parts/pebble.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { generator } from "../../support/random.ts";
import { needing } from "../../support/skip.ts";
import { testSeed } from "../../support/tier.ts";
import { CONFIG, webhookRegistration } from "../harness/configuration.ts";
import { InProcessCluster, readObjects } from "../harness/in-process.ts";
import { isolated } from "../harness/isolation.ts";
import {
  ANSWERS,
  CERT_MANAGER_CRDS,
  CERT_MANAGER_OBJECTS,
  certificatesOf,
  INGRESSES,
  NAMESPACES,
  references,
} from "./convert/live-site.ts";
import { Folder } from "./harness.ts";

const missingGo = spawnSync("go", ["version"]).error && "Go, which downloads the Gateway API CRDs, is not installed";
// The network namespace cannot download them.
const gatewayCRDs = missingGo ? [] : crdFiles().flatMap((file) => readObjects(file));
const network = await isolated(import.meta.filename);
const API = "127.41.9.6";
const HAPROXY = "127.41.9.5";
const PODS = `${network.prefix}.0.7`;
const PUBLISHED = "192.0.2.10";
const LIMIT_MS = 180_000;

const seed = testSeed(1);
const random = generator(seed);
const shuffled = <T>(items: readonly T[]): T[] =>
  items
    .map((item) => ({ item, key: random() }))
    .sort((a, b) => a.key - b.key)
    .map(({ item }) => item);
const idOf = ({ metadata }) => `${metadata.namespace}/${metadata.name}`;
const fresh = (object) => ({
  ...object,
  metadata: { ...object.metadata, uid: undefined, creationTimestamp: undefined },
});

const cluster = new InProcessCluster();
const folder = new Folder();

async function list(apiVersion: string, kind: string) {
  const { resource } = await cluster.targetOf(apiVersion, kind);
  return (await cluster.admin.list({ apiVersion, resource })).items;
}
const listIngresses = () => list("networking.k8s.io/v1", "Ingress");
const listCertificates = () => list("cert-manager.io/v1", "Certificate");

async function runCertManager(): Promise<void> {
  const existing = new Set((await listCertificates()).map(idOf));
  for (const certificate of (await listIngresses()).flatMap(certificatesOf)) {
    if (!existing.has(idOf(certificate)) && existing.add(idOf(certificate))) await cluster.apply(certificate);
  }
}

async function install(): Promise<void> {
  const collector = { KUBE_PARTS: "controller-manager", KUBE_CONTROLLERS: "garbagecollector" };
  await cluster.open(await startRealPlane(API, collector));
  await cluster.define(...gatewayCRDs, ...CERT_MANAGER_CRDS);
  const extraContext = { sharedAddress: { namespaces: ["infra"] }, statusAddresses: [PUBLISHED] };
  const metadata = { name: CONFIG.name, namespace: "default" };
  const own = { ...EMPTY_CONFIG, metadata, spec: { templatingSettings: { extraContext } } };
  const { config, libraries } = withBundledLibraries(["nginx-ingress", "shared-address"], own);
  const withoutTests = ({ object }) => ({ ...object, spec: { ...object.spec, validationTests: undefined } });
  await cluster.apply(
    ...NAMESPACES.map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
    ...libraries.map(withoutTests),
    config,
    ...CERT_MANAGER_OBJECTS,
    ...[...(await references(PODS)), ...INGRESSES].map(fresh),
  );
  await runCertManager();
  await cluster.startPod("haproxy", HAPROXY);
  const webhook = { certDir: cluster.webhookCertDir, host: API, port: 0, timeoutMs: 29_000 };
  const replica = await cluster.startReplica({ identity: "a", relativeBaseDir: true, webhook });
  await eventually("the controller is ready", () => replica.ready(), LIMIT_MS);
  await eventually("HAProxy serves", () => send(HAPROXY, {}), LIMIT_MS);
  await cluster.setPodStatus("haproxy", { conditions: [{ type: "Ready", status: "True" }] });
  const url = `https://${API}:${replica.webhookPort}/validate`;
  const strict = { failurePolicy: "Fail", timeoutSeconds: 30 };
  await cluster.apply(webhookRegistration(config, url, cluster.identities.authority, strict));
}

async function wrongAnswers(): Promise<string[]> {
  const wrong = ANSWERS.map(async ([request, ...expected]) => {
    const { outcome, certificate } = await send(HAPROXY, request).catch((error) => ({ outcome: String(error) }));
    const actual = certificate === undefined ? [outcome] : [outcome, certificate];
    return String(actual) === String(expected) ? [] : `${JSON.stringify(request)}: ${actual}, not ${expected}`;
  });
  return (await Promise.all(wrong)).flat();
}

/** Sends all requests again and again, and notes after which action an answer was wrong. */
function startTraffic() {
  const state = { action: "the start", rounds: 0, failures: new Set<string>(), isStopped: false };
  const finished = (async () => {
    for (; !state.isStopped; state.rounds++, await sleep(20)) {
      for (const each of await wrongAnswers()) state.failures.add(`after ${state.action}: ${each}`);
    }
  })();
  return {
    state,
    /** Half of the actions follow the last one at once, so that the controller also sees several together. */
    async act<T>(action: string, work: () => Promise<T>): Promise<T> {
      state.action = action;
      const result = await work();
      const rounds = state.rounds + (random() < 0.5 ? 0 : 5);
      await eventually("the clients go on", () => state.rounds >= rounds);
      return result;
    },
    async stop(): Promise<string[]> {
      state.isStopped = true;
      await finished;
      return [...state.failures];
    },
  };
}

async function shell(command: string): Promise<string> {
  const env = { PATH: `${kubernetesFolder()}:/usr/bin:/bin`, HOME: folder.path, KUBECONFIG: cluster.plane!.kubeconfig };
  return (await promisify(execFile)("sh", ["-c", command], { cwd: folder.path, env })).stdout;
}

async function convert(...flags: string[]) {
  const access = ["--kubeconfig", cluster.plane!.kubeconfig, "--haproxy", testHaproxy("3.4")!];
  const { code, out, err } = await folder.haptic(["convert", ...access, "-o", "json", ...flags]);
  assert.notEqual(code, 2, err);
  return JSON.parse(out);
}

/** Runs the printed commands. Those that create or delete are split up, with one object each. */
async function follow({ objects, steps }, traffic: ReturnType<typeof startTraffic>, hosts: string[]): Promise<void> {
  for (const { name, commands } of steps) {
    if (name === "create") {
      for (const object of shuffled(objects)) {
        folder.write({ "gateway.yaml": JSON.stringify(object) });
        await traffic.act(`creating ${object.kind} ${idOf(object)}`, () => shell(commands[0]));
      }
    } else if (name === "confirm") {
      await eventually(
        `${hosts} are handed over`,
        async () => {
          const events = await shell(commands.join(" && "));
          return hosts.every((host) => events.includes(`"${host}"`));
        },
        LIMIT_MS,
      );
    } else {
      const split = (command: string): string[] => {
        const [, start, names] = /^(.* delete ingress) (.*)$/.exec(command) ?? [];
        return start === undefined ? [command] : names!.split(" ").map((each) => `${start} ${each}`);
      };
      for (const command of shuffled(commands.flatMap(split))) await traffic.act(command, () => shell(command));
    }
    await runCertManager();
  }
}

/** Gets a certificate from Pebble, with the solver that the issuer has for the host. */
async function renew(host: string, namespace: string) {
  const [{ spec }] = await list("cert-manager.io/v1", "ClusterIssuer");
  const { http01 } = spec.acme.solvers.find(({ selector }) => selector?.dnsNames.includes(host) ?? true);
  const issuer = await startIssuer(HAPROXY, 8080, PODS);
  try {
    return await issuer.order(host, async (challenge) => {
      const objects = http01.ingress
        ? solverIngress(challenge, namespace)
        : solverRoute(challenge, namespace, http01.gatewayHTTPRoute.parentRefs[0]);
      await cluster.apply(
        ...objects.map((each) => fresh({ ...each, spec: each.spec && { ...each.spec, ingressClassName: undefined } })),
      );
      // cert-manager tries the challenge itself before it asks for validation.
      const path = `/.well-known/acme-challenge/${challenge.token}`;
      const isServed = async () => (await send(HAPROXY, { host, path })).body.startsWith(challenge.token);
      await eventually("the challenge is served", isServed, LIMIT_MS);
    });
  } finally {
    await issuer.stop();
  }
}

async function assertServed(host: string, { certificate }): Promise<void> {
  const { fingerprint } = new X509Certificate(certificate);
  const checkServerIdentity = (_, peer) => (peer.fingerprint === fingerprint ? undefined : new Error("outdated"));
  const tls = { ca: certificate, allowPartialTrustChain: true, rejectUnauthorized: true, checkServerIdentity };
  await eventually("the new certificate is served", () => send(HAPROXY, { host, tls }), LIMIT_MS);
}

needing(test, network.missing ?? missingRealPlane() ?? missingGo ?? missingPebble())(
  `hosts move to the shared address in two batches without a wrong answer, and keep renewing (seed ${seed})`,
  async () => {
    let traffic;
    try {
      await install();
      await eventually("the Ingresses serve", async () => (assert.deepEqual(await wrongAnswers(), []), true), LIMIT_MS);
      const isPublished = ({ status }) => status.loadBalancer.ingress?.[0].ip === PUBLISHED;
      await eventually(
        "the Ingresses have the address",
        async () => (await listIngresses()).every(isPublished),
        LIMIT_MS,
      );
      traffic = startTraffic();

      const first = await convert("--namespace", "shop");
      assert.deepEqual(
        first.ingresses.filter(({ converted }) => !converted),
        [],
      );
      const order = ["create", "wait", "detach-certificates", "add-dns-source", "hand-over", "confirm", "delete"];
      assert.deepEqual(
        first.steps.map(({ name }) => name),
        order,
      );
      await follow(first, traffic, ["shop.test", "staff.test"]);

      const second = await convert();
      assert.deepEqual(
        second.ingresses.filter(({ converted }) => !converted).map(({ name }) => name),
        ["beside", "legacy"],
      );
      await follow(second, traffic, ["blog.test", "plain.test", "*.preview.test", "blog.preview.test"]);

      // The garbage collector is at work: it deletes a Certificate that still has a deleted owner.
      const [owned] = certificatesOf({ ...INGRESSES[0], metadata: { ...INGRESSES[0].metadata, uid: "gone" } });
      await cluster.apply({ ...owned, metadata: { ...owned.metadata, name: "owned" } });
      const isCollected = async () => !(await listCertificates()).map(idOf).includes("shop/owned");
      await eventually("the owned Certificate is deleted", isCollected, LIMIT_MS);
      assert.deepEqual(await traffic.stop(), []);
      assert.deepEqual(await wrongAnswers(), []);
      console.log(`${traffic.state.rounds * ANSWERS.length} requests`);

      assert.deepEqual((await listIngresses()).map(idOf), ["docs/beside", "docs/legacy"]);
      const gateways = await list("gateway.networking.k8s.io/v1", "Gateway");
      assert.deepEqual(
        gateways.map((each) => [idOf(each), each.status.addresses.map(({ value }) => value)]),
        [["infra/haptic", [PUBLISHED]]],
      );
      assert.deepEqual(
        (await listCertificates()).map(({ metadata, spec }) => [
          metadata.namespace,
          spec.secretName,
          metadata.ownerReferences,
        ]),
        ["blog/blog", "infra/central", "shop/shop", "shop/staff"].map((id) => [...id.split("/"), undefined]),
      );
      const renewed = await renew("staff.test", "shop");
      await cluster.apply(fresh(secret("shop/staff", renewed)));
      await assertServed("staff.test", renewed);
      assert.ok(new X509Certificate((await renew("plain.test", "infra")).certificate).checkHost("plain.test"));
    } finally {
      await traffic?.stop();
      folder.remove();
      await cluster.close();
    }
  },
);

test.run();
