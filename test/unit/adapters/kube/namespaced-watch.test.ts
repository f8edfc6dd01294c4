import { Subject } from "rxjs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { watchNamespaces } from "../../../../src/adapters/kube/namespaced-watch.ts";

/**
 * Returns `send`. `send("a", "PAGE x y")` emits a page with objects x and y in namespace a, and returns what the
 * subscriber received.
 */
function start() {
  const sources = { a: new Subject(), b: new Subject() };
  const received = [];
  watchNamespaces(["a", "b"], (namespace) => sources[namespace]).subscribe(({ type, object, objects = [object] }) =>
    received.push([type, ...objects.flatMap((each) => each?.metadata.name ?? [])].join(" ")),
  );
  return (namespace, ...signals) => {
    for (const [type, ...names] of signals.map((text) => text.split(" "))) {
      const objects = names.map((name) => ({ metadata: { namespace, name } }));
      sources[namespace].next(type === "PAGE" ? { type, objects } : { type, object: objects[0] });
    }
    return received.splice(0);
  };
}

test("a watch over several namespaces delivers its initial objects only after every namespace has been listed", () => {
  const send = start();
  assert.equal(send("a", "RELIST", "PAGE x y", "SYNCED", "DELETED x", "ADDED z"), ["RELIST"]);
  assert.equal(send("b", "RELIST", "PAGE stale", "FAULT", "RELIST", "PAGE w"), ["FAULT"]);
  assert.equal(send("b", "SYNCED"), ["PAGE y z w", "SYNCED"]);
});

test("in a multi-namespace watch, each namespace relists and recovers from errors independently", () => {
  const send = start();
  send("a", "RELIST", "PAGE x y", "SYNCED");
  send("b", "RELIST", "PAGE w", "SYNCED");
  assert.equal(send("a", "RELIST", "PAGE y", "SYNCED"), ["MODIFIED y", "DELETED x", "BOOKMARK"]);
  send("a", "FAULT");
  assert.equal(send("b", "BOOKMARK", "DELETED w"), ["DELETED w", "FAULT"]);
  assert.equal(send("a", "BOOKMARK"), ["BOOKMARK"]);
});

test.run();
