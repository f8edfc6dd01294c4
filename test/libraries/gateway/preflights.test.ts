/** Which rule answers a CORS preflight. */
import * as assert from "uvu/assert";
import { explainedSuite, startBackend, workload } from "../harness/index.ts";
import { policy, routeTarget } from "../policies/fixtures.ts";
import { annotated, clientOf, httpRoute, withEdge } from "../routes/site.ts";
import { filter, rule } from "./objects.ts";

const origin = "https://app.test";
const api = await startBackend("api");
const other = await startBackend("other");
/** `maxAge` tells the filters apart. */
const cors = (maxAge) => ({ filters: [filter("CORS", { allowOrigins: [origin], allowMethods: ["*"], maxAge })] });
const match = (method, more) => ({ path: { value: "/api" }, method, ...more });
const put = rule(match("PUT"), "api", cors(1));
const versioned = rule(match("PUT", { headers: [{ name: "X-Version", value: "2" }] }), "api", cors(3));
const host = (name, ...rules) => httpRoute(name, `${name}.test`, rules);

const objects = [
  [api, other].map((each) => workload(each)),
  host(
    "plain",
    put,
    rule(match("DELETE"), "api", cors(2)),
    rule(match("POST"), "api"),
    rule(match("PUT", { path: { value: "/api/private" } }), "api"),
  ),
  host("wide", put, rule("/", "other")),
  host("explicit", put, rule({ method: "OPTIONS" }, "other")),
  host("query", rule(match("PUT", { queryParams: [{ name: "v", value: "2" }] }), "api", cors(1))),
  host("header", versioned),
  host("canary", versioned, put),
  host("office", put),
  policy("office", { ...routeTarget("office"), sourceAddress: { allow: ["192.0.2.1"] } }),
  annotated(host("nginx", rule(match("PUT"), "api")), {
    "nginx.ingress.kubernetes.io/enable-cors": "true",
    "nginx.ingress.kubernetes.io/cors-allow-origin": origin,
    "nginx.ingress.kubernetes.io/cors-max-age": "4",
  }),
];

const announces = { "access-control-request-headers": "content-type,x-version" };
const stranger = { origin: "https://other.test" };
const CASES = [
  ["the rule of its method", "plain/api", "PUT", "filter 1"],
  ["the rule of a second method", "plain/api/a", "DELETE", "filter 2"],
  ["a method without a rule", "plain/api", "PATCH", 404],
  ["a rule without CORS", "plain/api", "POST", 404],
  ["a longer path without CORS", "plain/api/private", "PUT", 404],
  ["another origin", "plain/api", "PUT", 204, stranger],
  ["a rule below a catch-all", "wide/api", "PUT", "filter 1"],
  ["the catch-all", "wide/api", "POST", "other"],
  ["a host with a rule for OPTIONS", "explicit/api", "PUT", "other"],
  ["a matching query", "query/api?v=2", "PUT", "filter 1"],
  ["another query", "query/api?v=1", "PUT", 404],
  ["a header that it announces", "header/api", "PUT", "filter 3", announces],
  ["a header that it does not announce", "header/api", "PUT", 404],
  ["rules with and without a header", "canary/api", "PUT", "filter 1", announces],
  ["a rule with an allow list", "office/api", "PUT", 403],
  ["an annotated route", "nginx/api", "PUT", "filter 4"],
  ["another origin on an annotated route", "nginx/api", "PUT", 404, stranger],
];

explainedSuite(
  "CORS preflights",
  (version) => withEdge({ version, libraries: ["nginx-ingress"] }).put(...objects),
  (test) => {
    for (const [subject, target, method, expected, more] of CASES) {
      test(`a preflight for ${subject} gets ${expected}`, async (context) => {
        const headers = { origin, "access-control-request-method": method, ...more };
        const response = await clientOf(context)(target, { method: "OPTIONS", headers });
        const maxAge = response.headers["access-control-max-age"];
        assert.is(maxAge ? `filter ${maxAge}` : response.outcome, expected);
        assert.equal(api.requests, []);
      });
    }

    test("a request with only some marks of a preflight does not match a rule for PUT", async (context) => {
      const asks = { "access-control-request-method": "PUT" };
      for (const [method, headers] of [
        ["OPTIONS", asks],
        ["OPTIONS", { origin }],
        ["GET", { origin, ...asks }],
      ]) {
        assert.is((await clientOf(context)("plain/api", { method, headers })).outcome, 404);
      }
    });
  },
);
