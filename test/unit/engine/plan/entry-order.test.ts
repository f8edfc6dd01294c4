/** The place of a changed route among the server operations of its update. */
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

test.run();
