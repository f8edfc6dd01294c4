// runner: tier full
// runner: limit 600 s
/** Stored client lists open in both directions between 0.8.0 and this version, while their sources are down. */
import { test as base } from "uvu";
import * as kube from "../../../src/adapters/kube/index.ts";
import { startController } from "../../../src/controller/index.ts";
import { withBundledLibraries } from "../../../src/engine/config/index.ts";
import { configMap } from "../../libraries/annotations/fixtures.ts";
import { importFrom } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { responses } from "./issuer.ts";
import { awaitStatuses, down, fromUrl, PROXY, serve, whileStatusesHold } from "./list-clients.ts";
import { clusterObjects, ingress, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const today = { ...kube, startController, withBundledLibraries };
const modules = ["adapters/kube", "controller", "engine/config"].map((part) => `src/${part}/index.ts`);
const released = await importFrom("0.8.0", ...modules);

const clientLists = {
  bans: { action: "deny", routes: "all", ...fromUrl("/bans") },
  country: { action: "allow", routes: "named", ...fromUrl("/country") },
  scanners: { action: "deny", routes: "all", configMap: "default/scanners" },
};
const test = needing(base, missingHaproxy("3.4"));
const system = new System({
  size: 1,
  libraries: ["client-lists"],
  extraContext: { clientLists, trustedProxies: [PROXY] },
});
test.after(() => system.close());

const statusesWith = (banned: string) => ({
  [`ann.test ${banned}`]: 403,
  "ann.test 192.0.2.9": 403,
  "ann.test 192.0.2.1": 200,
  "ann.test 203.0.113.1": 403,
});

async function banAndFail(banned: string): Promise<void> {
  serve("/bans", `${banned}\n`);
  serve("/country", "192.0.2.0/24\n198.51.100.0/24\n");
  await awaitStatuses(system, statusesWith(banned));
  responses["/bans"] = responses["/country"] = down;
  await system.settle();
}

async function replaceController(product): Promise<void> {
  await system.stopReplica("a", "kill");
  system.use(product);
  await system.startReplica("a");
  await system.settle();
}

/** Only today's libraries store a ConfigMap's addresses, so the number of Secrets shows which are active. */
async function replaceLibraries(product): Promise<void> {
  system.use(product);
  system.configure({});
  await eventually("the lists are stored again", () => {
    const stored = system.api.objects.list("v1", "Secret").filter(({ type }) => type?.endsWith("/address-list"));
    return stored.length === (product === today ? 3 : 2);
  });
  await system.settle();
}

test("0.8.0 stores its lists", async () => {
  system.use(released);
  responses["/bans"] = responses["/country"] = down;
  await system.start([
    ...(await clusterObjects()),
    ...workload("ann"),
    ingress("ann", "site", ["/"], { "client-lists": "country" }),
    configMap("scanners", { list: "192.0.2.9" }),
  ]);
  await banAndFail("198.51.100.1");
});

for (const [index, order] of ["together", "one after the other"].entries()) {
  const change = async (product): Promise<void> => {
    if (order === "together") {
      await system.stopReplica("a", "kill");
      system.use(product);
      system.configure({});
      await system.startReplica("a");
      await replaceLibraries(product);
    } else {
      // Today's controller runs either version's libraries.
      const steps = [replaceController, replaceLibraries];
      for (const step of product === today ? steps : steps.reverse()) await step(product);
    }
    await replaceController(product);
  };

  test(`an upgrade and a rollback keep the lists, if controllers and libraries change ${order}`, async () => {
    const [before, after] = [1, 2].map((offset) => `198.51.100.${index + offset}`);
    await whileStatusesHold(system, statusesWith(before), () => change(today));
    await banAndFail(after);
    await whileStatusesHold(system, { ...statusesWith(after), [`ann.test ${before}`]: 200 }, () => change(released));
  });
}

test.run();
