// runner: tier ci
// runner: limit 1800 s
/**
 * Compares the reduced check (`haproxy -c` on only the changed parts of a configuration) with the full check, using the
 * bundled libraries and a real HAProxy.
 */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ChangeChecker } from "../../../src/controller/validate/change-checker.ts";
import { createChecker, createSpawner } from "../../../src/adapters/haproxy/index.ts";
import { joinBlocks } from "../../../src/engine/plan/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { generator } from "../../support/random.ts";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { service } from "../harness/index.ts";
import {
  app,
  endpoints,
  handWritten,
  initialObjects,
  INVALID_SERVERS,
  passwords,
  randomChange,
  rsaSecret,
  SNIPPETS,
  tlsSecret,
  typed,
  VALID_SERVERS,
  weakAuthority,
} from "./changes.ts";

const CHANGES = Number(process.env.HAPTIC_CHANGES ?? (isFullTier ? 2_000 : 40));

const spawner = createSpawner();
const [whole, reduced] = [false, true].map((prestart) =>
  createChecker({ binary: testHaproxy("3.4"), spawner, prestart }),
);
test.after(() => Promise.all([whole.close(), reduced.close()]).then(() => spawner.close()));
const { signal } = new AbortController();

/** A cluster whose first plan has passed a full check. */
async function setUp(objects) {
  const libraries = withGatewayClass({ extraContext: { annotations: { allowSnippets: true } }, snippets: SNIPPETS });
  const stored = new Map();
  const keyOf = ({ kind, metadata }) => `${kind} ${metadata.name}`;
  const checker = new ChangeChecker(async () => {});
  const world = {
    checker,
    plan: undefined,
    /** The files of each HAProxy run of the last reduced check. */
    runs: [],
    /** Applies a change and returns its inverse. */
    apply(change) {
      const object = change.put ?? change.remove;
      const before = stored.get(keyOf(object));
      if (change.put) libraries.put(object);
      else libraries.remove(object);
      stored.set(keyOf(object), change.put);
      return before ? { put: before } : { remove: object };
    },
    async render() {
      return (world.plan = (await libraries.render()).result.plan);
    },
    check(...puts) {
      for (const put of puts) world.apply({ put });
      world.runs = [];
      const run = (files) => {
        world.runs.push(files);
        return reduced.check(files, signal);
      };
      return world.render().then((plan) => checker.check(plan, run, signal));
    },
  };
  assert.equal((await world.check(...objects)).message, "");
  return world;
}

const textOf = (files, path) => joinBlocks(files.find((file) => file.path === path).blocks).toString();
const certificatesIn = (files) => files.filter(({ kind }) => kind === "cert").map(({ path }) => path);
const apps = (count) => initialObjects(Array.from({ length: count }, (_, index) => `app${index}`));

test(`incremental and full config validation give the same result and errors for ${CHANGES} random changes`, async () => {
  const seed = testSeed(1);
  const random = generator(seed);
  const world = await setUp(initialObjects());
  const counts = { valid: 0, invalid: 0, reduced: 0, skipped: 0 };
  for (let valid = world.plan; counts.valid + counts.invalid < CHANGES;) {
    const backends = [...valid.backends.entries()].map(([name]) => name);
    const changes = Array.from({ length: random() < 0.8 ? 1 : 3 }, () => randomChange(random, backends));
    const undo = changes.map((change) => world.apply(change)).toReversed();
    const plan = await world.render().catch(() => undefined);
    let passed = plan?.id === valid.id;
    if (plan !== undefined && !passed) {
      const [verdict, expected] = await Promise.all([world.check(), whole.check(plan.files.values(), signal)]);
      ({ accepted: passed } = expected);
      assert.equal(
        [verdict.passed, verdict.message],
        [passed, passed ? "" : expected.message],
        `seed ${seed}, change ${counts.valid + counts.invalid}: ${JSON.stringify(changes).slice(0, 3_000)}`,
      );
      counts[passed ? "valid" : "invalid"] += 1;
      if (world.runs.every((files) => files.length < plan.files.size)) counts.reduced += 1;
      if (world.runs.length === 0) counts.skipped += 1;
    }
    if (passed) valid = plan;
    else for (const change of undo) world.apply(change);
  }
  if (isFullTier) console.log(counts);
  assert.ok(Math.min(counts.valid, counts.invalid) > CHANGES / 8, JSON.stringify(counts));
  assert.ok(counts.skipped > CHANGES / 40, JSON.stringify(counts));
  assert.ok(counts.reduced > CHANGES * 0.8, JSON.stringify(counts));
});

test("the config that haproxy -c checks for a new TLS Ingress is the same size with 300 Ingresses as with 30", async () => {
  const sizes = [];
  for (const count of [30, 300]) {
    const world = await setUp(apps(count));
    const { passed } = await world.check(service("new"), endpoints("new"), tlsSecret("new"), app("new", {}, "new"));
    assert.equal([passed, world.runs.length], [true, 1]);
    assert.is(certificatesIn(world.runs[0]).length, 1);
    sizes.push(world.runs[0].reduce((sum, { size }) => sum + size, 0));
  }
  assert.is(sizes[1], sizes[0]);
});

test("haproxy -c is skipped for a new route once an earlier route with the same backend settings has passed", async () => {
  const world = await setUp([
    ...apps(4),
    gateway("edge", [listener("http", "HTTP", 80)]),
    route("r", [rule("/", "app0")]),
  ]);
  const runs = async (name, object) => {
    assert.ok((await world.check(service(name), endpoints(name, 2), object)).passed);
    return world.runs.length;
  };
  assert.equal([await runs("a", app("a")), await runs("b", app("b")), await runs("c", app("c"))], [1, 0, 0]);
  await runs("d", route("d", [rule("/d", "d")]));
  assert.is(await runs("e", route("e", [rule("/e", "e")])), 0);
  assert.is(await runs("f", typed("f", "undeclared")), 1);
  assert.is(await runs("g", app("g", { "load-balance": "source" })), 1);
  const timed = (name, timeout) => runs(name, app(name, { "timeout-server": timeout, "cors-enable": "true" }));
  assert.equal([await timed("h", "5s"), await timed("i", "5s"), await timed("j", "7s")], [1, 0, 1]);
});

test("incremental validation agrees with a full haproxy -c on valid and invalid custom server lines", async () => {
  const world = await setUp(apps(4));
  const verdicts = [];
  for (const lines of [...VALID_SERVERS, ...INVALID_SERVERS]) {
    const { passed } = await world.check(handWritten("app1", lines));
    assert.is(passed, (await whole.check(world.plan.files.values(), signal)).accepted, lines);
    verdicts.push(passed);
  }
  assert.equal(verdicts.filter(Boolean).length, VALID_SERVERS.length);
});

test("when an Ingress enables mTLS, passthrough or auth-url, the config given to haproxy -c omits unrelated Ingresses", async () => {
  const world = await setUp(apps(12));
  for (const settings of [
    { "auth-tls-secret": "ca" },
    { "ssl-passthrough": "true" },
    { "auth-url": "http://auth.test/" },
  ]) {
    assert.ok((await world.check(app("app0", settings, "app0"))).passed);
    const [files] = world.runs;
    assert.not.match(textOf(files, "haproxy.cfg") + certificatesIn(files).join(), "app10");
    await world.check(app("app0", {}, "app0"));
  }
});

test("incremental validation does not load a certificate again that it has already accepted", async () => {
  const world = await setUp(apps(8));
  await world.check(tlsSecret("app4", 2));
  assert.match(certificatesIn(world.runs[0]).join(), "app4");
  world.apply({ remove: app("app4") });
  await world.check();
  assert.ok((await world.check(app("app4", { retries: "1" }, "app4"))).passed);
  assert.not.match(certificatesIn(world.runs[0]).join(), "app4");
});

/** Checks a new Ingress as admission does, takes it back, and returns the verdict and the number of HAProxy runs. */
async function admit(world, stored, settings = {}) {
  const { name } = stored.metadata;
  for (const put of [service(name), endpoints(name), stored]) world.apply({ put });
  const baseline = await world.render();
  const undo = world.apply({ put: app(name, settings, name) });
  let runs = 0;
  const run = (files) => ((runs += 1), reduced.check(files, signal));
  const plan = await world.render();
  const { passed } = await world.checker.checkDifference(plan, { baseline, certificatesByKind: true }, run, signal);
  world.apply(undo);
  return { passed, started: runs > 0 };
}

test("admission starts HAProxy once for each kind of certificate, and for each entry with options", async () => {
  const world = await setUp(apps(4));
  // The route without its certificate, whose verdict the skipped certificates share.
  await world.check(service("plain"), endpoints("plain"), app("plain"));
  const started = async (secrets, settings) => {
    const results = [];
    for (const each of secrets) results.push(await admit(world, each, settings));
    assert.ok(results.every(({ passed }) => passed));
    return results.map((result) => result.started);
  };
  assert.equal(await started(["a", "b", "c"].map((name, index) => tlsSecret(name, index))), [true, false, false]);
  assert.equal(await started(["d", "e", "f"].map((name) => rsaSecret(name))), [true, false, false]);
  assert.equal(await started(["g", "h"].map((name) => rsaSecret(name, "sha384"))), [true, false]);
  const ciphers = { "ssl-ciphers": "ECDHE-ECDSA-AES128-GCM-SHA256" };
  assert.equal(await started([tlsSecret("i", 0), tlsSecret("j", 1)], ciphers), [true, true]);
});

test("admission denies a weak chain, also twice and after a sound certificate of its issuer has passed", async () => {
  const world = await setUp(apps(4));
  assert.ok((await admit(world, tlsSecret("a"))).passed);
  for (const weak of [tlsSecret("b", 1, weakAuthority), tlsSecret("c", 2, weakAuthority)]) {
    assert.equal(await admit(world, weak), { passed: false, started: true });
  }
});

test("isolation loads a certificate that admission skipped because of its kind", async () => {
  const world = await setUp(apps(4));
  for (const [index, name] of ["first", "second"].entries()) await admit(world, tlsSecret(name, index));
  assert.ok((await world.check(app("second", {}, "second"))).passed);
  assert.match(certificatesIn(world.runs[0]).join(), "second");
});

test("validating only the changed config gives the same error for an unloadable certificate as validating the whole config", async () => {
  const world = await setUp(apps(60));
  const { message } = await world.check(tlsSecret("app50", 0, weakAuthority));
  assert.match(message, "app50");
  assert.is(message, (await whole.check(world.plan.files.values(), signal)).message);
  const baseline = world.plan;
  world.apply({ put: app("app3", {}, "app3") });
  const run = (files) => reduced.check(files, signal);
  assert.ok((await world.checker.checkDifference(await world.render(), { baseline }, run, signal)).passed);
});

test("incremental validation passes only new bcrypt password hashes to haproxy -c", async () => {
  const world = await setUp([...apps(4), passwords("users", 3), app("app1", { "auth-secret": "users" })]);
  const hashes = () => textOf(world.runs[0], "haproxy.cfg").match(/\$2y\$/g)?.length ?? 0;
  assert.equal([(await world.check(app("app3", { retries: "1" }))).passed, hashes()], [true, 0]);
  assert.equal([(await world.check(passwords("users", 4))).passed, hashes()], [true, 1]);
});

const raw = (name, line) => app(name, { "config-backend": line });
const backendOf = (world, name) => [...world.plan.backends.entries()].find(([each]) => each.includes(name))[0];

for (const [what, first, second, alert] of [
  [
    "a backend id that another backend already uses",
    () => [raw("app1", "id 9001")],
    () => raw("app5", "id 9001"),
    /same custom id/,
  ],
  [
    "a server GUID that another server already uses",
    () => [raw("app1", "server a 10.1.0.1:80 guid same")],
    () => raw("app5", "server b 10.1.0.2:80 guid same"),
    /duplicate/i,
  ],
  [
    "the removal of a section that another backend uses",
    () => [
      raw("app1", "userlist staff\nbackend spare from haptic-base"),
      raw("app5", "http-request deny unless { http_auth(staff) }"),
    ],
    () => app("app1"),
    /unable to find userlist/,
  ],
  [
    "a map entry that another backend cannot parse",
    () => [raw("app1", "http-request set-var(txn.x) src,map_ip(maps/typed.map)")],
    () => typed("app5", "not-an-address"),
    /not a valid IPv4 or IPv6 address/,
  ],
  [
    "a new map_ip rule that cannot parse an existing map entry",
    () => [typed("app5", "not-an-address")],
    () => raw("app1", "http-request set-var(txn.x) src,map_ip(maps/typed.map)"),
    /not a valid IPv4 or IPv6 address/,
  ],
]) {
  test(`incremental validation rejects ${what}`, async () => {
    const world = await setUp(apps(8));
    assert.equal((await world.check(...first())).message, "");
    assert.match((await world.check(second())).message, alert);
  });
}

test("removing a stick table that another backend uses gives the same error in incremental and full validation", async () => {
  const world = await setUp(apps(60));
  await world.check(raw("app11", "stick-table type ip size 1k"));
  const line = `http-request track-sc2 src table ${backendOf(world, "app11")}`;
  assert.ok((await world.check(raw("app55", line))).passed);
  const { message } = await world.check(raw("app11", "option forwardfor"));
  assert.is(message, (await whole.check(world.plan.files.values(), signal)).message);
  assert.match(message, /table/);
  assert.not.match(textOf(world.runs.at(-1), "haproxy.cfg"), backendOf(world, "app33"));
});

test("after incremental validation misses an error, the whole config is validated until a full check passes", async () => {
  const world = await setUp(apps(8));
  const isFull = () => world.runs.at(-1).length === world.plan.files.size;
  await world.check(app("app1", { retries: "1" }));
  world.checker.noteFullCheck(world.plan, false);
  await world.check(app("app1", { retries: "2" }));
  assert.ok(isFull());
  world.checker.noteFullCheck(world.plan, true);
  await world.check(app("app1", { retries: "4" }));
  assert.not.ok(isFull());
});

test.run();
