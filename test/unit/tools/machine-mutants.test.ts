import { test } from "uvu";
import * as assert from "uvu/assert";
import { and, setup } from "xstate";
import type { AnyStateMachine } from "xstate";
import { mutantsOf } from "../../../tools/mutation/mutants.ts";

const machine = setup({
  guards: { big: () => true, red: () => true, both: and(["big", "red"]) },
  actions: { note: () => {}, bow: () => {} },
  delays: { later: 10 },
}).createMachine({
  id: "toy",
  initial: "a",
  on: { RESET: ".a" },
  states: {
    a: {
      entry: "bow",
      on: { GO: [{ guard: "both", target: "b", actions: "note" }, { actions: "note" }] },
    },
    b: { after: { later: { target: "b", reenter: true } }, always: { guard: "big", target: "c.y" } },
    c: { initial: "x", states: { x: {}, y: { on: { BACK: "#toy.a" } } } },
  },
}) as AnyStateMachine;

test("mutation testing generates mutants that negate a guard, drop or redirect a transition, or drop actions", () => {
  assert.equal(
    mutantsOf(machine)
      .map(({ description }) => description)
      .sort(),
    [
      "toy on RESET #0: dropped",
      "toy on RESET #0: target removed",
      "toy on RESET #0: targets toy.b",
      "toy on RESET #0: targets toy.c",
      "toy.a on GO #0: dropped",
      "toy.a on GO #0: guard negated",
      "toy.a on GO #0: target removed",
      "toy.a on GO #0: targets toy.a",
      "toy.a on GO #0: targets toy.c",
      "toy.a on GO #0: without action 0 note",
      "toy.a on GO #1: dropped",
      "toy.a on GO #1: targets toy.b",
      "toy.a on GO #1: without action 0 note",
      "toy.a: entry without action 0 bow",
      "toy.b after later #0: does not reenter",
      "toy.b after later #0: dropped",
      "toy.b after later #0: target removed",
      "toy.b after later #0: targets toy.a",
      "toy.b after later #0: targets toy.c",
      "toy.b always #0: dropped",
      "toy.b always #0: guard negated",
      "toy.b always #0: target removed",
      "toy.b always #0: targets toy.c.x",
      "toy.c.y on BACK #0: dropped",
      "toy.c.y on BACK #0: target removed",
      "toy.c.y on BACK #0: targets toy.b",
      "toy.c.y on BACK #0: targets toy.c",
      "toy.c: starts in y",
      "toy: starts in b",
      "toy: starts in c",
    ],
  );
});

test("a mutated state machine behaves as its description says, and the original machine is unchanged", () => {
  const before = JSON.stringify(machine.config);
  for (const mutant of mutantsOf(machine)) {
    const changed = mutant.make();
    assert.ok(changed, mutant.description);
    assert.not.equal(changed?.config, machine.config, mutant.description);
  }
  assert.is(JSON.stringify(machine.config), before);
  const named = (description: string): AnyStateMachine =>
    mutantsOf(machine)
      .find((one) => one.description === description)!
      .make()!;
  const next = (changed: AnyStateMachine, type: string): unknown => {
    const from = changed.resolveState({ value: "a", context: {} });
    return changed.getTransitionData(from as never, { type }).map(({ target }) => target?.[0]?.id);
  };
  assert.equal(next(machine, "GO"), ["toy.b"]);
  assert.equal(next(named("toy.a on GO #0: guard negated"), "GO"), [undefined]);
  assert.equal(next(named("toy.a on GO #0: targets toy.c"), "GO"), ["toy.c"]);
  assert.equal(next(named("toy.a on GO #0: dropped"), "GO"), [undefined]);
});

test.run();
