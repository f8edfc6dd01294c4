import { suite } from "uvu";
import * as assert from "uvu/assert";
import { Memory } from "../../../src/agent/gc.ts";

const MIB = 1024 * 1024;
const test = suite("the agent's memory");

function begin(): { memory: Memory; asked: string[]; world: { resident: number; now: number } } {
  const asked: string[] = [];
  const world = { resident: 70 * MIB, now: 0 };
  const memory = new Memory({
    collect: ({ type }) => {
      asked.push(type ?? "");
      if (type === "major") world.resident = 70 * MIB;
    },
    resident: () => world.resident,
    monotonic: () => world.now,
  });
  memory.collectIfNeeded();
  assert.equal(asked.splice(0), ["minor", "major"], "what the start has left behind");
  return { memory, asked, world };
}

test("the agent's memory check forces a full garbage collection only if resident memory has grown past a threshold", () => {
  const { memory, asked, world } = begin();
  world.now = 60_000;
  world.resident = 75 * MIB;
  memory.collectIfNeeded();
  assert.equal(asked.splice(0), ["minor"]);
  world.resident = 77 * MIB;
  memory.collectIfNeeded();
  assert.equal(asked.splice(0), ["minor", "major"]);
});

test("the agent forces a full garbage collection at most every ten seconds", () => {
  const { memory, asked, world } = begin();
  world.resident = 90 * MIB;
  world.now = 9_000;
  memory.collectIfNeeded();
  assert.equal(asked.splice(0), ["minor"]);
  world.now = 10_001;
  memory.collectIfNeeded();
  assert.equal(asked, ["minor", "major"]);
});

test("the agent skips its memory check if V8's gc() function is unavailable", () => {
  const fail = (): never => {
    throw new Error("measured");
  };
  new Memory({ collect: undefined, resident: fail, monotonic: fail }).collectIfNeeded();
});

test.run();
