/** Words what the model assumed and what it left out. */
import type { LoadedObject } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import type { Unserved } from "./classes.ts";
import { describeListeners } from "./gateways.ts";
import { describeObject, keyOf, pluralOf } from "./references.ts";
import type { SecretSource } from "./secret-sources.ts";

const MAX_NAMED = 5;

/** Starts each note about an assumption. */
export const ASSUMING = "assuming ";

export const isAssumption = (note: string): boolean => note.startsWith(ASSUMING);

/** Replaces the notes about assumptions with one that counts them. */
export function countAssumptions(notes: readonly string[]): string[] {
  const { length } = notes.filter(isAssumption);
  const counted = length === 1 ? "1 assumption was made" : `${length} assumptions were made`;
  const others = notes.filter((note) => !isAssumption(note));
  return length === 0 ? others : [...others, `${counted} about what the input lacks. Pass --verbose for the list.`];
}

export const nameSome = (names: readonly string[]): string =>
  names.slice(0, MAX_NAMED).join(", ") + (names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : "");

/** Each line completes "assuming …". `why` says why an object is not known. */
export function describeAssumed(objects: readonly KubeObject[], why = "which the files do not contain"): string[] {
  return [...Map.groupBy(objects, ({ kind }) => kind)].flatMap(([kind, same]) => {
    if (kind === "Gateway") {
      return same.map((each) => `the ${describeObject(each)}, with ${describeListeners(each)} and no policies`);
    }
    const names = nameSome(same.map((each) => describeObject(each).slice(kind.length + 1)));
    const nameAs = (noun: string): string => `the ${same.length > 1 ? pluralOf(noun) : noun} ${names}`;
    if (kind === "EndpointSlice") return `a ready pod for ${nameAs("Service")}`;
    if (kind === "Secret") return `a valid certificate in ${nameAs(kind)}`;
    return `${nameAs(kind)}, ${kind === "Namespace" ? "without labels" : why}`;
  });
}

/** Each line completes "assuming …". */
export const describeAuthServices = (services: readonly KubeObject[]): string[] =>
  services.map(
    (service) => `that the ${describeObject(service)} exists, and checks the requests that the routes send it`,
  );

/** Completes "assuming …". */
export function describeSource({ object, metadata, isUndeclared }: SecretSource, { data }: KubeObject): string {
  if (isUndeclared) return `valid content in the ${keyOf("Secret", metadata)}, which the files do not declare`;
  if (object.kind === "Secret" && Object.keys(data as object).length === 0) {
    return `unknown content in the encrypted ${keyOf("Secret", metadata)}`;
  }
  const origin =
    object.kind === "Secret" ? "SOPS has encrypted" : `the ${object.kind} ${object.metadata.name} provides`;
  return `valid content in the ${keyOf("Secret", metadata)}, which ${origin}`;
}

export const describeEncrypted = (names: readonly string[]): string =>
  `Secrets that SOPS has encrypted are unreadable, so they count as not in the input: ${nameSome(names)}`;

export function describeUnserved(unserved: readonly Pick<Unserved, "object" | "reason">[]): string[] {
  return [...Map.groupBy(unserved, ({ reason }) => reason)].map(
    ([reason, same]) => `${nameSome(same.map(({ object }) => describeObject(object)))}: ${reason}`,
  );
}

/** `objects` are those of `resources`, with their namespaces. */
export function describeDuplicates(resources: readonly LoadedObject[], objects: readonly KubeObject[]): string[] {
  const where = ({ position }: LoadedObject): string => `${position.file}:${position.line}`;
  const groups = Map.groupBy(
    resources,
    ({ object }, index) => `${describeObject(objects[index]!)} of ${object.apiVersion}`,
  );
  return [...groups].flatMap(([key, same]) =>
    same.slice(0, -1).map((each) => `${where(each)}: ${key} is defined again in ${where(same.at(-1)!)}`),
  );
}
