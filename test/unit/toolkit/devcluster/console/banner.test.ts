import { test } from "uvu";
import * as assert from "uvu/assert";
import { describeTraffic, bannerLines } from "../../../../../src/toolkit/devcluster/console/banner.ts";
import { browserLines } from "../../../../../src/toolkit/devcluster/console/browser-urls.ts";

const ingress = {
  spec: { rules: [{ host: "a.localhost", http: { paths: [{ backend: { service: { name: "web" } } }] } }] },
};

const bannerWith = (kinds) =>
  bannerLines({
    api: {
      url: "http://api",
      objects: { list: () => [ingress], get: ({ kind }) => (kinds.includes(kind) ? {} : undefined) },
    },
    config: { name: "main", namespace: "default" },
    haproxy: {},
    pods: [{ spec: { name: "haproxy-1", address: "127.0.0.2", httpPort: 8080 } }],
    controllers: [],
    options: { environment: {} },
  }).join("\n");

test("the haptic dev banner suggests scaling a Deployment only if it exists", () => {
  assert.match(bannerWith(["Service", "Deployment"]), "deployments/web/scale");
  assert.not.match(bannerWith(["Service"]), /scale|replicas/);
  assert.match(bannerWith(["Service"]), "Host: a.localhost");
});

test("haptic dev's startup message names the backend pod that served its test request, if the pod is known", () => {
  const pod = "haproxy-1";
  assert.is(describeTraffic("a", [{ pod, backend: "web-1" }]), "live traffic: a is served by web-1 through haproxy-1");
  assert.is(describeTraffic("a", [{ pod, backend: "" }]), "live traffic: a is served through haproxy-1");
});

test("the banner's URLs have the forwarded ports, and say what a host still needs", () => {
  const specs = [
    {
      rules: [{ host: "*.a.localhost", http: { paths: [{ path: "/api(/|$).*" }] } }],
      tls: [{ hosts: ["*.a.localhost"] }],
    },
    { rules: [{ host: "chart-example.local" }] },
    { ingressClassName: "nginx" },
  ];
  const objects = { serves: () => false, get: () => undefined, list: () => specs.map((spec) => ({ spec })) };
  const [, http, https, foreign, unserved] = browserLines({ objects }, 8080, new Map().set(8080, 9).set(8443, 8443));
  assert.equal([http, https], ["  http://www.a.localhost:9/api", "  https://www.a.localhost:8443/api"]);
  assert.match(foreign, '"127.0.0.1 chart-example.local" to /etc/hosts');
  assert.match(unserved, "http://localhost:9/ (there is no IngressClass nginx");
});

test.run();
