/** What can be under way while tenants edit. Each condition fails if it could not be brought about. */
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../../support/poll.ts";
import { awaitAnswers } from "../answers.ts";
import { ingress, secret, tlsSecret, WITH_TLS, workload } from "../objects.ts";
import { eventually } from "../system.ts";
import type { Pick } from "./edits.ts";
import type { Recording } from "./recording.ts";
import { OFFICE } from "./site.ts";

/** Runs the edits of a round. `before` is called ahead of each edit. */
export type Edits = (before?: (index: number) => Promise<void>) => Promise<void>;
type Condition = (recording: Recording, edits: Edits, pick: Pick) => Promise<void>;

const CERTIFICATES = ["one", "two"];

let passwords = 0;
/** HAProxy reads bcrypt hashes only when it reloads. */
const nextPassword = () => secret("noisy", "users", { auth: `ann:$2y$04$${String(++passwords).padStart(53, "a")}` });

const lateIngress = (settings = {}, spec = {}) => ingress("late", "site", ["/"], settings, spec);

/** The objects of the tenants that bring the conditions about. */
export const conditionObjects = () => [
  ...workload("noisy"),
  nextPassword(),
  ingress("noisy", "site", ["/"], { "auth-secret": "users" }),
  ...CERTIFICATES.map((name) =>
    ingress("noisy", name, ["/"], {}, { host: `${name}.test`, tls: [{ secretName: name }] }),
  ),
  lateIngress(),
];

export const CONDITIONS: Record<string, Condition> = {
  pendingReload: ({ system }, edits) =>
    edits(() =>
      system.withReloadsHeld(() =>
        eventually("a reload is pending", async () => {
          if (await system.hasPendingReload()) return true;
          // A new leader deploys no such change before a full check, which `slowCheck` may be holding. Any round can
          // get one: on a busy machine, this process stalls for longer than the Lease lasts.
          if (await system.isGateClosed()) await system.openGate();
          system.put(nextPassword());
          await sleep(100);
          throw new Error(await system.describe());
        }),
      ),
    ),

  async search({ system }, edits) {
    // HAProxy reports one bad certificate at a time, so finding the second needs a check.
    const weak = await Promise.all(CERTIFICATES.map((name) => tlsSecret("noisy", name, { name, isWeak: true })));
    await system.withChecksHeld(async () => {
      system.put(...weak);
      await eventually("the search has started", () => system.isSearching());
      await edits();
    }, "reduced");
    await eventually("the search has ended", async () =>
      (await system.quarantined()).some((name) => name.startsWith("Secret noisy/")),
    );
    for (const object of weak) system.remove(object);
  },

  slowCheck: ({ system }, edits) => system.withChecksHeld(() => edits(), "full"),

  /** An edit adds a guard, and becomes invalid when its certificate arrives before the slow check has seen it. */
  lateError: (recording, edits) =>
    recording.system.withChecksHeld(async () => {
      const write = { site: "late", cause: "lateError", isDeletion: false };
      const edited = lateIngress({ "allowlist-source-range": OFFICE.range, "ssl-ciphers": "NOSUCH" }, WITH_TLS);
      await recording.write({ ...write, object: edited }, 0);
      await awaitAnswers(recording.system, { "late.test/": 403 });
      await recording.write({ ...write, object: await tlsSecret("late", "issued"), isBreaking: true }, 0);
      await edits();
    }, "full"),

  async failover({ system }, edits, pick) {
    const { name } = await system.leader();
    const at = pick([1, 3]);
    await edits(async (index) => {
      if (index === at) await system.stopReplica(name);
    });
    if (system.replicas.has(name)) throw new Error("the leader was not stopped");
  },

  /** The leader is killed while it sends an edit to the pods. */
  async crash({ system }, edits, pick) {
    const { name, handle } = await system.leader();
    const isDeploying = () => JSON.stringify(handle.states()["scheduler"]).includes("deploying");
    const at = pick([1, 2]);
    let killed: Promise<void> | undefined;
    await system.admitOnStandby();
    await edits(async (index) => {
      if (index === at) {
        killed = until("the leader deploys", isDeploying, 60_000, 0).then(() => system.stopReplica(name, "kill"));
      }
    });
    await killed;
    if (system.replicas.has(name)) throw new Error("the leader was not killed");
  },

  async lag({ system }, edits, pick) {
    const pod = pick(system.pods);
    await pod.agent().close();
    await edits().finally(() => pod.startAgent());
  },
};

export interface Round {
  /** The conditions to choose from. The first of a pair is brought about first, and ends last. */
  readonly choices: readonly (readonly string[])[];
  /** How many kinds of edit to make. Default: all. */
  readonly edits?: number;
}

const withEach = (name: string) => [[name], [name, "pendingReload"], ["search", name], ["slowCheck", name]];

export const ROUNDS: readonly Round[] = [
  { choices: [["pendingReload"]] },
  { choices: [["search"]] },
  { choices: [["lateError"], ["slowCheck"], ["slowCheck", "pendingReload"]], edits: 5 },
  { choices: withEach("crash"), edits: 6 },
  { choices: ["lag", "failover"].flatMap(withEach), edits: 6 },
];
