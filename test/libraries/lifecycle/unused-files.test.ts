// runner: tier ci
/** HAProxy forgets the CA and the private key of a deleted route, once no server can need them. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { until } from "../../support/poll.ts";
import { native, opaque, site } from "../annotations/fixtures.ts";
import { caBundle, resource } from "../gateway/objects.ts";
import { secret, startBackend, workload } from "../harness/index.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";

/** An application with a CA of its own. It answers /slow only when `release` is called. */
async function startApp(name: string) {
  const authority = await createAuthority(name, new Date());
  const { certificate: cert, key } = await authority.issue([`${name}.test`], "server");
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const backend = await startBackend(name, { tls: { cert, key }, handle: ({ url }) => url === "/slow" && released });
  const annotations = { "backend-protocol": "https", "backend-ca-secret": `${name}-ca`, "backend-crt-secret": name };
  const objects = [
    ...workload(backend),
    opaque(`${name}-ca`, { "ca.crt": authority.certificate }),
    secret(name, await authority.issue(["client"], "client")),
    caBundle(name, authority.certificate),
  ];
  const policy = resource("BackendTLSPolicy", name, {
    targetRefs: [{ group: "", kind: "Service", name }],
    validation: { hostname: `${name}.test`, caCertificateRefs: [{ group: "", kind: "ConfigMap", name }] },
  });
  const routes = { Ingress: [site(name, native(annotations), name)], HTTPRoute: [policy, httpRoute(name, name)] };
  return { backend, release, objects, routes };
}

async function listLoaded(pod: LivePod): Promise<string[]> {
  const lists = await Promise.all(["cert", "ca-file"].map((noun) => pod.runtime(`show ssl ${noun}`)));
  return (lists.join("\n").match(/[^\s/]+\.pem/g) ?? []).sort();
}

podSuite("unused files", {}, (test) => {
  for (const [api, suffix] of [
    ["Ingress", "test"],
    ["HTTPRoute", "gateway.test"],
  ]) {
    test(`a deleted ${api}'s files stay while a request runs, then go, and can return`, async (pod, version) => {
      const [first, second] = [`first-${api}`, `second-${api}`].map((name) => name.toLowerCase());
      const lasting = await startApp(first);
      await pod.deploy(lasting.objects, lasting.routes[api]);
      const before = await listLoaded(pod);
      const workerBefore = await pod.workerPid();
      const { backend, release, objects, routes } = await startApp(second);
      const remove = () => pod.libraries.remove(...routes[api]) && pod.deploy();
      const untilUnloaded = () => until("the files are gone", async () => `${await listLoaded(pod)}` === `${before}`);

      await pod.deploy(objects, routes[api]);
      const loaded = await listLoaded(pod);
      assert.is(loaded.length, before.length + (api === "Ingress" ? 2 : 1));
      const slow = pod.outcome(`${second}.${suffix}`, { path: "/slow" });
      await until("the request has arrived", () => backend.requests.length > 0);
      await remove();
      if (version === "3.4") assert.equal(await listLoaded(pod), loaded);
      release();
      assert.is(await slow, second);
      await untilUnloaded();

      // The controller still takes the files for loaded.
      await pod.deploy(routes[api]);
      assert.is(await pod.outcome(`${second}.${suffix}`), second);
      await remove();
      await untilUnloaded();
      assert.is(await pod.outcome(`${first}.${suffix}`), first);
      if (version === "3.4") assert.is(await pod.workerPid(), workerBefore);
    });
  }
});
