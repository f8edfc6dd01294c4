// runner: tier ci
// runner: beside
// runner: needs haproxy, kubectl, xds-protos
// runner: open realm
/**
 * Serves all pages of docs/recipes from one HAProxy in zone a, with zone-aware routing. A `yaml` block is saved under the name in its
 * first line, an `sh` block is run, and `kubectl` commands supply the objects. Then each other command of a `console` block is run
 * once. It must print the lines shown below it, in that order, where `…` matches any text.
 * A block named `NAME-values.yaml` has Helm values, whose `extraContext`, `files` and `signIn` apply to all pages.
 */
import { exec } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { parse, parseAllDocuments } from "yaml";
import { podPort, withGatewayClass } from "../../libraries/gateway/objects.ts";
import { service } from "../../libraries/harness/index.ts";
import { type Proxy, serve } from "../../libraries/harness/proxy.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { missingXdsProtos } from "../../parts/xds-protos.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { assertOutput, folder, INSTALLING_RECIPES, parsePage } from "./recipe-page.ts";
import { signInAsAlice, startSidecar, withLocalIssuer } from "./recipe-sign-in.ts";
import { createDependents, identityProvider, publicAuthority } from "./recipe-stand-ins.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("kubectl") ?? missingXdsProtos());
const cwd = mkdtempSync(join(tmpdir(), "haptic-recipes-"));
process.on("exit", () => rmSync(cwd, { recursive: true }));

const extraContextOf = ({ controller, signIn }) => ({
  ...controller?.config.templatingSettings?.extraContext,
  ...(signIn && { ssoAuth: signIn }),
});

function readPage(name: string) {
  const page = parsePage(name, withLocalIssuer(readFileSync(join(folder, name), "utf8")));
  return { ...page, values: [...page.valuesFiles.values()].map((text) => parse(text)) };
}

const variables = { ...identityProvider.tokens, COOKIES: "" };

async function run(command: string): Promise<string> {
  const PATH = `${dirname(programPath("kubectl"))}:${process.env["PATH"]}`;
  const env = { PATH, HOME: cwd, KUBECONFIG: join(cwd, "no-kubeconfig"), ...variables };
  return (await promisify(exec)(command, { cwd, env, timeout: 30_000 })).stdout;
}

/** Runs a page's setup commands and returns the objects that they would create in a cluster. */
async function collectObjects({ name, files, setup }: ReturnType<typeof readPage>) {
  const manifests: string[] = [];
  const applied: string[] = [];
  for (const command of setup) {
    const file = /^kubectl apply -f (\S+)$/.exec(command)?.[1];
    if (file !== undefined) applied.push(file);
    else if (command.startsWith("kubectl ")) manifests.push(await run(`${command} --dry-run=client -o yaml`));
    else await run(command);
  }
  assert.equal(applied, [...files.keys()], `${name} must apply each of its manifests`);
  return [...manifests, ...files.values()]
    .flatMap((text) => parseAllDocuments(text).map((document) => document.toJS()))
    .map((object) => ({ ...object, metadata: { ...object.metadata, ...metadataOf(object) } }));
}

const metadataOf = ({ metadata }) => service(metadata.name, {}, { generation: 1 }).metadata;

/** A .curlrc that takes the place of DNS and load balancers. Its last rule sends every other URL to the proxy too. */
function formatCurlConfig(objects, rendered, address: string): string {
  const gatewayRules = objects
    .filter(({ kind }) => kind.endsWith("Route"))
    .flatMap(({ spec: { hostnames, parentRefs } }) => {
      const set = objects.find(({ kind, metadata }) => kind === "ListenerSet" && metadata.name === parentRefs[0].name);
      const { name } = set?.spec.parentRef ?? parentRefs[0];
      const { spec } = objects.find(({ kind, metadata }) => kind === "Gateway" && metadata.name === name);
      return spec.listeners.map(
        ({ port }) => `${hostnames?.[0] ?? ""}:${port}:${address}:${podPort(rendered, port, name)}`,
      );
    });
  const rules = [...gatewayRules, `:443:${address}:8443`, `::${address}:8080`];
  return ["cacert = public-ca.crt", ...rules.map((rule) => `connect-to = "${rule}"`), ""].join("\n");
}

const pages = readdirSync(folder, { recursive: true, encoding: "utf8" })
  .filter((name) => !INSTALLING_RECIPES.includes(name))
  .map(readPage);
const index = pages.find(({ name }) => name === "README.md")!;
let proxy: Proxy | undefined;
let sidecar;

test("HAProxy serves the example manifests of all docs/recipes pages, and none causes an Event", async () => {
  const objects = [];
  for (const page of pages) objects.push(...(await collectObjects(page)));
  const ids = objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
  assert.equal(ids, [...new Set(ids)], "two recipes use the same object name");
  const ingressClass = {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "haptic", uid: "ingress-class" },
    spec: { controller: "haproxy-haptic.org/ingress" },
  };
  const watched = objects.filter(({ kind }) => !["Deployment", "ClusterIssuer"].includes(kind));
  const dependents = await Promise.all(objects.map(createDependents));
  const values = pages.flatMap((page) => page.values);
  const rendered = await withGatewayClass({
    libraries: ["zone-aware-routing"],
    extraContext: Object.assign({}, ...values.map(extraContextOf)),
    files: Object.assign({}, ...values.map(({ controller }) => controller?.config.files)),
    http: identityProvider.http,
  })
    .put(ingressClass, watched, dependents)
    .render();
  assert.equal(rendered.events, []);
  const socket = join(cwd, "worker.sock");
  const started = await serve(rendered, { HAPTIC_ZONE: "a", HAPTIC_WORKER_SOCKET: socket });
  sidecar = await startSidecar(socket);
  variables.COOKIES = await signInAsAlice(started);
  writeFileSync(join(cwd, "public-ca.crt"), publicAuthority.certificate);
  writeFileSync(join(cwd, ".curlrc"), formatCurlConfig(objects, rendered, started.address));
  proxy = started;
});

for (const { name, files, checks } of pages.filter((page) => page !== index)) {
  test(`the commands in docs/recipes/${name} give the documented output`, async () => {
    assert.ok(proxy, "HAProxy did not start");
    assert.ok(index.text.includes(`](${name})`), "README.md does not list it");
    assert.ok(files.size > 0, "it has no manifest");
    assert.ok(
      checks.some(({ command }) => command.includes("curl ")),
      "it has no request",
    );
    // curl reports an error when a WebSocket ends, so only the output counts.
    for (const check of checks)
      assertOutput(check, await run(check.command).catch(({ stdout, code }) => `${stdout}\n(exit status ${code})`));
  });
}

test.after(() => Promise.all([proxy?.close(), sidecar?.close()]));
test.run();
