import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { firstResponse } from "../../../../../src/toolkit/devcluster/smoke/smoke-test.ts";

/** Answers with these statuses in turn, and returns the result with the number of requests. */
async function ask(...statuses: number[]) {
  let requests = 0;
  const server = createServer((_, response) => {
    response.writeHead(statuses[requests++] ?? 200, { "x-served-by": "web-1" }).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const pod = { address: "127.0.0.1", httpPort: server.address().port };
  const result = await firstResponse(pod, "a.test").catch(({ message }) => message);
  server.close();
  return [result, requests];
}

test("haptic dev repeats its first request until the route and its endpoints have arrived", async () => {
  assert.equal(await ask(404, 503, 200), ["web-1", 3]);
});

test("haptic dev sends one request to a host that redirects or refuses it", async () => {
  for (const status of [302, 401]) assert.equal(await ask(status), [`a.test answers ${status} to a request for /`, 1]);
});

test.run();
