// runner: tier full
// runner: limit 400 s
/** How often the trial's rule withdraws a harmless change, and how soon it finds a harmful one. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { DURATION, fromApplication, fromHAProxy, NEW_GUARD, simulate } from "./traffic.ts";

const run = (count, setting) => Array.from({ length: count }, (_, seed) => simulate(seed + 1, setting));
const withdrawals = (trials) => trials.filter(({ result }) => result === "Withdrawn");
const sum = (counts) => counts.reduce((total, count) => total + count, 0);

for (const [name, count, setting] of [
  ["300 requests a second", 100, {}],
  ["20 requests a second", 100, { perSecond: 20 }],
  ["one other pod", 50, { pods: 1, perSecond: 100 }],
  ["ten other pods", 50, { pods: 10, perSecond: 100 }],
  ["a hostile client", 50, { hostile: 1, perSecond: 100 }],
]) {
  test(`at most 2 % of harmless trials are withdrawn, with ${name}`, () => {
    const withdrawn = withdrawals(run(count, setting));
    console.log(`  note: ${name}: ${withdrawn.length} of ${count} withdrawn`);
    assert.ok(withdrawn.length <= count * 0.02, withdrawn[0]?.message);
  });
}

const TIMEOUT = { ...fromApplication(504), state: "sH" };
const someTimeouts = ({ lot }, random) => (lot < 0.1 && random() < 0.2 ? TIMEOUT : undefined);
const newGuard = (_, random) => (random() < 0.02 ? NEW_GUARD : undefined);

for (const [name, setting] of Object.entries({
  "a 503 for every request": { change: () => fromHAProxy(503) },
  "some 504s on a tenth of the routes": { change: someTimeouts },
  "a 504 on a fifth of the quietest routes": {
    change: ({ rank, lot }) => (rank >= 300 && lot < 0.2 ? TIMEOUT : undefined),
  },
  "a guard that rejects one request in fifty": { change: newGuard },
  "the same guard, with all clients behind three addresses": { change: newGuard, addresses: 3 },
})) {
  test(`${name}: every trial is withdrawn, and fails under a tenth of the requests of five minutes without one`, () => {
    const trials = run(10, setting);
    assert.equal(withdrawals(trials).length, trials.length);
    // The pod still gets requests for one more period, until it has left the Service.
    const withTrial = sum(trials.map(({ failed, seconds }) => sum(failed.slice(0, seconds / 5 + 1))));
    // Without a trial, the change gets all requests instead of a third.
    const without = sum(trials.map(({ failed }) => sum(failed))) * 3 * (300 / DURATION);
    const median = trials.map(({ seconds }) => seconds).sort((a, b) => a - b)[5];
    console.log(`  note: ${name}: after ${median} s, ${((100 * withTrial) / without).toFixed(1)} % of the failures`);
    assert.ok(withTrial <= without / 10, `${withTrial} of ${without}`);
  });
}

test("an announced guard passes, and the result counts its answers", () => {
  for (const { result, message } of run(5, { change: newGuard, expected: [{ status: 403, reason: "new_guard" }] })) {
    assert.equal(result, "Passed", message);
    assert.match(message, /\d+ answers of the trial pod matched trial.expect/);
  }
});

test("the repair of closed routes passes, although it uncovers their usual errors", () => {
  for (const closed of [fromHAProxy(503), NEW_GUARD]) {
    for (const share of [0.3, 1]) {
      const trials = run(5, { installed: ({ lot }) => (lot < share ? closed : undefined) });
      assert.equal(withdrawals(trials)[0]?.message, undefined);
    }
  }
});

test.run();
