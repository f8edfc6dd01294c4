// runner: alone
// runner: limit 600 s
/** A shorter `npm run stress rollout` for CI, with fewer pods, requests, reloads and backends. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingAioquic } from "../../parts/aioquic.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { clusterVersion } from "../../support/tier.ts";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { PARTS } from "./parts.ts";
import { Stages } from "./stage.ts";

const network = await isolated(import.meta.filename);
const missing = network.missing ?? missingHaproxy(clusterVersion);
const test = needing(base, missing);
const stages = new Stages(apiServers.embedded, network);
const figures: string[] = [];
test.after(() => stages.close());

for (const { title, stage, prove } of PARTS) {
  test(title, async () => {
    for (const line of await prove(await stages.of(stage("bounded")), "bounded")) {
      figures.push(line);
      process.stdout.write(`${line}\n`);
    }
  });
}

needing(base, missing ?? missingAioquic())(
  "none of at least 100 HTTP/3 requests fails while HAProxy reloads repeatedly",
  () => {
    const line = figures.find((one) => one.includes("HTTP/3")) ?? "";
    assert.match(line, /HTTP\/3: [1-9]\d{2,} requests, 0 failed/);
  },
);

base.run();
