/** Which headers of an auth response the ExternalAuth filter copies, as Gateway API 1.7.1 defines it. */
import * as assert from "uvu/assert";
import { reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { httpRoute, withEdge } from "../routes/site.ts";
import { asks, filtered } from "./filter-objects.ts";
import { gateway, listenerProblems, podPort, route, routeProblems, rule } from "./objects.ts";

const CONTROL_HEADERS = `Content-Length Transfer-Encoding TE Connection Keep-Alive Upgrade Proxy-Connection Trailer
  HTTP2-Settings Expect Host Authority :authority Proxy-Authenticate proxy_authorization`.split(/\s+/);

const auth = await startBackend("auth", {
  handle: (_, response) =>
    response.setHeader("x-user", "ann").setHeader("x-hop", "auth").setHeader("connection", "keep-alive, X-Hop"),
});
const copying = (allowedResponseHeaders, more = {}) => asks("auth", { http: { allowedResponseHeaders }, ...more });
const FILTERS = {
  absent: asks("auth", { http: undefined }),
  empty: copying([]),
  body: copying([], { forwardBody: { maxSize: 100 } }),
  listed: copying(["X-User", "X-Hop"]),
  ...Object.fromEntries(CONTROL_HEADERS.map((name, index) => [`control-${index}`, copying(["X-User", name])])),
};
const objects = [
  workload(auth),
  workload(await startBackend("web")),
  Object.entries(FILTERS).map(([name, each]) =>
    httpRoute(name, `${name}.test`, [rule("/", "web", { filters: [each] })]),
  ),
  gateway(
    "filtering",
    Object.entries(FILTERS).map(([name, each]) => filtered(name, each)),
  ),
  route("all", [rule("/", "web")], { parentRefs: [{ name: "filtering" }] }),
];
const forged = {
  "x-user": "forged",
  x_user: "forged",
  "x-hop": "forged",
  "x-own": "kept",
  "content-type": "text/plain",
};

trafficSuite(
  "response headers of the ExternalAuth filter",
  (version) => withEdge({ version }).put(...objects),
  (test) => {
    for (const [place, gatewayName] of Object.entries({ rule: "edge", listener: "filtering" })) {
      const send = ({ proxy, rendered }, name) =>
        proxy.request({ host: `${name}.test`, port: podPort(rendered, 80, gatewayName), headers: forged });
      const received = async (site, name) => {
        const { headers } = (await send(site, name)).echo;
        return Object.fromEntries(Object.entries(headers).filter(([key]) => key in forged));
      };

      test(`without a list, a ${place}'s filter copies nothing, and removes the client's values`, async (site) => {
        for (const name of ["absent", "empty", "body"]) {
          assert.equal(await received(site, name), { "x-own": "kept", "content-type": "text/plain" }, name);
        }
      });

      test(`a ${place}'s filter does not copy a header that the response's Connection names`, async (site) => {
        assert.equal(await received(site, "listed"), {
          "x-user": "ann",
          "x-own": "kept",
          "content-type": "text/plain",
        });
      });

      test(`a ${place}'s filter that lists a control header lets no request pass`, async (site) => {
        for (const [index, header] of CONTROL_HEADERS.entries()) {
          assert.is((await send(site, `control-${index}`)).outcome, place === "rule" ? 500 : 503, header);
        }
      });
    }

    test("an empty list gets a warning, and a control header a condition", ({ rendered }) => {
      assert.equal(reasons(rendered, "HTTPRoute default/empty"), ["NoAuthResponseHeaders"]);
      assert.equal(reasons(rendered, "HTTPRoute default/listed"), []);
      assert.ok(reasons(rendered, "Gateway default/filtering").includes("NoAuthResponseHeaders"));
      assert.is(routeProblems(rendered, "empty"), "");
      assert.match(routeProblems(rendered, "control-0"), "UnsupportedValue");
      assert.match(listenerProblems(rendered, "filtering")["control-0"], "Accepted=False");
    });
  },
);
