/** Converts the Service of a path, and its canary. */
import type { JsonMap } from "../../../engine/config/index.ts";
import type { Installation } from "./installation.ts";
import { portsOf } from "./objects.ts";
import { type IngressBackend, type IngressRoute, Unconvertible } from "./types.ts";

export function backendRefOf(
  installation: Installation,
  { ingress }: IngressRoute,
  { service }: IngressBackend,
): JsonMap {
  const ports = portsOf(installation.find("Service", `${ingress.split("/")[0]}/${service?.name}`));
  const wanted = service?.port?.number ?? service?.port?.name;
  const named = ports.find(({ name, port }) => name === wanted || port === wanted);
  // ingress-nginx also finds a port by its targetPort.
  const port = (named ?? ports.find(({ targetPort }) => targetPort === wanted))?.port ?? service?.port?.number;
  if (service !== undefined && port !== undefined) return { name: service.name, port };
  const problem =
    service === undefined ? "A backend is not a Service" : `The number of port ${service.port?.name} is unknown`;
  throw new Unconvertible(
    `${problem}. ${service === undefined ? "Convert it by hand" : `Add Service ${service.name} to the input`}.`,
  );
}

/** A canary becomes rules with header matches, followed by one with weights. */
export function targetsOf(
  installation: Installation,
  route: IngressRoute,
): { headers?: JsonMap[]; backendRefs: JsonMap[] }[] {
  if (!route.backend) return [{ backendRefs: [] }];
  const main = backendRefOf(installation, route, route.backend);
  if (!route.canary) return [{ backendRefs: [main] }];
  const canary = backendRefOf(installation, route, route.canary.path.backend);
  const own = route.canary.settings;
  if (route.settings["affinity"] !== undefined && own["canary-sticky"] !== false) {
    throw new Unconvertible(`The canary ${route.canary.name} is sticky. Use sessionPersistence with weights.`);
  }
  const { "canary-by-header": name, "canary-by-header-value": value, "canary-by-header-pattern": pattern } = own;
  const on = (header: JsonMap, backend: JsonMap) => ({ headers: [header], backendRefs: [backend] });
  const both = (header: (word: string) => JsonMap) => [on(header("always"), canary), on(header("never"), main)];
  const targets = [];
  if (name && value) {
    targets.push(on({ name, value }, canary));
  } else if (name && pattern) {
    targets.push(on({ type: "RegularExpression", name, value: `.*(?:${pattern as string}).*` }, canary));
  } else if (name) {
    targets.push(...both((word) => ({ name, value: word })));
  }
  const cookie = (own["canary-by-cookie"] as string | undefined)?.replaceAll(".", "[.]");
  if (cookie !== undefined) {
    targets.push(
      ...both((word) => ({
        type: "RegularExpression",
        name: "Cookie",
        value: `(.*[;,] *)?${cookie}=${word}([;,].*)?`,
      })),
    );
  }
  const total = Number(own["canary-weight-total"] ?? 100);
  const weight = Math.min(Number(own["canary-weight"] ?? 0), total);
  return [
    ...targets,
    {
      backendRefs: [
        { ...main, weight: total - weight },
        { ...canary, weight },
      ],
    },
  ];
}
