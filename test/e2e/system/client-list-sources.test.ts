// runner: tier full
// runner: limit 600 s
/** A client list changes only when a source gives a complete, readable answer, or the operator removes it. */
import { once } from "node:events";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { configMap } from "../../libraries/annotations/fixtures.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers } from "./answers.ts";
import { responses } from "./issuer.ts";
import {
  awaitFault,
  awaitStatuses,
  down,
  failingReads,
  fromUrl,
  PROXY,
  serve,
  whileStatusesHold,
} from "./list-clients.ts";
import { clusterObjects, endpoints, ingress, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const named = (action, source) => ({ action, routes: "named", ...source });
const clientLists = {
  bans: named("deny", fromUrl("/bans?token=1")),
  partners: named("allow", fromUrl("/partners")),
  rivals: named("deny", fromUrl("/partners")),
  scanners: named("deny", { configMap: "default/scanners" }),
  country: named("allow", { sources: [fromUrl("/v4"), fromUrl("/v6"), { configMap: "default/office" }] }),
};
const unreadable = new Set<string>();
const test = needing(base, missingHaproxy("3.4"));
const system = new System({
  libraries: ["client-lists"],
  extraContext: { clientLists, trustedProxies: [PROXY] },
  reloadIntervalMs: 1_000,
  wrapClient: failingReads(unreadable),
});
test.after(() => system.close());

function redefine(lists): void {
  Object.assign(clientLists, lists);
  system.configure({});
}

async function restart(): Promise<void> {
  await system.settle();
  await system.restartAll();
  await system.settle();
}

test("a list holds the addresses of all its sources, and an allow list admits those that have answered", async () => {
  serve("/bans?token=1", "198.51.100.7\n");
  serve("/partners", "192.0.2.1\n");
  serve("/v4", "192.0.2.0/24\n");
  responses["/v6"] = down;
  await system.start([
    ...(await clusterObjects()),
    ...Object.keys(clientLists).flatMap((name) => [
      ...workload(name),
      ingress(name, "site", ["/"], { "client-lists": name }),
    ]),
    configMap("office", { list: "203.0.113.1" }),
    configMap("scanners", { list: "198.51.100.7" }),
  ]);
  const admitted = { "country.test 192.0.2.1": 200, "country.test 203.0.113.1": 200, "country.test 203.0.113.2": 403 };
  await awaitStatuses(system, { ...admitted, "country.test 2001:db8::1": 403 });
  await whileStatusesHold(system, admitted, async () => {
    responses["/v4"] = down;
    serve("/v6", "2001:db8::/48\n");
    await awaitStatuses(system, { "country.test 2001:db8::1": 200 });
  });
});

test("an empty answer applies while another source has addresses, and a removed source's go at once", async () => {
  serve("/v6", "");
  await awaitStatuses(system, { "country.test 2001:db8::1": 403, "country.test 192.0.2.1": 200 });
  await awaitFault(system, /ClientListEmpty.*the list country gets none/);
  responses["/new"] = down;
  redefine({ country: named("allow", { sources: [fromUrl("/new"), { configMap: "default/office" }] }) });
  await awaitStatuses(system, { "country.test 192.0.2.1": 403, "country.test 203.0.113.1": 200 });
});

test("an emptied ConfigMap applies to an allow list", async () => {
  system.put(configMap("office", { list: "" }));
  await awaitStatuses(system, { "country.test 203.0.113.1": 403 });
});

const PARTNERS = { "partners.test 192.0.2.1": 200, "partners.test 192.0.2.2": 403 };
const BANS = { "bans.test 198.51.100.7": 403, "bans.test 192.0.2.1": 200 };

test("a URL that turns empty is an outage for an allow list, and empties a deny list", async () => {
  await awaitStatuses(system, { ...PARTNERS, "rivals.test 192.0.2.1": 403 });
  await whileStatusesHold(system, PARTNERS, async () => {
    serve("/partners", "# none\n");
    await awaitStatuses(system, { "rivals.test 192.0.2.1": 200 });
    await whileStatusesHold(system, { "rivals.test 192.0.2.1": 200 }, restart);
    await awaitFault(system, /has no addresses, and would admit nobody\. The list partners stays as it was at 2/);
  });
});

test("an answer that is cut inside its last line is an outage", async () => {
  await whileStatusesHold(system, BANS, async () => {
    serve("/bans?token=1", "198.51.100.7\n198.51.100.64/2");
    await awaitFault(system, /line 2 looks cut off/);
  });
});

test("a list whose URL changes keeps its addresses until the new one answers, also across a restart", async () => {
  await whileStatusesHold(system, { ...BANS, ...PARTNERS }, async () => {
    responses["/bans?token=2"] = (response) => response.writeHead(401).end();
    responses["/slow"] = (response) => once(response, "close");
    redefine({ bans: named("deny", fromUrl("/bans?token=2")), partners: named("allow", fromUrl("/slow")) });
    await awaitFault(system, /status 401\. The list bans stays as it was at 2/);
    responses["/moved"] = down;
    redefine({ partners: named("allow", fromUrl("/moved")) });
    await awaitFault(system, /moved: unexpected HTTP status 503\. The list partners stays/);
    await restart();
  });
  serve("/bans?token=2", "198.51.100.8\n");
  await awaitStatuses(system, { "bans.test 198.51.100.7": 200, "bans.test 198.51.100.8": 403 });
});

test("a list whose action changes with its URL is a new list", async () => {
  redefine({ bans: named("allow", fromUrl("/moved")) });
  await whileStatusesHold(system, { "bans.test 198.51.100.8": [403, 503] }, () =>
    awaitStatuses(system, { "bans.test 198.51.100.8": 503, "bans.test 192.0.2.1": 503 }),
  );
});

test("a worker that awaits its reload does not apply a list's old action to its new addresses", async () => {
  redefine({ everyone: { action: "deny", routes: "all", ...fromUrl("/bans?token=2") } });
  await awaitStatuses(system, { "rivals.test 198.51.100.8": 403 });
  await system.settle();
  system.put(configMap("guests", { list: "192.0.2.0/24" }));
  await whileStatusesHold(system, { "rivals.test 198.51.100.8": 403, "rivals.test 192.0.2.1": 200 }, async () => {
    await system.withReloadsHeld(async () => {
      // The first edit uses up the one reload that may start while the clock stands.
      const edits = {
        first: {},
        second: { everyone: { action: "allow", routes: "all", configMap: "default/guests" } },
      };
      for (const [name, lists] of Object.entries(edits)) {
        responses[`/${name}`] = down;
        redefine({ ...lists, [name]: named("deny", fromUrl(`/${name}`)) });
        await awaitFault(system, new RegExp(`The list ${name} has had no answer`));
        await system.awaitDeployment();
      }
    });
    await awaitStatuses(system, { "rivals.test 203.0.113.9": 403 });
  });
  delete clientLists.everyone;
  redefine({});
  await awaitStatuses(system, { "rivals.test 203.0.113.9": 200 });
});

const SCANNERS = { "scanners.test 198.51.100.7": 403, "scanners.test 192.0.2.1": 200 };

test("a ConfigMap's bans outlast a Latin-1 comment, an entry in UTF-16 and 55,000 further ranges", async () => {
  const withFile = (bytes) => ({
    ...configMap("scanners", { list: "198.51.100.7" }),
    binaryData: { file: bytes.toString("base64") },
  });
  const ranges = (group) => Array.from({ length: 27_500 }, (_, index) => `2a0${group}:${index.toString(16)}::/32\n`);
  await whileStatusesHold(system, SCANNERS, async () => {
    system.put(withFile(Buffer.from("# München\n198.51.100.9\n", "latin1")));
    await awaitStatuses(system, { "scanners.test 198.51.100.9": 403 });
    await whileStatusesHold(system, { "scanners.test 198.51.100.9": 403 }, async () => {
      system.put(withFile(Buffer.from("\uFEFF198.51.100.9\n", "utf16le")));
      await awaitFault(system, /ClientListOutdated.*not UTF-8 text/);
      await system.settle();
    });
    system.put(configMap("scanners", { list: "198.51.100.7", a: ranges(1).join(""), b: ranges(2).join("") }));
    await awaitStatuses(system, { "scanners.test 2a02:6b6b::1": 403, "scanners.test 198.51.100.9": 200 });
    await whileStatusesHold(system, { "scanners.test 2a02:6b6b::1": 403 }, restart);
  });
});

test("after a restart, a deny list whose ConfigMap cannot be read keeps its bans and delays no change", async () => {
  await whileStatusesHold(system, SCANNERS, async () => {
    unreadable.add("scanners");
    await system.restartAll();
    system.put(endpoints("rivals", "green"));
    await eventually("the leader has rendered", async () => {
      const faults = JSON.stringify((await system.leader()).handle.faults());
      assert.not.match(faults, "DeploymentsPaused");
      return /ClientListOutdated.*cannot be read/.test(faults);
    });
    await awaitAnswers(system, { "rivals.test/": "green" });
    await system.settle();
  });
  system.put(configMap("scanners", { list: "198.51.100.8" }));
  unreadable.clear();
  await awaitStatuses(system, { "scanners.test 198.51.100.7": 200, "scanners.test 198.51.100.8": 403 });
});

test("an allow list loses the addresses of a ConfigMap whose edit cannot be read", async () => {
  system.put(configMap("office", { list: "203.0.113.1" }));
  await awaitStatuses(system, { "country.test 203.0.113.1": 200 });
  unreadable.add("office");
  system.put(configMap("office", { list: "203.0.113.2" }));
  await awaitStatuses(system, { "country.test 203.0.113.1": 503 });
});

test.run();
