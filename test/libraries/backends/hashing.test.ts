import * as assert from "uvu/assert";
import { allDialects, haproxyIngress, haproxytech, native, nginx, repeat, site } from "../annotations/fixtures.ts";
import { endpointSlice, service, startBackend, trafficSuite } from "../harness/index.ts";

const pods = await Promise.all(["a", "b", "c", "d"].map((name) => startBackend(name)));

/** Servers are numbered in the order of their pods' names. */
const withNames = (id, names) => [
  service(id),
  pods.map(({ address, port }, i) =>
    endpointSlice(
      id,
      { ports: [{ name: "http", port }], endpoints: [{ addresses: [address], targetRef: { name: names[i] } }] },
      String(i),
    ),
  ),
];
const dialects = {
  native: native({ "consistent-hash-by": "$uri" }),
  nginx: nginx({ "upstream-hash-by": "$uri" }),
  haproxytech: haproxytech({ "load-balance": "uri" }),
  "haproxy-ingress": haproxyIngress({ "balance-algorithm": "uri" }),
};
const objects = [
  ...withNames("rising", "abcd"),
  ...withNames("falling", "dcba"),
  ...Object.entries(dialects).map(([name, annotations]) =>
    ["rising", "falling"].map((backend) => site(`${name}-${backend}`, annotations, backend)),
  ),
];

trafficSuite(
  "consistent hashing",
  (version) => allDialects({ version }).put(...objects),
  (test) => {
    for (const name of Object.keys(dialects)) {
      test(`with ${name} annotations, a URI hashes to the same pod regardless of server order`, async ({ proxy }) => {
        const assignment = (order) =>
          repeat(30, (i) => proxy.request({ host: `${name}-${order}.test`, path: `/${i}` }));
        const rising = await assignment("rising");
        assert.equal(await assignment("falling"), rising);
        assert.ok(new Set(rising).size > 1);
      });
    }
  },
);
