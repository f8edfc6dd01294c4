/** Finds mistakes in the files that a stand-in would hide. */
import { podsOf, selectsWorkload } from "../../../common/workloads.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { isService } from "./pods.ts";
import { describeObject, integerAt, keyOf, listCertificates, stringsAt, valuesAt } from "./references.ts";
import { listSecretSources } from "./secret-sources.ts";
import { wildcardOf } from "../../../diagnosis/route-table/index.ts";

export interface Mistake {
  readonly object: string;
  readonly reason: string;
  readonly message: string;
}

/** The ports that a Service sends requests to, without those that it gives by name. */
function listTargetPorts({ spec }: KubeObject): number[] {
  const entries = valuesAt(spec, "ports").filter((entry) => stringsAt(entry, "targetPort").length === 0);
  return entries.flatMap((entry) => integerAt(entry, "targetPort") ?? integerAt(entry, "port") ?? []);
}

/** A container may listen on a port that it does not declare, so the stand-in pod still answers. */
function listUndeclaredPorts(objects: readonly KubeObject[]): Mistake[] {
  const workloads = Map.groupBy(objects.filter(podsOf), ({ metadata }) => metadata.namespace);
  return objects.filter(isService).flatMap((service) => {
    const [selector] = valuesAt(service.spec, "selector");
    const candidates = workloads.get(service.metadata.namespace) ?? [];
    const selected = candidates.map((each) => podsOf(each)!).filter((pods) => selectsWorkload(selector, pods));
    const declared = new Set(selected.flatMap(({ ports }) => ports.map((each) => each.containerPort)));
    if (declared.size === 0) return [];
    const undeclared = listTargetPorts(service).filter((port) => !declared.has(port));
    return undeclared.map((port) => ({
      object: describeObject(service),
      reason: "TargetPortNotDeclared",
      message: `It sends requests to port ${port}, but its pods declare only ${[...declared].join(", ")}. Correct targetPort or containerPort.`,
    }));
  });
}

/** A Secret without a Certificate in the files may be valid for any host. */
function mayCover(certificate: KubeObject | undefined, host: string): boolean {
  if (certificate === undefined) return true;
  const names = new Set([...stringsAt(certificate.spec, "dnsNames"), ...stringsAt(certificate.spec, "commonName")]);
  return names.has(host) || names.has(wildcardOf(host));
}

/** The hosts for which the files have cert-manager Certificates, none of which is valid for them. */
function listUncoveredHosts(objects: readonly KubeObject[]): Mistake[] {
  const sources = listSecretSources(objects).filter(({ object }) => object.kind === "Certificate");
  const bySecret = new Map(sources.map(({ metadata, object }) => [keyOf("Secret", metadata), object]));
  const uses = listCertificates(objects).flatMap((reference) =>
    reference.hosts.map((host) => ({ host, certificate: bySecret.get(keyOf("Secret", reference)) })),
  );
  return [...Map.groupBy(uses, ({ host }) => host)].flatMap(([host, same]) => {
    if (same.some(({ certificate }) => mayCover(certificate, host))) return [];
    const message = `Its Secret serves ${host}, which is not among its dnsNames. Add it, or clients will reject the certificate.`;
    return { object: describeObject(same[0]!.certificate!), reason: "HostNotInCertificate", message };
  });
}

export const listMistakes = (objects: readonly KubeObject[]): Mistake[] => [
  ...listUndeclaredPorts(objects),
  ...listUncoveredHosts(objects),
];
