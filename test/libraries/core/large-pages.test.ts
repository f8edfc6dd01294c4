// runner: tier full
/** Small error pages come from a map, and large ones from a file. */
import * as assert from "uvu/assert";
import { allDialects, client } from "../annotations/fixtures.ts";
import { trafficSuite } from "../harness/index.ts";

const SIZES = { 403: 11_900, 404: 12_500, 500: 16_384, 503: 21_000 };
const files = Object.fromEntries(
  Object.entries(SIZES).map(([code, size]) => [
    `${code}.http`,
    { template: `HTTP/1.1 ${code} Error\nContent-Type: text/plain\n\n${"x".repeat(size)}` },
  ]),
);
const rules = Object.keys(SIZES).map((code) => `    http-request deny deny_status ${code} if { path /${code} }\n`);

trafficSuite(
  "large error pages",
  (version) => allDialects({ version, files, snippets: { "frontend-filters-100-deny": rules.join("") } }),
  (test) => {
    test("each arrives whole", async ({ proxy }) => {
      const sizes = {};
      for (const code of Object.keys(SIZES)) {
        sizes[code] = (await client(proxy, false)(`any/${code}`)).body.trim().length;
      }
      assert.equal(sizes, SIZES);
    });
  },
);
