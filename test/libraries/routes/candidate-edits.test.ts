/** HAProxy applies an update while Lua searches for a route: on another thread, or when the script yields. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { backendRef, route } from "../gateway/objects.ts";
import { PAUSE_SEARCH } from "../harness/candidates.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { httpRoute, podSuite } from "../lifecycle/pod.ts";
import { ingressRoute, rule } from "../traefik/objects.ts";

const pods = [workload(await startBackend("web")), workload(await startBackend("admin"))].flat();
const gate = createServer();
await once(gate.listen(0, "127.0.0.1").unref(), "listening");

const gatewayRoute = (type, value) =>
  route("admin", [{ matches: [{ path: { type, value } }], backendRefs: [backendRef("admin")] }], {
    hostnames: ["shop.gateway.test"],
  });
const nginxIngress = (path, usesRegex) =>
  ingress("admin", { [`nginx.test${path}`]: "admin" }, {}, { "nginx.ingress.kubernetes.io/use-regex": `${usesRegex}` });
const traefikRoute = (pattern) =>
  ingressRoute("admin", [rule(`Host(\`traefik.test\`) && PathRegexp(\`${pattern}\`)`, "admin")]);

/** Every version of each object matches /admin. */
const VERSIONS = {
  "shop.gateway.test": [
    gatewayRoute("RegularExpression", "/adm.*"),
    gatewayRoute("RegularExpression", "/admi.*"),
    gatewayRoute("Exact", "/admin"),
  ],
  "nginx.test": [nginxIngress("/adm.*n", true), nginxIngress("/admi.*n", true), nginxIngress("/admin", false)],
  "traefik.test": [traefikRoute("^/adm.*n"), traefikRoute("^/admi.*n")],
};

podSuite("an edit during a search", { libraries: ["nginx-ingress", "traefik"], snippets: PAUSE_SEARCH }, (test) => {
  for (const [host, [first, ...edits]] of Object.entries(VERSIONS)) {
    test(`the request falls to no wider rule of ${host}`, async (pod) => {
      const wider = [httpRoute("shop", "web"), ingress("open", { "nginx.test/": "web", "traefik.test/": "web" })];
      await pod.deploy(pods, wider, first);
      for (const edit of edits) {
        const outcome = pod.outcome(host, { path: "/admin", headers: { "x-pause": gate.address().port } });
        const [search] = await once(gate, "connection");
        assert.equal(await pod.deploy(edit), "runtime", pod.reasons());
        search.on("error", () => {}).end("continue\n");
        assert.equal(await outcome, "admin");
      }
    });
  }
});
