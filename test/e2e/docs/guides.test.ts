// runner: tier full
// runner: needs haproxy, kubectl
// runner: open realm
// runner: limit 300 s
/**
 * Runs the examples of guides as recipes.test.ts runs a recipe, each in its own HAProxy with the recipes' common setup.
 * A guide also has fragments, so only its named YAML blocks, its `console` blocks and its `openssl` blocks count.
 */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { runInNewContext } from "node:vm";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { runSignIn } from "../../../src/sidecars/signin/index.ts";
import { withGatewayClass } from "../../libraries/gateway/objects.ts";
import { endpointSlice, startBackend } from "../../libraries/harness/index.ts";
import { missingPrograms } from "../../parts/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import * as format from "./recipe-page.ts";
import { prepareCluster, serveRecipes } from "./recipe-site.ts";
import * as standIns from "./recipe-stand-ins.ts";
import { sessionPages } from "./session-pages.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("kubectl"));
const read = (path: string) => readFileSync(join(format.folder, path), "utf8");
const setup = format.parsePage("README.md", read("README.md"));

async function startPod(service: string, name: string, handle) {
  const { address, port } = await startBackend(name, { handle });
  const endpoints = [{ addresses: [address], targetRef: { kind: "Pod", name } }];
  return endpointSlice(service, { ports: [{ name: "http", port }], endpoints }, name);
}

/** Serves the request handler of the Pod's own script on a free port. */
function startScript(objects) {
  const { metadata, spec } = objects.find(({ kind }) => kind === "Pod");
  const createServer = (handle) => ({ listen: () => startPod(metadata.name, metadata.name, handle) });
  return [runInNewContext(spec.containers[0].args[0], { http: { createServer } })];
}

const startReplicas = () =>
  ["web-1", "web-2", "web-3"].map((name) =>
    startPod("web", name, (_request, response) => response.end(`Hostname: ${name}\n`)),
  );

/** For each guide, the Services whose pods differ from those of the recipes. */
const GUIDES = {
  "annotations.md": {},
  "external-auth.md": { auth: startScript },
  "gateway-api.md": {},
  "ingress.md": {},
  "jwt.md": {},
  "route-policies.md": {},
  "session-persistence.md": { web: startReplicas },
};

const PAGES = [
  ...Object.entries(GUIDES).map(([name, pods]) => ({ name: `guides/${name}`, text: read(`../guides/${name}`), pods })),
  ...sessionPages.map(({ name, later }) => ({
    name: `${name}, in the form of Gateway API 1.7,`,
    text: later,
    pods: GUIDES[basename(name)] ?? {},
  })),
];

for (const { name, text, pods } of PAGES) {
  test(`the commands in docs/${name} give the documented output`, async () => {
    const blocks = text.match(/^```(yaml\n# \S+\.yaml\n|console\n|sh\nopenssl ).*?^```$/gms);
    const page = format.parsePage(name, blocks.join("\n"));
    assert.ok(page.checks.length > 0, "it has no request");
    const createDependents = (object, index, objects) => {
      const start = object.kind === "Service" && pods[object.metadata.name];
      return start ? Promise.all(start(objects)) : standIns.createDependents(object, index, objects);
    };
    const recipes = { ...format, ...standIns, createDependents, signInAsAlice: () => "" };
    const cluster = await prepareCluster(recipes, [setup, page]);
    const objects = cluster.objects.filter(({ kind }) => kind !== "Pod");
    const site = await serveRecipes({ ...cluster, objects }, { withGatewayClass, runSignIn });
    try {
      assert.equal(site.events, []);
      for (const check of page.checks) format.assertOutput(check, (await site.run(check.command)).output);
    } finally {
      await site.close();
    }
  });
}

test.run();
