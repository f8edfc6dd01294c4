import { test } from "uvu";
import * as assert from "uvu/assert";
import { recordWatches } from "../../../../src/controller/watch/watch-record.ts";
import { Term } from "../../../../src/controller/leader/term.ts";
import { renderServing } from "../../../../src/controller/render/coordinator.ts";

const ignore = async (): Promise<void> => {};

test("a new leader with a stale watch repeats a failed read of its predecessor's record, and then renders", async () => {
  const counts = { reads: 0, renders: 0 };
  const serving = {
    config: { assembled: { spec: {} }, resolution: { empty: [] } },
    changes: { isEmpty: true },
    staleScopes: () => [{ alias: "policies", namespace: "", isFailing: true }],
    snapshot: () => ({ alias: (alias) => ({ alias, list: () => [] }) }),
    inputs: { restore: ignore },
    render: async () => {
      counts.renders++;
      return { problems: [] };
    },
  };
  const read = async () => {
    if (counts.reads++ === 0) throw new Error("500");
    return { records: [], watches: await recordWatches(serving, ignore) };
  };
  const deps = {
    iterations: { serving },
    term: new Term(),
    quarantineStore: { read },
    pause: ignore,
    log: { warn: ignore },
    observation: { renderStarted: ignore },
    faultReporter: { term: { warnOnConfig: ignore } },
  };
  const render = () => renderServing(deps, new AbortController().signal);
  assert.equal(await render(), { type: "RENDER.DEFERRED", aliases: ["policies"] });
  await render();
  await render();
  assert.equal(counts, { reads: 2, renders: 2 });
});

test.run();
