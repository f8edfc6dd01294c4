// runner: limit 400 s
// runner: seeds 2
/** The names of a listener's certificate share a crt-list line, and behave as with the last release's line for each. */
import * as assert from "uvu/assert";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { importReleased } from "../../support/last-release.ts";
import { generator, sampleOf, whole } from "../../support/random.ts";
import { isFullTier, scenarioSeeds } from "../../support/tier.ts";
import { OPTIONS } from "../../unit/engine/plan/worlds.ts";
import { issue, secret, send } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { caSecret, CLIENT, RSA_CLIENT, rsaSecret } from "../owners/certificates.ts";
import { caBundle, certificates, gateway, listener, podPort, resource } from "./objects.ts";

const released = await importReleased("test/libraries/gateway/objects.ts");

const STEPS = isFullTier ? 30 : 8;
const PORTS = { open: 443, mutual: 8443 };
const NAMES = ["a.one.test", "b.one.test", "c.one.test", "*.one.test", "a.two.test", "b.two.test", "*.two.test"];
const HOSTNAMES = ["*.one.test", "*.two.test", "*.test", "a.one.test", "b.two.test", undefined];
const SECRETS = ["first", "second", "third"];
const NAMESPACES = ["default", "team"];

const ecdsaSecret = async (id: string, names: string[]) => secret(id, await issue([id.replace("/", "-"), ...names]));

/** The listeners of the Gateway keep both ports bound, and only the second asks for a client's certificate. */
const validation = { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }] };
const anchor = (port) => listener(`at-${port}`, "HTTPS", port, { hostname: "anchor.other", tls: certificates("own") });
const base = [
  gateway("edge", Object.values(PORTS).map(anchor), {
    allowedListeners: { namespaces: { from: "All" } },
    tls: { frontend: { default: {}, perPort: [{ port: PORTS.mutual, tls: { validation } }] } },
  }),
  caBundle("ca", atob(caSecret("default").data["ca.crt"])),
  await ecdsaSecret("default/own", ["anchor.other"]),
];

const set = (id: string, hostname: string | undefined, secrets: string[], port = PORTS.open) =>
  resource("ListenerSet", id, {
    parentRef: { name: "edge", namespace: "default" },
    listeners: [listener("https", "HTTPS", port, { hostname, tls: certificates(...secrets) })],
  });

/** Two of three certificates have an ECDSA key. */
function randomSecret(random, id: string) {
  const names = sampleOf(random, NAMES, 1 + whole(random, 5));
  return whole(random, 3) > 0 ? ecdsaSecret(id, names) : rsaSecret(id, names.join(",DNS:"));
}

function randomSet(random, id: string) {
  const secrets = sampleOf(random, SECRETS, whole(random, 3) > 0 ? 1 : 2);
  const port = whole(random, 4) > 0 ? PORTS.open : PORTS.mutual;
  return set(id, HOSTNAMES[whole(random, HOSTNAMES.length)], secrets, port);
}

const idsOf = (names: string[]) => NAMESPACES.flatMap((namespace) => names.map((name) => `${namespace}/${name}`));
const SECRET_IDS = idsOf(SECRETS);
const SET_IDS = idsOf(["x", "y", "z"]);

function randomEdit(random) {
  const [id] = sampleOf(random, [...SECRET_IDS, ...SET_IDS], 1);
  return SECRET_IDS.includes(id) ? randomSecret(random, id) : randomSet(random, id);
}

/** The certificate that each kind of client gets for each name on each port. */
async function handshakes(address: string, rendered) {
  const clients = { plain: {}, identified: CLIENT, rsa: { ...CLIENT, ...RSA_CLIENT } };
  const results = {};
  for (const [portName, port] of Object.entries(PORTS)) {
    for (const host of [...NAMES.map((name) => name.replace("*", "other")), "other.test"]) {
      for (const [client, tls] of Object.entries(clients)) {
        const response = await send(address, { host, tls, port: podPort(rendered, port) }).catch(() => undefined);
        results[`${portName} ${host} ${client}`] = response?.certificate ?? "refused";
      }
    }
  }
  return results;
}

async function linesOf(pod, certificate: string): Promise<string[]> {
  const lists = (await pod.runtime("show ssl crt-list")).match(/\S*gateway-https\S*/g);
  const texts = await Promise.all(lists.map((list) => pod.runtime(`show ssl crt-list ${list}`)));
  return texts.flatMap((text) => text.split("\n")).filter((line) => line.includes(certificate));
}

podSuite("crt-list lines of listeners", {}, (test) => {
  const apps = (count: number) => Array.from({ length: count }, (_, index) => `application-${index}.shop.test`);

  test("a certificate has one line, or as many as its names need, and its edits cause no reload", async (pod) => {
    const shop = [set("shop", "*.shop.test", ["shop"]), await ecdsaSecret("default/shop", apps(16))];
    const rendered = await pod.libraries.put(base, shop).render();
    await pod.apply(rendered);
    assert.is((await linesOf(pod, "default_shop")).length, 1);
    for (const [count, lines] of [
      [15, 1],
      [200, 2],
      [2, 1],
    ]) {
      assert.is(await pod.deploy(await ecdsaSecret("default/shop", apps(count))), "runtime");
      assert.is((await linesOf(pod, "default_shop")).length, lines);
      const response = await pod.get(apps(count).at(-1), { tls: true, port: podPort(rendered, PORTS.open) });
      assert.is(response.certificate, "default-shop");
    }
    pod.libraries.remove(shop);
  });

  for (const seed of scenarioSeeds()) {
    test(`each name keeps its certificate and client check, and no edit newly reloads (seed ${seed})`, async (pod, version) => {
      const random = generator(seed);
      const objects = [...base, ...SET_IDS.map((id) => randomSet(random, id))];
      for (const id of SECRET_IDS) objects.push(await randomSecret(random, id));
      const old = released.withGatewayClass({ version }).put(objects);
      let before = await old.render();
      await pod.deploy(objects);
      for (let step = 1; step <= STEPS; step++) {
        const edit = await randomEdit(random);
        const after = await old.put(edit).render();
        const rendered = await pod.libraries.put(edit).render();
        const mode = await pod.apply(rendered);
        const hadReload = diffPlans(after.result.plan, before.result.plan, OPTIONS).verdict === "reload";
        assert.ok(hadReload || mode !== "reload", `step ${step}: ${pod.reasons()}`);
        const proxy = await serve(after);
        const expected = await handshakes(proxy.address, after).finally(() => proxy.close());
        assert.ok(new Set(Object.values(expected)).size > 1, "some handshakes succeed, and some are refused");
        assert.equal(await handshakes(pod.address, rendered), expected, `step ${step}`);
        before = after;
      }
    });
  }
});
