/** Models the Ingresses that were not selected, but may share an address with those that were. */
import { coversHost, listCoveringNames } from "../../../diagnosis/route-table/index.ts";
import { listCertificates, stringsAt } from "../../input/model/references.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { classOf } from "../check/input.ts";
import { specOf } from "./objects.ts";

export interface Neighbors {
  readonly ingresses: readonly KubeObject[];
  /** Ingresses without rules, for the certificates that the selected hosts may get from their neighbors. */
  readonly certificates: readonly KubeObject[];
  /** An Ingress that gives the host a certificate if they share a controller, which the input does not tell. */
  readonly findPossibleLender: (host: string) => KubeObject | undefined;
}

const tlsOf = (ingress: KubeObject): { secretName: string; hosts: readonly string[] }[] =>
  listCertificates([ingress]).map(({ name, hosts }) => ({ secretName: name, hosts }));

function limitToOwnHosts(ingress: KubeObject): KubeObject {
  const own = stringsAt(ingress.spec, "rules.host").filter((host) => !host.startsWith("*"));
  const tls = tlsOf(ingress)
    .map((each) => ({
      ...each,
      hosts: own.filter((host) => each.hosts.some((name) => coversHost(name, host, "one label"))),
    }))
    .filter(({ hosts }) => hosts.length > 0);
  return { ...ingress, spec: { ...specOf(ingress), tls } };
}

/** An Ingress whose controller is unknown may need the certificates of others, but none may count on its own. */
export function findNeighbors(
  skipped: readonly KubeObject[],
  selected: readonly KubeObject[],
  classes: readonly KubeObject[],
  ownController: string,
): Neighbors {
  const controllers = new Map(classes.map(({ metadata, spec }) => [metadata.name, stringsAt(spec, "controller")[0]]));
  const selectedClasses = new Set(selected.map(classOf));
  const serving = new Set([ownController, ...[...selectedClasses].flatMap((name) => controllers.get(name) ?? [])]);
  const knowsServing = selectedClasses.isSubsetOf(controllers);
  const { same = [], unknown = [] } = Object.groupBy(skipped, (ingress) => {
    const controller = selectedClasses.has(classOf(ingress)) ? ownController : controllers.get(classOf(ingress));
    if (controller === undefined) return "unknown";
    if (serving.has(controller)) return "same";
    return knowsServing ? "other" : "unknown";
  });
  // An entry without any host serves the names in its certificate.
  const lenders = new Map(
    unknown.flatMap((each) =>
      tlsOf(each).flatMap(({ hosts }) => (hosts[0] ? hosts : [""]).map((host) => [host, each] as const)),
    ),
  );
  return {
    findPossibleLender: (host) =>
      lenders.get(listCoveringNames(host, "one label").find((name) => lenders.has(name)) ?? ""),
    ingresses: [...same, ...unknown.map(limitToOwnHosts)],
    certificates: same.map((each) => ({
      ...each,
      metadata: { ...each.metadata, annotations: {} },
      spec: { ...(classOf(each) && { ingressClassName: classOf(each) }), tls: tlsOf(each) },
    })),
  };
}
