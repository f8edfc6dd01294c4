import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent, request } from "node:http";
import { connect } from "node:net";
import { json, text } from "node:stream/consumers";
import { test } from "uvu";
import { startSample } from "../../../../../src/toolkit/devcluster/workloads/echo-backend.ts";

const host = "127.0.0.1";
const pod = await startSample({ name: "web", address: host, ports: [] });
const port = await pod.listen(0);
test.after(() => pod.stop());

test("an echo pod serves custom methods on new and reused connections, with and without a body", async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (const size of [0, 1_000_000]) {
    for (const method of ["LIST", "PUT", "VERSION-CONTROL", "SETUP", "POST"]) {
      const [response] = await once(request({ host, port, method, agent }).end(Buffer.alloc(size)), "response");
      assert.partialDeepStrictEqual(await json(response), { method, received: size });
    }
  }
});

test("an echo pod accepts the large headers that HAProxy can be set to pass", async () => {
  const cookie = "a".repeat(1_000_000);
  const [response] = await once(request({ host, port, headers: { cookie } }).end(), "response");
  assert.equal((await json(response)).headers.cookie, cookie);
});

test("an echo pod answers 400 to a malformed request", async () => {
  for (const line of ["(LIST) / HTTP/1.1", "LIST / nonsense"]) {
    assert.match(await text(connect(port, host).end(`${line}\r\n\r\n`)), /^HTTP\/1.1 400 /);
  }
});

test.run();
