import { mock } from "node:test";
import { StateStore } from "../../../src/agent/state/state-store.ts";
import type { Op } from "../../../src/engine/plan/ops.ts";

/** While `update` runs, the agent sends one operation at a time, and waits for `probe` after each. */
export async function probeEachOperation(
  update: () => Promise<unknown>,
  probe: (op: Op) => Promise<void>,
): Promise<void> {
  const operate = Reflect.get(StateStore.prototype, "operate");
  const stepped = mock.method(StateStore.prototype, "operate", async function (ops, ...rest) {
    const results = [];
    for (const op of ops) {
      results.push(...(await operate.call(this, [op], ...rest)));
      await probe(op);
    }
    return results;
  });
  try {
    await update();
  } finally {
    stepped.mock.restore();
  }
}
