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
const hostFields = { ...fields[ROUTES], scopes: [["scope=(\\w+)"]] };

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

const precedence = { family: [["^(x)?"]], precedence: [["^(\\w+)"], ["(/.*)"]] };
const noFields = { backends: [], keys: [], files: [] };
const RULE_FIELDS = {
  entries: { ...noFields, lengths: [["^(\\d+)"]] },
  lists: { ...noFields, ...precedence, lists: true },
  paths: { ...noFields, ...precedence },
  shortcuts: { ...noFields, shortcuts: true, fallback: "-" },
};

/** The operations between two sets of maps, as `MAP KEY VALUE`. */
function editsOf(before: Record<string, string[]>, after: Record<string, string[]>) {
  const byPath = (valueOf) =>
    Object.fromEntries(Object.keys(RULE_FIELDS).map((name) => [`maps/${name}.map`, valueOf(name)]));
  const planOf = (maps) =>
    plan({
      fields: byPath((name) => RULE_FIELDS[name]),
      maps: byPath((name) => ["kept value", ...(maps[name] ?? []), ""].join("\n")),
    });
  const { ops } = diffPlans(planOf(after), planOf(before), { haproxyVersion: "3.4.7", agentOps: ALL_OPS });
  return ops.map(({ kind, path, key, value = "" }) => `${kind.slice(4)} ${path.slice(5, -4)} ${key} ${value}`.trim());
}
const withoutEntries = (edits: string[]) => edits.filter((edit) => !edit.includes(" entries "));

const NESTED = { entries: ["long 20", "short 2"], lists: ["shop long,short"], paths: ["shop/api route"] };

test("a list changes in steps if a path ranks between its members", () => {
  const additions = ["add lists shop long", "add paths shop/api route", "set lists shop long,short"];
  assert.equal(withoutEntries(editsOf({}, NESTED)), additions);
  assert.equal(withoutEntries(editsOf(NESTED, {})), ["set lists shop long", "del paths shop/api", "del lists shop"]);
});

test("a list changes in one step beside the paths of another host", () => {
  const after = { ...NESTED, paths: ["blog/api route"] };
  assert.equal(withoutEntries(editsOf({}, after)), ["add lists shop long,short", "add paths blog/api route"]);
  assert.equal(withoutEntries(editsOf(after, {})), ["del lists shop", "del paths blog/api"]);
});

test("a list keeps a removed member in its group until the new rules are there", () => {
  const edits = editsOf({ lists: ["shop a,b+|c,d"] }, { lists: ["shop e,b+|c"], paths: ["shop/ route"] });
  assert.equal(edits, ["set lists shop e,a,b+|c,d", "add paths shop/ route", "set lists shop e,b+|c"]);
});

test("a list loses a member before the servers of that member's backend stop", () => {
  const planOf = (members: string[], servers: string[]) =>
    plan({
      fields: {
        "maps/entries.map": { ...RULE_FIELDS.entries, backends: [[",(\\w+)"]] },
        "maps/lists.map": RULE_FIELDS.lists,
      },
      backends: { blue: { servers: servers.map((name) => server(name)) } },
      maps: {
        "maps/entries.map": members.map((id) => `${id} 2,blue\n`).join(""),
        "maps/lists.map": `shop ${members.join()}\n`,
      },
    });
  assert.equal(stepsOf(planOf(["a", "b"], ["a"]), planOf(["a"], [])), ["map_set", "server_disable", "map_del"]);
});

test("a list that is stored elsewhere, or whose steps would not fit a command, changes at once", () => {
  assert.equal(editsOf({ lists: ["shop a,b"] }, { lists: ["shop @text/2"] }), ["set lists shop @text/2"]);
  const listOf = (letter: string) => `shop ${Array.from({ length: 700 }, (_, i) => letter.repeat(6) + i).join()}`;
  assert.equal(editsOf({ lists: [listOf("a")] }, { lists: [listOf("b")] }), [`set lists ${listOf("b")}`]);
});

test("a rule gets its new value after the new rules and before the deletions", () => {
  const before = { entries: ["a 2,old"], lists: ["shop a"], paths: ["shop/ old", "shop/gone route"] };
  const after = { entries: ["a 2,new"], lists: ["shop a"], paths: ["shop/ new", "shop/api route"] };
  const edits = ["add paths shop/api route", "set paths shop/ new", "set entries a 2,new", "del paths shop/gone"];
  assert.equal(editsOf(before, after), edits);
});

test("a shortcut has its fallback value while the rules change", () => {
  const before = { paths: ["shop/old route"], shortcuts: ["changed a", "gone a"] };
  const after = { paths: ["shop/new route"], shortcuts: ["changed b", "new b"] };
  const edits = editsOf(before, after);
  assert.equal(edits.slice(0, 2).toSorted(), ["set shortcuts changed -", "set shortcuts gone -"]);
  assert.equal(edits.slice(2, 4), ["add paths shop/new route", "del paths shop/old"]);
  assert.equal(edits.slice(4).toSorted(), ["add shortcuts new b", "del shortcuts gone", "set shortcuts changed b"]);
});

test.run();
