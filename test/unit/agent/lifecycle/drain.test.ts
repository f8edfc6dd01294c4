import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { acceptedConnections, drain, serveDrain } from "../../../../src/agent/lifecycle/drain.ts";
import { requestAgent } from "../../../../src/agent/http/control-socket.ts";

const dir = mkdtempSync(join(tmpdir(), "haptic-drain-"));
test.after(() => rmSync(dir, { recursive: true, force: true }));

const TABLE = `# pxname,svname,scur,conn_tot,type,
status,FRONTEND,1,40,0,
http,FRONTEND,2,7,0,
https,FRONTEND,0,3,0,
web,BACKEND,0,99,1,
`;

test("connection draining counts only frontend connections, and skips frontends on the ignore list", () => {
  assert.is(acceptedConnections(TABLE, new Set(["status"])), 10);
  assert.is(acceptedConnections(TABLE, new Set()), 50);
  assert.is(acceptedConnections("", new Set()), 0);
});

test("connection draining finishes without waiting for its timeout if HAProxy is not running", async () => {
  const drained = await drain({
    workerSocket: join(dir, "none.sock"),
    quietMs: 20,
    limitMs: 60_000,
    ignoredFrontends: [],
  });
  assert.equal(drained, { end: "quiet", came: 0 });
});

test("the agent answers GET /drain once connections have drained, and POST /drain with 404", async () => {
  const path = join(dir, "drain.sock");
  const options = {
    workerSocket: join(dir, "none.sock"),
    quietMs: 20,
    limitMs: 60_000,
    ignoredFrontends: [],
  };
  let letGo = 0;
  const server = await serveDrain(path, options, () => {
    letGo += 1;
  });
  assert.equal(await requestAgent(path, "GET", "/drain"), { end: "quiet", came: 0 });
  await requestAgent(path, "POST", "/drain").then(
    () => assert.unreachable(),
    (error: Error) => assert.match(error.message, "404"),
  );
  while (letGo === 0) await new Promise((resolve) => setTimeout(resolve, 10)); // released even without HAProxy
  await server.close();
});

test.run();
