// runner: tier full
// runner: needs haproxy, coraza, nginx, modsecurity
// runner: limit 600 s
/** Each combination of ingress-nginx's WAF settings rejects the same requests in NGINX and after a migration. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test as base } from "uvu";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { INCLUDE_CORE_RULES, INCLUDE_DEFAULTS } from "../../../src/toolkit/migration/check/nginx/seclang.ts";
import { settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { missingGoProgram } from "../../parts/go-programs.ts";
import { findModSecurity, missingModSecurity, missingNginx } from "../../parts/nginx.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { nginx, site } from "../annotations/fixtures.ts";
import { startBackend, workload } from "../harness/index.ts";
import { check, settings } from "../migration/controller.ts";
import { runNginx } from "../nginx/oracle.ts";
import { withCoraza } from "./coraza-agent.ts";

const missing = missingGoProgram("coraza-agent") ?? missingHaproxy("3.4") ?? missingNginx() ?? missingModSecurity();
const test = needing(base, missing);
const web = await startBackend("web");

const ON = "SecRuleEngine On";
const GLOBAL_RULES = `SecRule REQUEST_HEADERS:User-Agent "@streq monitor" "id:10,phase:1,allow"
SecRule REQUEST_URI "@beginsWith /internal" "id:11,phase:1,deny,status:403"`;
const CONFIG_MAPS = {
  "no WAF": {},
  "the Core Rule Set": { snippet: ON, hasCoreRules: true },
  "rules of its own": { snippet: `${ON}\n${GLOBAL_RULES}`, hasCoreRules: false },
  "rules that only detect": { snippet: GLOBAL_RULES, hasCoreRules: true },
  "the default rules": { snippet: "", hasCoreRules: false },
};
const SNIPPETS = {
  none: "",
  on: ON,
  detecting: "SecRuleEngine DetectionOnly",
  admin: 'SecRule REQUEST_URI "@beginsWith /admin" "id:20,phase:1,deny,status:403"',
  methods: `${ON}\nSecAction "id:900200,phase:1,pass,nolog,setvar:\\'tx.allowed_methods=GET POST DELETE\\'"`,
  defaults: `${INCLUDE_DEFAULTS}\n${ON}`,
};

const SCRIPT = `q=${encodeURIComponent("<script>go()</script>")}`;
const FILE = 'Content-Disposition: form-data; name="file"; filename="a.txt"\r\nContent-Type: text/plain';
const post = (type, body) => ({
  method: "POST",
  body,
  headers: { "content-type": type, "content-length": body.length },
});
const REQUESTS = {
  page: {},
  "script in the query": { path: `/?${SCRIPT}` },
  "script in a form": post("application/x-www-form-urlencoded", SCRIPT),
  upload: post("multipart/form-data; boundary=b", `--b\r\n${FILE}\r\n\r\n${"a".repeat(100_000)}\r\n--b--\r\n`),
  delete: { method: "DELETE" },
  internal: { path: "/internal" },
  admin: { path: "/admin" },
  "admin for the monitor": { path: "/admin", headers: { "user-agent": "monitor" } },
};

/** Some of NGINX's answers, which show that its configuration works. */
const KNOWN = {
  "no WAF": { "defaults: upload": 200, "on-crs: script in a form": 403, "none-crs: script in a form": 200 },
  "the Core Rule Set": { "admin: script in a form": 403, "methods: delete": 200, "plain: delete": 403 },
  "rules of its own": { "admin: admin for the monitor": 403, "none: internal": 403, "off: internal": 200 },
  "rules that only detect": { "none: internal": 200, "on: internal": 403 },
  "the default rules": { "on: upload": 200, "on-crs: script in the query": 403 },
};

function combine(global) {
  // NGINX does not start if both levels load the default rules.
  const snippets = Object.entries(SNIPPETS).filter(([name]) => name !== "defaults" || global.snippet !== "");
  return [
    { name: "plain" },
    { name: "off", isEnabled: false },
    ...snippets.flatMap(([name, snippet]) => [
      { name, snippet, isEnabled: true },
      { name: `${name}-crs`, snippet, isEnabled: true, hasCoreRules: true },
    ]),
  ];
}

/** Loads the rules in the places and the order in which ingress-nginx does. */
function nginxConfiguration(global, sites, address, save) {
  const { root } = findModSecurity();
  const defaults = readFileSync(`${root}/etc/nginx/modsecurity.conf`, "utf8").replaceAll(
    /^Sec(Audit|Unicode|Status).*/gm,
    "",
  );
  const coreRules = `Include ${root}/etc/modsecurity/crs/crs-setup.conf\nInclude ${root}/usr/share/modsecurity-crs/rules/*.conf`;
  const load = (text) =>
    `modsecurity_rules '${text.replace(INCLUDE_DEFAULTS, `Include ${save(defaults)}`).replace(INCLUDE_CORE_RULES, coreRules)}\n';`;
  const isGlobal = global.snippet !== undefined;
  const rulesOf = (snippet, hasCoreRules) =>
    `modsecurity on; ${snippet ? load(snippet) : ""} ${hasCoreRules ? load(INCLUDE_CORE_RULES) : ""}`;
  const servers = sites.map(({ name, snippet, isEnabled, hasCoreRules }) => {
    const own = rulesOf(snippet || (isGlobal ? "" : INCLUDE_DEFAULTS), hasCoreRules && !global.hasCoreRules);
    const waf = { true: own, false: "modsecurity off;", undefined: "" }[String(isEnabled)];
    const location = `location / { ${waf} proxy_pass http://${web.address}:${web.port}; }`;
    return `server { listen ${address}:8080; server_name ${name}.test; ${location} }`;
  });
  const inherited = isGlobal ? rulesOf(global.snippet || INCLUDE_DEFAULTS, global.hasCoreRules) : "";
  return `client_body_buffer_size 1m; ${inherited}\n${servers.join("\n")}`;
}

async function statusesOf(proxy, sites) {
  const statuses = {};
  for (const { name } of sites) {
    for (const [label, request] of Object.entries(REQUESTS)) {
      const headers = { accept: "*/*", "user-agent": "browser", ...request.headers };
      statuses[`${name}: ${label}`] = (await proxy.request({ ...request, host: `${name}.test`, headers })).status;
    }
  }
  return statuses;
}

const withValues = (fields) =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([key, value]) =>
      value === undefined || value === "" ? [] : [[key, String(value)]],
    ),
  );

for (const [title, global] of Object.entries(CONFIG_MAPS)) {
  test(`Coraza answers as ModSecurity does if the ConfigMap has ${title}`, async () => {
    const sites = combine(global);
    const { module, libraries } = findModSecurity();
    const old = await runNginx(module, (address, save) => nginxConfiguration(global, sites, address, save), libraries);
    const expected = await statusesOf(old, sites).finally(old.close);
    assert.partialDeepStrictEqual(expected, KNOWN[title]);

    const data = withValues({
      "enable-modsecurity": global.snippet !== undefined,
      "enable-owasp-modsecurity-crs": global.hasCoreRules,
      "modsecurity-snippet": global.snippet,
    });
    const ingresses = sites.map(({ name, snippet, isEnabled, hasCoreRules }) => {
      const own = {
        "enable-modsecurity": isEnabled,
        "enable-owasp-core-rules": hasCoreRules,
        "modsecurity-snippet": snippet,
      };
      return site(name, nginx(withValues(own)));
    });
    const objects = [...workload(web), settings("ingress-nginx-controller", data), ...ingresses];
    const report = await check(objects);
    assert.equal(report.summary.exposed, Number(global.snippet !== undefined));
    await withCoraza(report, objects, async (proxy) => assert.deepEqual(await statusesOf(proxy, sites), expected));

    if (global !== CONFIG_MAPS["rules of its own"]) return;
    const { summary } = await check(objects, {
      settings: settingsOf(mergeAll([report.helmValues, report.optInValues])),
    });
    assert.deepEqual([summary.exposed, summary.blocked], [0, 0]);
  });
}

base.run();
