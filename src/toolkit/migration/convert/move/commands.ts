/** Writes the shell commands of the steps. */
import type { KubeObject } from "../../../../engine/stores/index.ts";

const quote = (word: string): string => (/^[-\w./=,:]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

export const kubectl = (namespace: string | undefined, ...words: string[]): string =>
  ["kubectl", ...(namespace === undefined ? [] : ["-n", namespace]), ...words].map(quote).join(" ");

/** One command for the objects of each kind and namespace. */
export function forObjects(verb: string, objects: readonly KubeObject[], ...words: string[]): string[] {
  return [...Map.groupBy(objects, ({ kind, metadata }) => `${kind} ${metadata.namespace}`).values()].map((same) => {
    const { kind, metadata } = same[0]!;
    // Istio has a Gateway too.
    const resource = kind === "Gateway" ? "gateway.gateway.networking.k8s.io" : kind.toLowerCase();
    return kubectl(metadata.namespace, verb, resource, ...same.map((each) => each.metadata.name), ...words);
  });
}
