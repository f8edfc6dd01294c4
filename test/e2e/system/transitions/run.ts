/** Runs one seed: rounds of edits under conditions, then the reference, then the check. */
import { readFileSync } from "node:fs";
import type { HaproxyVersion } from "../../../support/parts.ts";
import { generator, whole } from "../../../support/random.ts";
import { clusterObjects, gateway, ingress, workload } from "../objects.ts";
import { describeViolations } from "./check.ts";
import { conditionObjects, CONDITIONS, type Edits, type Round, ROUNDS } from "./conditions.ts";
import { type Pick, SITE_EDITS, type Steps, VAULT_EDITS } from "./edits.ts";
import { Mover } from "./mover.ts";
import { probe, type Probe, probesOf } from "./probes.ts";
import { Recording, TestedSystem } from "./recording.ts";
import { type Answers, replay } from "./reference.ts";
import { Site } from "./site.ts";
import { Vault } from "./vault.ts";
import { Workloads } from "./workloads.ts";

/** Long enough for several edits. The default of 5 s would only add waiting. */
const RELOAD_INTERVAL_MS = 3_000;
/** The controller gives up on a check after a minute, and then deploys nothing that needs a reload. */
const HOLD_SECONDS = 40;
/** Short pauses let changes coalesce, and long ones deploy each alone. */
const PAUSES_MS = [0, 20, 150, 250];

const keyOf = ({ kind, metadata }): string => `${kind} ${metadata.namespace}/${metadata.name}`;

function shuffle<T>(items: readonly T[], pick: Pick): T[] {
  const rest = [...items];
  return items.map(() => rest.splice(pick([...rest.keys()]), 1)[0]!);
}

/** Runs an edit, and writes the site's changed objects after each of its steps. Deletions come last. */
async function applyEdit(recording: Recording, site: Site | Vault | Mover, cause: string, steps: Steps, pick: Pick) {
  // A pod whose agent is down gets no change before the round ends.
  const isDelayed = recording.conditions.includes("lag");
  const snapshot = () => new Map(site.objects().map((object) => [keyOf(object), JSON.stringify(object)]));
  let before = snapshot();
  for (const step of steps) {
    const after = snapshot();
    const changed = [...after].filter(([key, text]) => before.get(key) !== text);
    const deleted = [...before].filter(([key]) => !after.has(key)).reverse();
    for (const [key, text] of [...changed, ...deleted]) {
      const write = { site: site.name, cause, object: JSON.parse(text), isDeletion: !after.has(key) };
      await recording.write(write, pick(PAUSES_MS));
    }
    if (step === "enforced" && !isDelayed) await recording.awaitEnforcement(site.name);
    before = after;
  }
}

interface Tenants {
  readonly sites: readonly Site[];
  readonly vault: Vault;
  readonly mover: Mover;
}

/** Makes different kinds of edit on random sites, and moves a host, under one of the round's choices of conditions. */
async function runRound(recording: Recording, { sites, vault, mover }: Tenants, round: Round, pick: Pick) {
  const names = pick(round.choices);
  const edits = shuffle(Object.entries({ ...SITE_EDITS, ...VAULT_EDITS }), pick).slice(0, round.edits);
  const { system } = recording;
  const withConditions = (index: number, hooks: Parameters<Edits>[0][]): Promise<void> => {
    if (index < names.length) {
      return CONDITIONS[names[index]!]!(recording, (hook) => withConditions(index + 1, [...hooks, hook]), pick);
    }
    return runEdits(hooks);
  };
  const runEdits = async (hooks: Parameters<Edits>[0][]): Promise<void> => {
    for (const [index, [cause, edit]] of edits.entries()) {
      for (const hook of hooks) await hook?.(index);
      const site = cause in VAULT_EDITS ? vault : pick(sites);
      await applyEdit(recording, site, cause, edit(site, pick), pick);
    }
    await applyEdit(recording, mover, "moveHost", mover.move(pick), pick);
  };
  recording.conditions = names;
  await withConditions(0, []);
  for (const name of ["a", "b"]) if (!system.replicas.has(name)) await system.startReplica(name);
  await recording.settle();
}

/** The last seed's answers. A seed makes the same writes on every HAProxy version, and all must answer alike. */
let reference: { readonly seed: number; readonly answers: Answers } | undefined;

export interface Result {
  readonly violations: readonly string[];
  readonly writes: number;
  readonly responses: number;
}

export async function runTransitions(seed: number, version: HaproxyVersion): Promise<Result> {
  const random = generator(seed);
  const pick: Pick = (items) => items[whole(random, items.length)]!;
  const sites = [await Site.start("ann", "ingress"), await Site.start("bob", "gateway")];
  sites.push(await Site.start("cat", pick(["ingress", "gateway"])));
  const vault = await Vault.start();
  const mover = new Mover(await Workloads.start("mover"));
  const objects = [
    ...(await clusterObjects()),
    gateway(sites.map(({ name }) => name)),
    ...[...sites, vault, mover, await Workloads.start("late")].flatMap((site) => site.objects()),
    ...conditionObjects(),
    ...workload("marker"),
    ingress("marker", "site", ["/"]),
  ];

  const system = new TestedSystem(version, { reloadIntervalMs: RELOAD_INTERVAL_MS, holdSeconds: HOLD_SECONDS });
  const recording = new Recording(system);
  let probes: Probe[];
  let logs: string[];
  try {
    await system.start(objects);
    const port = await system.gatewayPort();
    probes = [
      ...sites.flatMap((site) => probesOf(site, port)),
      ...vault.probes(await system.gatewayPort(vault.name)),
      ...mover.probes(),
      probe("late", "late.test/", [], 0),
    ];
    await recording.settle();
    recording.startClients(probes);
    for (const round of shuffle(ROUNDS, pick)) await runRound(recording, { sites, vault, mover }, round, pick);
    logs = system.pods.map(({ logFile }) => readFileSync(logFile, "utf8"));
  } finally {
    await recording.stopClients();
    await system.close();
  }

  const { writes, responses } = recording;
  if (reference?.seed !== seed) reference = { seed, answers: await replay(version, objects, writes, probes) };
  return {
    violations: describeViolations(responses.values(), { answers: reference.answers, objects, writes, probes, logs }),
    writes: writes.length,
    responses: responses.values().reduce((sum, { count }) => sum + count, 0),
  };
}
