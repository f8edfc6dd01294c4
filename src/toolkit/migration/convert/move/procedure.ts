/** The steps that move the converted hosts without an interruption, in their order. */
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { type Existing, gatewaySpecOf, hostnamesOf, isRoute, objectKey } from "../existing.ts";
import type { Target } from "../target.ts";
import type { MoveStep } from "../types.ts";
import { Renewals } from "./certificates.ts";
import { forObjects, kubectl } from "./commands.ts";
import { DNS_PREFIXES, targetOf } from "./dns.ts";
import { HAND_OVER, type IngressState, type Move, planConsents } from "./hosts.ts";

const TIMEOUT = "--timeout=5m";

export interface Situation {
  readonly target: Target;
  readonly existing: Existing;
  /** The printed objects. */
  readonly objects: readonly KubeObject[];
  /** The file that has them. */
  readonly file: string;
  readonly ingresses: readonly IngressState[];
  /** `existing` has all Certificates of the cluster. */
  readonly knowsCertificates: boolean;
}

function create({ objects, existing, file }: Situation): MoveStep[] {
  const changed = objects.map(objectKey).filter((key) => existing.keys.has(key));
  // Unlike apply, create overwrites no object that the input did not show.
  const verb = changed.length === 0 ? "create" : "apply";
  const text = changed.length === 0 ? "Create the objects." : `Apply the objects. This adds to ${changed.join(", ")}.`;
  return objects.length === 0 ? [] : [{ name: "create", text, commands: [kubectl(undefined, verb, "-f", file)] }];
}

/**
 * JSONPath selectors for one entry of `status.parents` per parent. `kubectl wait` fails on several matches, and on an
 * index that the status does not have yet, so the index is the last resort.
 */
export function parentSelectors(route: KubeObject): string[] {
  const refs = gatewaySpecOf(route).parentRefs!;
  const byName = new Map(refs.map((ref) => [ref.name, ref]));
  return [...byName.values()].map((ref) => {
    const isUnique = (key: "name" | "sectionName"): boolean =>
      ref[key] !== undefined && refs.every((other) => other === ref || other[key] !== ref[key]);
    const key = (["name", "sectionName"] as const).find(isUnique);
    return key === undefined ? String(refs.indexOf(ref)) : `?(@.parentRef.${key}=="${ref[key]}")`;
  });
}

function awaitStatus({ objects }: Situation, routes: readonly KubeObject[]): MoveStep {
  const parents = objects.filter(({ kind }) => kind === "Gateway" || kind === "ListenerSet");
  const entries = routes.flatMap((route) => parentSelectors(route).map((selector) => ({ route, selector })));
  const isTrue = (type: string, selector: string): string =>
    `--for=jsonpath={.status.parents[${selector}].conditions[?(@.type=="${type}")].status}=True`;
  const commands = forObjects("wait", parents, "--for=condition=Programmed", TIMEOUT);
  for (const [selector, group] of Map.groupBy(entries, (entry) => entry.selector)) {
    const same = group.map(({ route }) => route);
    for (const type of ["Accepted", "ResolvedRefs"]) {
      commands.push(...forObjects("wait", same, isTrue(type, selector), TIMEOUT));
    }
  }
  return { name: "wait", text: "Wait until every HAProxy pod has loaded them.", commands };
}

function addDNSSource(routes: readonly KubeObject[]): MoveStep {
  const sources = [...new Set(routes.map(({ kind }) => `--source=gateway-${kind.toLowerCase()}`))];
  const usesSets = routes.some((route) => gatewaySpecOf(route).parentRefs!.some(({ kind }) => kind === "ListenerSet"));
  const flags = [...sources, ...(usesSets ? ["--gateway-listener-sets"] : [])].join(" ");
  const text = `If external-dns manages the records, add ${flags} to it, or it may delete them with the Ingresses.`;
  return { name: "add-dns-source", text, commands: [] };
}

function handOver({ ingresses }: Situation, { hosts }: Move, routes: readonly KubeObject[]): MoveStep[] {
  const consents = [...planConsents(hosts, ingresses, routes)];
  const moving = ingresses.filter((each) => each.hosts.some((host) => hosts.includes(host)));
  const namespaces = new Set(moving.map(({ ingress }) => ingress.metadata.namespace));
  const annotate: MoveStep = {
    name: "hand-over",
    text: "Hand the hosts over. To go back, remove the annotation.",
    commands: consents.flatMap(([each, value]) =>
      forObjects("annotate", [each], "--overwrite", `${HAND_OVER}=${value}`),
    ),
  };
  const confirm: MoveStep = {
    name: "confirm",
    text: "Check that each host has this Event. If one does not, its route's Event HandOverPending says why.",
    commands: [...namespaces].map((each) => kubectl(each, "get", "events", "--field-selector=reason=HostHandedOver")),
  };
  return consents.length === 0 ? [confirm] : [annotate, confirm];
}

function moveRecords({ target }: Situation, { hosts, deleted }: Move): MoveStep {
  const ignored = DNS_PREFIXES.map((prefix) => `${prefix}controller=none`);
  const hasTarget = deleted.some((each) => targetOf(each) !== undefined);
  const text = [
    `Point DNS at the Gateway for ${hosts.map((host) => host || "all other hosts").join(", ")}.`,
    hasTarget && `The annotation target of ${target.namespace}/${target.name} must lead to the new address.`,
    "external-dns moves a record once it ignores the Ingress:",
  ];
  const commands = forObjects("annotate", deleted, "--overwrite", ...ignored);
  return { name: "move-records", text: text.filter(Boolean).join(" "), commands };
}

export function planSteps(situation: Situation, move: Move): MoveStep[] {
  const { target, existing, objects, ingresses, knowsCertificates } = situation;
  if (move.hosts.length === 0) return create(situation);
  const routes = [...objects.filter(isRoute), ...existing.routesFor(move.hosts)];
  const converted = ingresses.filter(({ state }) => state === "converted").map(({ ingress }) => ingress);
  const renewals = new Renewals(converted, existing.objects, knowsCertificates);
  // The shared address serves the challenges of a namespace that has a route for the host.
  const routed = new Set(
    routes.flatMap((each) => hostnamesOf(each).map((host) => `${each.metadata.namespace} ${host}`)),
  );
  const solvers = renewals.switchSolvers(
    move.hosts,
    target,
    (namespace, host) => target.isShared && routed.has(`${namespace} ${host}`),
  );
  const tryAddress: MoveStep = {
    name: "try",
    text: "Try the hosts on the Gateway's address, for example with curl --resolve.",
    commands: [kubectl(target.namespace, "get", "gateway.gateway.networking.k8s.io", target.name)],
  };
  const remove: MoveStep = {
    name: "delete",
    text: target.isShared ? "Delete the Ingresses." : "Wait for the records' TTL, then delete the Ingresses.",
    commands: forObjects("delete", move.deleted),
  };
  const steps = [...create(situation), awaitStatus(situation, routes)];
  if (!target.isShared) steps.push(tryAddress);
  steps.push(...renewals.detach(), addDNSSource(routes));
  if (target.isShared) steps.push(...handOver(situation, move, routes));
  else steps.push(moveRecords(situation, move));
  steps.push(...solvers);
  if (move.deleted.length > 0) steps.push(remove);
  return steps;
}
