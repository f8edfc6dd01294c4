// runner: tier full
/** The PROXY headers that describe a client's TLS connection, and the size of rate limit tables. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { caBundle, certificates, gateway, listener } from "../gateway/objects.ts";
import { trafficSuite } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { withEdge } from "../routes/site.ts";
import { guarded, onKinds, serviceOf } from "./fixtures.ts";

let received;
const server = createServer((socket) =>
  socket
    .on("error", () => {})
    .once("data", (data) => {
      received = data;
      socket.destroy();
    }),
);
await once(server.listen(0, "127.0.0.1").unref(), "listening");

const SSL = 0x20;
const SSL_VERSION = 0x21;
const SSL_CN = 0x22;
function readFields(bytes) {
  if (bytes.length === 0) return {};
  const end = 3 + bytes.readUInt16BE(1);
  return { [bytes[0]]: bytes.subarray(3, end), ...readFields(bytes.subarray(end)) };
}

/** The TLS version and the client's common name in a PROXY v2 header for IPv4. */
function tlsOf(header) {
  const ssl = readFields(header.subarray(28, 16 + header.readUInt16BE(14)))[SSL];
  const fields = ssl ? readFields(ssl.subarray(5)) : {};
  return [fields[SSL_VERSION]?.toString(), fields[SSL_CN]?.toString()];
}

const authority = await createAuthority("ca", new Date());
const { certificate, key } = await authority.issue(["ann"], "client");
const validation = { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }] };
const EXPECTED = { v2: [undefined, undefined], "v2-ssl": ["TLSv1.3", undefined], "v2-ssl-cn": ["TLSv1.3", "ann"] };
const objects = [
  caBundle("ca", authority.certificate),
  gateway("mutual", [listener("https", "HTTPS", 443, { tls: certificates("default-certificate") })], {
    tls: { frontend: { default: { validation } } },
  }),
  serviceOf("web", [{ name: "web", ...server.address() }]),
  Object.keys(EXPECTED).flatMap((proxyProtocol) =>
    guarded(proxyProtocol, { backend: { proxyProtocol, retry: { attempts: 0 } } }, "web", {}, "mutual"),
  ),
  guarded("usual", { rateLimit: { requests: 1 } }),
  guarded("large/few", { rateLimit: { requests: 1, maxClients: 150_000 } }),
  guarded("large/many", { rateLimit: { requests: 1, maxClients: 200_000 } }),
];

trafficSuite(
  "connections under route policies",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    onKinds(suite)(
      "PROXY protocol v2-ssl sends the pod the TLS version, and v2-ssl-cn also the client certificate's CN",
      async ({ get }) => {
        for (const [name, expected] of Object.entries(EXPECTED)) {
          received = undefined;
          await get(name, { via: "mutual", listenerPort: 443, tls: { cert: certificate, key } });
          assert.equal(tlsOf(received), expected, name);
        }
      },
    );

    suite(
      "a rate limit's maxClients setting enlarges the stick tables only for the namespace of its route policy",
      async ({ rendered }) => {
        const folder = mkdtempSync(join(tmpdir(), "haptic-tables-"));
        const socket = join(folder, "worker.sock");
        const proxy = await serve(rendered, { HAPTIC_WORKER_SOCKET: socket });
        try {
          const tables = await text(connect(socket).end("show table\n"));
          const sizes = [...tables.matchAll(/haptic-limits\/(\w+)-\d+s,.* size:(\d+)/g)].map((m) => `${m[1]} ${m[2]}`);
          // A table holds three entries per client.
          assert.equal([...new Set(sizes)].toSorted(), ["default 307200", "large 600000"]);
        } finally {
          await proxy.close();
          rmSync(folder, { recursive: true });
        }
      },
    );
  },
);
