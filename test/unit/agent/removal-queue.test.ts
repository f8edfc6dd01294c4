import { test } from "uvu";
import * as assert from "uvu/assert";
import { RemovalSchedule } from "../../../src/agent/worker/removal-queue.ts";

/** Runs every attempt for a server that stays busy, and returns their times and whether they cut its streams. */
function attempts(graceMs: number | undefined, untilMs: number) {
  let now = 0;
  const schedule = new RemovalSchedule(() => now, graceMs);
  schedule.add([{ kind: "server_del", backend: "a", server: "s" }]);
  const made = [];
  for (; now <= untilMs; now += schedule.delayMs!) {
    for (const name of schedule.due()) made.push({ at: now, cut: schedule.attempt(name) });
  }
  return made;
}

test("if no grace period is set, the agent keeps retrying to delete a busy backend server and never closes its connections", () => {
  const made = attempts(undefined, 86_400_000);
  assert.is(made[0].at, 100);
  assert.not.ok(made.some(({ cut }) => cut));
  assert.ok(made.length > 2_880 && made.length < 2_920, String(made.length));
});

test("a removed server's streams are closed exactly when the grace period ends, whatever the retry interval", () => {
  assert.is(Math.round(attempts(600_000, 700_000).find(({ cut }) => cut)!.at), 600_000);
});

test.run();
