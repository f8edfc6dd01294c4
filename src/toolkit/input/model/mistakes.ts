/** Finds mistakes in the files that a stand-in would hide. */
import { podsOf, selectsWorkload } from "../../../common/workloads.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { isService } from "./pods.ts";
import { describeObject, integerAt, keyOf, listCertificates, stringsAt, valuesAt } from "./references.ts";
import { listSecretSources } from "./secret-sources.ts";

export interface Mistake {
  readonly object: string;
  readonly reason: string;
  readonly message: string;
}

/** A container may listen on a port that it does not declare, so the stand-in pod still answers. */
function listUndeclaredPorts(objects: readonly KubeObject[]): Mistake[] {
  const workloads = Map.groupBy(objects.filter(podsOf), ({ metadata }) => metadata.namespace);
  return objects.filter(isService).flatMap((service) => {
    const [selector] = valuesAt(service.spec, "selector");
    const pods = (workloads.get(service.metadata.namespace) ?? []).map((each) => podsOf(each)!);
    const declared = new Set(
      pods
        .filter((each) => selectsWorkload(selector, each))
        .flatMap(({ ports }) => ports.map((each) => each.containerPort)),
    );
    return valuesAt(service.spec, "ports")
      .filter((entry) => declared.size > 0 && stringsAt(entry, "targetPort").length === 0)
      .flatMap((entry) => integerAt(entry, "targetPort") ?? integerAt(entry, "port") ?? [])
      .filter((port) => !declared.has(port))
      .map((port) => ({
        object: describeObject(service),
        reason: "TargetPortNotDeclared",
        message: `It sends requests to port ${port}, but its pods declare only ${[...declared].join(", ")}. Correct targetPort or containerPort.`,
      }));
  });
}

/** The hosts for which the files have cert-manager Certificates, none of which is valid for them. */
function listUncoveredHosts(objects: readonly KubeObject[]): Mistake[] {
  const sources = listSecretSources(objects).filter(({ object }) => object.kind === "Certificate");
  const bySecret = new Map(sources.map(({ metadata, object }) => [keyOf("Secret", metadata), object]));
  const uses = listCertificates(objects).flatMap((reference) =>
    reference.hosts.map((host) => ({ host, certificate: bySecret.get(keyOf("Secret", reference)) })),
  );
  return [...Map.groupBy(uses, ({ host }) => host)].flatMap(([host, same]) => {
    const covers = (name: string): boolean => name === host || name === host.replace(/^[^.]+/, "*");
    const mayBeValid = ({ certificate }: (typeof same)[number]): boolean =>
      certificate === undefined ||
      ["dnsNames", "commonName"].some((path) => stringsAt(certificate.spec, path).some(covers));
    if (same.some(mayBeValid)) return [];
    const message = `Its Secret serves ${host}, which is not among its dnsNames. Add it, or clients will reject the certificate.`;
    return { object: describeObject(same[0]!.certificate!), reason: "HostNotInCertificate", message };
  });
}

export const listMistakes = (objects: readonly KubeObject[]): Mistake[] => [
  ...listUndeclaredPorts(objects),
  ...listUncoveredHosts(objects),
];
