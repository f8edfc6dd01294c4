// runner: tier ci
// runner: needs haproxy, kubectl, xds-protos
// runner: open realm
/**
 * Serves all pages of docs/recipes from one HAProxy in zone a, with zone-aware routing. A `yaml` block is saved under the name in its
 * first line, an `sh` block is run, and `kubectl` commands supply the objects. Then each other command of a `console` block is run
 * once. It must print the lines shown below it, in that order, where `…` matches any text.
 * A block named `NAME-values.yaml` has Helm values, whose `extraContext`, `files`, `signIn` and `defaultCertificate` apply to all pages.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { runSignIn } from "../../../src/sidecars/signin/index.ts";
import { withGatewayClass } from "../../libraries/gateway/objects.ts";
import { missingPrograms } from "../../parts/index.ts";
import { missingXdsProtos } from "../../parts/xds-protos.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import * as format from "./recipe-page.ts";
import * as signIn from "./recipe-sign-in.ts";
import { prepareCluster, readPages, serveRecipes } from "./recipe-site.ts";
import * as standIns from "./recipe-stand-ins.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("kubectl") ?? missingXdsProtos());
const recipes = { ...format, ...signIn, ...standIns };
const pages = readPages(recipes);
const index = pages.find(({ name }) => name === "README.md")!;
let site;

test("HAProxy serves the example manifests of all docs/recipes pages, and none causes an Event", async () => {
  site = await serveRecipes(await prepareCluster(recipes, pages), { withGatewayClass, runSignIn });
  assert.equal(site.events, []);
});

for (const { name, files, checks } of pages.filter((page) => page !== index)) {
  test(`the commands in docs/recipes/${name} give the documented output`, async () => {
    assert.ok(site, "HAProxy did not start");
    assert.ok(index.text.includes(`](${name})`), "README.md does not list it");
    assert.ok(files.size > 0, "it has no manifest");
    assert.ok(
      checks.some(({ command }) => command.includes("curl ")),
      "it has no request",
    );
    for (const check of checks) format.assertOutput(check, (await site.run(check.command)).output);
  });
}

test.after(() => site?.close());
test.run();
