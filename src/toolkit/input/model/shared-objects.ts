/** Assumes the objects that the files refer to but lack, such as the Service and the TLS Secret of an Ingress. */
import type { KubeObject } from "../../../engine/stores/index.ts";
import { readSetting } from "./classes.ts";
import { assumeGateways } from "./gateways.ts";
import { createAuthGrants, listAuthServices } from "./auth-services.ts";
import { isService } from "./pods.ts";
import { describeObject, keyOf, listBackends, listCertificates } from "./references.ts";
import { createCertificates, createNamespaces, createServices } from "./stand-ins.ts";
import { type Version, listDefaultCertificate } from "./versions.ts";

export interface ModelOptions {
  /** Also assumes pods, TLS Secrets, Services and Namespaces, besides classes and Gateways. */
  readonly standIns: boolean;
  /** With `standIns`, also assumes auth Services, and the Secrets that guards need. */
  readonly guardInputs?: boolean;
  /** A chart was not rendered, so it may have any Service that the first version refers to but lacks. */
  readonly isIncomplete?: boolean | undefined;
  /** When the assumed certificates are valid, in milliseconds since 1970. Default: the current time. */
  readonly now?: number | undefined;
  /** Keeps the assumed certificates for later models. */
  readonly certificates?: Map<string, Promise<KubeObject>>;
  /** A Service's number, which selects the address of its pod. Default: its position among the sorted Services. */
  readonly indexOf?: (service: KubeObject) => number;
}

/** The Services that are probably deployed from elsewhere. `defined` has the keys of the first version's objects. */
function assumeServices(
  versions: readonly Version[],
  defined: ReadonlySet<string>,
  options: ModelOptions,
): KubeObject[] {
  const withServices = new Set<string | undefined>();
  const references = versions.flatMap(({ objects, loaded }, index) => {
    for (const { metadata } of objects.filter(isService)) withServices.add(metadata.namespace);
    const ofGuards = options.guardInputs ? listAuthServices(objects, loaded.spec) : [];
    return [...objects.flatMap(listBackends), ...ofGuards].filter((each) => {
      const mayBeUnrendered = options.isIncomplete === true && index === 0 && !defined.has(keyOf("Service", each));
      // Next to other Services of its namespace, a missing one is more likely a mistake.
      return mayBeUnrendered || !withServices.has(each.namespace);
    });
  });
  return createServices(references);
}

/** Files that have any ReferenceGrant of a namespace are taken to have all of them. */
function assumeGrants(given: readonly KubeObject[], services: readonly KubeObject[]): KubeObject[] {
  const grants = given.filter(({ kind }) => kind === "ReferenceGrant");
  const withGrants = new Set(grants.map(({ metadata }) => metadata.namespace));
  const ungranted = services.filter(({ metadata }) => !withGrants.has(metadata.namespace));
  return createAuthGrants(given, new Set(ungranted.map(describeObject)));
}

/** The objects that any version needs. All versions get the same ones, so that they do not show up as a change. */
export async function assumeShared(
  versions: readonly Version[],
  options: ModelOptions,
  now: Date,
): Promise<KubeObject[]> {
  const given = versions.flatMap(({ objects }) => objects);
  const [className] = versions.flatMap(({ loaded }) => readSetting(loaded.spec, "gatewayClass.name") ?? []);
  const gateways = className === undefined ? [] : assumeGateways(given, className);
  const all = [...given, ...gateways];
  const references = [
    ...listCertificates(all),
    ...versions.flatMap(({ loaded }) => listDefaultCertificate(loaded.spec)),
  ];
  if (!options.standIns) {
    // An assumed listener is useless without its certificate.
    const ofGateways = new Set(listCertificates(gateways).map((each) => keyOf("Secret", each)));
    const needed = references.filter((each) => ofGateways.has(keyOf("Secret", each)));
    return [...gateways, ...(await createCertificates(needed, now))];
  }
  const defined = new Set(versions[0]!.objects.map(describeObject));
  const missing = references.filter((each) => !defined.has(keyOf("Secret", each)));
  const certificates = await createCertificates(missing, now, options.certificates);
  const services = assumeServices(versions, defined, options);
  const grants = options.guardInputs ? assumeGrants(given, services) : [];
  return [gateways, certificates, services, grants, createNamespaces(all)].flat();
}
