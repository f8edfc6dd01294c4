import * as assert from "uvu/assert";
import {
  assertRoutes,
  ingress,
  issue,
  Libraries,
  secret,
  startBackend,
  explainedSuite,
  workload,
} from "../harness/index.ts";

const literal = "a 'b' \"c\" # \\ %[src] ${HOME}";
const snippets = {
  "map-host-900": "custom.test custom",
  "map-hostregex-900": "^pr-[0-9]+\\.test$ site.test",
  "map-hostaliasregex-900": "^alias\\. site.test",
  "map-path-exact-900": "custom/split MULTIBACKEND:1:split",
  "map-pfxexact-900": "custom/one BACKEND:default_web_80",
  "map-weighted-backend-900": "0:split default_api_80",
  "map-body-size-900": "default_api_80 4",
  "map-request-buffering-900": "default_api_80 on",
  "map-reqhdr-host-900": "default_api_80 inner.test",
  "map-path-rewrite-900": "default_api_80 %2Fnew",
  "map-backend-timeout-900": "default_slow_80|server 50",
  "map-backend-service-900": "default_api_80 api",
  "log-fields-900": "%(tenant)[str(blue)]",
  "forwarded-for-mode-900": "http-request set-var(txn.xff_mode) urlp(mode)",
  "refusal-pages-900":
    "{{ rule }} return status {{ refusalStatus }} content-type text/plain string custom if {{ cond }}",
  "default-backend-900": "backend default_backend\n  http-request return status 410",
  "frontend-filters-900":
    '{% import "util-escape" for QuoteFormat %}http-request set-header X-Literal {{ QuoteFormat(extraContext.literal) }}',
  "backend-directives-900": `{% if ingress.metadata.name == "tuned" %}{% serverOpts["maxconn"] = 7 %}http-request set-header X-Tuned {{ svcName }}{% end %}`,
  "ingress-route-900": `{% import "util-publish" for MapEntry %}{%%
    if ingress.metadata.name == "tuned" {
      route["match"], route["flags"] = "regex", []string{"hsts"}
      MapEntry("hsts.map", route.id, "max-age%3D5", rank)
    } %%}`,
};
const objects = [
  workload(await startBackend("web")),
  workload(await startBackend("api")),
  workload(await startBackend("slow", { handle: () => new Promise(() => {}) })),
  secret("default-certificate", await issue(["default"])),
  ingress("site", { "site.test/": "web", "site.test/api": "api", "site.test/slow": "slow" }),
  ingress("tuned", { "site.test/v[0-9]+$|.*x": "web" }),
];

explainedSuite(
  "extension points",
  (version) => new Libraries({ version, snippets, extraContext: { literal } }).put(...objects),
  (test) => {
    test("custom template snippets can add hosts, paths, weights, timeouts and a default backend", ({ proxy }) =>
      assertRoutes(proxy, {
        "pr-7.test/": "web",
        "alias.test/": "web",
        "custom.test/one": "web",
        "custom.test/split": "api",
        "site.test/slow": 504,
        "custom.test/x": 410,
      }));

    test("HAProxy map entries added by a custom template snippet can rewrite a request's path and Host header", async ({
      proxy,
    }) => {
      const post = (body) => proxy.request({ host: "site.test", path: "/api?q", method: "POST", body });
      const { echo } = await post("1234");
      const refused = await post("12345");
      assert.equal(
        [echo.url, echo.headers.host, refused.status, refused.body],
        ["/new?q", "inner.test", 413, "custom"],
      );
      const entry = JSON.parse(await proxy.logLine("POST"));
      assert.equal([entry.service, entry.tenant], ["api", "blue"]);
    });

    test("a header value quoted by a custom snippet reaches the backend with its special characters unchanged", async ({
      proxy,
    }) => {
      assert.is((await proxy.request({ host: "site.test" })).echo.headers["x-literal"], literal);
    });

    test("a custom snippet can make HAProxy replace, append to, set if missing or keep X-Forwarded-For", async ({
      proxy,
    }) => {
      const modes = {
        replace: ["127.0.0.9", "127.0.0.9"],
        append: ["192.0.2.1, 127.0.0.9", "127.0.0.9"],
        ifmissing: ["192.0.2.1", "127.0.0.9"],
        ignore: ["192.0.2.1", undefined],
      };
      for (const [mode, expected] of Object.entries(modes)) {
        const send = async (headers) =>
          (await proxy.request({ host: "site.test", path: `/?mode=${mode}`, from: "127.0.0.9", headers })).echo.headers[
            "x-forwarded-for"
          ];
        assert.equal([await send({ "x-forwarded-for": "192.0.2.1" }), await send({})], expected, mode);
      }
    });

    test("headers and maxconn set for one Ingress do not apply to another Ingress with the same Service", async ({
      proxy,
      rendered,
    }) => {
      const observe = async (path) => {
        const { echo, headers } = await proxy.request({ host: "site.test", path, tls: true });
        return [echo.headers["x-tuned"], headers["strict-transport-security"]];
      };
      assert.equal(
        [await observe("/v12"), await observe("/v")],
        [
          ["web", "max-age=5"],
          [undefined, undefined],
        ],
      );
      assert.is(rendered.cfg.match(/ maxconn 7$/gm).length, 1);
    });
  },
);
