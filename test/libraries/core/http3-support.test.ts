import { test } from "uvu";
import * as assert from "uvu/assert";
import { locateHaproxy } from "../../../src/adapters/haproxy/index.ts";
import { parseHaproxyBuild } from "../../../src/adapters/haproxy/binary/version.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { Libraries } from "../harness/index.ts";

const render = (enabled: boolean, features) =>
  new Libraries({ extraContext: { http3: { enabled } }, features }).render().then(() => "rendered", String);

test("enabling HTTP/3 for an HAProxy built without QUIC fails the render with an error naming the setting", async () => {
  const { features } = parseHaproxyBuild("Feature list : +OPENSSL -QUIC +QUIC_OPENSSL_COMPAT +THREAD\n");
  assert.match(await render(true, features), /http3.enabled is true, but this HAProxy was built without QUIC/);
  assert.is(await render(false, features), "rendered");
});

needing(test, missingHaproxy("3.4"))(
  "config generation succeeds with HTTP/3 enabled if HAProxy is built with QUIC",
  async () => {
    const { features } = await locateHaproxy({ wanted: testHaproxy("3.4"), environment: process.env, say() {} });
    assert.ok(features?.includes("QUIC"));
    assert.is(await render(true, features), "rendered");
  },
);

test.run();
