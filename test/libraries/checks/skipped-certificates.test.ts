// runner: tier ci
// runner: limit 900 s
/** Compares the full check, which skips certificates that have passed, with a real HAProxy that loads every file. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createChecker, createSpawner } from "../../../src/adapters/haproxy/index.ts";
import { FullChecker } from "../../../src/controller/validate/full-checker.ts";
import { assemblePlan, cutBlocks, emptyTrees, planFile } from "../../../src/engine/plan/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { generator } from "../../support/random.ts";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { initialObjects, randomChange, SNIPPETS, tlsSecret, weakAuthority } from "./changes.ts";

const CHANGES = Number(process.env.HAPTIC_CHANGES ?? (isFullTier ? 200 : 4));
const BATCH_SIZE = 8;

const spawner = createSpawner();
const binary = testHaproxy(process.env.HAPTIC_TEST_HAPROXY ?? "3.4");
const reference = createChecker({ binary, spawner });
const subject = createChecker({ binary, spawner });
test.after(() => Promise.all([reference.close(), subject.close()]).then(() => spawner.close()));
const { signal } = new AbortController();

const newChecker = () => new FullChecker(async () => {}, { minCertificates: 0, batchSize: BATCH_SIZE });

/** Requires the verdict and alerts of an unreduced check. `runs` has the certificates that each HAProxy was given. */
async function compare(checker, plan, context = "") {
  const runs = [];
  const run = (files) => {
    runs.push(files.map(({ path }) => path).filter((path) => /^certs\/.*\.(pem|crt)$/.test(path)));
    return subject.check(files, signal);
  };
  const [verdict, expected] = await Promise.all([
    checker.check(plan, run),
    reference.check(plan.files.values(), signal),
  ]);
  const outcomeOf = ({ accepted, message, unmasked }) => accepted || [message, unmasked()];
  assert.equal(outcomeOf(verdict), outcomeOf(expected), context);
  return { ...verdict, runs };
}

const [one, other] = [0, 1].map((index) => {
  const { data } = tlsSecret("any", index);
  return { certificate: `${atob(data["tls.crt"])}\n`, key: `${atob(data["tls.key"])}\n` };
});
const PAIR = one.certificate + one.key;
const WEAK = { "certs/b.pem": PAIR + weakAuthority };
const BIND = "bind 127.0.0.1:8443 ssl crt-list general/hosts.list";

/** A plan with a default certificate and the hosts a and b. A file whose text is undefined is left out. */
function planOf({ global = "", bind = BIND, rest = "", entries = "", files = {} } = {}) {
  const texts = {
    "haproxy.cfg": `global\n default-path config\n httpclient.ssl.verify none\n ${global}\nfrontend https\n timeout client 1s\n ${bind}\n${rest}\n`,
    "general/hosts.list": `# Hosts\ncerts/first.pem\ncerts/a.pem a.test\n\ncerts/b.pem b.test *.b.test\n${entries}`,
    "certs/first.pem": PAIR,
    "certs/a.pem": PAIR,
    "certs/b.pem": PAIR,
    ...files,
  };
  const kinds = { "haproxy.cfg": "config", "general/hosts.list": "crtlist" };
  const planFiles = Object.entries(texts)
    .filter(([, text]) => text !== undefined)
    .map(([path, text]) => [path, planFile(path, kinds[path] ?? "cert", cutBlocks(text))]);
  const trees = emptyTrees();
  return assemblePlan({ ...trees, files: trees.files.update(new Map(planFiles)) });
}

const separateKey = (key) => ({ files: { "certs/b.pem": one.certificate, "certs/b.pem.key": key } });
const keyWithoutExtension = (key) => ({
  global: "ssl-load-extra-del-ext",
  entries: "certs/c.crt c.test\n",
  files: { "certs/c.crt": one.certificate, "certs/c.key": key },
});
const PLAIN_BIND = "bind 127.0.0.1:8080";

for (const [change, before, after] of [
  ["a weak chain", {}, { files: WEAK }],
  ["a removed certificate", {}, { files: { "certs/b.pem": undefined } }],
  ["another .key file", separateKey(one.key), separateKey(other.key)],
  ["a removed .key file", separateKey(one.key), separateKey(undefined)],
  ["another key under ssl-load-extra-del-ext", keyWithoutExtension(one.key), keyWithoutExtension(other.key)],
  ["ssl-load-extra-files none", separateKey(one.key), { ...separateKey(one.key), global: "ssl-load-extra-files none" }],
  ["an invalid .sctl file", {}, { files: { "certs/b.pem.sctl": "invalid" } }],
  [
    "invalid .ocsp and .issuer files",
    {},
    { files: { "certs/b.pem.ocsp": "invalid", "certs/b.pem.issuer": "invalid" } },
  ],
  ["a higher security level", { global: "ssl-security-level 0", files: WEAK }, { files: WEAK }],
  ["the first bind of a list", { bind: PLAIN_BIND, files: WEAK }, { files: WEAK }],
  [
    "a bind that leaves its conditional",
    { bind: `.if 1\n${PLAIN_BIND}\n.endif\n.if 0\n${BIND}\n.endif`, files: WEAK },
    { bind: `.if 1\n${PLAIN_BIND}\n.endif\n.if 0\n.endif\n${BIND}`, files: WEAK },
  ],
  ["an unknown option after skipped lines", {}, { entries: "certs/first.pem [nosuch] c.test\n" }],
  ["a truncated last line", {}, { entries: "certs/b.pem b.test *.b.test" }],
]) {
  test(`after its certificates have passed, a plan is rejected for ${change}, with HAProxy's own alerts`, async () => {
    const checker = newChecker();
    const first = await compare(checker, planOf(before));
    assert.ok(first.accepted, first.message);
    assert.not.ok((await compare(checker, planOf(after))).accepted);
    assert.not.ok((await compare(checker, planOf(after))).accepted);
  });
}

const backendWith = (path) => `backend app\n server one 127.0.0.1:1 ssl verify required ca-file ${path}`;

for (const [what, settings, expected] of [
  ["only the default certificate", {}, ["first"]],
  ["no certificate with an unchanged .key file", separateKey(one.key), ["first"]],
  ["a further default certificate", { entries: "certs/b.pem *\n" }, ["b", "first"]],
  ["a certificate with options", { entries: "certs/b.pem [alpn h2] c.test\n" }, ["b", "first"]],
  ["a certificate that a backend names", { rest: backendWith("certs/a.pem") }, ["a", "first"]],
  ["everything if a bind loads a directory", { rest: ` ${PLAIN_BIND} ssl crt certs/` }, ["a", "b", "first"]],
  ["everything if chains come from a directory", { global: "issuers-chain-path general" }, ["a", "b", "first"]],
]) {
  test(`a second check loads ${what}`, async () => {
    const checker = newChecker();
    await compare(checker, planOf(settings));
    const { accepted, runs } = await compare(checker, planOf(settings));
    assert.equal([accepted, runs.flat().sort()], [true, expected.map((name) => `certs/${name}.pem`)]);
  });
}

test("a plan passes although a variable names a skipped certificate", async () => {
  const checker = newChecker();
  const plan = planOf({ global: "setenv NAME a", rest: backendWith('"certs/${NAME}.pem"') });
  await compare(checker, plan);
  assert.ok((await compare(checker, plan)).accepted);
});

test("after a rejected reload, every certificate is loaded until a plan passes", async () => {
  const checker = newChecker();
  const countLoaded = async (settings) => (await compare(checker, planOf(settings))).runs.flat().length;
  assert.equal([await countLoaded(), await countLoaded({ global: "maxconn 50" })], [3, 1]);
  assert.is(await countLoaded({ global: "setenv HAPTIC_PRIVATE_PORTS 9000" }), 1);
  checker.noteRejectedReload();
  assert.equal([await countLoaded({ rest: "nosuch" }), await countLoaded(), await countLoaded()], [3, 3, 1]);
});

const libraries = withGatewayClass({ extraContext: { annotations: { allowSnippets: true } }, snippets: SNIPPETS });
for (const object of initialObjects()) libraries.put(object);
const render = async () => (await libraries.render()).result.plan;

test("with the bundled libraries, new certificates are loaded in batches, and then only a renewed one", async () => {
  const checker = newChecker();
  const { accepted, runs } = await compare(checker, await render());
  assert.equal([accepted, runs.length], [true, 3]);
  assert.is(new Set(runs.flat().filter((path) => path.includes("app"))).size, 24);
  for (const run of runs) assert.ok(run.length <= BATCH_SIZE + 1, run.join());
  libraries.put(tlsSecret("app4", 2));
  const loaded = (await compare(checker, await render())).runs.flat();
  assert.equal([loaded.length, loaded.some((path) => path.includes("app4"))], [2, true]);
});

test("a weak certificate in a batch is reported with its line in the real list", async () => {
  libraries.put(tlsSecret("app30", 0, weakAuthority));
  const { message } = await compare(newChecker(), await render());
  libraries.put(tlsSecret("app30"));
  assert.match(message, "app30");
});

test(`skipping certificates changes no verdict or alert in ${CHANGES} random changes`, async () => {
  const seed = testSeed(1);
  const random = generator(seed);
  const checker = newChecker();
  const keyOf = ({ kind, metadata }) => `${kind} ${metadata.name}`;
  const valid = new Map(initialObjects().map((object) => [keyOf(object), object]));
  const backends = [...(await render()).backends.entries()].map(([name]) => name);
  for (let count = 0; count < CHANGES; count++) {
    const { put, remove } = randomChange(random, backends);
    const object = put ?? remove;
    const store = (version) => (version ? libraries.put(version) : libraries.remove(object));
    store(put);
    const plan = await render().catch(() => undefined);
    if (plan && (await compare(checker, plan, `seed ${seed}, change ${count}`)).accepted) valid.set(keyOf(object), put);
    else store(valid.get(keyOf(object)));
  }
});

test.run();
