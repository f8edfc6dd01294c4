/**
 * Finds what the comparison of the rendered objects cannot show. An omission is an input that one version could not
 * render, such as a chart that fails to download. It becomes a gap, which is "affected" if the change touches its
 * inputs.
 */
import { isDeepStrictEqual } from "node:util";
import { isRecord } from "../../common/json.ts";
import type { LoadedObject } from "../../engine/config/index.ts";
import type { Omission, Subject } from "./build/build.ts";
import { type Content, type Environment, isRouting, isUnchanged, listHosts } from "./environments.ts";
import { subjectOf } from "./gitops/scope.ts";
import type { RenderedVersion } from "./render.ts";

export interface Gap extends Subject {
  /** Default: `unread`. */
  readonly cause?: "class";
  readonly detail: string;
  readonly isAffected: boolean;
  readonly isFailedBuild?: true;
}

const MAX_NAMED = 4;
const MAX_REASON_LENGTH = 360;

/** A tool's message may quote a URL with a password, or a whole file. Its cause can stand at either end. */
function cleanReason(reason: string): string {
  const text = reason.replaceAll(/(?<=:\/\/)[^/\s]*@/g, "");
  const half = MAX_REASON_LENGTH / 2;
  return text.length > MAX_REASON_LENGTH ? `${text.slice(0, half)} … ${text.slice(-half)}` : text;
}

/** The paths of the fields that differ. A key that ends with a colon is a file. */
function listDifferences(before: unknown, after: unknown, path = ""): string[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length) {
    return before.flatMap((each, index) => listDifferences(each, after[index], path));
  }
  if (!isRecord(before) || !isRecord(after)) return [path.replace(/:$/, "")];
  const prefix = path === "" ? "" : path + (path.endsWith(":") ? " " : ".");
  return Object.keys({ ...before, ...after }).flatMap((key) => listDifferences(before[key], after[key], prefix + key));
}

/** Writes a common start once, as in `annotations.example.com/{a, b}`, so that the cause still fits in the report. */
function joinPaths(paths: readonly string[]): string {
  const parentOf = (path: string): string => /^.*\bannotations\.(.*\/)?|^.*?: /.exec(path)?.[0] ?? path;
  const groups = [...Map.groupBy(paths, parentOf)].map(([parent, same]) => {
    const endings = same.map((path) => path.slice(parent.length));
    return same.length === 1 ? same[0] : `${parent}{${endings.join(", ")}}`;
  });
  return groups.join(", ");
}

function describeChange(before: Omission | undefined, after: Omission | undefined): string {
  if (before === undefined) return "In the new version";
  if (after === undefined) return "In the old version";
  const paths = [...new Set(listDifferences(before.inputs, after.inputs))].map((path) => path || "its content");
  const rest = paths.length > MAX_NAMED ? ` and ${paths.length - MAX_NAMED} more` : "";
  return `The difference is in ${joinPaths(paths.slice(0, MAX_NAMED))}${rest}. Cause`;
}

export function compareOmissions(before: readonly Omission[], after: readonly Omission[]): Gap[] {
  const keyOf = ({ subject, isAssumption = false }: Omission): string => `${isAssumption} ${subject}`;
  const oldGroups = Map.groupBy(before, keyOf);
  const newGroups = Map.groupBy(after, keyOf);
  const findUnmatched = (own: readonly Omission[], others: readonly Omission[]): Omission | undefined =>
    own.find(({ inputs }) => !others.some((other) => isDeepStrictEqual(inputs, other.inputs)));
  return [...new Map([...oldGroups, ...newGroups])].flatMap(([key, [first]]) => {
    const old = oldGroups.get(key) ?? [];
    const edited = newGroups.get(key) ?? [];
    const removed = findUnmatched(old, edited);
    const added = findUnmatched(edited, old);
    const { subject, position, reason, isAssumption, isHarmlessFault, isNewFailure } = added ?? removed ?? first!;
    if ((isAssumption && !(added && removed)) || (isHarmlessFault && edited.length === 0)) return [];
    const isAffected = (added ?? removed) !== undefined;
    const cause = cleanReason(reason);
    if (isNewFailure) return { subject, position, isAffected: true, detail: cause, isFailedBuild: true as const };
    return {
      subject,
      position,
      isAffected,
      detail: isAffected ? `${describeChange(removed, added)}: ${cause}` : cause,
    };
  });
}

/** A file that only gains or loses its user is untouched: the rendered objects show that effect. */
export function compareStrayFiles(before: RenderedVersion, after: RenderedVersion): Gap[] {
  const templates = new Set(after.omissions.filter(({ isAssumption }) => isAssumption).map(({ subject }) => subject));
  // A template also depends on other files.
  const isUntouched = (file: string): boolean => !templates.has(file) && isUnchanged(before, after, file);
  const gaps = compareOmissions(before.omissions, after.omissions);
  return gaps.filter(({ subject, isAffected }) => !isAffected || !isUntouched(subject));
}

/** A host that leaves one environment and enters another is deleted in one comparison, and new in the other. */
export function listEditedMoves(environments: readonly Environment[]): Gap[] {
  const listOnlyIn = (own: Content, other: Content): LoadedObject[] => {
    const hosts = new Set(other.objects.filter(isRouting).flatMap(listHosts));
    return own.objects.filter((each) => isRouting(each) && listHosts(each).some((host) => !hosts.has(host)));
  };
  const settingsOf = ({ object }: LoadedObject): unknown => [object.metadata.annotations ?? {}, object.spec];
  const left = environments.flatMap(({ name, before, after }) =>
    listOnlyIn(before, after).map((route) => ({ name, route })),
  );
  return environments.flatMap(({ name, before, after }) => {
    const known = new Set(before.objects.flatMap(listHosts));
    return listOnlyIn(after, before).flatMap((route) => {
      const gained = new Set(listHosts(route).filter((host) => !known.has(host)));
      const hadHost = (other: LoadedObject): boolean => listHosts(other).some((host) => gained.has(host));
      const former = left.filter((each) => each.name !== name && hadHost(each.route));
      const keepsSettings = former.some((each) => isDeepStrictEqual(settingsOf(each.route), settingsOf(route)));
      if (former.length === 0 || keepsSettings) return [];
      const detail = `Its host moves from ${former[0]!.name} to ${name}, and its settings change too. Compare its access checks yourself.`;
      return { ...subjectOf(route), detail, isAffected: true };
    });
  });
}
