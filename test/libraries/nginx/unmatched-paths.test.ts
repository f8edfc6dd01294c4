/** The error pages of the paths that no rule of a host has. */
import * as assert from "uvu/assert";
import { nginx } from "../annotations/fixtures.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { oracleSuite } from "./oracle.ts";

const pages = await startBackend("pages", {
  handle({ headers }, response) {
    response.statusCode = Number(headers["x-code"]);
    response.end(`${headers["x-code"]} for ${headers["x-original-uri"]}`);
  },
});
const app = (name, codes, more = {}) =>
  ingress(
    name,
    { [`${name}.test/app`]: "web" },
    {},
    nginx({ "custom-http-errors": codes, "default-backend": "pages", ...more }),
  );

oracleSuite(
  "unmatched paths",
  [
    workload(await startBackend("web")),
    workload(pages),
    app("listed", "404"),
    app("both", "404,503"),
    app("unlisted", "503"),
    app("guarded", "403,404", { "whitelist-source-range": "127.0.0.9" }),
    app("snippet", "404", { "configuration-snippet": "set $a 1;" }),
  ],
  (test) => {
    test("the error page's Service answers a path that no rule has", async ({ same }) => {
      for (const name of ["listed", "both", "snippet"]) {
        const { status, body } = await same(`${name}.test/other?a`);
        assert.equal([name, status, body], [name, 404, "404 for /other?a"]);
        assert.is((await same(`${name}.test/app`)).outcome, "web");
      }
    });

    test("guards come first, and a status that is not listed keeps the standard page", async ({ same }) => {
      assert.is((await same("guarded.test/other")).body, "403 for /other");
      assert.is((await same("guarded.test/other", { from: "127.0.0.9" })).body, "404 for /other");
      const { status, body } = await same("unlisted.test/other");
      assert.equal([status, body.includes("for /other")], [404, false]);
    });
  },
);
