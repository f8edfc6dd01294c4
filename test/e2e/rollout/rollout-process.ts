/**
 * `npm run stress rollout -- [--parts rolling,forced,…] [--bounded]` runs this folder's tests, by default at full size.
 * It prints the measurements and exits with 1 if a test fails.
 */
import { parseArgs } from "node:util";
import { missingAioquic, provideAioquic } from "../../parts/aioquic.ts";
import { provideHaproxy } from "../../support/runner/provide.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { clusterVersion } from "../../support/tier.ts";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { type Extent, PARTS } from "./parts.ts";
import { Stages } from "./stage.ts";

interface Settings {
  readonly parts: readonly string[];
  readonly extent: Extent;
}

/** The script restarts itself in a network namespace, so it passes its arguments on through the environment. */
function settings(): Settings {
  const handed = process.env["HAPTIC_ROLLOUT"];
  if (handed !== undefined) return JSON.parse(handed) as Settings;
  const names = PARTS.map(({ name }) => name);
  const { values } = parseArgs({
    options: { parts: { type: "string", default: names.join(",") }, bounded: { type: "boolean", default: false } },
  });
  const parts = values.parts.split(",");
  const unknown = parts.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`--parts: no ${unknown}; there are ${names.join(", ")}`);
  const given: Settings = { parts, extent: values.bounded ? "bounded" : "whole" };
  process.env["HAPTIC_ROLLOUT"] = JSON.stringify(given);
  return given;
}

const say = (text: string): void => void process.stdout.write(`${text}\n`);
const wanted = settings();
if (process.env["HAPTIC_TEST_ISOLATED"] !== "1") {
  await Promise.all([provideAioquic(say), provideHaproxy([clusterVersion])]);
}
const network = await isolated(import.meta.filename);
if (network.missing !== undefined) throw new Error(network.missing);
if (missingHaproxy(clusterVersion) !== undefined) throw new Error(missingHaproxy(clusterVersion));
const withoutH3 = missingAioquic();
if (withoutH3 !== undefined) say(`HTTP/3 is left out: ${withoutH3}`);

const stages = new Stages(apiServers.embedded, network, wanted.extent === "whole");
let failed = 0;
for (const { name, title, stage, prove } of PARTS) {
  if (!wanted.parts.includes(name)) continue;
  try {
    const began = performance.now();
    for (const line of await prove(await stages.of(stage(wanted.extent)), wanted.extent)) say(line);
    say(`(${name}: ${((performance.now() - began) / 1_000).toFixed(0)} s)`);
  } catch (error) {
    failed += 1;
    say(`VIOLATED: ${title}\n${error instanceof Error ? error.stack : String(error)}`);
  }
}
await stages.close();
say(failed === 0 ? "all of it holds" : `${failed} of it does not hold`);
process.exit(failed === 0 ? 0 : 1);
