/** Directives with their default value, and proxy_ssl_verify with the system's CAs. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { Folder } from "../../e2e/cli/harness.ts";
import { nginx, site } from "../annotations/fixtures.ts";
import {
  assertRoutes,
  ingress,
  issue,
  Libraries,
  reasons,
  startBackend,
  trafficSuite,
  workload,
} from "../harness/index.ts";
import { defaultCertificate, oracleSuite } from "./oracle.ts";

const web = workload(await startBackend("web"));
const DEFAULTS = `proxy_intercept_errors off; proxy_pass_request_body on; proxy_pass_request_headers on; autoindex off;
  recursive_error_pages off; ssi off; mirror off; limit_rate 0; proxy_store off; proxy_cookie_flags off; etag on;
  charset off; proxy_ignore_client_abort off; client_body_in_file_only off; auth_delay 0s; if_modified_since exact;`;

oracleSuite(
  "defaults in a snippet",
  [
    web,
    site("location", nginx({ "configuration-snippet": DEFAULTS })),
    site("server", nginx({ "server-snippet": DEFAULTS })),
  ],
  (test) => {
    test("they change nothing, and get no Event", async ({ same, rendered }) => {
      for (const host of ["location.test", "server.test"]) assert.is((await same(host)).status, 200);
      assert.equal(rendered.events, []);
    });
  },
);

const system = await createAuthority("system", new Date());
const trusted = await system.issue(["pod.test"], "server");
const unknown = await issue(["pod.test"]);
const folder = new Folder().write({ "ca.pem": system.certificate });
process.on("exit", () => folder.remove());

const TRUST = "proxy_ssl_trusted_certificate /etc/ssl/certs/ca-certificates.crt; proxy_ssl_verify on;";
const VERIFY = `${TRUST} proxy_ssl_name pod.test; proxy_ssl_server_name on;`;
const secure = (name, backend, snippet, key = "configuration-snippet") =>
  site(name, nginx({ "backend-protocol": "HTTPS", [key]: snippet }), backend);
const intercepting = (name, annotations) => site(name, nginx(annotations), "missing");
const objects = [
  web,
  workload(await startBackend("trusted", { tls: { cert: trusted.certificate, key: trusted.key } })),
  workload(await startBackend("unknown", { tls: { cert: unknown.certificate, key: unknown.key } })),
  workload(await startBackend("missing", { handle: (_, response) => (response.statusCode = 404) })),
  secure("trusted", "trusted", VERIFY),
  secure("unknown", "unknown", VERIFY),
  secure("misnamed", "trusted", VERIFY.replace("pod.test", "other.test")),
  secure("pod", "trusted", VERIFY.replace("pod.test", "$host")),
  secure("other-host", "trusted", VERIFY.replace("pod.test", "$host")),
  secure("nameless", "trusted", TRUST),
  secure("untrusting", "trusted", "proxy_ssl_verify on; proxy_ssl_name pod.test;"),
  secure("file", "trusted", VERIFY.replace("/etc/ssl/certs", "/mnt")),
  secure("server", "trusted", VERIFY, "server-snippet"),
  ingress("server-heir", { "server.test/heir": "unknown" }, {}, nginx({ "backend-protocol": "HTTPS" })),
  intercepting("intercepted", {}),
  intercepting("passed", { "configuration-snippet": "proxy_intercept_errors off;" }),
  intercepting("overridden", { "configuration-snippet": "proxy_intercept_errors off;", "custom-http-errors": "404" }),
];
const extraContext = { nginxIngress: { classes: [""] }, routeDefaults: { "custom-errors": "404" } };
const build = (version) =>
  new Libraries({ libraries: ["nginx-ingress"], version, extraContext }).put(defaultCertificate, ...objects);

trafficSuite(
  "directives for the pod's connection",
  build,
  (test) => {
    test("proxy_ssl_verify requires the name, from one of the system's CAs, for all Ingresses that inherit it", ({
      proxy,
    }) =>
      assertRoutes(proxy, {
        "trusted.test/": "trusted",
        "unknown.test/": 503,
        "misnamed.test/": 503,
        "pod.test/": "trusted",
        "other-host.test/": 503,
        "server.test/": "trusted",
        "server.test/heir": 503,
      }));

    test("without a name or the system's bundle, it closes the route", async ({ proxy, rendered }) => {
      for (const name of ["nameless", "untrusting", "file"]) {
        assert.is((await proxy.request({ host: `${name}.test` })).status, 503, name);
        assert.equal(reasons(rendered, `Ingress default/${name}`), ["InvalidAnnotationValue"], name);
      }
    });

    test("proxy_intercept_errors off lets the pod's own error page through", async ({ proxy }) => {
      const pages = await Promise.all(
        ["intercepted", "passed", "overridden"].map((name) => proxy.request({ host: `${name}.test` })),
      );
      assert.equal(
        pages.map(({ status, echo }) => `${status} ${echo?.service}`),
        ["404 undefined", "404 missing", "404 missing"],
      );
    });
  },
  { SSL_CERT_DIR: folder.path },
);
