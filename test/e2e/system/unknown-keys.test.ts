// runner: tier full
// runner: limit 300 s
/** A provider signs with a new key at once, long before the next periodic download. */
import { setTimeout as sleep } from "node:timers/promises";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { send } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { jwksUrl, keySet, provider, responses, tokenOf } from "./issuer.ts";
import { clusterObjects, ingress, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const downloadsOf = (path) => provider.requests.filter(({ url }) => url === path).length;
const hasBothKeySets = ({ handle }) =>
  handle.variables["httpSources"]().filter(({ accepted, attempts }) => accepted && attempts > 0).length === 2;

for (const version of ["3.4", "3.0"]) {
  const test = needing(base, missingHaproxy(version));

  test(`an unknown key id at one pod causes one download, and the key reaches all pods (${version})`, async () => {
    const paths = { ann: `/named-${version}`, bob: `/listed-${version}?tenant=bob` };
    const extraContext = {
      jwt: { allowedJWKSURLs: [jwksUrl(paths.bob)], refreshInterval: "1h" },
      identityProviders: { corp: { issuer: "corp", jwksURL: jwksUrl(paths.ann), namespaces: ["ann"] } },
    };
    const system = new System({ version, extraContext });
    const statusAt = async ({ address }, name, key) => {
      const headers = { authorization: `Bearer ${tokenOf(key, { iss: "corp", aud: "api" })}` };
      return (await send(address, { host: `${name}.test`, headers })).status;
    };
    const awaitKey = async (name, key) => {
      for (const pod of system.pods) {
        await eventually(`key ${key} works for ${name}`, async () => (await statusAt(pod, name, key)) === 200);
      }
    };
    try {
      await system.start([
        ...(await clusterObjects()),
        ...["ann", "bob"].flatMap(workload),
        ingress("ann", "api", ["/"], { "jwt-providers": "corp=api", "jwt-algorithm": "ES256" }),
        ingress("bob", "api", ["/"], { "jwt-jwks-url": jwksUrl(paths.bob), "jwt-algorithm": "ES256" }),
      ]);
      for (const [name, path] of Object.entries(paths)) {
        await eventually("both controllers have the keys", () => system.replicas.values().every(hasBothKeySets));
        await system.settle();
        await awaitKey(name, 0);
        // A controller repeats its first download if its configuration is not active five seconds later.
        const downloadsBefore = downloadsOf(path);
        responses[path] = keySet(0, 1);
        const started = performance.now();
        assert.is(await statusAt(system.pods[1], name, 1), 401);
        await eventually("the leader downloads the keys", () => downloadsOf(path) === downloadsBefore + 1);
        await awaitKey(name, 1);
        console.log(`HAProxy ${version}: all pods took the key in ${Math.round(performance.now() - started)} ms`);
        for (let i = 0; i < 30; i++, await sleep(100)) {
          for (const pod of system.pods) assert.is(await statusAt(pod, name, 2), 401);
        }
        assert.ok(downloadsOf(path) <= downloadsBefore + 1 + (performance.now() - started) / 30_000);
      }
      await system.settle();
      const { kube } = await system.leader();
      const writes = () => JSON.stringify(Object.entries(kube.counters.writes).filter(([key]) => !/lease/i.test(key)));
      await eventually("several polls pass without a write", async () => {
        const before = writes();
        await sleep(3_000);
        return writes() === before;
      });
    } finally {
      await system.close();
    }
  });
}

base.run();
