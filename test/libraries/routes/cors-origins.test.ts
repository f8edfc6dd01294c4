/** Origins with an IPv6 address, in HAProxy's rules and in Lua. */
import * as assert from "uvu/assert";
import { nginx, site as ingressSite } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { clientOf, onBothApis, site, withEdge } from "./site.ts";

const ALLOWED = ["http://[::1]:3000", "https://[2001:db8::a]", "http://[fd00::1:0:0:b]"];
const FOREIGN = ["http://[::1]:3001", "http://[::2]:3000", "http://1:3000", "https://[2001:db8::a].test"];
const origins = { "cors-allow-origin": "http://[::1]:3000, https://[2001:DB8::A]/, http://[fd00:0:0:0:0001:0:0:b]" };
const objects = [
  workload(await startBackend("web")),
  site("own", { "cors-enable": true, ...origins }),
  site("malformed", { "cors-enable": true, "cors-allow-origin": "http://[:::::]:3000" }),
  ingressSite("nginx", nginx({ "enable-cors": true, ...origins })),
];

async function assertOrigins(get, name) {
  for (const origin of [...ALLOWED, ...FOREIGN]) {
    for (const method of ["GET", "OPTIONS"]) {
      const { headers } = await get(name, { method, headers: { origin, "access-control-request-method": "GET" } });
      assert.is(headers["access-control-allow-origin"], ALLOWED.includes(origin) ? origin : undefined, origin);
    }
  }
}

for (const nativeSteps of [true, false]) {
  const build = (version) =>
    withEdge({ version, libraries: ["nginx-ingress"], extraContext: { nativeSteps } }).put(...objects);
  trafficSuite(`CORS origins with nativeSteps: ${nativeSteps}`, build, (test) => {
    onBothApis(test)("an IPv6 origin admits exactly that address and port", (get) => assertOrigins(get, "own"));
    onBothApis(test)("a malformed address is an invalid value", async (get) => {
      assert.is((await get("malformed")).status, 503);
    });
    test("ingress-nginx's annotation takes them too", (context) =>
      assertOrigins(clientOf(context, "Ingress"), "nginx"));
  });
}
