/** Annotations through the controller, the agent and HAProxy 3.4. */
import { resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../../src/toolkit/devcluster/cluster.ts";
import { haproxyIngress, native, nginx, opaque, site, withTls } from "../../libraries/annotations/fixtures.ts";
import { ingress, issue, send, startBackend, workload } from "../../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";

const test = needing(base, missingHaproxy("3.4"));
const CRYPT_HASH = "$5$9rEcEU4cuyrxNe/c$OJ61Gh0.Tuvc3Oh.DmyO5UMWE6Ue6k2xy0DpbMIH.TC";

const countDeploymentsOfB = (log) => log.filter((line) => /Ingress default\/b\b.*: deployed/.test(line)).length;

async function changeAnnotations({ api: { objects }, pods }, log) {
  const { address } = pods[0].spec;
  const apply = (...list) => {
    for (const {
      metadata: { name, namespace, labels, annotations },
      ...rest
    } of list.flat()) {
      objects.apply({ ...rest, metadata: { name, namespace, labels: labels ?? {}, annotations: annotations ?? {} } });
    }
  };
  const get = async (name, password = "") =>
    (await send(address, { host: `${name}.test`, headers: { authorization: `Basic ${btoa(`user:${password}`)}` } }))
      .outcome;
  const expect = (name, outcome, password) =>
    until(`${name} results in ${outcome}`, async () => (await get(name, password)) === outcome, 30_000);
  const worker = async () => /pid = <\/b> (\d+)/.exec((await send(address, { port: 8404, path: "/stats" })).body)[1];

  const first = await worker();
  apply(workload(await startBackend("shop")), site("a", nginx({ "auth-secret": "users" }), "shop"));
  await expect("a", 503);
  for (const password of ["first", "second"]) {
    apply(opaque("users", { auth: `user:{PLAIN}${password}` }));
    await expect("a", "shop", password);
  }
  assert.is(await get("a", "first"), 401);
  const networks = Array.from({ length: 999 }, (_, i) => `2001:db8::${i}`);
  apply(site("b", nginx({ "allowlist-source-range": networks }), "shop"));
  await expect("b", 403);
  // HAProxy enforces a change before the console hears of it, and an edit in between would share its line.
  await until("the first change is printed", () => countDeploymentsOfB(log) === 1, 30_000);
  apply(site("b", nginx({ "allowlist-source-range": [...networks, "127.0.0.0/8"] }), "shop"));
  await expect("b", "shop");
  assert.is(await worker(), first);

  // External auth keeps working while other Ingresses reload HAProxy.
  apply(workload(await startBackend("login")), site("c", nginx({ "auth-url": "http://login/" }), "login"));
  await expect("c", "login");
  const outcomes = new Set();
  apply(opaque("users", { auth: `user:${CRYPT_HASH}` }), opaque("ca", { "ca.crt": (await issue(["ca"])).ca }));
  apply(site("oauth", native({ oauth: "oauth2_proxy" }), "shop"));
  apply(site("mtls", nginx({ "auth-tls-secret": "ca" }), "shop", withTls));
  apply(
    site(
      "tuned",
      {
        ...native({ affinity: "cookie", "consistent-hash-by": "$uri" }),
        ...haproxyIngress({ "health-check-uri": "/", "initial-weight": 5 }),
      },
      "shop",
    ),
  );
  for (let i = 0; i < 5000 && (await get("tuned")) !== "shop"; i++) {
    for (const outcome of await Promise.all([get("c"), get("c"), get("c")])) outcomes.add(outcome);
  }
  assert.equal([...outcomes], ["login"]);
  await expect("a", "shop", "third");
  await expect("mtls", 403);
  const published = () => objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg");
  await until("haproxy.cfg is withheld", () => published()[0].spec.content.includes("published as a Secret"), 30_000);
  assert.not.match(JSON.stringify(published()), CRYPT_HASH);

  const second = await worker();
  // The semicolon makes the agent replace the prefix map, which oauth reads with a second match type.
  apply(ingress("d", { "d.test/": "shop", "d.test/a;b": "shop" }));
  await expect("d", "shop");
  apply(workload({ ...(await startBackend("next", { address: "127.0.0.2" })), name: "shop" }));
  await expect("tuned", "next");
  assert.is(await worker(), second);
}

test("changes to an Ingress's basic auth Secret and IP allow list annotation take effect without an HAProxy reload", async () => {
  const log = [];
  const cluster = startDevCluster(
    {
      manifests: resolve(import.meta.dirname, "../../../examples/demo"),
      libraries: ["nginx-ingress", "haproxytech", "haproxy-ingress"],
      haproxy: testHaproxy("3.4"),
      environment: process.env,
      pods: 1,
      controllers: 1,
      apiPort: 6443,
      httpPort: 8080,
      keep: false,
    },
    { line: (text) => void log.push(text) },
  );
  await cluster.live
    .then(() => changeAnnotations(cluster.session, log))
    .catch((error) => assert.unreachable(`${error.stack}\n${error.details ?? ""}\n${log.join("\n")}`))
    .finally(() => cluster.stop());
  // The second change of this Ingress edits only an annotation.
  assert.is(countDeploymentsOfB(log), 2, log.join("\n"));
});

test.run();
