import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadMachines } from "../../../tools/machines/load.ts";
import { toModel, type StateModel } from "../../../tools/machines/model.ts";
import { splitIntoPictures } from "../../../tools/machines/pictures.ts";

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
    assert.ok(Number(/ width="(\d+)"/.exec(svg)![1]) <= 1400, `${machine.id}.svg is too wide`);
  }
});

test.run();
