// runner: tier ci
/** The product accepts the fixes that migrate-check advises for other Gateway implementations and for Go HAPTIC. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "uvu";
import { parse } from "yaml";
import { loadCatalog } from "../../../src/toolkit/migration/check/gateway/catalog.ts";
import { loadGoCatalog } from "../../../src/toolkit/migration/check/go/catalog.ts";
import { get, nest } from "../../../src/toolkit/migration/check/values.ts";
import { backendRef, filter, route, rule } from "../gateway/objects.ts";
import { guarded, immutable, issuer, on, serviceOf } from "../policies/fixtures.ts";
import { clientEntries, signInContext } from "../routes/sessions.ts";
import { BCRYPT, withEdge } from "../routes/site.ts";

const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const secretRef = { name: "credentials" };
/** A value for each advised policy field and filter. */
const EXAMPLES = {
  "authentication.basic": { secretRef },
  "authentication.apiKey": { secretRef },
  "authentication.oidc": { secretRef },
  "authentication.jwt": { secretRef: { name: "issuer" }, algorithm: "ES256" },
  "backend.compression": { enabled: true },
  "backend.healthCheck": { path: "/" },
  "backend.loadBalancing": "leastconn",
  "backend.maxConnections": 5,
  "backend.proxyProtocol": "v2",
  "backend.retry": { attempts: 2 },
  "backend.timeouts": { server: "5s" },
  errorPages: { service: { name: "web" }, statusCodes: [404] },
  fixedResponse: { statusCode: 200 },
  rateLimit: { requests: 5 },
  "rateLimit.concurrentRequests": 5,
  "request.maxBodySize": "1m",
  rewrites: [{ pattern: "^/a", replacement: "/b" }],
  "sourceAddress.allow": ["10.0.0.0/8"],
  CORS: { allowOrigins: ["https://a.test"] },
  ExternalAuth: { protocol: "HTTP", backendRef: backendRef("web"), http: { allowedResponseHeaders: ["x-user"] } },
  RequestRedirect: { scheme: "https" },
  URLRewrite: { hostname: "a.test" },
};
const equivalents = Object.values(loadCatalog().kinds).flatMap(({ all, fields = {} }) => all ?? Object.values(fields));
const advised = (form) => [...new Set(equivalents.flatMap((each) => each[form] ?? []))];
const namesIn = (pattern, ...catalogs) => JSON.stringify(catalogs).match(pattern);

test("every advised policy field and filter renders without an Event", async () => {
  assert.deepEqual([...advised("policy"), ...advised("filter")].sort(), Object.keys(EXAMPLES).sort());
  const { events } = await withEdge({ extraContext: signInContext })
    .put(
      serviceOf("web"),
      issuer,
      immutable("credentials", { auth: `ann:${BCRYPT}`, keys: "key", ...clientEntries() }),
      advised("policy")
        .flatMap((path, index) => guarded(`policy${index}`, nest(path, EXAMPLES[path])))
        .filter(({ kind }) => kind !== "GRPCRoute"),
      advised("filter").map((type) => {
        const filters = [filter(type, EXAMPLES[type])];
        const name = type.toLowerCase();
        return route(
          name,
          [type === "RequestRedirect" ? { filters } : rule("/", "web", { filters })],
          on("edge", name),
        );
      }),
    )
    .render();
  assert.deepEqual(events, []);
});

test("every advised setting, annotation and Helm value exists", () => {
  const { annotations, renamed, omitted, defaults } = loadGoCatalog();
  const settings = read("docs/reference/operator-settings.md");
  for (const name of namesIn(/(?<=extraContext\.)\w+/g, equivalents, annotations, defaults)) {
    assert.match(settings, new RegExp(`^\\|[^|]*\`${name}\\b`, "m"), name);
  }
  const supported = read("charts/haptic/charts/libraries/haptic-annotations/catalog.generated.yaml");
  for (const name of namesIn(/(?<=haptic\.org\/)[-\w]+/g, equivalents, annotations, defaults)) {
    assert.ok(supported.includes(` ${name}: `), name);
  }
  const values = parse(read("charts/haptic/values.yaml"));
  for (const path of [...Object.values(renamed), ...namesIn(/\w+(\.\w+)+/g, Object.values(omitted))]) {
    assert.notEqual(get(values, path), undefined, path);
  }
});

test.run();
