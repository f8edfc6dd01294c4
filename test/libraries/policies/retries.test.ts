/** Which requests are sent to a pod again. */
import * as assert from "uvu/assert";
import { rule } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { clientOf, httpRoute, withEdge } from "../routes/site.ts";
import { policy, routeTarget } from "./fixtures.ts";

const seen = new Set();
const flaky = await startBackend("flaky", {
  handle({ url }, response) {
    if (!seen.has(url)) response.statusCode = 503;
    seen.add(url);
  },
});
const retry = { attempts: 2, codes: [503] };
const host = (name, fields) => httpRoute(name, `${name}.test`, [rule("/", "flaky", fields)]);
const repeating = (name, fields, more) => [
  host(name, fields),
  policy(name, { ...routeTarget(name), backend: { retry: { methods: ["PUT", "PATCH"], ...more } } }),
];
const objects = [
  workload(flaky),
  host("plain", { retry }),
  host("backoff", { retry: { ...retry, backoff: "2s" } }),
  repeating("rule", { retry }),
  repeating("deadline", { retry, timeouts: { request: "30s" } }),
  repeating("policy", {}, { conditions: ["503"] }),
  repeating("invalid", { retry }, { methods: ["put }"] }),
];

async function send(context, name, method, size = 0) {
  const options = { method, ...(size > 0 && { body: "x".repeat(size), headers: { "content-length": size } }) };
  return (await clientOf(context)(`${name}/${seen.size}`, options)).status;
}

trafficSuite(
  "retried methods",
  (version) => withEdge({ version }).put(...objects),
  (test) => {
    test("a rule repeats GET but not PUT", async (context) => {
      assert.equal([await send(context, "plain", "GET"), await send(context, "plain", "PUT", 5)], [200, 503]);
    });

    test("retry.methods adds only its methods to the retries of a rule or policy", async (context) => {
      for (const name of ["rule", "deadline", "policy"]) {
        for (const [method, status] of Object.entries({ GET: 200, PUT: 200, PATCH: 200, POST: 503, LOCK: 503 })) {
          assert.is(await send(context, name, method, method === "GET" ? 0 : 20_000), status, `${name} ${method}`);
        }
      }
    });

    test("a body that exceeds the buffer is sent once", async (context) => {
      assert.is(await send(context, "rule", "PUT", 60_000), 503);
    });

    test("an invalid method and a backoff are reported", async (context) => {
      const events = context.rendered.events.join("\n");
      assert.match(events, "spec.backend.retry.methods[0] is invalid. Use a list of HTTP methods");
      assert.match(events, /UnsupportedField HTTPRoute default\/backoff: .*retry\.backoff/);
      assert.is(await send(context, "backoff", "GET"), 200);
    });
  },
);
