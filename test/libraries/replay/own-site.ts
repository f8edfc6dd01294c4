/** Loads a user's configuration with some release's code, and records what a few routes do with it. */
import { testHaproxy } from "../../support/parts.ts";
import { config, failures, toYaml } from "../../unit/adapters/validation/suite.ts";
import { podPort, resource } from "../gateway/objects.ts";
import { startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { bearer, immutable, issuer } from "../policies/fixtures.ts";
import { annotated, APIS, basic, BCRYPT, defaultCertificate, edge, site } from "../routes/site.ts";
import { mask, type Recording } from "./compare.ts";

/** The modules that a test takes from today's code and from the release's. */
export const PRODUCT_FILES = [
  "test/unit/adapters/validation/suite.ts",
  "src/cli/validate/run-tests.ts",
  "src/toolkit/authoring/rendering.ts",
  "src/engine/templating/index.ts",
  "src/engine/plan/index.ts",
];

const own = (name, annotations) => site(name).map((route) => annotated(route, annotations));
const controllerName = "haproxy-haptic.org/controller";
const objects = [
  { ...resource("GatewayClass", "haptic", { controllerName }), metadata: { name: "haptic" } },
  [edge(), defaultCertificate, ...workload(await startBackend("web"))],
  [issuer, immutable("users", { auth: `ann:${BCRYPT}` }), immutable("keys", { keys: "key" })],
  site("open"),
  site("headers", { "request-set-header": "X-Stage test", "response-set-header": "X-Shop yes" }),
  site("jwt", { "jwt-secret": "issuer", "jwt-algorithm": "ES256", "jwt-audience": "shop" }),
  site("basic", { "auth-secret": "users" }),
  site("key", { "api-key-secret": "keys" }),
  site("limit", { "rate-limit-requests": 1, "rate-limit-period": "1d" }),
  own("internal", { "example.com/internal": "true" }),
  own("closed", {
    "example.com/maintenance-start": "2020-01-01T00:00:00Z",
    "example.com/maintenance-end": "2099-01-01T00:00:00Z",
  }),
].flat();

const token = (claims) => ({ headers: { authorization: bearer(claims) } });
const REQUESTS = {
  "a plain request": ["open.test"],
  "no badge": ["open.test", { omitsBadge: true }],
  "another team": ["headers.test", { headers: { "x-team": "other" } }],
  "a debug parameter": ["open.test", { path: "/?debug=1" }],
  "forged headers": ["open.test", { headers: { "cf-connecting-ip": "192.0.2.7", "x-ssl-client-cn": "ann" } }],
  "changed headers": ["headers.test"],
  "a token": ["jwt.test", token({})],
  "a token for others": ["jwt.test", token({ aud: "other" })],
  "no token": ["jwt.test"],
  "a password": ["basic.test", basic("ann")],
  "a wrong password": ["basic.test", basic("ann", "guess")],
  "an API key": ["key.test", { headers: { "x-api-key": "key" } }],
  "no API key": ["key.test"],
  "the first of a limit": ["limit.test"],
  "the second of a limit": ["limit.test"],
  "an inside client": ["internal.test", { from: "127.0.1.9" }],
  "an outside client": ["internal.test", { from: "127.0.2.9" }],
  maintenance: ["closed.test"],
  "a Service's own host": ["web.default.internal"],
  "an unknown host": ["unknown.test"],
};

const VARYING = [/\b[\da-f]{32}\b/g, /\w{3}, \d\d \w{3} \d+ [\d:]{8} GMT/g, /(?<=Bearer )\S{40,}/g];

function load(product, spec, resources = []) {
  // Without its CRD, a custom resource has no type.
  const crds = Object.values(spec.watchedResources ?? {}).map(({ resources: plural }) => crdOf(plural));
  return product.loadText(toYaml({ ...config(), spec }, ...crds, ...resources), { bundled: ["default"] });
}

function crdOf(plural: string) {
  const text = { type: "string" };
  const properties = { host: text, service: text, servicePort: text, port: { type: "integer" } };
  const openAPIV3Schema = { type: "object", properties: { spec: { type: "object", properties } } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.example.com` },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural, kind: plural[0].toUpperCase() + plural.slice(1, -1) },
      versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
}

/** The errors of the embedded and the user's tests, which a controller runs before it loads the configuration. */
export const runLoadGate = async (product, spec) =>
  failures(await product.runTests(load(product, spec), { haproxy: testHaproxy("3.4") }));

export async function recordSite(product, spec): Promise<Recording> {
  const options = { cache: product.openCompileCache() };
  const { outcome } = await product.renderLoaded(load(product, spec, objects), options, new AbortController().signal);
  const { result } = outcome;
  if (result === undefined) throw new Error(outcome.problems.map(({ text }) => text).join("\n"));
  const files = [...result.plan.files.entries()].map(([path, { blocks }]) => [path, product.joinBlocks(blocks)]);
  const proxy = await serve({ version: "3.4", files: new Map(files) });
  const recording: Recording = new Map();
  try {
    for (const api of APIS) {
      for (const [name, [host, { omitsBadge, ...request } = {}]] of Object.entries(REQUESTS)) {
        const port = api === "Ingress" ? 8080 : podPort({ result });
        const sent = { ...(!omitsBadge && { "x-badge": "1" }), "x-team": "default", ...request.headers };
        const { status, headers, body, echo } = await proxy.request({ host, port, ...request, headers: sent });
        const { "content-length": _length, "retry-after": _wait, ...kept } = headers;
        recording.set(`${api}, ${name}`, mask({ status, headers: kept, body: echo?.headers ?? body }, VARYING));
      }
    }
  } finally {
    await proxy.close();
  }
  return recording;
}
