// runner: tier ci
// runner: needs haproxy, kubectl, xds-protos
// runner: open realm
// runner: limit 600 s
/** The last release's recipes give the same results today. CI leaves out the commands that wait or count. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { runSignIn } from "../../../src/sidecars/signin/index.ts";
import { prepareCluster, readPages, serveRecipes } from "../../e2e/docs/recipe-site.ts";
import { missingPrograms } from "../../parts/index.ts";
import { missingXdsProtos } from "../../parts/xds-protos.ts";
import { importReleased } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { assertNoBreaks, mask, type Recording } from "./compare.ts";
import { groupByServer, watchServers } from "./received.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("kubectl") ?? missingXdsProtos());
const recipes = await importReleased(
  ...["page", "sign-in", "stand-ins"].map((name) => `test/e2e/docs/recipe-${name}.ts`),
);
const released = await importReleased("test/libraries/gateway/objects.ts", "src/sidecars/signin/index.ts");
const pages = readPages(recipes);

/** Such a command counts the pods that HAProxy chose at random. */
const isCounting = ({ command }): boolean => command.includes("uniq -c");
const checks = pages
  .flatMap((page) => page.checks.map((check, index) => ({ ...check, name: `${page.name}, command ${index + 1}` })))
  .filter((check) => isFullTier || !(isCounting(check) || check.command.includes("?wait=")));

const VARYING = [
  /\b[\da-f]{32}\b/g, // Request ids
  /\w{3}, \d\d[ -]\w{3}[ -]\d+ [\d:]{8} GMT/g,
  /(?<==)[-\w.]{40,}/g, // Sealed cookies, and the parameters of a sign-in
  /(?<=haptic-sso-\w{16}-f)[-\w]{8}/g,
  /(?<=^retry-after: )\d+/gim,
  /(?<=^mcp-session-id: )\S+/gim,
];

/** The lines by their header's name, because the order of different headers has no meaning. */
const groupLines = (text: string) =>
  Object.groupBy(text.split(/\r?\n/), (line) => /^[-\w]+(?=: )/.exec(line)?.[0] ?? "text");

async function record(cluster, product): Promise<Recording> {
  const site = await serveRecipes(cluster, product);
  const recording: Recording = new Map();
  try {
    for (const check of checks) {
      const received = [];
      const stopWatching = watchServers((each) => received.push(each));
      const { output, heads } = await site.run(check.command).finally(stopWatching);
      if (product === released) recipes.assertOutput(check, output);
      const seen = isCounting(check)
        ? { output: output.replaceAll(/^ *\d+/gm, "") }
        : { output: groupLines(output), headers: groupLines(heads), received: groupByServer(received) };
      recording.set(check.name, mask(seen, VARYING));
    }
  } finally {
    await site.close();
  }
  return recording;
}

test(`clients and pods get the same from the recipes of ${LAST_RELEASE} (${checks.length} commands)`, async () => {
  const cluster = await prepareCluster(recipes, pages);
  const before = await record(cluster, released);
  const { headers, received } = before.get("jwt.md, command 3");
  assert.equal([headers.text[0], received.web[0].headers["x-user"]], ["HTTP/1.1 200 OK", "alice"]);
  assertNoBreaks(before, await record(cluster, { withGatewayClass, runSignIn }));
});

test.run();
