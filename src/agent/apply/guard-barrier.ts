/** Starts servers only after HAProxy has accepted the map and ACL operations that precede them in an update. */
import type { OpOutcome } from "../../adapters/haproxy/index.ts";
import { type Op, startsServer } from "../../engine/plan/index.ts";

const SKIPPED: OpOutcome = { ok: false, output: "skipped: HAProxy rejected a map or ACL operation" };

/** Any map or ACL entry may guard any server, because a request can take another route if the entry is missing. */
const mayGuard = ({ kind }: Op): boolean => /^(map|acl)_/.test(kind);

export class GuardBarrier {
  readonly #runOps: (ops: readonly Op[]) => Promise<OpOutcome[]>;
  #hasRejectedGuard = false;

  constructor(runOps: (ops: readonly Op[]) => Promise<OpOutcome[]>) {
    this.#runOps = runOps;
  }

  /** Runs the update's next batch, and returns one outcome for each operation. */
  async run(ops: readonly Op[]): Promise<OpOutcome[]> {
    if (this.#hasRejectedGuard) {
      const outcomes = await this.#runOps(ops.filter((op) => !startsServer(op)));
      return ops.map((op) => (startsServer(op) ? SKIPPED : outcomes.shift()!));
    }
    // Stop before the first server that starts after a guard, to see whether HAProxy accepts the guard.
    const firstGuardIndex = ops.findIndex(mayGuard);
    const barrierIndex =
      firstGuardIndex < 0 ? -1 : ops.findIndex((op, index) => index > firstGuardIndex && startsServer(op));
    const outcomes = await this.#runOps(barrierIndex < 0 ? ops : ops.slice(0, barrierIndex));
    this.#hasRejectedGuard = outcomes.some(({ ok }, index) => !ok && mayGuard(ops[index]!));
    if (barrierIndex < 0) return outcomes;
    // A skipped operation means that HAProxy rejected a certificate, so skip the rest of the batch too.
    const last = outcomes.at(-1)!;
    if (last.output.startsWith("skipped:")) return ops.map((_, index) => outcomes[index] ?? last);
    return [...outcomes, ...(await this.run(ops.slice(barrierIndex)))];
  }
}
