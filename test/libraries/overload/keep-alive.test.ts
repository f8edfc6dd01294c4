// runner: tier full
// runner: limit 400 s
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { serve } from "../harness/proxy.ts";
import { assertNoWarnings, onAllVersionsAtOnce } from "../harness/suite.ts";
import { withEdge } from "../routes/site.ts";

const test = needing(base, haproxyVersions.map(missingHaproxy).find(Boolean));

test("an idle connection outlasts a load balancer's idle timeout of 60 s", () =>
  onAllVersionsAtOnce(async (version) => {
    const proxy = await serve(await withEdge({ version }).render());
    const socket = connect(8080, proxy.address).setEncoding("utf8");
    const get = async (): Promise<string> => {
      socket.write("GET / HTTP/1.1\r\nhost: unknown.test\r\n\r\n");
      return (await once(socket, "data"))[0];
    };
    try {
      assertNoWarnings(proxy);
      await get();
      await sleep(65_000);
      assert.is(socket.readyState, "open");
      assert.match(await get(), "404");
    } finally {
      socket.destroy();
      await proxy.close();
    }
  }));

test.run();
