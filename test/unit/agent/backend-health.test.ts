import { test } from "uvu";
import * as assert from "uvu/assert";
import { BackendHealth } from "../../../src/agent/ejection/backend-health.ts";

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

/** Two servers, of which `a` passes probes but times out. Each round takes a second. */
function backend() {
  const a = server("a");
  const b = server("b");
  const health = new BackendHealth();
  let now = 0;
  const round = (isNewWorker = false, samples = []): string[] => {
    now += 1_000;
    health.observe([{ ...a }, { ...b }], now, isNewWorker, samples);
    health.decide(new Map(health.suspects(now).suspects.map(({ name }) => [name, "alive"])), now);
    return health.takeActions().map(({ kind, maxconn }) => {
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
  assert.equal(round(), []);
  const sample = { client: "c", path: "p", request: "r" };
  const samples = [
    { ...sample, server: "a", hasFailed: true },
    { ...sample, server: "b", hasFailed: false },
  ];
  assert.equal(round(false, samples), ["eject"]);
  return { a, b, health, round, secondsUntilTrial };
}

test("the time for which a failing backend server is taken out of rotation doubles after each failed retry, up to 60 s", () => {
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

test("a failed backend server that is back in rotation on trial is taken out again as soon as requests queue for it", () => {
  const { a, round, secondsUntilTrial } = backend();
  secondsUntilTrial();
  a.queued = 1;
  assert.equal(round(), ["eject 50"]);
});

test("a failed backend server that is back in rotation on trial is taken out again when HAProxy reloads", () => {
  const { round, secondsUntilTrial } = backend();
  secondsUntilTrial();
  assert.equal(round(true), ["eject"]);
});

for (const [name, change] of Object.entries({
  "it gets another address": ({ a }) => (a.address = "moved:80"),
  "it becomes unready": ({ a }) => (a.isEnabled = false),
  "the other server fails its health check": ({ b }) => (b.isDown = true),
})) {
  test(`a server ejected for failing requests returns to load balancing when ${name}`, () => {
    const state = backend();
    change(state);
    assert.equal(state.round(), ["restore"]);
  });
}

for (const [name, [ops, expected]] of Object.entries({
  "disables the other server": [[{ kind: "server_disable", server: "b" }], ["restore"]],
  "sets the other server's weight to 0": [[{ kind: "server_set_weight", server: "b", weight: 0 }], ["restore"]],
  "changes its address": [[{ kind: "server_set_addr", server: "a", address: "::1", port: 80 }], ["restore"]],
  "changes a weight": [[{ kind: "server_set_weight", server: "b", weight: 2 }], []],
})) {
  test(`an ejected server ${expected.length > 0 ? "is restored before" : "stays ejected during"} an update that ${name}`, () => {
    const { health } = backend();
    health.anticipate(ops);
    assert.equal(
      health.takeActions().map(({ kind }) => kind),
      expected,
    );
  });
}

/** Three servers with running requests. A round gets the dead servers, each with its connecting sockets. */
function strandedBackend() {
  const servers = ["a", "b", "c"].map((name) => ({ ...server(name), sessions: 1, connectionFailures: 1 }));
  const health = new BackendHealth();
  const round = (dead: Record<string, string[]>): string[] => {
    health.observe(structuredClone(servers), 0, false);
    const peers = new Map(Object.entries(dead).map(([name, sockets]) => [`${name}:80`, new Set(sockets)]));
    const ended = health.decideDead(peers, 0).map(({ name }) => `end ${name}`);
    const actions = health.takeActions();
    for (const { kind, server: name } of actions) servers.find((each) => each.name === name).isDown = kind === "eject";
    return [...actions.map(({ kind, server: name }) => `${kind} ${name}`), ...ended];
  };
  return { servers, round };
}

test("dead servers leave beyond the limit of half, and their requests end once the connecting ones have left", () => {
  const { round } = strandedBackend();
  assert.equal(round({ a: [], b: ["1"] }), ["eject a", "eject b"]);
  assert.equal(round({ a: [], b: ["1", "2"] }), ["end a"]);
  assert.equal(round({ b: ["2"] }), []);
  assert.equal(round({ b: ["another backend's"] }), ["end b"]);
  assert.equal(round({}), []);
});

test("the last server stays although it is dead, and its requests end at once", () => {
  assert.equal(strandedBackend().round({ a: [], b: [], c: ["1"] }), ["eject a", "eject b", "end c"]);
});

test("a dead server returns when no other is left, and an unready one only loses its requests", () => {
  const { servers, round } = strandedBackend();
  servers[1].isEnabled = false;
  assert.equal(round({ a: [], b: [] }), ["eject a", "end b"]);
  servers.pop();
  assert.equal(round({}), ["restore a"]);
});

test.run();
