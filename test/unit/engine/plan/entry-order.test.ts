/** The place of a changed route among the other operations of its update. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { diffPlans } from "../../../../src/engine/plan/index.ts";
import { ALL_OPS, plan, server } from "./worlds.ts";

const ROUTES = "maps/routes.map";
const fields = { [ROUTES]: { backends: [["^(\\w+)"]], keys: [], files: [], guards: [["guard=(\\w+)"]] } };

function routing(value: string, blue: string[], green: string[] = []) {
  const backend = (names: string[]) => ({ servers: names.map((name) => server(name)) });
  return plan({ fields, backends: { blue: backend(blue), green: backend(green) }, maps: { [ROUTES]: `/ ${value}\n` } });
}

const stepsOf = (before, after) =>
  diffPlans(after, before, { haproxyVersion: "3.4.7", agentOps: ALL_OPS })
    .ops.map(({ kind }) => kind)
    .filter((kind) => /^(map_|server_(enable|disable))/.test(kind));

test("a route moves to another backend while both have a server", () => {
  const steps = stepsOf(routing("blue", ["a"]), routing("green", [], ["b"]));
  assert.equal(steps, ["server_enable", "map_set", "server_disable"]);
});

test("a map that is replaced whole gains a guard before its servers change, and loses it after", () => {
  const open = routing("blue with spaces", ["a"]);
  const guarded = routing("blue guard=key", ["b"]);
  assert.equal(stepsOf(open, guarded), ["map_replace", "server_enable", "server_disable"]);
  assert.equal(stepsOf(guarded, open), ["server_enable", "server_disable", "map_replace"]);
});

const HOSTS = "maps/hosts.map";
const PATHS = "maps/paths.map";
const hostFields = { ...fields[ROUTES], scopes: [["scope=(\\w+)"]], members: [["rule=(\\w+)"]] };

/** The keys in the order of their operations, while the paths also move from the key `old` to `new`. */
function keysOf(oldHosts: string, newHosts: string) {
  const planOf = (hosts: string, paths: string) =>
    plan({ fields: { [HOSTS]: hostFields }, maps: { [HOSTS]: `kept value\n${hosts}`, [PATHS]: paths } });
  const options = { haproxyVersion: "3.4.7", agentOps: ALL_OPS };
  const { ops } = diffPlans(planOf(newHosts, "new blue\n"), planOf(oldHosts, "old blue\n"), options);
  return ops.map(({ key, kind }) => key ?? kind);
}

test("an entry selects a scope only while the scope's entries are there", () => {
  assert.equal(keysOf("", "host scope=new\n"), ["new", "host", "old"]);
  assert.equal(keysOf("host scope=old\n", ""), ["new", "host", "old"]);
  assert.equal(keysOf("host scope=old,guard=key\n", "host scope=new,guard=key\n"), ["new", "host", "old"]);
});

test("an entry that selects a scope comes before the entries of other scopes, and goes after them", () => {
  assert.equal(keysOf("", "host scope=own\n"), ["host", "new", "old"]);
  assert.equal(keysOf("host scope=own\n", ""), ["new", "old", "host"]);
});

test("an entry gains a guard before its scope gains entries", () => {
  assert.equal(keysOf("host scope=new\n", "host scope=new,guard=key\n"), ["host", "new", "old"]);
});

test("a list waits for the new entries if it loses a member, unless it also gains one", () => {
  assert.equal(keysOf("list rule=a,rule=b\n", "list rule=a\n"), ["new", "list", "old"]);
  assert.equal(keysOf("list rule=a,rule=b\n", "list rule=c\n"), ["list", "new", "old"]);
});

test.run();
