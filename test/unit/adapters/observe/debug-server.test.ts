import { test } from "uvu";
import * as assert from "uvu/assert";
import { isLocalConnection } from "../../../../src/adapters/observe/debug-server.ts";

test("the debug server treats a port-forward as local, but not a connection forwarded by a mesh sidecar", () => {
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
