import { test } from "uvu";
import * as assert from "uvu/assert";
import { assign, createMachine, fromPromise, raise, setup } from "xstate";
import type { AnyStateMachine } from "xstate";
import { lintMachine } from "../../../tools/lint/machine-lint.ts";

const rules = (machine: unknown): string[] =>
  lintMachine(machine as AnyStateMachine).map(({ rule, detail }) => `${rule} ${detail}`);
const work = fromPromise(() => Promise.resolve(1));

test("the state machine linter reports nothing for a correct machine", () => {
  const machine = setup({
    actors: { work },
    delays: { later: 10 },
    actions: { note: () => {} },
    guards: { fit: () => true },
  }).createMachine({
    id: "ok",
    initial: "a",
    states: {
      a: { invoke: { id: "work", src: "work", onDone: { target: "b", guard: "fit" }, onError: "b" }, entry: "note" },
      b: { after: { later: "a" }, exit: raise({ type: "GO" }) },
    },
  });
  assert.equal(rules(machine), []);
});

test("the state machine linter reports an unknown delay, action, guard or actor", () => {
  const machine = createMachine({
    id: "unknown",
    initial: "a",
    states: {
      a: { after: { later: "b" }, entry: "note", on: { GO: { target: "b", guard: "fit" } } },
      b: { invoke: { id: "work", src: "work", onError: "a" } },
    },
  });
  assert.equal(rules(machine), [
    "unknown-delay later",
    "unknown-actions note",
    "unknown-guards fit",
    "unknown-actor work",
  ]);
});

test("the state machine linter reports inline code, numeric delays, and an invoke without name or onError", () => {
  const machine = createMachine({
    id: "inline",
    initial: "a",
    states: {
      a: { after: { 10: "b" }, entry: assign({}), on: { GO: { target: "b", guard: () => true } } },
      b: { invoke: { src: work } },
    },
  });
  const found = rules(machine).map((line) => line.split(" ")[0]);
  assert.equal(found, [
    "unknown-delay",
    "inline-actions",
    "inline-guards",
    "inline-actor",
    "unnamed-invoke",
    "invoke-without-onError",
  ]);
});

test("the state machine linter reports an unreachable state, but not the ancestor of a reachable one", () => {
  const machine = createMachine({
    id: "reach",
    initial: "a",
    states: {
      a: { on: { GO: "#reach.b.inner" } },
      b: { initial: "first", states: { first: {}, inner: {} } },
      c: {},
    },
  });
  assert.equal(rules(machine), ["unreachable first", "unreachable c"]);
});

test("the state machine linter reports a declared input event that no state handles", () => {
  const machine = createMachine({ id: "deaf", initial: "a", states: { a: { on: { "A.HEARD": {} } } } });
  const found = lintMachine(machine, ["A.HEARD", "B.MISSED"]);
  assert.equal(found, [{ state: "deaf", rule: "unhandled-event", detail: "B.MISSED" }]);
});

test("the state machine linter reports a machine with too many states", () => {
  const names = Array.from({ length: 31 }, (_, index) => `s${index}`);
  const states = Object.fromEntries(
    names.map((name, index) => [name, index < 30 ? { on: { GO: names[index + 1]! } } : {}]),
  );
  const machine = createMachine({ id: "large", initial: "s0", states } as never);
  assert.equal(rules(machine), ["too-large 31 states; split a machine that has more than 25"]);
});

test.run();
