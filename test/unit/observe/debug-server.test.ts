import { test } from "uvu";
import * as assert from "uvu/assert";
import { isLocalConnection } from "../../../src/observe/debug-server.ts";

test("a port-forward is local, and a connection that a mesh sidecar forwards is not", () => {
  for (const [remoteAddress, localAddress, expected] of [
    ["127.0.0.1", "127.0.0.1", true],
    ["::ffff:127.0.0.1", "::ffff:127.0.0.1", true],
    ["::1", "::1", true],
    ["127.0.0.6", "10.0.0.7", false],
    ["::ffff:127.0.0.6", "::ffff:127.0.0.1", false],
    ["127.0.0.1", "10.0.0.7", false],
    ["10.0.0.8", "10.0.0.7", false],
  ] as const) {
    assert.is(isLocalConnection({ remoteAddress, localAddress }), expected, `${remoteAddress} to ${localAddress}`);
  }
});

test.run();
