/** Plays one edit under one fault, and records the answers of the pods and of each state of the cluster. */
import { isDeepStrictEqual } from "node:util";
import { withGatewayClass } from "../../libraries/gateway/objects.ts";
import { generator, sampleOf } from "../../support/random.ts";
import { type Answer, readAnswer, readRule, type Request } from "./answers.ts";
import type { Fault } from "./api-link.ts";
import { SimulatedCluster } from "./cluster.ts";
import { BYSTANDER_CHANGES, BYSTANDER_HOST, createSite, EDITS, KEYS, surroundings } from "./site.ts";

export const INCIDENTS = {
  steady: () => {},
  "drained leader": (cluster) => cluster.drainLeader(),
  crash: (cluster) => cluster.crashLeader(),
  restart: (cluster) => cluster.restartBoth(),
  "new configuration": (cluster) => cluster.changeConfiguration(),
};

export interface Story {
  /** For the order of kubectl's files, the delays of the watches, and the controllers' jitter. */
  readonly seed: number;
  readonly edit: string;
  /** A further edit, which follows after `SERIES_MS`. */
  readonly nextEdit?: string | undefined;
  readonly path: string;
  readonly tool: "helm" | "kubectl" | "argo";
  readonly fault: Fault;
  /** `during` is at the leader's first list after the last write, or else once that write has reached the controllers. */
  readonly faultStart: "before" | "during";
  readonly onlyStandby: boolean;
  /** It happens a second after the edit. */
  readonly incident: keyof typeof INCIDENTS;
}

export interface Write {
  readonly object: object;
  readonly isDeletion: boolean;
  readonly startsEdit?: boolean;
}

export interface Recording {
  readonly writes: readonly Write[];
  readonly requests: readonly Request[];
  /** Before the first write and after each one: the answer and the rule for each request. */
  readonly states: readonly { readonly answers: Answer[]; readonly rules: string[] }[];
  /** For each pod, its answers whenever it got an update. `stateCount` of the states existed by then. */
  readonly updates: readonly { readonly time: number; readonly stateCount: number; readonly answers: Answer[] }[][];
  readonly lastWriteTime: number;
  readonly endTime: number;
  /** By the name of the change. Infinity if it never arrived. */
  readonly bystanderDelays: Record<string, number>;
  readonly log: readonly string[];
}

const WRITE_MS = 40;
const SERIES_MS = 700;
const DELIVERY_MS = 200;
const FAULT_MS = 45_000;
const RECOVERY_MS = 70_000;

const keyOf = ({ kind, metadata }): string => `${kind} ${metadata.namespace}/${metadata.name}`;
const KIND_ORDER = ["Namespace", "Secret", "ConfigMap", "Service", "EndpointSlice", "Ingress"];
const rankOf = ({ kind }): number => (KIND_ORDER.includes(kind) ? KIND_ORDER.indexOf(kind) : KIND_ORDER.length);
const byKind = (objects) => objects.toSorted((a, b) => rankOf(a) - rankOf(b) || a.kind.localeCompare(b.kind));

/** All three delete last. Helm sorts by kind, Argo CD prunes in the opposite order, and kubectl follows its files. */
function listWrites(before, after, { tool, seed }: Story): Write[] {
  const kept = new Set(after.map(keyOf));
  const changed = byKind(after.filter((each) => !before.some((old) => isDeepStrictEqual(old, each))));
  const deleted = byKind(before.filter((old) => !kept.has(keyOf(old))));
  const random = generator(seed);
  const ordered = {
    helm: [changed, deleted],
    argo: [changed, deleted.toReversed()],
    kubectl: [changed, deleted].map((objects) => sampleOf(random, objects, Infinity)),
  }[tool];
  const isReplaced = (object) => object.immutable && before.some((old) => keyOf(old) === keyOf(object));
  const writes = [
    ...ordered[0].flatMap((object) =>
      (isReplaced(object) ? [true, false] : [false]).map((isDeletion) => ({ object, isDeletion })),
    ),
    ...ordered[1].map((object) => ({ object, isDeletion: true })),
  ];
  // Someone who removes a route by hand deletes it first, and then what it needed.
  const isRouteDeletion = ({ object, isDeletion }) => tool === "kubectl" && isDeletion && object.kind === "HTTPRoute";
  const addsRoute = changed.some(({ kind }) => kind === "HTTPRoute");
  return addsRoute ? writes : [...writes.filter(isRouteDeletion), ...writes.filter((each) => !isRouteDeletion(each))];
}

function listRequests(site): Request[] {
  return site.requests(0).flatMap(([name, url]) => {
    const [, host, path] = /^([^:/]+)(?::0)?(.*)/.exec(url)!;
    return [undefined, ...KEYS].map((key) => ({ host, path, key, isForGateway: name.startsWith("/") }));
  });
}

/** Fresh renders of the stored objects, which wait for nothing. */
async function renderStates(initial, storedWrites, requests) {
  const libraries = withGatewayClass().put(...initial);
  const states = [];
  for (const write of [undefined, ...storedWrites]) {
    if (write !== undefined) libraries[write.isDeletion ? "remove" : "put"](write.object);
    const { plan } = (await libraries.render()).result;
    states.push({
      answers: requests.map((each) => readAnswer(plan, each)),
      rules: requests.map((each) => readRule(plan, each)),
    });
  }
  return states;
}

export async function play(product, story: Story): Promise<Recording> {
  const site = createSite();
  const before = structuredClone(site.objects());
  const writes = [story.edit, story.nextEdit ?? "none"].flatMap((edit) => {
    const earlier = structuredClone(site.objects());
    EDITS[edit]!(site, story.path);
    const own = listWrites(earlier, structuredClone(site.objects()), story);
    return own.map((write, index) => ({ ...write, startsEdit: index === 0 }));
  });
  const requests = listRequests(site);

  const cluster = new SimulatedCluster(product, story.seed);
  const { clock, objects } = cluster;
  const nameOf = ({ apiVersion, kind, metadata }) => ({ apiVersion, kind, ...metadata });
  const readStored = (object) => structuredClone(objects.get(nameOf(object)));
  await cluster.start([...surroundings, ...before]);
  const initial = [...surroundings, ...before].filter(({ kind }) => kind !== "Namespace").map(readStored);

  const storedWrites = [];
  const updates = cluster.agents.map(() => []);
  const bystanderDelays = Object.fromEntries(Object.keys(BYSTANDER_CHANGES).map((name) => [name, Infinity]));
  let bystanderTime = 0;
  cluster.onUpdate = () => {
    const { plans } = cluster;
    if (plans.includes(undefined)) throw new Error(`A pod has no known plan.\n${cluster.log.join("\n")}`);
    for (const [pod, plan] of plans.entries()) {
      if (updates[pod].at(-1)?.plan === plan) continue;
      const answers = requests.map((each) => readAnswer(plan, each));
      updates[pod].push({ plan, time: clock.now(), stateCount: storedWrites.length + 1, answers });
    }
    for (const [name, { answer, ...request }] of Object.entries(BYSTANDER_CHANGES)) {
      const hasArrived = (plan) => String(readAnswer(plan, { host: BYSTANDER_HOST, ...request })).match(answer);
      if (bystanderDelays[name] === Infinity && plans.every(hasArrived)) {
        bystanderDelays[name] = clock.now() - bystanderTime;
      }
    }
  };
  cluster.onUpdate();

  const startFault = () => {
    cluster.onList = () => {};
    cluster.setFault(story.fault, story);
  };
  if (story.faultStart === "before") startFault();
  for (const { object, isDeletion, startsEdit } of writes) {
    await clock.advance(startsEdit && storedWrites.length > 0 ? SERIES_MS : WRITE_MS);
    if (!isDeletion) objects.apply(object);
    storedWrites.push({ object: readStored(object), isDeletion });
    if (isDeletion) objects.delete(nameOf(object));
  }
  const lastWriteTime = clock.now();
  if (story.faultStart === "during") cluster.onList = startFault;
  await clock.advance(DELIVERY_MS);
  cluster.onList();
  if (story.incident !== "steady") await clock.advance(1000);
  INCIDENTS[story.incident](cluster);
  await clock.advance(100);
  bystanderTime = clock.now();
  for (const { object } of Object.values(BYSTANDER_CHANGES)) objects.apply(object);
  await clock.advance(FAULT_MS);
  cluster.setFault({ type: "none" });
  await clock.advance(RECOVERY_MS);

  const endTime = clock.now();
  const log = [...cluster.log];
  await cluster.close();
  const states = await renderStates(initial, storedWrites, requests);
  return { writes, requests, states, updates, lastWriteTime, endTime, bystanderDelays, log };
}
