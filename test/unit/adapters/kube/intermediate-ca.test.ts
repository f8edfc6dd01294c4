// runner: tier ci
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer as createProxy } from "node:http";
import { createServer } from "node:https";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createAgentClient } from "../../../../src/agent/client.ts";
import { createAgentServer } from "../../../../src/agent/http/server.ts";
import { createKubeClient, directConnection } from "../../../../src/adapters/kube/index.ts";

const directory = mkdtempSync(join(tmpdir(), "haptic-pki-"));
test.after(() => rmSync(directory, { recursive: true }));

function issue(name: string, issuer?: string) {
  const signer = issuer === undefined ? "" : ` -CA ${issuer}.crt -CAkey ${issuer}.key`;
  const command = `req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=${name} -addext subjectAltName=DNS:peer,IP:127.0.0.1 -keyout ${name}.key -out ${name}.crt${signer}`;
  execFileSync("openssl", command.split(" "), { cwd: directory, stdio: "pipe" });
  return { cert: readFileSync(join(directory, `${name}.crt`)), key: readFileSync(join(directory, `${name}.key`)) };
}
issue("root");
const ca = issue("ca", "root").cert;
const leaf = issue("tls", "ca");

async function listen(server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}

test("the Kubernetes client trusts an intermediate CA, directly and through a proxy", async () => {
  const server = createServer(leaf, (_, response) => response.end("{}"));
  const port = await listen(server);
  let tunnels = 0;
  const proxy = createProxy().on("connect", (_, socket) => {
    tunnels += 1;
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(port, "127.0.0.1"), socket, () => {});
  });
  const direct = directConnection({ server: `https://127.0.0.1:${port}`, ca: ca.toString() });
  for (const connection of [direct, { ...direct, proxyUrl: `127.0.0.1:${await listen(proxy)}` }]) {
    const client = createKubeClient(connection);
    assert.equal(await client.get({ apiVersion: "v1", resource: "pods" }, "a"), {});
    await client.close();
  }
  assert.is(tunnels, 1);
  server.close();
  proxy.close();
});

test("an HAProxy pod's agent that trusts an intermediate CA answers 401 to a client certificate issued by the root CA", async () => {
  const handlers = { state: async () => ({ status: 200, body: {} }) };
  const server = createAgentServer({
    identity: { tlsDir: directory, tlsClientName: "peer" },
    handlers,
    monotonic: () => 0,
  });
  const url = `https://127.0.0.1:${await listen(server)}`;
  for (const [identity, expected] of [
    [leaf, 200],
    [issue("sibling", "root"), 401],
  ]) {
    const client = createAgentClient({ url, tls: { ...identity, ca, serverName: "peer" } });
    assert.is(
      await client.state().then(
        () => 200,
        (error) => error.status,
      ),
      expected,
    );
    await client.close();
  }
  server.close();
});

test.run();
