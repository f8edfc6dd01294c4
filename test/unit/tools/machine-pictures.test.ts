import { readFileSync } from "node:fs";
import { setup } from "xstate";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadMachines } from "../../../tools/machines/load.ts";
import { toModel, type StateModel } from "../../../tools/machines/model.ts";
import { splitIntoPictures } from "../../../tools/machines/pictures.ts";
import { toSvg } from "../../../tools/machines/svg.ts";

const flatten = (node: StateModel): StateModel[] => [node, ...node.states.flatMap(flatten)];

test("the diagrams of a state machine show all its states and transitions within a width limit", async () => {
  for (const { machine } of await loadMachines()) {
    const model = toModel(machine);
    const drawn = splitIntoPictures(model).flatMap(flatten);
    for (const { id, transitions } of flatten(model)) {
      const boxes = drawn.filter((node) => node.id === id);
      assert.ok(boxes.length > 0, id);
      const shown = boxes.flatMap((box) => box.transitions);
      for (const { event, guard } of transitions) {
        const isShown = shown.some((each) => each.event.split(", ").includes(event) && each.guard === guard);
        assert.ok(isShown, `${id} ${event}`);
      }
    }
    const svg = readFileSync(new URL(`../../../machines/diagrams/${machine.id}.svg`, import.meta.url), "utf8");
    // In a column of 900 px, the 12 px text then keeps at least 9 px.
    assert.ok(Number(/ width="(\d+)"/.exec(svg)![1]) <= 1200, `${machine.id}.svg is too wide`);
    const page = readFileSync(new URL(`../../../machines/diagrams/${machine.id}.md`, import.meta.url), "utf8");
    assert.is(/^!\[.+]\((.+)\)$/m.exec(page)?.[1], `${machine.id}.svg`);
  }
});

test("a diagram shows guards, actions and the initial state, and escapes markup", async () => {
  const machine = setup({ guards: { fit: () => true }, actions: { note: () => {} } }).createMachine({
    id: "draw",
    initial: "a",
    states: { a: { on: { "X<Y": { target: "b", guard: "fit", actions: "note" } } }, b: {} },
  });
  const svg = await toSvg(splitIntoPictures(toModel(machine)));
  assert.match(svg, 'data-edge="draw@initial"');
  assert.match(svg, ">X&#60;Y [fit] / note<");
});

test("transitions between the same two states share one arrow, which each of them can highlight", async () => {
  const machine = setup({ actions: { note: () => {} } }).createMachine({
    id: "draw",
    initial: "a",
    states: { a: { on: { X: "b", Y: { target: "b", actions: "note" } } }, b: {} },
  });
  const svg = await toSvg(splitIntoPictures(toModel(machine)));
  const paths = [...svg.matchAll(/ d="([^"]+)" class="e" data-edge="draw\.a#\d"/g)].map(([, path]) => path);
  assert.equal([paths.length, new Set(paths).size], [2, 1]);
  assert.match(svg, />• X<.*>• Y \/ note</s);
});

test.run();
