// runner: tier release
// runner: limit 3600 s
/**
 * A user's copy of any one snippet of the last release works with today's other snippets: routes are served, and the
 * embedded tests of all libraries pass. `HAPTIC_SNIPPETS=REGEX` selects tests by their title.
 * `HAPTIC_SINCE=COMMIT` selects the copies of the snippets that were edited since then, and of their direct users.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { runTests } from "../../../src/cli/validate/run-tests.ts";
import { readCatalog } from "../../../src/engine/config/index.ts";
import { LIBRARIES_FOLDER } from "../../../src/engine/config/library-files.ts";
import { Libraries, readEachLibrary } from "../../../tools/release/contracts/libraries.ts";
import { isCopyAccepted } from "../../../tools/release/contracts/removals.ts";
import { readLibraries } from "../../../tools/release/names/collect.ts";
import { ROOT } from "../../e2e/harness/configuration.ts";
import { releaseSource } from "../../parts/release-source.ts";
import { testHaproxy } from "../../support/parts.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { config, failures, loadText, toYaml } from "../../unit/adapters/validation/suite.ts";
import { startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { APIS, clientOf, outcomes, site, withEdge } from "../routes/site.ts";
import { traefikCrds } from "../traefik/objects.ts";

/** The embedded tests take ten seconds, so they get several unrelated copies at once. */
const BATCH_SIZE = 4;

const test = needing(base, testHaproxy("3.4") ? undefined : "HAProxy 3.4 is not installed");
const wanted = new RegExp(process.env["HAPTIC_SNIPPETS"] ?? "");
const since = process.env["HAPTIC_SINCE"];
const today = new Libraries(readEachLibrary(ROOT));
const release = new Libraries(readEachLibrary(await releaseSource(LAST_RELEASE)));
const libraries = [
  "client-lists",
  "haproxytech",
  "nginx-ingress",
  "shared-address",
  "spoa-hub",
  "traefik",
  "zone-aware-routing",
];
const objects = [
  workload(await startBackend("web")),
  site("open", { "cors-enable": "true" }),
  site("office", { "allowlist-source-range": "192.0.2.1" }),
  site("auth", { "auth-url": "http://web.default.svc.cluster.local/" }),
];
const EXPECTED = { open: "web", office: 403, "auth/a//b": "web" };

async function assertServes(replacement: object): Promise<void> {
  const rendered = await withEdge({ libraries, crds: traefikCrds, ...replacement })
    .put(...objects)
    .render();
  const proxy = await serve(rendered);
  try {
    for (const api of APIS) assert.equal(await outcomes(clientOf({ proxy, rendered }, api), EXPECTED), EXPECTED, api);
  } finally {
    await proxy.close();
  }
}

async function assertLoads(copies: [string, string][]): Promise<void> {
  const templateSnippets = Object.fromEntries(copies.map(([name, template]) => [name, { template }]));
  const bundled = readCatalog().map(({ name }) => name);
  const loaded = loadText(toYaml({ ...config(), spec: { templateSnippets } }), { bundled });
  assert.equal(Object.values(failures(await runTests(loaded))).join("\n"), "");
}

/** Copies need not work together, so a failing batch is split until one copy fails alone. */
async function findFaults(copies: [string, string][]): Promise<string[]> {
  try {
    await assertLoads(copies);
    return [];
  } catch (error) {
    if (copies.length === 1) return [`${copies[0][0]}: ${error.actual ?? error.message}`];
    const half = copies.length >> 1;
    return [...(await findFaults(copies.slice(0, half))), ...(await findFaults(copies.slice(half)))];
  }
}

function readSnippetsAt(commit: string) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-libraries-"));
  try {
    execFileSync("git", ["-C", ROOT, "archive", `--output=${folder}/libraries.tar`, commit, LIBRARIES_FOLDER]);
    execFileSync("tar", ["-xf", "libraries.tar"], { cwd: folder });
    return readLibraries(folder).templateSnippets;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const earlier = since === undefined ? undefined : readSnippetsAt(since);
const isEdited = (name: string) => earlier?.[name]?.template !== today.templates.get(name);
const isAffected = (name: string) =>
  [name, ...release.referencesOf(name).flatMap((each) => today.resolve(each))].some(isEdited);

const add = (title: string, run: () => Promise<void>) => wanted.test(title) && test(title, run);
const { haproxyConfig } = release.spec;
const copies = [...release.templates]
  .filter(([name]) => release.snippets.has(name) && isCopyAccepted(name, release, today))
  .filter(([name, template]) => template !== today.templates.get(name) && isAffected(name));

add(`routes work with the haproxyConfig of ${LAST_RELEASE}`, () => assertServes({ haproxyConfig }));
for (const [name, template] of copies) {
  add(`routes work with ${name} of ${LAST_RELEASE}`, () => assertServes({ snippets: { [name]: template } }));
}

// Neighbors in a file belong together, and one could make up for a fault of the other.
const count = Math.ceil(copies.length / BATCH_SIZE);
for (const batch of Map.groupBy(copies, (_, index) => index % count).values()) {
  add(`the embedded tests pass with these copies: ${batch.map(([name]) => name).join(", ")}`, async () =>
    assert.equal(await findFaults(batch), []),
  );
}

test.run();
