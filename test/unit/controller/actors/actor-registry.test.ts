import type { AnyActorRef } from "xstate";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { RunningActors } from "../../../../src/controller/actors/actor-registry.ts";

const actor = (value: string): AnyActorRef => ({ getSnapshot: () => ({ value }) }) as unknown as AnyActorRef;

test("looking up a name shared by several state machines returns the newest one that is still registered", () => {
  const added: string[] = [];
  const actors = new RunningActors((name) => added.push(name));
  const serving = actor("serving");
  const tried = actor("tried");
  const triedAgain = actor("tried again");
  actors.add("watcher:things", serving);
  actors.add("watcher:things", tried);
  actors.add("watcher:things", triedAgain);
  assert.is(actors.states()["watcher:things"], "tried again");
  actors.remove("watcher:things", tried);
  assert.is(actors.states()["watcher:things"], "tried again");
  actors.remove("watcher:things", triedAgain);
  assert.is(actors.states()["watcher:things"], "serving");
  actors.remove("watcher:things", triedAgain);
  assert.is(actors.states()["watcher:things"], "serving", "who is gone already takes nobody else along");
  actors.remove("watcher:things", serving);
  assert.equal([...actors.list()], []);
  assert.is(added.length, 3);
});

test.run();
