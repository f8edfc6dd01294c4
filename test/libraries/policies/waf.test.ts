// runner: tier full
// runner: needs haproxy, spop
/** `spec.waf` of an HAProxyRoutePolicy, with the test agent. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { basename, join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Folder } from "../../e2e/cli/harness.ts";
import { spopPython } from "../../parts/spop.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { native, repeat } from "../annotations/fixtures.ts";
import { gateway, listener } from "../gateway/objects.ts";
import { reasons } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { annotated, withEdge } from "../routes/site.ts";
import {
  guarded,
  immutableMap,
  manifests,
  onKinds,
  policy,
  serviceOf,
  site,
  startPod,
  target,
  uses,
} from "./fixtures.ts";

const lenient = { policy: "lenient", catalogRef: { name: "inspected" } };
const objects = [
  manifests("inspected"),
  serviceOf("web", await startPod("web")),
  site("inspected"),
  immutableMap("other", { rules: "strict: {words: [different]}" }),
  guarded("other", { waf: { policy: "strict", catalogRef: { name: "other", key: "rules" } } }),
  guarded("lenient", { waf: lenient }),
  guarded("default", { waf: { policy: "default" } }),
  guarded("detect", { waf: { policy: "default", mode: "detect" } }),
  site("forced", "web", uses("lenient")),
  ["strict", "watched"].map((name) => gateway(name, [listener("http", "HTTP", 80)])),
  policy("strict", { ...target("strict"), waf: { policy: "default" } }),
  policy("watched", { ...target("watched"), waf: { ...lenient, mode: "detect" } }),
  site("weaker", "web", uses("lenient"), "strict"),
  site("annotated", "web", { filters: [] }, "strict").map((each) => annotated(each, native({ "waf-mode": "detect" }))),
  site("stricter", "web", uses("default"), "watched"),
];

for (const version of haproxyVersions) {
  const missing = spopPython() === undefined ? "needs Python's haproxyspoa" : missingHaproxy(version);
  const test = needing(suite(`WAF of route policies on HAProxy ${version}`), missing);
  const both = onKinds(test);
  let agent, folder;

  test("WAF rule sets are written as files for the SPOE agent, and HAProxy starts without warnings", async (context) => {
    folder = new Folder();
    agent = spawn(spopPython(), [join(import.meta.dirname, "../spoa/agent.py"), join(folder.path, "spoa-hub-words")], {
      stdio: ["ignore", "pipe", "ignore"],
    });
    const spoaHub = {
      address: `127.0.0.1:${Number(String(await once(agent.stdout, "data")))}`,
      timeout: "2s",
      allowCatalogs: true,
      routes: { "httproute/default/forced": "default", "grpcroute/default/forced": "default" },
      files: { words: "forbidden" },
    };
    const libraries = withEdge({ version, libraries: ["spoa-hub"], extraContext: { spoaHub } });
    context.rendered = await libraries.put(...objects).render();
    const files = [...context.rendered.files].filter(([path]) => path.startsWith("general/spoa-hub-"));
    assert.is(files.length, 3);
    folder.write(Object.fromEntries(files.map(([path, text]) => [basename(path), text])));
    context.proxy = await serve(context.rendered);
    assert.not.match(context.proxy.stderr(), /(WARNING|ALERT).* config :/);
  });

  both("the WAF blocks a request only by the rules that its own route's policy references", async ({ get }) => {
    const outcomes = (name) => repeat(3, (i) => get(`${name}/${["forbidden", "secret", "different"][i]}`));
    assert.equal(await outcomes("default"), [403, "web", "web"]);
    assert.equal(await outcomes("inspected"), ["web", 403, "web"]);
    assert.equal(await outcomes("other"), ["web", "web", 403]);
    assert.equal(await outcomes("lenient"), ["web", "web", "web"]);
  });

  both("the WAF inspects request bodies on an HTTPRoute, but not on a GRPCRoute", async ({ outcome, kind }) => {
    assert.is(await outcome("inspected", { method: "POST", body: "secret" }), kind === "HTTPRoute" ? 403 : "web");
  });

  both(
    "a WAF policy in detect mode logs a deny verdict but lets the request through",
    async ({ outcome, proxy, kind }) => {
      assert.is(await outcome(`detect/forbidden-${kind}`), "web");
      assert.is(JSON.parse(await proxy.logLine(`forbidden-${kind}`)).waf, "deny");
    },
  );

  both(
    "a route's own WAF settings cannot let through requests that the admin's or the Gateway's WAF blocks",
    async ({ outcome, rendered, kind }) => {
      assert.is(await outcome("forced", { method: "POST", body: "forbidden" }), 403);
      for (const name of ["weaker", "annotated"]) assert.is(await outcome(`${name}/forbidden`, { via: "strict" }), 403);
      assert.equal(reasons(rendered, `${kind} default/weaker`), ["WAFPolicyOverridden"]);
      assert.is(await outcome("stricter/forbidden", { via: "watched" }), 403);
    },
  );

  both("routes with a WAF policy answer 503 while the SPOE agent is down", async ({ outcome }) => {
    if (agent.kill()) await once(agent, "exit");
    assert.equal([await outcome("default"), await outcome("inspected")], [503, 503]);
  });

  test.after(async ({ proxy }) => {
    agent?.kill();
    folder?.remove();
    await proxy?.close();
  });
  test.run();
}
