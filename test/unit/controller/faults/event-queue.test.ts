import { test } from "uvu";
import * as assert from "uvu/assert";
import { EventQueue } from "../../../../src/controller/faults/event-queue.ts";

const object = { apiVersion: "example.com/v1", kind: "Thing", namespace: "shop", name: "a", uid: "u1" };
const bad = { object, reason: "BadPort", message: "port 0" };
const drain = (ledger: EventQueue): string[] => {
  const said: string[] = [];
  for (let write = ledger.next(); write !== undefined; write = ledger.next()) {
    said.push(`${write.type} ${write.reason}: ${write.message}`);
    ledger.done(write);
  }
  return said;
};

test("identical warnings are emitted once, however often they are reported", () => {
  const ledger = new EventQueue();
  ledger.state("objects", [bad, { ...bad }]);
  ledger.state("objects", [bad]);
  assert.equal(drain(ledger), ["Warning BadPort: port 0"]);
  assert.is(ledger.hasWork, false);
});

test("a Warning Event whose cause is gone is followed by one Resolved Event", () => {
  const ledger = new EventQueue();
  ledger.state("objects", [bad]);
  drain(ledger);
  ledger.state("objects", []);
  ledger.state("objects", []);
  assert.equal(drain(ledger), ["Normal Resolved: BadPort is resolved: port 0"]);
});

test("if only the message of an object's warning changes, a new Warning Event is emitted, but no Resolved Event", () => {
  const ledger = new EventQueue();
  ledger.state("objects", [bad]);
  ledger.state("objects", [{ ...bad, message: "port 70000" }]);
  assert.equal(drain(ledger), ["Warning BadPort: port 0", "Warning BadPort: port 70000"]);
});

test("a Warning Event from one component stays active when another component reports no warnings", () => {
  const ledger = new EventQueue();
  ledger.state("objects", [bad]);
  ledger.state("gate", []);
  assert.equal(drain(ledger), ["Warning BadPort: port 0"]);
  assert.is(ledger.hasActiveWarning("objects"), true);
  assert.is(ledger.hasActiveWarning("gate"), false);
});

test("queued Normal Events are capped at 1,000 per namespace, without affecting other namespaces", () => {
  const ledger = new EventQueue();
  for (let count = 0; count < 1_002; count += 1) ledger.note({ ...bad, message: String(count) });
  ledger.note({ ...bad, object: { ...object, namespace: "other" } });
  assert.is(drain(ledger).length, 1_001);
});

test("Events are written round-robin by namespace and object, and no active warning is dropped", () => {
  const ledger = new EventQueue();
  const warnings = (namespace, name, length) =>
    Array.from({ length }, (_, i) => ({ ...bad, object: { ...object, namespace, name }, message: `${name}${i}` }));
  ledger.state("objects", [
    ...warnings("noisy", "a", 1_500),
    ...warnings("noisy", "b", 2),
    ...warnings("quiet", "c", 2),
  ]);
  for (const round of ["first", "new term", "repeat"]) {
    if (round === "new term") ledger.beginTerm(false);
    if (round === "repeat") ledger.repeat();
    const messages = drain(ledger).map((line) => line.split(" ").at(-1));
    assert.equal(messages.slice(0, 6), ["a0", "c0", "b0", "c1", "a1", "b1"], round);
    assert.is(messages.length, 1_504);
  }
});

test("a Warning Event for a new problem is sent to Kubernetes ahead of queued repeats of older Warning Events", () => {
  const ledger = new EventQueue();
  ledger.state("objects", [bad]);
  ledger.state("gate", [{ ...bad, reason: "Standing" }]);
  drain(ledger);
  ledger.repeat();
  ledger.state("objects", [{ ...bad, reason: "New" }]);
  assert.equal(drain(ledger), [
    "Warning New: port 0",
    "Normal Resolved: BadPort is resolved: port 0",
    "Warning Standing: port 0",
  ]);
});

test("a warning that clears and returns twice before any Event is sent produces only one Resolved Event and one Warning Event", () => {
  const ledger = new EventQueue();
  for (const warnings of [[bad], [], [bad], [], [bad]]) ledger.state("objects", warnings);
  assert.equal(drain(ledger), ["Normal Resolved: BadPort is resolved: port 0", "Warning BadPort: port 0"]);
});

test.run();
