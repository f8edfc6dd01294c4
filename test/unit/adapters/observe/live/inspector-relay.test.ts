// runner: tier ci
import { createWebSocketReceiver } from "@statelyai/inspect";
import { Subject } from "rxjs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createActor, createMachine } from "xstate";
import { inspectFlag } from "../../../../../src/cli/program/flags.ts";
import {
  ActorStates,
  connectInspector,
  EventHistory,
  LiveFeed,
  ChangeLog,
} from "../../../../../src/adapters/observe/index.ts";
import { reserveRelay } from "../../../../support/inspector-relay.ts";
import { until } from "../../../../support/poll.ts";

const SECRET = "planted-5ecret-value";
const lamp = createMachine({
  id: "lamp",
  context: { password: SECRET },
  initial: "off",
  states: { off: { on: { SWITCH: "on" } }, on: {} },
});

const createFeed = (actors, ticks) =>
  new LiveFeed({
    history: new EventHistory(),
    traces: new ChangeLog({ now: () => 0, wallClock: () => 0 }),
    wallClock: Date.now,
    actorStates: new ActorStates({ list: () => actors }),
    about: () => ({}),
    panels: () => ({}),
    ticks,
  });

test("an XState inspector started after the controller receives state transitions, but not the secrets in event payloads", async () => {
  const relay = await reserveRelay();
  const room = createActor(createMachine({ invoke: { id: "lamp", src: lamp, input: SECRET } }), { id: "room" }).start();
  const child = room.getSnapshot().children.lamp;
  const actors = Object.entries({ child, room });
  const ticks = new Subject<void>();
  const feed = createFeed(actors, ticks);
  const logged = [];
  const record = (fields) => void logged.push(fields);
  const startedAt = Date.now();
  const disconnect = connectInspector(`${relay.url}/?token=${SECRET}`, feed, { info: record, warn: record });
  await until("the first attempt fails", () => logged.length > 0);
  const { messages, stop } = relay.start();
  try {
    await until("both actors are announced", () => messages.length === 2);
    child.send({ type: "SWITCH", password: SECRET });
    const late = createActor(lamp, { id: "late" }).start();
    actors.push(["late", late]);
    ticks.next();
    await until("an idle actor of another system is announced", () => messages.length === 5);

    assert.equal(
      messages.map(({ type, name, event }) => `${type} ${name ?? event.type}`),
      [
        "@xstate.actor room",
        "@xstate.actor lamp",
        "@xstate.event SWITCH",
        "@xstate.snapshot SWITCH",
        "@xstate.actor late",
      ],
    );
    assert.equal([messages[1].parentId, messages[1].rootId], [room.sessionId, room.sessionId]);
    assert.equal(Object.keys(createMachine(JSON.parse(messages[1].definition)).states), ["off", "on"]);
    assert.is(messages[3].snapshot.value, "on");
    assert.ok(messages.every(({ createdAt }) => Number(createdAt) >= startedAt && Number(createdAt) <= Date.now()));
    assert.not.match(JSON.stringify([messages, logged]), SECRET);
    assert.equal(
      logged.map(({ event }) => event),
      ["inspector.unreachable", "inspector.connected"],
    );
  } finally {
    disconnect();
    stop();
  }
  await until("inspection stops", () => feed.actors().length === 0);
});

test("state machine definitions are resent, so an XState inspector that connects 200 messages late receives them", async () => {
  const relay = await reserveRelay();
  const { messages, stop } = relay.start();
  const supervisor = createActor(createMachine({ id: "supervisor", invoke: { id: "component", src: lamp } })).start();
  const child = supervisor.getSnapshot().children.component;
  const feed = createFeed(Object.entries({ child, supervisor }), new Subject());
  const repeats = new Subject<void>();
  const disconnect = connectInspector(relay.url, feed, { info() {}, warn() {} }, repeats);
  const late = [];
  const names = () => late.filter(({ type }) => type === "@xstate.actor").map(({ name }) => name);
  try {
    await until("both actors are announced", () => messages.length === 2);
    for (let sent = 0; sent < 100; sent++) child.send({ type: "SWITCH" });
    await until("the events arrive", () => messages.length === 202);
    createWebSocketReceiver({ server: relay.url }).subscribe((message) => void late.push(message));
    await until("the buffer is replayed", () => late.length === 200);
    assert.equal(names(), []);
    repeats.next();
    await until("the definitions arrive", () => late.length === 202);
    assert.equal(names(), ["supervisor", "lamp"]);
    assert.is(late.at(-1).snapshot.value, "on");
  } finally {
    disconnect();
    stop();
  }
});

test("--inspect accepts only WebSocket URLs", () => {
  assert.is(inspectFlag.parse("--inspect", inspectFlag.preset), inspectFlag.preset);
  for (const text of ["9229", "localhost:8090", "ws://localhost/#fragment", ""]) {
    assert.throws(() => inspectFlag.parse("--inspect", text), /--inspect requires a WebSocket URL/);
  }
});

test.run();
