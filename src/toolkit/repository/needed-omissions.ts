/** Drops the omissions on which no route can depend, such as that of a dashboard's ConfigMap. */
import { stringsAt, valuesAt } from "../input/model/references.ts";
import type { Omission } from "./build/build.ts";
import { listTexts, textAt } from "./build/fields.ts";
import type { Part } from "./gitops/expand.ts";

const SHAPES_ROUTES = /^(Ingress|Gateway|ListenerSet|Middleware|ServersTransport|HAProxy|Service$)|(Route|Policy)$/;

/** The words by which the object may name a source of settings for routes. */
function listNames(object: unknown): string[] {
  if (!SHAPES_ROUTES.test(textAt(object, "kind") ?? "")) {
    return ["spec.valuesFrom.name", "spec.postBuild.substituteFrom.name"].flatMap((path) => stringsAt(object, path));
  }
  const texts = listTexts([valuesAt(object, "metadata.annotations"), valuesAt(object, "spec")]);
  return texts.join(" ").split(/[^-.\w]+/);
}

export function listNeededOmissions(parts: readonly Part[]): Omission[] {
  const omissions = parts.flatMap((part) => part.omissions);
  const rendered = parts.flatMap(({ objects }) => objects).map(({ object }) => object);
  const names = new Set([...rendered, ...omissions.map(({ inputs }) => inputs)].flatMap(listNames));
  return omissions.filter(({ neededAs }) => neededAs === undefined || names.has(neededAs));
}
