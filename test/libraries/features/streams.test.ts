/** A guard that cannot run on a connection closes its route, whoever wrote the guard. */
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { client, native, nginx, site } from "../annotations/fixtures.ts";
import { backendRef, gateway, listener, podPort, route, routeProblems } from "../gateway/objects.ts";
import { ingress, issue, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { annotated, withEdge } from "../routes/site.ts";

const identity = await issue(["pod.internal"]);
const secure = await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } });
const own = (name, value = "true") => ({ [`example.com/${name}`]: value });
const through = (more) => ({ ...native({ "ssl-passthrough": true }), ...more });

const flag = { type: "bool", security: true };
const annotations = {
  badge: { ...flag, kinds: ["Ingress", "TCPRoute"] },
  office: flag,
  late: flag,
  native: flag,
  admin: flag,
  declared: { ...flag, guard: true },
  label: flag,
};
const steps = (body) => `{%- import "util-route-filters" for Filter -%}
  {%- import "util-address-lists" for AddressList -%}{%%- ${body} -%%}`;
const snippets = {
  "annotation-policy-250-own": steps(`
    if s.badge or s.admin and path.path == "/admin" { show Filter("require_headers", "x-badge") }
    if s.office { show Filter("allow", AddressList("office", []string{"10.0.0.0/8"})) }
    if s.label { show Filter("set_request_header", "x-label", "1") }`),
  "ingress-route-900-own": steps(`
    if options.annotations.settings.late { route["policy"] = route.policy + Filter("allowed_methods", "PUT") }`),
  "annotation-backend-700-own": `{%% if s.native { add("body", "http-request deny if { path /x }") } %%}`,
};

const CLOSED = {
  ...Object.fromEntries(["badge", "office", "late", "declared"].map((name) => [name, own(name)])),
  bundled: native({ "require-headers": "x-badge" }),
  maintenance: native({ "fixed-response": true }),
  snippet: nginx({ "configuration-snippet": "deny all;" }),
};
const OPEN = {
  plain: {},
  label: own("label"),
  lists: native({ "allowlist-source-range": "127.0.0.0/8", "denylist-source-range": "10.0.0.1" }),
  harmless: nginx({ "configuration-snippet": 'more_set_headers "X-A: b";', "proxy-body-size": "1m" }),
};
const tcpRoute = (name, more) =>
  annotated(
    route(
      name,
      [{ backendRefs: [backendRef("web")] }],
      { parentRefs: [{ name: "tcp", sectionName: name }] },
      "TCPRoute",
    ),
    more,
  );
const objects = [
  workload(secure),
  workload(await startBackend("web")),
  Object.entries({ ...CLOSED, ...OPEN }).map(([name, more]) => site(name, through(more), "secure")),
  ingress("admin", { "admin.test/": "secure", "admin.test/admin": "secure" }, {}, through(own("admin"))),
  gateway("tcp", [listener("open", "TCP", 5000), listener("guarded", "TCP", 5001)]),
  tcpRoute("open", {}),
  tcpRoute("guarded", own("badge")),
];
const build = (version) =>
  withEdge({
    version,
    snippets,
    libraries: ["nginx-ingress"],
    extraContext: {
      annotationDialects: { company: { detect: { annotationPrefixes: ["example.com/"] }, annotations } },
      routeDefaults: { "max-request-body-size": "1m" },
    },
  }).put(...objects, site("native", through(own("native")), "secure"));

trafficSuite("guards on streams", build, (test) => {
  test("an Ingress that combines TLS passthrough with an HTTP check, such as a required header, returns 503 and gets an Event", async ({
    proxy,
    rendered,
  }) => {
    for (const name of [...Object.keys(CLOSED), "native"]) {
      assert.equal([name, (await client(proxy, true)(name)).outcome], [name, 503]);
      assert.equal(reasons(rendered, `Ingress default/${name}`), ["InvalidAnnotationValue"]);
    }
  });

  test("enabling TLS passthrough on an Ingress does not let requests bypass the header check on its /admin path", async ({
    proxy,
  }) => {
    assert.is((await client(proxy, true)("admin/admin")).outcome, 503);
  });

  test("TLS passthrough still works with IP allow or deny lists and with non-security annotations", async ({
    proxy,
  }) => {
    for (const name of Object.keys(OPEN)) {
      assert.equal([name, (await client(proxy, true)(name)).certificate], [name, "pod.internal"]);
    }
  });

  test("a TCPRoute whose annotation requires an HTTP header drops connections and reports Accepted=False", async ({
    proxy,
    rendered,
  }) => {
    function send(port) {
      const socket = connect(podPort(rendered, port, "tcp"), proxy.address);
      socket.write("GET / HTTP/1.0\r\nx-badge: 1\r\n\r\n");
      return text(socket).catch(() => "");
    }
    assert.match(await send(5000), "200 OK");
    assert.is(await send(5001), "");
    assert.equal(reasons(rendered, "TCPRoute default/guarded"), ["UnsupportedGuard"]);
    assert.is(routeProblems(rendered, "guarded", "TCPRoute"), "Accepted=False/UnsupportedValue");
  });
});
