// runner: tier ci
// runner: needs haproxy
/** ingress-nginx also finds a Service's port by its targetPort. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { backendRefOf } from "../../../src/toolkit/migration/convert/backends.ts";
import { nginx, site } from "../annotations/fixtures.ts";
import {
  assertRoutes,
  ingress,
  Libraries,
  serviceBackend,
  startBackend,
  trafficSuite,
  workload,
} from "../harness/index.ts";

const named = workload(await startBackend("named"), { targetPort: "web" });
const numbered = workload(await startBackend("numbered"), { targetPort: 8080 });
const ofNginx = nginx({ "proxy-body-size": "1m" });
const objects = [
  ...named,
  ...numbered,
  site("name", ofNginx, "named:web"),
  site("number", ofNginx, "numbered:8080"),
  site("unknown", ofNginx, "named:admin"),
  site("other", {}, "named:web"),
  site("main", ofNginx, "numbered"),
  ingress("canary", { "main.test/": "named:web" }, {}, nginx({ canary: true, "canary-weight": 100 })),
];
const build = (version?) => new Libraries({ libraries: ["nginx-ingress"], version }).put(...objects);

trafficSuite("a backend that names a targetPort", build, (served) => {
  served("it is served for ingress-nginx's Ingresses only", ({ proxy }) =>
    assertRoutes(proxy, {
      "name.test/": "named",
      "number.test/": "numbered",
      "main.test/": "named",
      "unknown.test/": 503,
      "other.test/": 503,
    }),
  );
  served("the Event of another Ingress names the edit", ({ rendered }) => {
    assert.match(JSON.stringify(rendered.events), /That is a targetPort, so set the backend's port.number to 80/);
  });
});

test("convert writes the Service's own port for a targetPort", () => {
  const route = { ingress: "default/a" };
  assert.equal(backendRefOf({ find: () => named[0] }, route, serviceBackend("named:web")).port, 80);
  assert.equal(backendRefOf({ find: () => numbered[0] }, route, serviceBackend("numbered:8080")).port, 80);
});

test.run();
