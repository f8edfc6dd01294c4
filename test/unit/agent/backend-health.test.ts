import { test } from "uvu";
import * as assert from "uvu/assert";
import { BackendHealth } from "../../../src/agent/ejection/backend-health.ts";

/** Two servers, of which `a` passes probes but times out. Each round takes a second. */
function backend() {
  const server = (name: string) => ({
    name,
    address: `${name}:80`,
    isHttp: true,
    isEnabled: true,
    isDown: false,
    sessions: 0,
    queued: 0,
    maxconn: 50,
    responses: 0,
    errors: 0,
    abandoned: 0,
  });
  const [a, b, health] = [server("a"), server("b"), new BackendHealth()];
  let now = 0;
  const round = (isNewWorker = false): string[] => {
    now += 1_000;
    health.observe([{ ...a }, { ...b }], now, isNewWorker);
    return health
      .decide(new Map(health.suspects(now).map(({ name }) => [name, true])), now)
      .map(({ kind, maxconn }) => {
        a.isDown = kind === "eject";
        return `${kind} ${maxconn ?? ""}`.trim();
      });
  };
  const secondsUntilTrial = (): number => {
    for (let seconds = 1; seconds < 1_000; seconds++) if (round().join() === "trial 1") return seconds;
    return Number.POSITIVE_INFINITY;
  };
  round();
  a.errors += 2;
  assert.equal(round(), ["eject"]);
  return { a, b, round, secondsUntilTrial };
}

test("failed trials double the wait up to a minute, and a response restores the connection limit", () => {
  const { a, round, secondsUntilTrial } = backend();
  for (const seconds of [10, 20, 40, 60, 60]) {
    assert.is(secondsUntilTrial(), seconds);
    a.errors += 1;
    assert.equal(round(), ["eject 50"]);
  }
  secondsUntilTrial();
  a.responses += 1;
  assert.equal(round(), ["restore 50"]);
});

test("a trial ends when sticky requests queue behind it", () => {
  const { a, round, secondsUntilTrial } = backend();
  secondsUntilTrial();
  a.queued = 1;
  assert.equal(round(), ["eject 50"]);
});

test("a reload during a trial ejects the server again, without a limit to undo", () => {
  const { round, secondsUntilTrial } = backend();
  secondsUntilTrial();
  assert.equal(round(true), ["eject"]);
});

for (const [name, change] of Object.entries({
  "it gets another address": ({ a }) => (a.address = "moved:80"),
  "it becomes unready": ({ a }) => (a.isEnabled = false),
  "the other server fails its health check": ({ b }) => (b.isDown = true),
}))
  test(`an ejection ends when ${name}`, () => {
    const state = backend();
    change(state);
    assert.equal(state.round(), ["restore"]);
  });

test.run();
