// runner: tier full
/** The Middlewares that migrate-check derives from Traefik's file provider act as the file does. */
import assert from "node:assert/strict";
import { Folder } from "../../e2e/cli/harness.ts";
import { opaque } from "../annotations/fixtures.ts";
import { startBackend, workload } from "../harness/index.ts";
import { check, contextOf } from "../migration/controller.ts";
import { basic, BCRYPT } from "../routes/site.ts";
import { differentialSuite } from "./differential.ts";
import { using } from "./middlewares/sites.ts";

const middlewares = {
  login: { basicauth: { Users: [`ann:${BCRYPT}`], REALM: "staff" } },
  lan: { ipallowlist: { sourcerange: ["192.0.2.0/24"], ipstrategy: { DEPTH: 1 } } },
  headers: { Headers: { customrequestheaders: { "X-A": "set" }, framedeny: true } },
  both: { CHAIN: { Middlewares: ["lan", "headers"] } },
  retried: { Retry: { attempts: 2, initialinterval: "100ms" } },
};
const fileOf = (each) => JSON.stringify({ HTTP: { Middlewares: each } });
const folder = new Folder().write({ "dynamic.yaml": fileOf(middlewares) });
process.on("exit", () => folder.remove());

const routes = Object.keys(middlewares).map((name) => using(name, `${name}@file`));
const checkFile = (each) =>
  check(routes, { traefikValues: { providers: { file: { enabled: true, content: fileOf(each) } } } });
const report = await checkFile(middlewares);

const site = {
  objects: [workload(await startBackend("web")), routes],
  hapticOnly: [report.helmValues.extraObjects, opaque("file-login", { users: `ann:${BCRYPT}` }, "traefik")],
  flags: [
    `--providers.file.filename=${folder.path}/dynamic.yaml`,
    "--entryPoints.web.forwardedHeaders.trustedIPs=127.0.0.0/8",
  ],
  extraContext: { trustedProxies: ["127.0.0.0/8"] },
  settings: contextOf(report).traefik,
};

differentialSuite("the file provider", site, (test) => {
  test("the case of its keys does not matter", async ({ same }) => {
    const from = (address) => ({ "x-forwarded-for": address });
    const requests = [
      ["login", {}],
      ["login", basic("ann").headers],
      ["both", from("192.0.2.1")],
      ["both", from("198.51.100.1")],
      ["retried", {}],
    ].map(([name, headers]) => ({ host: `${name}.test`, headers, tls: false }));
    const read = ({ status, headers, echo }) =>
      [status, headers["www-authenticate"], headers["x-frame-options"], echo?.headers["x-a"]].filter(Boolean).join(" ");
    assert.deepEqual(await same(requests, read), ['401 Basic realm="staff"', "200", "200 DENY set", "403", "200"]);
  });

  test("no credential is printed, even of a misspelled or unsupported field", async () => {
    const users = ["ann:s3cret"];
    const faulty = await checkFile({
      digest: { DigestAuth: { users } },
      kind: { basic_auth: { users } },
      field: { basicauth: { user: users } },
      list: { basicAuth: users },
      indented: { basicAuth: null, users },
      plugin: { PLUGIN: { shield: { key: "s3cret" } } },
      key: { forwardauth: { address: "https://auth.test", tls: { key: "s3cret" } } },
      redis: { ratelimit: { average: 1, redis: { password: "s3cret" } } },
    });
    assert.doesNotMatch(JSON.stringify(faulty), /s3cret/);
    assert.ok(!JSON.stringify(report).includes(BCRYPT));
    const verdicts = faulty.objects.filter(({ kind }) => kind === "Middleware").map(({ verdict }) => verdict);
    assert.deepEqual(verdicts, Array(8).fill("blocked"));
  });
});
