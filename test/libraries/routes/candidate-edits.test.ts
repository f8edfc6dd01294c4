/** HAProxy applies an update while Lua searches for a route: on another thread, or when the script yields. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { native } from "../annotations/fixtures.ts";
import { backendRef, route } from "../gateway/objects.ts";
import { PAUSE_SEARCH } from "../harness/candidates.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { httpRoute, podSuite } from "../lifecycle/pod.ts";
import { ingressRoute, rule } from "../traefik/objects.ts";
import { editsOf, REQUEST, SITES } from "./match-forms.ts";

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

/** The outcome of a request whose search pauses while the edit is deployed. */
async function outcomeAcross(pod, edit, host, { path, headers = {} }) {
  const outcome = pod.outcome(host, { path, headers: { ...headers, "x-pause": gate.address().port } });
  const [search] = await once(gate, "connection");
  assert.equal(await pod.deploy(edit), "runtime", pod.reasons());
  search.on("error", () => {}).end("continue\n");
  return outcome;
}

const options = { libraries: ["nginx-ingress", "traefik"], snippets: PAUSE_SEARCH };

podSuite("an edit during a search", options, (test) => {
  for (const [host, [first, ...edits]] of Object.entries(VERSIONS)) {
    test(`the request falls to no wider rule of ${host}`, async (pod) => {
      const wider = [httpRoute("shop", "web"), ingress("open", { "nginx.test/": "web", "traefik.test/": "web" })];
      await pod.deploy(pods, wider, first);
      for (const edit of edits) assert.equal(await outcomeAcross(pod, edit, host, { path: "/admin" }), "admin");
    });
  }

  test("an edit of the wider rule does not let it win over an expression", async (pod) => {
    await pod.deploy(VERSIONS["nginx.test"][0]);
    const edit = ingress("open", { "nginx.test/": "web" }, {}, native({ "response-set-header": "X-Team shop" }));
    assert.equal(await outcomeAcross(pod, edit, "nginx.test", { path: "/admin" }), "admin");
  });
});

// With one thread, each search finds the candidates that earlier requests have cached.
podSuite("an edit during a later search", { ...options, extraContext: { threads: 1, nativeSteps: false } }, (test) => {
  for (const [kind, site] of Object.entries(SITES)) {
    test(`an ${kind} keeps the request, whichever form its match takes`, async (pod) => {
      const lost = [];
      // An exact path is found before any list, so its search does not pause.
      for (const { title, before, after } of editsOf(site).filter((edit) => edit.before !== site.forms["exact path"])) {
        await pod.deploy(pods, site.neighbours["an expression"], before);
        assert.equal(await pod.outcome(site.host, REQUEST), "admin");
        if ((await outcomeAcross(pod, after, site.host, REQUEST)) !== "admin") lost.push(title);
      }
      assert.deepEqual(lost, []);
    });
  }
});
