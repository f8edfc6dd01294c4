/** Files, and CRDs without a schema, can hold any type in a route. Its requests must not reach a wider rule. */
import * as assert from "uvu/assert";
import { closedFormOf } from "../../../../src/engine/stores/index.ts";
import { assertRoutes, ingress, trafficSuite } from "../../harness/index.ts";
import { observe, withTraefik } from "../differential.ts";
import { ingressRoute, middleware, traefikObject } from "../objects.ts";
import { eventsOf, outcome, startPods, when } from "./fixtures.ts";

const isContainer = (value) => typeof value === "object";

function wrongForms(value) {
  if (!isContainer(value)) return [[value], { key: value }];
  return [JSON.stringify(value), Array.isArray(value) ? { key: value } : [value]];
}

/** Each copy of the value in which one part has a wrong type, with the name of that part's field. */
function* mutations(value, field) {
  for (const wrong of wrongForms(value)) yield [wrong, field];
  if (!isContainer(value)) return;
  const isList = Array.isArray(value);
  for (const [key, part] of Object.entries(value)) {
    for (const [wrong, name] of mutations(part, isList ? field : key)) {
      yield [isList ? value.with(key, wrong) : { ...value, [key]: wrong }, name];
    }
  }
}

const specWith = (match, service, more) => ({
  ingressClassName: "traefik",
  entryPoints: ["websecure"],
  routes: [
    {
      match,
      priority: 100,
      middlewares: [{ name: "local", namespace: "default" }],
      services: [{ name: "web", namespace: "default", port: 80, ...service }],
    },
  ],
  ...more,
});
const SPECS = {
  IngressRoute: specWith("Host(`NAME.shop.test`)", { sticky: { cookie: { name: "id", maxAge: 5 } } }),
  IngressRouteTCP: specWith("HostSNI(`NAME.shop.test`)", {}, { tls: { passthrough: false } }),
};

function routeOf(kind, name, spec) {
  return traefikObject(kind, name, JSON.parse(JSON.stringify(spec).replace("NAME", name)));
}

const cases = Object.entries(SPECS).flatMap(([kind, valid]) =>
  Array.from(mutations(valid, "spec"), ([spec, field], index) => {
    const name = `${kind.toLowerCase()}-${index}`;
    return { kind, name, field, object: routeOf(kind, name, spec) };
  }),
);

const allowList = { ipAllowList: { sourceRange: ["127.0.0.0/8"] } };
const others = [
  await startPods("web", "wide"),
  middleware("local", allowList),
  traefikObject("MiddlewareTCP", "local", allowList),
  ingress("wildcard", { "*.shop.test/": "wide" }),
  ingressRoute("any", [when("PathPrefix('/')", "wide")]),
  Object.entries(SPECS).map(([kind, spec]) => routeOf(kind, kind.toLowerCase(), spec)),
];

for (const [title, formOf] of [
  ["Malformed Traefik routes", (object) => object],
  ["Malformed Traefik routes in quarantine", closedFormOf],
]) {
  trafficSuite(
    title,
    (version) => withTraefik({ version }).put(others, ...cases.map(({ object }) => formOf(object))),
    (test) => {
      test("each is closed", async ({ proxy }) => {
        for (const { kind, name, object } of cases) {
          const actual = await observe(proxy, { host: `${name}.shop.test`, tls: true }, outcome);
          assert.is(actual, kind === "IngressRoute" ? 503 : "refused", JSON.stringify(object.spec));
        }
      });

      test("valid routes and the wider rules are served", ({ proxy }) => {
        const valid = { "ingressroute.shop.test/": "web", "ingressroutetcp.shop.test/": "web" };
        return assertRoutes(proxy, { ...valid, "other.shop.test/": "wide", "other.test/": "wide" }, true);
      });

      if (formOf === closedFormOf) return;
      test("an Event names the field", ({ rendered }) => {
        for (const { kind, name, field, object } of cases) {
          assert.match(eventsOf(rendered, `${kind} default/${name}`), field, JSON.stringify(object.spec));
        }
      });
    },
  );
}
