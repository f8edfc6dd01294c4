/** Compares proxy_ssl_name with NGINX, in each spelling, as annotations and as a snippet. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { nginx, opaque, site } from "../annotations/fixtures.ts";
import { startBackend, workload } from "../harness/index.ts";
import { oracleSuite } from "./oracle.ts";

const ca = await createAuthority("ca", new Date());
const pod = await ca.issue(["*.good.test"], "server");
const client = await ca.issue(["client"], "client");
const secure = await startBackend("secure", {
  tls: { cert: pod.certificate, key: pod.key },
  handle: (_, response) => response.setHeader("x-sni", String(response.socket.servername)),
});

const FORMS = {
  annotations: (name, sni) => ({ "proxy-ssl-name": name, "proxy-ssl-server-name": sni }),
  snippet: (name, sni) => ({ "configuration-snippet": `proxy_ssl_server_name ${sni}; proxy_ssl_name ${name};` }),
};
const VERIFIED = { "proxy-ssl-secret": "default/pod", "proxy-ssl-verify": "on", "proxy-next-upstream-tries": 1 };
const cases = Object.entries(FORMS).flatMap(([form, annotate]) =>
  ["$host", "${host}", "$http_host", "Fixed.good.test"].flatMap((name, i) =>
    ["on", "off"].map((sni) => ({ id: `${form}-${i}-${sni}`, name, sni, annotations: annotate(name, sni) })),
  ),
);
const secureSite = (name, annotations) => site(name, nginx({ "backend-protocol": "HTTPS", ...annotations }), "secure");
const objects = [
  workload(secure),
  opaque("pod", { "ca.crt": ca.certificate, "tls.crt": client.certificate, "tls.key": client.key }),
  cases.flatMap(({ id, annotations }) => [
    secureSite(id, annotations),
    secureSite(`${id}.good`, { ...annotations, ...VERIFIED }),
    secureSite(`${id}.bad`, { ...annotations, ...VERIFIED }),
  ]),
];

oracleSuite("proxy_ssl_name against NGINX", objects, (test) => {
  test("the pod gets the same SNI name, without the port", async ({ nginx: oracle, proxy, rendered }) => {
    assert.equal(rendered.events, []);
    for (const { id, name } of cases.filter(({ sni }) => sni === "on")) {
      const sent = name.startsWith("$") ? `${id}.test` : name.toLowerCase();
      for (const server of [oracle, proxy]) {
        const { status, headers } = await server.request({ host: `${id}.test:8080` });
        assert.equal([id, status, headers["x-sni"]?.toLowerCase()], [id, 200, sent]);
      }
    }
  });

  test("proxy-ssl-verify accepts and rejects the same hosts", async ({ nginx: oracle, proxy }) => {
    for (const { id, name } of cases) {
      const statuses = (host) =>
        Promise.all([oracle, proxy].map(async (each) => (await each.request({ host })).status));
      assert.equal(await statuses(`${id}.good.test`), [200, 200], id);
      assert.equal(await statuses(`${id}.bad.test`), name.startsWith("$") ? [502, 503] : [200, 200], id);
    }
  });
});
