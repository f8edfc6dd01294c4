/** The position of the profiles in haproxy.cfg changes nothing for users' sections and snippets. */
import * as assert from "uvu/assert";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { onBothApis, site, withEdge } from "../routes/site.ts";

const first = await startBackend("first");
const second = await startBackend("second");
const web = workload(await startBackend("web"));

const bind = (port: number) => `bind "\${HAPTIC_BIND_ADDRESS}:${port}"`;
const REPORT = "http-request return status 200 hdr x-timeouts %[fe_client_timeout]/%[be_server_timeout]";
const sections = {
  "defaults-settings-900-own": "timeout client 11s\ntimeout server 12s",
  "backend-profile-950-own": "timeout server 13s\nhttp-after-response set-header x-profile 1\n",
  "global-top-900-own": `\nfrontend top\n${bind(9001)}\ndefault_backend top_pods\nbackend top_pods\n${REPORT}`,
  "frontends-900-own": `\nfrontend middle\n${bind(9002)}\ndefault_backend bottom_pods`,
  "backends-990-own": `\nfrontend bottom\n${bind(9003)}\ndefault_backend bottom_pods\nbackend bottom_pods\n${REPORT}`,
};

/** The client and server timeouts that the three frontends report. No rule of a profile may run. */
async function inheritedTimeouts(proxy): Promise<string[]> {
  const responses = await Promise.all([9001, 9002, 9003].map((port) => proxy.request({ port })));
  for (const { headers } of responses) assert.is(headers["x-profile"], undefined);
  return responses.map(({ headers }) => headers["x-timeouts"]);
}

const BEFORE_ROUTING = ["frontend-routing-listener-port-500", "frontend-extra-001", "frontend-extra-950"];
const INGRESS_ROUTING = [
  "frontend-before-routing-100",
  "frontend-routing-host-match-100",
  "frontend-matchers-advanced-100",
  "frontend-after-routing-100",
];
const AFTER_ROUTING = [
  "frontend-routing-owner-900",
  "forwarded-for-mode-900",
  "frontend-filters-150",
  "frontend-filters-300",
  "frontend-filters-500",
  "backend-profile-050",
  "backend-profile-990",
];
const markers = Object.fromEntries(
  [...BEFORE_ROUTING, ...INGRESS_ROUTING, ...AFTER_ROUTING].map((name) => [
    `${name}-mark`,
    `\nhttp-request add-header x-order ${name}\nhttp-request set-header x-${name} :%[var(txn.route_state)]:%[req.hdr(x-team)]\n`,
  ]),
);

trafficSuite(
  "users' sections and snippets",
  (version) =>
    withEdge({ version, snippets: { ...sections, ...markers } }).put(
      web,
      site("shop", { "allowlist-source-range": "127.0.0.0/8", "request-set-header": "X-Team shop" }),
    ),
  (test) => {
    test("sections without from inherit the base defaults and no profile", async ({ proxy }) => {
      assert.equal(await inheritedTimeouts(proxy), ["11000/12000", "11000/12000", "11000/12000"]);
    });

    onBothApis(test)("snippets run in order, around the guards and filters", async (get, { api }) => {
      const { headers } = (await get("shop/a")).echo;
      const routing = api === "Ingress" ? INGRESS_ROUTING : [];
      assert.equal(headers["x-order"].split(", "), [...BEFORE_ROUTING, ...routing, ...AFTER_ROUTING]);
      const states = [150, 300, 500].map((number) => headers[`x-frontend-filters-${number}`]);
      assert.equal(states, [":af:", ":f:", "::shop"]);
    });
  },
);

const ownDefaults = "\ndefaults own from haptic-base\ntimeout client 21s\ntimeout server 22s\n";
trafficSuite(
  "a user's defaults section",
  (version) => withEdge({ version, snippets: { ...sections, "frontends-800-own": ownDefaults } }),
  (test) =>
    test("a user's defaults section applies to the later frontends and backends", async ({ proxy }) => {
      assert.equal(await inheritedTimeouts(proxy), ["11000/12000", "21000/22000", "21000/22000"]);
    }),
);

const servers = [first, second].map(
  ({ name, address, port }) => `map[string]any{"name": "${name}", "address": "${address}", "port": ${port}}`,
);
const ownFrontend = `{% import "util-backend" for Backend %}
frontend own
  ${bind(9001)}
  use_backend %[req.hdr(host)]
{% for each in resources.ingresses.List() %}
{{ Backend(each.metadata.name, []any{${servers.join(", ")}}, map[string]any{}) }}
{% end %}`;

podSuite("backends in a frontends snippet", { snippets: { "frontends-900-own": ownFrontend } }, (test) =>
  test("the first such backend balances in turn, and needs no reload on HAProxy 3.4", async (pod, version) => {
    await pod.deploy(web);
    const mode = await pod.deploy(ingress("team", { "team.test/": "web" }));
    assert.is(mode, version === "3.4" ? "runtime" : "reload");
    const outcomes = [];
    for (let n = 0; n < 12; n++) outcomes.push(await pod.outcome("team", { port: 9001 }));
    assert.match(outcomes.join(""), /^(firstsecond|secondfirst)\1+$/);
  }),
);
