// runner: tier full
// runner: limit 300 s
/** What the page, `doctor` and `explain` say about a route that answers with only one reason. */
import * as assert from "uvu/assert";
import { refusingBackend, startBackend, workload } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { bearer, immutable, issuer } from "../policies/fixtures.ts";
import { clientEntries, signInContext } from "../routes/sessions.ts";
import { BCRYPT, site } from "../routes/site.ts";
import { REASONS } from "./reasons.ts";
import { startTools, type Tools } from "./tools.ts";

const cases = Object.entries(REASONS).map(([reason, each]) => ({ reason, name: reason.replaceAll("_", "-"), ...each }));
const objects = [
  workload(await startBackend("web")),
  workload(await startBackend("teapot", { handle: (_, response) => (response.statusCode = 418) })),
  workload(await startBackend("wordy", { handle: (_, response) => response.setHeader("x-long", "a".repeat(23_000)) })),
  workload(refusingBackend("refusing")),
  [
    issuer,
    immutable("users", { auth: `ann:${BCRYPT}` }),
    immutable("keys", { keys: "key" }),
    immutable("client", clientEntries()),
  ],
  cases.map(({ name, annotations, service }) => site(name, annotations, undefined, service)[0]),
];
const rules = cases
  .filter(({ annotations }) => annotations === undefined)
  .map(
    ({ name, reason, status }) =>
      `http-request return status ${status} if { var(txn.host) -m str ${name}.test } { str(${reason}),set-var(txn.reason) -m found }\n`,
  );
const snippets = { "frontend-filters-300-reasons": rules.join("") };

podSuite("routes with one reason", { snippets, extraContext: signInContext }, (test) => {
  let tools: Tools;

  test("each route answers with its status", async (pod) => {
    await pod.deploy(...objects);
    const wrong = [];
    for (const { name, status, request } of cases) {
      // One at a time, because simultaneous endings can count as one.
      let response;
      for (let count = 0; count < 3; count++) response = await pod.get(`${name}.test`, request);
      if (response.status !== status) wrong.push(`${name}: ${response.status}`);
    }
    tools = await startTools(pod);
    await tools.poll();
    assert.equal(wrong, []);
  });

  for (const { reason, name, status, verdict } of cases) {
    test(`${reason} gives "${verdict}" in all tools`, async (pod) => {
      assert.is(new RegExp(`"host": "${name}.test".*"reason": "(\\w*)"`).exec(pod.log())?.[1], reason);
      const actual = await tools.verdict(`${name}.test`);
      assert.is(actual.split(":")[0], verdict, actual);
      const { minutes } = await tools.route(`${name}.test`);
      assert.is(
        minutes.reduce((total, { errors }) => total + errors, 0),
        status >= 500 ? 3 : 0,
      );
      if (/Rejections|RouteErrors/.test(verdict)) assert.match(actual, `${status} (${reason})`);
    });
  }

  test("explain says what is wrong with a token", async () => {
    const token = bearer({ exp: 4e9 }).replace(/[^.]+$/, bearer({}).split(".")[2]);
    const { cause } = await tools.explain("jwt.test", [["authorization", token]]).finally(tools.close);
    assert.match(cause.message, /requires a valid token\. Detail: .*signature/, cause.message);
  });
});
