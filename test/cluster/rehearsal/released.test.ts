// runner: tier full
// runner: needs haproxy, helm, kubernetes
// runner: limit 600 s
/** Rehearses the upgrade from 0.8.0, and watches what the command contacts, writes and leaves behind. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { root } from "../../e2e/cli/harness.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { writeScript } from "../../support/scripts.ts";
import { needing } from "../../support/skip.ts";
import { missing, RehearsalCluster } from "./harness.ts";
import { API_KEY, identity, PASSWORD } from "./routes.ts";

const test = needing(base, missing);
const cluster = new RehearsalCluster();
/** The line that holds the private number. */
const PRIVATE_KEY = identity.key.split("\n")[1];
const home = mkdtempSync(join(tmpdir(), "haptic-home-"));

const countContacts = () => structuredClone(Object.values(cluster.servers).map(({ counts }) => counts));

/** At each start of HAProxy, records its directory and what that holds. `holdsCheck` then makes `haproxy -c` wait. */
function watchHaproxy({ holdsCheck = false } = {}) {
  const log = join(mkdtempSync(join(cluster.folder.path, "starts-")), "log");
  const count = (...texts) => `$(grep -rlF -D skip ${texts.map((text) => `-e '${text}'`).join(" ")} . | wc -l)`;
  const script = `#!/bin/sh
case " $* " in *" -c "*) mode=check ;; *" -db "*) mode=run ;; *) mode= ;; esac
[ -z "$mode" ] || echo "$mode $PWD ${count(PRIVATE_KEY)} ${count("PRIVATE KEY")} ${count(PASSWORD, API_KEY)}" >>${log}
[ "$mode" != check ] || sleep ${holdsCheck ? 10 : 0}
exec ${testHaproxy("3.4")} "$@"
`;
  const listStarts = () =>
    (existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : []).map((line) => {
      const [mode, directory, ...counts] = line.split(" ");
      const [realKeys, keys, credentials] = counts.map(Number);
      return { mode, directory, realKeys, keys, credentials };
    });
  return { binary: writeScript("haproxy", script), listStarts };
}

/** In a process group of its own, as a shell would start it. */
function startCommand(binary, kubeconfig, values = cluster.values()) {
  const args = cluster.command(["--values", cluster.write(values), "--json"], kubeconfig, binary);
  const env = { ...process.env, ...cluster.environment, HOME: home, XDG_CACHE_HOME: home, TMPDIR: home };
  const options = { cwd: cluster.folder.path, env, detached: true };
  const child = spawn(process.execPath, [join(root, "bin/haptic.mjs"), ...args], options);
  const output = { out: "", err: "" };
  child.stdout.on("data", (chunk) => (output.out += chunk));
  child.stderr.on("data", (chunk) => (output.err += chunk));
  return { pid: child.pid, ended: once(child, "close").then(([code]) => ({ code, ...output })) };
}

function assertNothingStays(starts) {
  assert.ok(starts.some(({ keys, credentials }) => keys > 0 && credentials > 0));
  assert.deepEqual(
    starts.filter(({ realKeys, directory }) => realKeys > 0 || existsSync(directory)),
    [],
  );
  const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const texts = [PRIVATE_KEY, API_KEY, PASSWORD, btoa(API_KEY)];
  const hasCredential = (path) => texts.some((text) => readFileSync(path).includes(text));
  assert.deepEqual(files.map(({ parentPath, name }) => join(parentPath, name)).filter(hasCredential), []);
  assert.deepEqual(
    readdirSync(home).filter((name) => name.startsWith("haptic-")),
    [],
  );
}

test.before(() => cluster.start("127.98.167", 30, "0.8.0"));
test.after(async () => {
  await cluster.close();
  rmSync(home, { recursive: true });
});

test("a user who may only read rehearses the upgrade, which contacts no server and leaves no credential", async () => {
  const before = countContacts();
  assert.ok(
    before.every(({ requests }) => requests > 0),
    "the release itself has reached each server",
  );
  const haproxy = watchHaproxy();
  const { code, out, err } = await startCommand(haproxy.binary, await cluster.addReader("reader")).ended;
  assert.equal(code, 1, err);
  const { routes, unchanged, changes, unverified, notes } = JSON.parse(out);
  assert.deepEqual([routes, unchanged, changes, notes], [32, 32, [], []]);
  // No `download` is among them, because the client list has a stored copy.
  assert.deepEqual(new Set(unverified.map(({ cause }) => cause)), new Set(["configuration", "unserved"]));

  assert.deepEqual(countContacts(), before);
  assert.deepEqual(new Set(haproxy.listStarts().map(({ mode }) => mode)), new Set(["check", "run"]));
  assertNothingStays(haproxy.listStarts());
  for (const secret of [PRIVATE_KEY, API_KEY, PASSWORD]) assert.ok(!(out + err).includes(secret));
});

test("it shows what new values do to the routes of 0.8.0", async () => {
  const before = countContacts();
  const values = cluster.write(cluster.values({ settings: { routeDefaults: {}, timeouts: { client: "5s" } } }));
  const { code, out } = await cluster.rehearse(["--values", values, "--fail-on=protection"]);
  assert.equal(code, 1);
  assert.match(out, /\nLost protection\n {2}26 routes: 403 becomes 200; the deny list is gone\n/);
  assert.match(out, /\nInherited settings\n {2}timeout client: 60s becomes 5s for 32 routes\n/);
  assert.deepEqual(countContacts(), before);
});

test("a key that a template writes into haproxy.cfg, a map or a page is not written either", async () => {
  const template = `{%- var key = b64decode(resources.secrets.GetSingle("team-0", "tls").data["tls.key"]) -%}
{%- var line = replace(key, "\\n", " ") -%}
{%- var keys, _ = fileRegistry.Register("map", "own-keys.map", "plain-0.apps.test " + line + "\\n") -%}
{%- var page, _ = fileRegistry.Register("file", "own-key.txt", "The key:\\n" + key) -%}
http-response set-header x-map %[var(txn.host),map({{ keys }})] if { var(txn.host) -m beg plain-0. }
http-response set-header x-config "{{ line }}" if { var(txn.host) -m beg plain-0. }
http-request return status 200 content-type text/plain file {{ page }} if { path /key }
`;
  const haproxy = watchHaproxy();
  const values = cluster.values({ snippets: { "frontend-filters-300-keys": { template } } });
  const { code, out, err } = await startCommand(haproxy.binary, undefined, values).ended;
  assert.equal(code, 1, err);
  const [{ route, requests }, ...others] = JSON.parse(out).changes;
  assert.deepEqual([route, others], ["plain-0.apps.test/", []]);
  assert.deepEqual(
    new Set(requests.map(({ field }) => field)),
    new Set(["response header x-config", "response header x-map"]),
  );
  assertNothingStays(haproxy.listStarts());
  assert.ok(!(out + err).includes(PRIVATE_KEY));
});

for (const [stage, mode, count] of [
  ["HAProxy's check", "check", 1],
  ["the requests", "run", 2],
]) {
  test(`Ctrl-C during ${stage} leaves no credential`, async () => {
    const haproxy = watchHaproxy({ holdsCheck: mode === "check" });
    const { pid, ended } = startCommand(haproxy.binary);
    const hasStarted = () => haproxy.listStarts().filter((start) => start.mode === mode).length >= count;
    await eventually(`${stage} has begun`, hasStarted, 180_000, 50);
    process.kill(-Number(pid), "SIGINT");
    assert.equal((await ended).code, 130);
    assertNothingStays(haproxy.listStarts());
  });
}

test.run();
