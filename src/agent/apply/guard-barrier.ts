/** Starts servers only after HAProxy has accepted the map and ACL operations that precede them in an update. */
import type { OpOutcome } from "../../adapters/haproxy/index.ts";
import { type Op, startsServer } from "../../engine/plan/index.ts";

const SKIPPED: OpOutcome = { ok: false, output: "skipped: HAProxy rejected a map or ACL operation" };

/** Without its entry, a request can take any other route, so the entry does not tell which servers it guards. */
const mayGuard = ({ kind }: Op): boolean => /^(map|acl)_/.test(kind);

export class GuardBarrier {
  readonly #operate: (ops: readonly Op[]) => Promise<OpOutcome[]>;
  #lacksGuard = false;

  constructor(operate: (ops: readonly Op[]) => Promise<OpOutcome[]>) {
    this.#operate = operate;
  }

  /** Runs the update's next batch, and returns one outcome for each operation. */
  async run(ops: readonly Op[]): Promise<OpOutcome[]> {
    if (this.#lacksGuard) {
      const outcomes = await this.#operate(ops.filter((op) => !startsServer(op)));
      return ops.map((op) => (startsServer(op) ? SKIPPED : outcomes.shift()!));
    }
    const guardAt = ops.findIndex(mayGuard);
    const startAt = guardAt < 0 ? -1 : ops.findIndex((op, index) => index > guardAt && startsServer(op));
    const outcomes = await this.#operate(startAt < 0 ? ops : ops.slice(0, startAt));
    this.#lacksGuard = outcomes.some(({ ok }, index) => !ok && mayGuard(ops[index]!));
    if (startAt < 0) return outcomes;
    // A rejected certificate has ended the update.
    const last = outcomes.at(-1)!;
    if (last.output.startsWith("skipped:")) return ops.map((_, index) => outcomes[index] ?? last);
    return [...outcomes, ...(await this.run(ops.slice(startAt)))];
  }
}
