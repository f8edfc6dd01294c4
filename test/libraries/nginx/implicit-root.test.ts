// runner: tier full
/** The implicit root beside other namespaces, other dialects and the controller's default backend. */
import * as assert from "uvu/assert";
import { allDialects, client, native, nginx } from "../annotations/fixtures.ts";
import { ingress, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { outcomes } from "../routes/site.ts";

const backends = await Promise.all(["web", "tenant/web", "system/missing"].map((name) => startBackend(name)));
const CLOSED = nginx({ "whitelist-source-range": "10.0.0.0/8" });
const PLAIN = nginx({ "proxy-body-size": "1m" });
const rule = (id, target, annotations, spec = {}) => ingress(id, { [target]: "web" }, spec, annotations);
const defaultBackend = { service: { name: "web", port: { number: 80 } } };

const objects = [
  backends.map((backend) => workload(backend)),
  rule("hostless", "/", {}),
  rule("plain", "plain.test/a", PLAIN),
  rule("native", "native.test/a", {}),
  ["rule", "default", "redirect", "start", "snippet"].map((name) => rule(name, `${name}.test/a`, CLOSED)),
  rule("tenant/rule", "rule.test/", {}),
  rule("tenant/default", "default.test/b", {}, { defaultBackend }),
  rule("tenant/redirect", "redirect.test/b", native({ "default-backend-redirect": "https://new.test/" })),
  rule("tenant/start", "start.test/b", nginx({ "app-root": "/b" })),
  rule("tenant/snippet", "snippet.test/b", nginx({ "server-snippet": "location /c { return 410; }" })),
  rule("aliased", "aliased.test/a", { ...CLOSED, ...nginx({ "server-alias": "alias.test" }) }),
  rule(
    "anchored",
    "~anchored.test/projects/[^/]+$",
    nginx({ "use-regex": true, "configuration-snippet": "set $a 1;" }),
  ),
  rule("guarded", "shared.test/", CLOSED),
  rule("tenant/decoded", "shared.test/@open", nginx({ "proxy-read-timeout": 5 })),
];
const extraContext = { annotations: { defaultBackendService: "system/missing" } };

trafficSuite(
  "the implicit root",
  (version) => allDialects({ version, extraContext }).put(...objects),
  (suite) => {
    const test = (name, expected) =>
      suite(name, async ({ proxy }) => assert.equal(await outcomes(client(proxy), expected), expected));

    test(
      "on a host with ingress-nginx annotations, an unmatched path goes to the default backend, not to a hostless Ingress rule",
      {
        plain: "system/missing",
        native: "web",
      },
    );
    test("an Ingress's IP restriction also gives 403 on unmatched paths of its host and its server-alias", {
      aliased: 403,
      alias: 403,
    });
    test("the IP allow list of an Ingress for /a does not block requests to a newer Ingress for / on the same host", {
      rule: "tenant/web",
      default: "tenant/web",
      redirect: 302,
      start: 302,
      "snippet/c": 410,
    });
    test(
      "a request for /projects/a%2Fb matches the Ingress path regex /projects/[^/]+$, although %2F decodes to a slash",
      {
        "anchored/projects/a%2Fb": "web",
      },
    );
    test(
      "a request for /%40open gets 403 from an IP-restricted Ingress for /, even if a second namespace serves /@open",
      {
        "shared/%40open": 403,
      },
    );

    suite("an Ingress for /a gets no conflict Event when a newer Ingress serves / on the same host", ({ rendered }) => {
      for (const name of ["rule", "default", "start"]) assert.equal(reasons(rendered, `Ingress default/${name}`), []);
    });
  },
);
