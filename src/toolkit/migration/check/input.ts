/** Collects the objects to check, from files or from a cluster. */
import { readFileSync } from "node:fs";
import { type LoadedFiles, type LoadedObject, mergeAll } from "../../../engine/config/index.ts";
import { KubeError, UsageError } from "../../../common/errors.ts";
import type { KubeClient } from "../../../adapters/kube/index.ts";
import { parseYaml } from "../../../engine/manifest/index.ts";
import { packagePath } from "../../../common/package-path.ts";
import { editDistance } from "../../../common/spelling.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { InputError } from "../../../common/input-error.ts";
import { asKustomized } from "../../input/kustomized.ts";
import { withPosition } from "../../input/loading.ts";
import { withoutEncrypted } from "../../input/model/provided-secrets.ts";
import { ofFile } from "../../input/problems.ts";
import { textAt } from "./gateway/objects.ts";
import type { Input, Rules } from "./types.ts";

/** Stands for the file of an object that was listed. */
export const CLUSTER = "the cluster";

/** For an object that has no file. `file` names its origin in messages. */
export const asLoaded = (object: KubeObject, file: string): LoadedObject => withPosition(object, { file, line: 1 });

export const loadSpec = (name: string): object =>
  parseYaml(readFileSync(packagePath(`charts/haptic/files/${name}`), "utf8"))[0] as object;

export function loadRules(): Rules {
  const rules = loadSpec("migrate-check.yaml") as Rules;
  return { ...rules, spec: mergeAll([rules.spec, ...rules.include.map(loadSpec)]) };
}

const patternOf = ({ spec }: Rules, name: string): string =>
  textAt(spec, "templatingSettings", "extraContext", "migration", name);

/** Matches the annotations of controllers that have no library. */
export const foreignPattern = (rules: Rules): RegExp => new RegExp(patternOf(rules, "foreignPattern"));

/** Matches the names of annotations that look like a protection. */
export const protectivePattern = (rules: Rules): RegExp =>
  new RegExp(`auth|list|source-range|${patternOf(rules, "foreignSecurityPattern")}`);

export const classOf = ({ spec, metadata }: KubeObject): string =>
  (spec as { ingressClassName?: string } | undefined)?.ingressClassName ??
  metadata.annotations?.["kubernetes.io/ingress.class"] ??
  "";

/** A misspelled class beside a correct one would otherwise leave its objects out silently. */
export const noteUnusedClasses = (wanted: readonly string[], found: readonly (string | undefined)[]): string[] =>
  wanted
    .filter((name) => !found.includes(name))
    .map((name) => `--class ${JSON.stringify(name)} selects nothing in the input. Check its spelling.`);

/** The error for a selection without Ingresses. It lists the classes that the input has, and what was skipped. */
export function nothingFound({
  objects,
  notes,
  others = [],
}: Pick<Input, "objects" | "notes"> & Partial<Input>): UsageError {
  const ingresses = objects.filter(({ object }) => object.kind === "Ingress");
  const gatewayClasses = others.flatMap(
    ({ object }) => (object["spec"] as { gatewayClassName?: string } | undefined)?.gatewayClassName ?? [],
  );
  const classes = [...new Set([...ingresses.map(({ object }) => classOf(object)), ...gatewayClasses])].sort();
  const hint =
    classes.length === 0 ? "Check -f and --namespace." : `Check --class. The input has ${JSON.stringify(classes)}.`;
  return new UsageError("no Ingress found", [hint, ...notes].join("\n  "));
}

/** `namespace` applies to objects that have none. Throws InputError for an object that cannot be checked. */
export function fromFiles(given: LoadedFiles, { subject, references }: Rules, namespace = "default"): Input {
  const files = withoutEncrypted(asKustomized(given), namespace);
  const known = [subject, ...references];
  const objects = files.objects.filter(({ object }) => known.some(({ kind }) => kind === object.kind));
  const misspelled = files.objects.flatMap((loaded) => {
    const { apiVersion, kind } = loaded.object;
    // An API version has other valid kinds too, so only a near miss counts as a typo.
    const isCloseMatch = (other: Rules["subject"]): boolean =>
      other.kind !== kind &&
      (other.kind.toLowerCase() === kind.toLowerCase() ||
        (other.apiVersion === apiVersion && editDistance(other.kind.toLowerCase(), kind.toLowerCase()) <= 2));
    const suggestion = known.find(isCloseMatch);
    if (suggestion === undefined) return [];
    const { file, line } = loaded.locate("kind");
    return ofFile(file, `unknown kind ${JSON.stringify(kind)}. Did you mean ${suggestion.kind}?`, line);
  });
  if (misspelled.length > 0) throw new InputError(misspelled);
  const ids = new Set<string>();
  for (const { object, position } of objects) {
    const id = `${object.kind} ${object.metadata.namespace ?? namespace}/${object.metadata.name}`;
    const reject = (problem: string): InputError =>
      new InputError([ofFile(position.file, `${id} ${problem}`, position.line)]);
    if (object.kind === subject.kind) {
      if (object.apiVersion !== subject.apiVersion) {
        throw reject(`is ${object.apiVersion}. Convert it to ${subject.apiVersion}.`);
      }
      if (ids.has(id)) throw reject("is defined twice. Check one environment at a time.");
    }
    ids.add(id);
  }
  return {
    ...files,
    objects,
    others: files.objects.filter(({ object }) => !known.some(({ kind }) => kind === object.kind)),
    unreadable: [],
    isFromFiles: true,
    knows: (kind, scope, name) => scope !== undefined && ids.has(`${kind} ${scope}/${name}`),
  };
}

/** Reads one namespace, or all. Only listing the checked objects must be permitted; referenced kinds are optional. */
export async function fromCluster(
  kube: KubeClient,
  { subject, references }: Rules,
  namespace?: string,
): Promise<Input> {
  const objects: LoadedObject[] = [];
  const listed = new Set<string>();
  const notes = namespace === undefined ? [] : [`Only ${namespace} was read. Other namespaces may share its hosts.`];
  for (const { apiVersion, kind, resource, fieldSelector, clusterScoped } of [subject, ...references]) {
    try {
      const target = { apiVersion, resource, ...(namespace !== undefined && !clusterScoped && { namespace }) };
      const { items } = await kube.list(target, fieldSelector === undefined ? {} : { fieldSelector });
      for (const item of items) objects.push(asLoaded({ ...item, apiVersion, kind }, CLUSTER));
      listed.add(kind);
    } catch (error) {
      if (kind === subject.kind || !(error instanceof KubeError && error.status === 403)) throw error;
      notes.push(`Listing ${resource} is forbidden, so they were not checked.`);
    }
  }
  return {
    objects,
    others: [],
    unreadable: [],
    problems: [],
    notes,
    knows: (kind, scope) => listed.has(kind) && (namespace === undefined || scope === namespace),
  };
}
