// runner: tier full
// runner: needs haproxy, coraza
/** The real Coraza runs the applications that migrate-check writes for modsecurity-snippet. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { formatReport } from "../../../src/toolkit/migration/check/format.ts";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { missingGoProgram } from "../../parts/go-programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { nginx, site } from "../annotations/fixtures.ts";
import { assertRoutes, startBackend, workload } from "../harness/index.ts";
import { check, settings } from "../migration/controller.ts";
import { withCoraza } from "./coraza-agent.ts";
import { recipeValues } from "./recipe.ts";

const test = needing(base, missingGoProgram("coraza-agent") ?? missingHaproxy("3.4"));
const SQL = `/?id=${encodeURIComponent("7' OR '1'='1")}`;
const SCRIPT = `/?q=${encodeURIComponent("<script>go()</script>")}`;
const OWN_RULE = `SecRuleEngine On
  SecAuditLog /dev/stdout
  SecRule REQUEST_URI "@beginsWith /admin" \\
    "id:1,phase:1,deny,status:403,msg:\\'no admin\\'"`;
const OWN_LISTS = `SecRuleEngine On
  SecAction "id:1,phase:1,pass,nolog,setvar:\\'tx.allowed_methods=GET |PUT|\\',setvar:tx.allowed_http_versions=HTTP/1.1"`;
const guarded = (name, snippet, more = { "enable-owasp-core-rules": "true" }) =>
  site(name, nginx({ "enable-modsecurity": "true", "modsecurity-snippet": snippet, ...more }));
const objects = [
  ...workload(await startBackend("web")),
  guarded("plain", "SecRuleEngine On"),
  guarded("tuned", "SecRuleEngine On\nSecRuleRemoveById 942100\n"),
  guarded("retyped", "  SecRuleEngine On\r\n  SecRuleRemoveById 942100\r\n"),
  guarded("detecting", "SecRuleRemoveById 942100"),
  guarded("lists", OWN_LISTS),
  guarded("own", OWN_RULE, {}),
  guarded("off", OWN_RULE, { "enable-modsecurity": "false" }),
  guarded("reading", 'SecRule REMOTE_ADDR "@ipMatchFromFile /etc/passwd" "id:2,deny"'),
];
const verdictOf = (report, name) => report.objects.find((each) => each.name === name).verdict;

test("the rules apply once the operator has bound their text, and any other text closes its route", async () => {
  const report = await check(objects);
  assert.equal(verdictOf(report, "tuned"), "blocked");
  assert.doesNotMatch(JSON.stringify(report.helmValues), /Sec[A-Z]|spoa/i);
  assert.match(report.notes.join(), /Ingress default\/reading, because a rule reads a file/);
  assert.deepEqual(
    [report.optInValues.spoaHub, report.optInValues.haproxy],
    [recipeValues.spoaHub, recipeValues.haproxy],
  );
  const helmValues = mergeAll([report.helmValues, report.optInValues]);
  const after = await check(objects, { settings: settingsOf(helmValues) });
  assert.deepEqual(
    [verdictOf(after, "tuned"), verdictOf(after, "reading")],
    ["different", "blocked"],
    formatReport(after),
  );

  const edited = guarded("edited", "SecRuleEngine On\nSecRuleRemoveById 942100 941100");
  await withCoraza(report, [...objects, edited], async (proxy) => {
    await assertRoutes(proxy, {
      [`plain.test${SQL}`]: 403,
      [`tuned.test${SQL}`]: "web",
      [`tuned.test${SCRIPT}`]: 403,
      [`retyped.test${SQL}`]: "web",
      [`detecting.test${SCRIPT}`]: "web",
      "own.test/admin": 403,
      [`own.test${SCRIPT}`]: "web",
      "off.test/admin": "web",
      "reading.test/": 503,
      "edited.test/": 503,
    });
    for (const [method, status] of Object.entries({ GET: 200, PUT: 200, OPTIONS: 403 })) {
      assert.equal((await proxy.request({ host: "lists.test", method })).status, status, method);
    }
  });
});

test("a snippet that only detects is exposed while a rule of the ConfigMap can turn blocking on", async () => {
  const rules = `SecRule REQUEST_URI "@beginsWith /admin" "id:1,phase:1,pass,nolog,ctl:ruleEngine=On"
    SecRule ARGS:debug "@streq 1" "id:2,phase:1,deny,status:403"`;
  const detecting = "SecRuleEngine DetectionOnly";
  const all = [
    ...workload(await startBackend("web")),
    settings("ingress-nginx-controller", { "enable-modsecurity": "true", "modsecurity-snippet": rules }),
    guarded("bare", detecting, {}),
    guarded("off", detecting, { "enable-modsecurity": "false" }),
    guarded("advised", `# Blocks below /admin.\n${detecting}`, {}),
  ];
  const report = await check(all);
  const after = await check(all, { settings: settingsOf(mergeAll([report.helmValues, report.optInValues])) });
  const failing = after.objects.filter(({ verdict }) => ["exposed", "blocked"].includes(verdict));
  assert.deepEqual(
    failing.map(({ name, verdict }) => [name, verdict]),
    [["bare", "exposed"]],
    formatReport(after),
  );
  await withCoraza(report, all, (proxy) =>
    assertRoutes(proxy, { "advised.test/admin?debug=1": 403, "advised.test/?debug=1": "web" }),
  );
});

base.run();
