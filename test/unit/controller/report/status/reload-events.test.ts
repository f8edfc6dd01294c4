import { test } from "uvu";
import * as assert from "uvu/assert";
import { FaultReporter } from "../../../../../src/controller/faults/fault-reporter.ts";
import { FaultRegistry } from "../../../../../src/adapters/observe/index.ts";
import type { ApplyRecord } from "../../../../../src/controller/plans/apply-record.ts";

const subject = { apiVersion: "v1", kind: "Config", namespace: "n", name: "c", uid: "u" };
const records = (): FaultReporter =>
  new FaultReporter({
    faults: new FaultRegistry(
      () => new Date(0),
      () => {},
    ),
    subject: () => subject,
    configName: "Config n/c",
    observedGeneration: () => undefined,
    isWatched: () => true,
  });
const apply = (more: Partial<ApplyRecord>): ApplyRecord => ({
  pod: "p",
  planId: "1",
  mode: "reload",
  ok: true,
  reasons: ["frontend http changed", "profile p is new"],
  tookMs: 1,
  message: "",
  ...more,
});
const told = (book: FaultReporter): string[] => {
  const texts: string[] = [];
  for (let write = book.eventQueue.next(); write !== undefined; write = book.eventQueue.next()) {
    texts.push(`${write.type} ${write.reason}: ${write.message}`);
    assert.equal(write.object, subject);
    book.eventQueue.done(write);
  }
  return texts;
};

test("a change that reloads several pods emits one HAProxyReloaded Event with the reasons", () => {
  const book = records();
  book.noteApply(apply({ mode: "scheduled" }));
  book.noteApply(apply({ pod: "q" }));
  assert.equal(told(book), ["Normal HAProxyReloaded: HAProxy is reloaded: frontend http changed | profile p is new"]);
  book.noteApply(apply({ planId: "2" }));
  book.noteApply(apply({ planId: "2", pod: "q", reasons: ["the pod's current plan is unknown"] }));
  assert.is(told(book).length, 2);
});

test("a reload Event lists the reasons that fit in 1,024 characters and counts the rest", () => {
  const book = records();
  const reason = (i: number): string => `backend shop_${i} changed its balance${" and so on".repeat(20)}`;
  book.noteApply(apply({ reasons: [...Array.from({ length: 7 }, (_, i) => reason(i)), "and 13 more"] }));
  const [message = ""] = told(book);
  assert.ok(message.length < 1024, String(message.length));
  assert.ok(message.endsWith("| and 16 more"), message);
  assert.is(message.split(" | ").length, 5);
  book.noteApply(apply({ planId: "2", reasons: ["x".repeat(3000)] }));
  assert.ok(told(book)[0]!.length < 1024);
});

test("Runtime API updates and rejected configurations emit no HAProxyReloaded Event", () => {
  const book = records();
  book.noteApply(apply({ mode: "runtime", reasons: [] }));
  book.noteApply(apply({ mode: "file_only", reasons: [] }));
  book.noteApply(apply({ ok: false }));
  assert.equal(told(book), []);
});

test.run();
