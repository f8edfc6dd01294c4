// runner: tier full
// runner: limit 900 s
/** A user's copy of any one snippet of the last release works with today's other snippets. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { readLibraries } from "../../../tools/release/names/collect.ts";
import { ROOT } from "../../e2e/harness/configuration.ts";
import { releaseSource } from "../../parts/images.ts";
import { LAST_RELEASE } from "../../support/last-release.ts";
import { testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { APIS, clientOf, outcomes, site, withEdge } from "../routes/site.ts";

const test = needing(base, testHaproxy("3.4") ? undefined : "HAProxy 3.4 is not installed");
const released = readLibraries(await releaseSource(LAST_RELEASE.commit));
const today = readLibraries(ROOT).templateSnippets;
const libraries = ["nginx-ingress", "shared-address", "spoa-hub", "zone-aware-routing"];
const objects = [
  workload(await startBackend("web")),
  site("open", { "cors-enable": "true" }),
  site("office", { "allowlist-source-range": "192.0.2.1" }),
  site("auth", { "auth-url": "http://web.default.svc.cluster.local/" }),
];
const EXPECTED = { open: "web", office: 403, "auth/a//b": "web" };

async function assertServes(replacement: object): Promise<void> {
  const rendered = await withEdge({ libraries, ...replacement })
    .put(...objects)
    .render();
  const proxy = await serve(rendered);
  try {
    for (const api of APIS) assert.equal(await outcomes(clientOf({ proxy, rendered }, api), EXPECTED), EXPECTED, api);
  } finally {
    await proxy.close();
  }
}

test("routes work with the released haproxyConfig", () => assertServes({ haproxyConfig: released.haproxyConfig }));

for (const [name, { template }] of Object.entries(released.templateSnippets))
  if (template !== today[name]?.template)
    test(`routes work with the released ${name}`, () => assertServes({ snippets: { [name]: template } }));

test.run();
