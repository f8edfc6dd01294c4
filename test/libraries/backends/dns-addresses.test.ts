// runner: tier full
/** Every kind of DNS answer, for each place where HAProxy resolves a name. */
import { existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until, untilDeepEqual } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { native, nginx, site as ingressSite } from "../annotations/fixtures.ts";
import { endpointSlice, service, startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { assertNoWarnings } from "../harness/suite.ts";
import { clientOf, site, withEdge } from "../routes/site.ts";
import { ingressRoute, middleware, rule, traefikCrds } from "../traefik/objects.ts";
import { startDnsServer } from "./dns-server.ts";
import { alias, hurried } from "./local-names.ts";

const HOST = "app.example.test";
const dns = await startDnsServer({});
const block = await takeAddresses();
const first = await startBackend("0", { address: block.pod(0) });
const { port } = first;
const others = Array.from({ length: 9 }, (_, i) => startBackend(`${i + 1}`, { address: block.pod(i + 1), port }));
const servers = [first, ...(await Promise.all(others))];
/** Nothing listens here. */
const STOPPED = block.pod(10);

const urlOf = (place) => `http://${HOST}:${port}/${place}`;
const forwarded = [
  workload(await startBackend("web")),
  middleware("forward", { forwardAuth: { address: urlOf("forward") } }),
  ingressRoute("forward", [rule("Host(`forward.test`)", "web", { middlewares: [{ name: "forward" }] })]),
];
const objects = [
  ...forwarded,
  [
    alias("app", HOST, port),
    site("name", {}, undefined, "app"),
    ingressSite("checked", native({ check: true }), "app"),
  ],
  ingressSite("sticky", native({ affinity: "cookie" }), "app"),
  service("listed"),
  endpointSlice("listed", { addressType: "FQDN", ports: [{ name: "http", port }], endpoints: [{ addresses: [HOST] }] }),
  site("listed", {}, undefined, "listed"),
  site("auth", { "auth-url": urlOf("auth") }),
  ingressSite("nginx", nginx({ "auth-url": urlOf("nginx") })),
  ingressSite("mirror", nginx({ "mirror-target": urlOf("mirror") })),
].flat(2);
const PLACES = [
  ...["name", "checked", "listed", "auth", "nginx", "mirror", "forward"].map((name) => [name, "Ingress"]),
  ...["name", "auth"].map((name) => [name, "HTTPRoute"]),
];
const everywhere = (value) => Object.fromEntries(PLACES.map((place) => [place.join(" "), value]));
const countRequests = (path) => servers.map(({ requests }) => requests.filter(({ url }) => url === path).length);

for (const version of haproxyVersions) {
  const test = needing(suite(`DNS answers on HAProxy ${version}`), missingHaproxy(version));
  let folder, proxy, rendered, standard;

  const render = (settings = {}, chosen = objects) => {
    const extraContext = { nameservers: [dns.address], externalName: { allowLoopback: true }, ...settings };
    const options = { version, libraries: ["nginx-ingress", "traefik"], crds: traefikCrds, extraContext };
    return withEdge(options)
      .put(...chosen)
      .render();
  };
  /** Replaces HAProxy by a new process, as a reload does. */
  const start = async (next = standard, environment = {}) => {
    await proxy?.close();
    rendered = next;
    proxy = await serve(hurried(next), { HAPTIC_WORKER_SOCKET: join(folder, "worker.sock"), ...environment });
  };
  const get = (target, api = "Ingress", options = {}) => clientOf({ proxy, rendered }, api)(target, options);
  const answer = (...indexes) => (dns.records[HOST] = indexes.map((i) => servers[i].address));
  const fail = async (failure) => {
    dns.failures[HOST] = failure;
    const count = dns.queries[HOST];
    // HAProxy gives up after at most eight queries.
    await until("HAProxy has tried again and again", () => dns.queries[HOST] > count + 20);
  };

  /** The servers that get a place's requests, and the statuses of its clients. */
  async function observePlace(name, api, count) {
    const before = countRequests(`/${name}`);
    const added = () => countRequests(`/${name}`).map((total, i) => total - before[i]);
    const statuses = new Set();
    const send = async () => statuses.add((await get(`${name}/${name}`, api)).status);
    // A request without an address waits for one, so these are concurrent.
    await Promise.all(Array.from({ length: count }, send));
    return { statuses: [...statuses], reached: () => added().flatMap((more, i) => (more > 0 ? i : [])) };
  }
  /** Sends requests until each place has reached `wanted` servers. No request may fail. */
  async function observe(wanted) {
    const results = {};
    for (const [name, api] of PLACES) {
      const reached = new Set();
      for (let round = 0; round < 40 && reached.size < wanted; round++) {
        const seen = await observePlace(name, api, 4);
        if (seen.statuses.join() !== "200") return { [`${name} ${api}`]: seen.statuses };
        for (const index of seen.reached()) reached.add(index);
      }
      results[`${name} ${api}`] = [...reached].toSorted((a, b) => a - b);
    }
    return results;
  }
  const untilServedBy = (...indexes) => untilDeepEqual(() => observe(indexes.length), everywhere(indexes));
  const assertServedBy = async (...indexes) => assert.equal(await observe(indexes.length), everywhere(indexes));
  const untilStatuses = (expected) =>
    untilDeepEqual(async () => {
      const read = async (name) => [name, (await get(name)).status];
      return Object.fromEntries(await Promise.all(Object.keys(expected).map(read)));
    }, expected);

  test.before.each(() => {
    delete dns.failures[HOST];
    dns.delayMs = 0;
    answer(0, 1);
    folder = mkdtempSync(join(tmpdir(), "haptic-dns-"));
  });
  test.after.each(async () => {
    await proxy?.close();
    proxy = undefined;
    rmSync(folder, { recursive: true, force: true });
  });

  test("the configuration has no warnings", async () => {
    standard = await render();
    assert.equal(standard.events, []);
    await start();
    assertNoWarnings(proxy);
  });

  test("all addresses of a name get requests, up to eight, and follow its changes", async () => {
    await start();
    for (const indexes of [[0, 1], [1, 2, 3], [4], [0, 1, 2, 3, 4, 5, 6, 7], [8, 9]]) {
      answer(...indexes);
      await untilServedBy(...indexes);
    }
    dns.records[HOST] = servers.map(({ address }) => address);
    await untilDeepEqual(async () => (await observePlace("name", "Ingress", 40)).reached().length, 8);
  });

  test("no request fails while one address refuses connections", async () => {
    dns.records[HOST] = [STOPPED, servers[2].address];
    await start();
    await untilServedBy(2);
    for (let round = 0; round < 3; round++) await assertServedBy(2);
  });

  for (const failure of ["SERVFAIL", "REFUSED", "timeout", "empty"]) {
    test(`the addresses outlast the answer ${failure}, also across reloads`, async () => {
      await start();
      await untilServedBy(0, 1);
      await fail(failure);
      await assertServedBy(0, 1);
      await start();
      await start();
      await fail(failure);
      await assertServedBy(0, 1);
    });
  }

  test("NXDOMAIN removes the addresses, and so do an empty answer and SERVFAIL after an hour", async () => {
    const shorten = (text) => text.replace("hold other 1h", "").replace("HOLD_SECONDS = 3600", "HOLD_SECONDS = 0");
    const files = new Map(
      [...standard.files].map(([path, text]) => [path, path.endsWith(".lua") ? shorten(text) : text]),
    );
    await start({ ...standard, cfg: shorten(standard.cfg), files });
    for (const failure of ["NXDOMAIN", "empty", "SERVFAIL"]) {
      await untilServedBy(0, 1);
      dns.failures[HOST] = failure;
      await untilStatuses({ name: 503, checked: 503, listed: 503, auth: 500, nginx: 500, forward: 500, mirror: 200 });
      delete dns.failures[HOST];
    }
  });

  test("no request fails while a name flaps between addresses and errors", async () => {
    await start();
    await untilServedBy(0, 1);
    const steps = [[2], "SERVFAIL", [0, 1, 2], "empty", [3, 4], "REFUSED", [1], "timeout", [0, 5], [6], [0, 1]];
    for (const step of steps) {
      dns.failures[HOST] = typeof step === "string" ? step : undefined;
      if (typeof step !== "string") answer(...step);
      const count = dns.queries[HOST];
      while (dns.queries[HOST] < count + 4) {
        for (const [name, api] of PLACES) assert.is((await get(name, api)).status, 200, `${name} at ${step}`);
      }
    }
    await untilServedBy(0, 1);
  });

  // Before 3.4, HAProxy resolves the host also while it has no requests.
  if (version === "3.4") {
    test("after a quiet day, no request goes to the former address of Traefik's auth host", async () => {
      answer(0);
      await start(await render({}, forwarded));
      assert.equal((await observePlace("forward", "Ingress", 1)).reached(), [0]);
      const [, backend, askedAt] = (await proxy.runtime("show map virt@haptic-dns-asked")).trim().split(" ");
      const socket = join(folder, "worker.sock");
      await until("the address is saved", () => existsSync(`${socket}.dns`) && statSync(`${socket}.dns`).size > 0);
      await proxy.close();

      // This worker has the address, but no answer in its resolver's cache.
      proxy = await serve(rendered, { HAPTIC_WORKER_SOCKET: socket });
      const hasServer = async () => (await proxy.runtime(`show stat ${backend} 4 -1`)).includes(",no check,");
      await until("the saved address is in use", hasServer);
      await proxy.runtime(`add map virt@haptic-dns-asked ${backend} ${Number(askedAt) - 86_400}`);
      answer(1);
      dns.delayMs = 200;
      const { statuses, reached } = await observePlace("forward", "Ingress", 6);
      assert.equal([statuses, reached()], [[200], [1]]);
    });
  }

  test("a name with one address is polled without its seven unused servers", async () => {
    answer(0);
    const head = "local function address_of(server)";
    const logReads = (text) => text.replace(head, `${head} core.Warning("reads " .. server:get_name())`);
    const { files, ...rest } = await render({}, [alias("app", HOST, port), site("name", {}, undefined, "app")]);
    await start({ ...rest, files: new Map([...files].map(([path, text]) => [path, logReads(text)])) });
    await untilStatuses({ name: 200 });
    const listReads = () => proxy.stderr().match(/(?<=reads )\S+/g);
    await untilDeepEqual(() => listReads().slice(-3), Array(3).fill(`external:${HOST}`));
  });

  test("each address passes the checks by itself, and the permitted ones serve", async () => {
    dns.records[HOST] = ["0.0.0.0", servers[1].address, servers[2].address];
    await start();
    await untilServedBy(1, 2);
    assert.match(proxy.stderr(), /auth-host-\S+ skips an address: .* link-local address 0\.0\.0\.0/);
    assert.not.match(await proxy.runtime("show servers state"), /^\d+ (?!dns:)\S+ \d+ \S+ 0\.0\.0\.0 /m);

    answer(0, 1, 2);
    await start(await render({ gateway: { sidecarPorts: { agent: port } } }), { POD_IPS: servers[1].address });
    const before = servers[1].requests.length;
    await untilServedBy(0, 2);
    assert.is(servers[1].requests.length, before);
  });

  test("a session stays with its address, also in a new HAProxy pod", async () => {
    answer(0, 1, 2);
    await start();
    const cookies = new Map();
    await until("each address has a session", async () => {
      const { outcome, headers } = await get("sticky");
      if (headers["set-cookie"]) cookies.set(outcome, headers["set-cookie"][0].split(";")[0]);
      return cookies.size === 3;
    });
    answer(2, 0, 1);
    await start(standard, { HAPTIC_WORKER_SOCKET: join(folder, "other.sock") });
    await untilServedBy(0, 1, 2);
    for (const [name, cookie] of [...cookies, ...cookies].toReversed()) {
      assert.is((await get("sticky", "Ingress", { headers: { cookie } })).outcome, name);
    }
  });
  test.run();
}
