/** Origins with an IPv6 address, in HAProxy's rules and in Lua. */
import * as assert from "uvu/assert";
import { nginx, site as ingressSite } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { clientOf, onBothApis, site, withEdge } from "./site.ts";

const ALLOWED = ["http://[::1]:3000", "https://[2001:db8::a]"];
const FOREIGN = ["http://[::1]:3001", "http://[::2]:3000", "http://1:3000", "https://[2001:db8::a].test"];
const origins = { "cors-allow-origin": "http://[::1]:3000, https://[2001:DB8::A]/" };
const objects = [
  workload(await startBackend("web")),
  site("own", { "cors-enable": true, ...origins }),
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
    test("so it does in ingress-nginx's annotation", (context) => assertOrigins(clientOf(context, "Ingress"), "nginx"));
  });
}
