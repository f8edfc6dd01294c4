// runner: tier full
// runner: alone
/** The reload must end before HAProxy stops waiting for the handshake, which a busy machine can prevent. */
import { once } from "node:events";
import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { clusterObjects } from "./objects.ts";
import { System } from "./system.ts";
import { Vault } from "./transitions/vault.ts";

test("an accepted connection completes its handshake after the port's last TLS listener is deleted", async () => {
  const system = new System();
  const vault = await Vault.start();
  try {
    await system.start([...(await clusterObjects()), ...vault.objects()]);
    const port = await system.gatewayPort("vault");
    await system.settle();
    const workerPid = async () => (await system.pods[0].client.state()).haproxy.worker_pid;
    const before = await workerPid();
    const socket = connect(port, system.pods[0].address);
    await once(socket, "connect");
    vault.hasListener.passthrough = false;
    system.put(...vault.objects());
    await eventually("HAProxy has reloaded", async () => (await workerPid()) !== before);
    await system.settle();
    assert.not.ok(socket.destroyed, "HAProxy has closed the connection");
    const secure = connectTls({ socket, servername: "main.vault.test", rejectUnauthorized: false });
    await once(secure, "secureConnect", { signal: AbortSignal.timeout(scaled(10_000)) });
    assert.match(secure.getPeerCertificate().subjectaltname, "vault.test");
    secure.destroy();
  } finally {
    await system.close();
  }
});

test.run();
