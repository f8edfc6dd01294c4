/** The rows of the table "What can fail or wait" in docs/concepts/lost-inputs.md. */
import { pluralOf } from "../../libraries/harness/render.ts";
import type { Recording, Story } from "./story.ts";

const PROMPT_MS = 1200;
const HOLD_MS = 4000;
/** Until another replica has the Lease. */
const INCIDENT_MS = { steady: 0, "new configuration": 2500, "drained leader": 7500, crash: 36_500, restart: 23_500 };
/** A longer read does not end within the hold. */
const SLOW_MS = 2000;

const writesKind = ({ writes }: Recording, kind: RegExp): boolean =>
  writes.some(({ object, isDeletion }) => !isDeletion && kind.test(object.kind));
const changes = ({ writes }: Recording, resource: string | undefined): boolean =>
  writes.some(({ object }) => pluralOf(object.kind) === resource);

const hindersWatch = ({ fault }: Story): boolean => fault.type.startsWith("watch");
const hindersLists = ({ fault }: Story, resource: RegExp): boolean =>
  fault.latencyMs > SLOW_MS || resource.test(fault.resource ?? "");
const hasNewLeader = ({ incident }: Story): boolean => incident !== "steady" && incident !== "new configuration";

/**
 * A replica that has just started needs every kind. A standby needs a watch that is as new as the pods' inputs, and
 * the policies of an edit that its predecessor may have served.
 */
function stopsNewLeader(story: Story, recording: Recording): boolean {
  const { fault, incident, onlyStandby } = story;
  const hasChanged = onlyStandby || fault.resource === "secrets" || changes(recording, fault.resource);
  const lacksPolicies = /policies/.test(fault.resource ?? "") && writesKind(recording, /Route$|Gateway/);
  const isBehind = (hindersWatch(story) && hasChanged) || lacksPolicies;
  return fault.resource !== undefined && (incident === "restart" || (hasNewLeader(story) && isBehind));
}

const needsSecret = ({ requests }: Recording, index: number): boolean =>
  /private|reports|slow|new/.test(requests[index]!.path);

function hasNewRule({ states }: Recording, index: number): boolean {
  return states.some(({ rules }) => rules[index] !== states[0]!.rules[index]);
}

/** Whether the last state lets an anonymous client through, without TLS to the pod. */
function endsUnguarded({ requests, states }: Recording, index: number): boolean {
  const { host, path } = requests[index]!;
  const anonymous = requests.findIndex((each) => each.host === host && each.path === path && each.key === undefined);
  return /^(blue|green)$/.test(String(states.at(-1)!.answers[anonymous]));
}

/** Whether the request's route is deleted, and a written policy still targets it with the request's key. */
function hasKeyOfDeletedRoute({ requests, writes }: Recording, index: number): boolean {
  const { path, key } = requests[index]!;
  const ofKind = (kind: string, isDeletion = false) =>
    writes.filter((each) => each.object.kind === kind && each.isDeletion === isDeletion).map(({ object }) => object);
  const isRoute = ({ name }): boolean => path === `/${name}`;
  const holdsKey = (name: string): boolean =>
    ofKind("Secret").some(({ metadata, data }) => metadata.name === name && atob(data.keys) === key);
  const acceptsKey = ({ spec }): boolean =>
    spec.targetRefs?.some(isRoute) && holdsKey(spec.authentication?.apiKey?.secretRef.name);
  const isDeleted = ofKind("HTTPRoute", true).some(({ metadata }) => isRoute(metadata));
  return isDeleted && ofKind("HAProxyRoutePolicy").some(acceptsKey);
}

interface Exception {
  /**
   * A request that `fails` may get 503 although it is served before and after. One that `waits` keeps a recent answer.
   * One that `passes` may reach the pod that its path had at first.
   */
  readonly effect: "fails" | "fails briefly" | "waits" | "passes";
  readonly applies: (story: Story, recording: Recording, index: number) => boolean;
}

export const EXCEPTIONS: Record<string, Exception> = {
  "The API server is unreachable": { effect: "waits", applies: ({ fault }) => fault.type === "unreachable" },
  "The watch of a changed kind fails or lags": {
    effect: "waits",
    applies: (story, recording) => hindersWatch(story) && changes(recording, story.fault.resource),
  },
  "The same, and the edit also changes another kind": {
    effect: "fails",
    applies: (story, recording) =>
      hindersWatch(story) &&
      changes(recording, story.fault.resource) &&
      recording.writes.some(({ object }) => pluralOf(object.kind) !== story.fault.resource),
  },
  "A route's deletion has not arrived, and a policy that still targets it has new credentials": {
    effect: "passes",
    applies: (story, recording, index) =>
      hindersWatch(story) && story.fault.resource === "httproutes" && hasKeyOfDeletedRoute(recording, index),
  },
  "The policies of a new rule cannot be listed": {
    effect: "fails",
    applies: (story, recording, index) => hasNewRule(recording, index) && hindersLists(story, /policies/),
  },
  "A new Secret cannot be read": {
    effect: "fails",
    applies({ fault: { type, latencyMs, resource } }, recording, index) {
      const isSlow = type === "slow" && latencyMs > SLOW_MS;
      const isHindered = type === "unreachable" || isSlow || (resource === "secrets" && type.startsWith("watch"));
      return needsSecret(recording, index) && writesKind(recording, /Secret/) && isHindered;
    },
  },
  "A policy drops a target and then loses its Secret": {
    effect: "fails",
    applies(story, recording, index) {
      const deletesSecret = recording.writes.some(({ object, isDeletion }) => isDeletion && object.kind === "Secret");
      const isKept = story.nextEdit !== undefined && hindersLists(story, /httproutes/);
      return needsSecret(recording, index) && deletesSecret && isKept;
    },
  },
  "A new rule waits for HAProxy's check or reload": {
    effect: "fails briefly",
    applies: (story, recording, index) =>
      hasNewRule(recording, index) && (story.incident !== "steady" || story.fault.type === "unreachable"),
  },
  "The targets of a removed policy cannot be listed": {
    effect: "waits",
    applies: (story, recording, index) =>
      recording.writes.some(({ object }) => object.kind.endsWith("Policy")) &&
      hindersLists(story, /httproutes/) &&
      endsUnguarded(recording, index),
  },
  "A new leader lacks a kind": { effect: "waits", applies: stopsNewLeader },
};

/** `reads` is the number of requests that a change needs in turn. A replica that starts, or takes over, needs more. */
function limitMs(story: Story, recording: Recording, reads: number): number {
  const hold = writesKind(recording, /Route$|Gateway|Service$/) ? HOLD_MS : 0;
  const secretWait = writesKind(recording, /Secret/) && story.fault.type === "slow" ? HOLD_MS : 0;
  const requests = reads + (hasNewLeader(story) ? 10 : 0);
  return PROMPT_MS + hold + secretWait + INCIDENT_MS[story.incident] + requests * (story.fault.latencyMs ?? 0);
}

/** An edit may need a Secret, the policies of its routes and the targets of its policies. */
export const editLimitMs = (story: Story, recording: Recording): number => limitMs(story, recording, 3);

/** How long another team's change of this resource may take. Infinity if it may wait for the end of the fault. */
export function bystanderLimitMs(story: Story, recording: Recording, resource: string): number {
  const { fault } = story;
  const isFaultOnOwnKind = fault.resource === resource && hindersWatch(story);
  if (fault.type === "unreachable" || isFaultOnOwnKind || stopsNewLeader(story, recording)) return Infinity;
  // A Secret's content is read on demand, perhaps after another read.
  return limitMs(story, recording, resource === "secrets" && fault.type === "slow" ? 2 : 0);
}
