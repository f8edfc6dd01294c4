/** Connections that stay with an old worker. */
import { once } from "node:events";
import * as http from "node:http";
import * as https from "node:https";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { ingress } from "../harness/index.ts";
import type { LivePod } from "./pod.ts";

/** A client with one keep-alive connection, on which it has made a request. */
export async function keepAlive(pod: LivePod, host: string, { tls = false, firstHost = host } = {}) {
  const { Agent, request } = tls ? https : http;
  const agent = new Agent({ keepAlive: true, maxSockets: 1, rejectUnauthorized: false });
  const target = { host: pod.address, port: tls ? 8443 : pod.portOf(host), agent };
  const client = {
    isClosed: false,
    /** Sends the body without a Content-Length. */
    async send({ body, headers } = {}) {
      const outgoing = request({ ...target, method: body ? "POST" : "GET", headers: { host, ...headers } });
      if (body) outgoing.write(body);
      const [response] = await once(outgoing.on("error", () => {}).end(), "response");
      const reused = outgoing.reusedSocket;
      if (!reused) response.socket.once("close", () => (client.isClosed = true));
      return { status: response.statusCode, reused, headers: response.headers, body: await text(response) };
    },
    async get() {
      const { status, reused, headers } = await client.send();
      return { status, reused, connection: headers.connection };
    },
  };
  assert.is((await client.send({ headers: { host: firstHost } })).status, 200);
  return client;
}

let reloads = 0;

/** Deploys the objects with a reload. Needs the Service `app`. */
export async function reload(pod: LivePod, ...changed: object[]): Promise<void> {
  const annotations = native({ affinity: "cookie", "session-cookie-name": `c${reloads++}` });
  assert.is(await pod.deploy(ingress("sticky", { "sticky.test/": "app" }, {}, annotations), ...changed), "reload");
}
