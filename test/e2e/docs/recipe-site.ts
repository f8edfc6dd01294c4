/** Serves a set of recipes from one HAProxy in zone a, and runs their commands. */
import { exec } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { pino } from "pino";
import * as assert from "uvu/assert";
import { parse, parseAllDocuments } from "yaml";
import type { runSignIn as runSidecar } from "../../../src/sidecars/signin/index.ts";
import { podPort, type withGatewayClass as createLibraries } from "../../libraries/gateway/objects.ts";
import { service } from "../../libraries/harness/index.ts";
import { serve } from "../../libraries/harness/proxy.ts";
import { programPath } from "../../parts/index.ts";
import { scaled } from "../../support/time-factor.ts";
import type * as format from "./recipe-page.ts";
import type * as signIn from "./recipe-sign-in.ts";
import type * as standIns from "./recipe-stand-ins.ts";

/** The pages and stand-ins of one release. */
type Recipes = typeof format & typeof signIn & typeof standIns;
type Page = ReturnType<Recipes["parsePage"]>;

/** The code that serves them, which may be of another release. */
interface Product {
  readonly withGatewayClass: typeof createLibraries;
  readonly runSignIn: typeof runSidecar;
}

const cwd = mkdtempSync(join(tmpdir(), "haptic-recipes-"));
process.on("exit", () => rmSync(cwd, { recursive: true }));

const extraContextOf = ({ controller, signIn, defaultCertificate }) => ({
  ...controller?.config.templatingSettings?.extraContext,
  ...(signIn && { ssoAuth: signIn }),
  ...(defaultCertificate && {
    defaultCertificate: { name: defaultCertificate.secretName, namespace: "haptic-system" },
  }),
});

/** Reads docs/recipes/*.md, from this checkout or from a release. */
export const readPages = ({ folder, INSTALLING_RECIPES, parsePage, withLocalIssuer }: Recipes): Page[] =>
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => !INSTALLING_RECIPES.includes(name))
    .map((name) => parsePage(name, withLocalIssuer(readFileSync(join(folder, name), "utf8"))));

async function run(command: string, variables: Record<string, string> = {}): Promise<string> {
  const PATH = `${dirname(programPath("kubectl"))}:${process.env["PATH"]}`;
  const env = { PATH, HOME: cwd, KUBECONFIG: join(cwd, "no-kubeconfig"), ...variables };
  return (await promisify(exec)(command, { cwd, env, timeout: scaled(30_000) })).stdout;
}

/** Runs a page's setup commands and returns the objects that they would create in a cluster. */
async function collectObjects({ name, files, setup }: Page) {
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

const metadataOf = ({ metadata: { name, namespace = "default" } }) =>
  service(name, {}, { generation: 1, namespace }).metadata;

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
  return [
    "cacert = public-ca.crt",
    "dump-header = response-headers",
    ...rules.map((rule) => `connect-to = "${rule}"`),
    "",
  ].join("\n");
}

/** Runs the setup commands of the pages and starts their pods. */
export async function prepareCluster(recipes: Recipes, pages: readonly Page[]) {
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
  const dependents = await Promise.all(objects.map(recipes.createDependents));
  const values = pages.flatMap(({ valuesFiles }) => [...valuesFiles.values()].map((text) => parse(text)));
  const options = {
    libraries: ["zone-aware-routing"],
    extraContext: Object.assign({}, recipes.dnsSettings, ...values.map(extraContextOf)),
    files: Object.assign({}, ...values.map(({ controller }) => controller?.config.files)),
    http: recipes.identityProvider.http,
  };
  return { recipes, options, objects: [ingressClass, ...watched], dependents };
}

/** Only one site can be open at a time, because they share a folder. */
export async function serveRecipes(
  { recipes, options, objects, dependents }: Awaited<ReturnType<typeof prepareCluster>>,
  { withGatewayClass, runSignIn }: Product,
) {
  const rendered = await withGatewayClass(options).put(objects, dependents).render();
  const socket = join(cwd, "worker.sock");
  const proxy = await serve(rendered, { HAPTIC_ZONE: "a", HAPTIC_WORKER_SOCKET: socket });
  const sidecar = await runSignIn({ socket: `${socket}.sign-in`, timeoutMs: 7_000, log: pino(), wallClock: Date.now });
  const variables = { ...recipes.identityProvider.tokens, COOKIES: await recipes.signInAsAlice(proxy) };
  writeFileSync(join(cwd, "public-ca.crt"), recipes.publicAuthority.certificate);
  writeFileSync(join(cwd, ".curlrc"), formatCurlConfig(objects, rendered, proxy.address));
  return {
    events: rendered.events,
    /** Returns the command's output, and the status lines and headers that curl received. */
    async run(command: string): Promise<{ output: string; heads: string }> {
      writeFileSync(join(cwd, "response-headers"), "");
      // curl reports an error when a WebSocket ends, so only the output counts.
      const output = await run(command, variables).catch(({ stdout, code }) => `${stdout}\n(exit status ${code})`);
      return { output, heads: readFileSync(join(cwd, "response-headers"), "utf8") };
    },
    close: () => Promise.all([proxy.close(), sidecar.close()]),
  };
}
