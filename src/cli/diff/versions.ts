/** Loads OLD and NEW, and lists their differences that requests will not show. */
import { existsSync, realpathSync } from "node:fs";
import { relative, sep } from "node:path";
import { UsageError } from "../../common/errors.ts";
import { loadRepository } from "../../engine/config/index.ts";
import type { Unverified } from "../../toolkit/comparison/index.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { compareUnread, type InputGap, type VersionFiles } from "../../toolkit/input/unread/unread.ts";
import { holdBack } from "../../toolkit/input/untrusted/hold-back.ts";
import { assertNoEscapingLinks } from "../../toolkit/input/untrusted/links.ts";
import { type ApplicationFlags, loadApplication } from "../input/application.ts";

export interface VersionFlags extends ApplicationFlags {
  readonly file: readonly string[];
  readonly fetch: boolean;
  readonly untrusted: boolean;
}

export interface Versions {
  readonly old: Loaded;
  readonly edited: Loaded;
  /** A part of the old version could not be rendered. */
  readonly isIncomplete?: boolean;
  /** The files are a whole repository, which usually has the Services of its routes. */
  readonly isRepository?: boolean;
  readonly listGaps: () => Unverified[];
}

export function assertNoFetch(flags: VersionFlags): void {
  if (flags.fetch) {
    throw new UsageError("--untrusted cannot be combined with --fetch", "NEW could choose the URLs. Remove --fetch.");
  }
}

function checkTrustedInputs(flags: VersionFlags, now: string): void {
  assertNoFetch(flags);
  const isInNew = (path: string): boolean =>
    [now, path].every((each) => existsSync(each)) &&
    [relative(now, path), relative(now, realpathSync(path))].some((each) => each.split(sep)[0] !== "..");
  const inside = [...flags.file, ...flags.values, ...flags["schema-dir"]].find(isInNew);
  if (inside !== undefined) {
    throw new UsageError(
      `${inside} is part of NEW, but -f, --values and --schema-dir are trusted`,
      "With --untrusted, take it from the target branch.",
    );
  }
}

function loadUntrusted(flags: VersionFlags, old: string, now: string): [Loaded, Loaded, InputGap[]] {
  checkTrustedInputs(flags, now);
  assertNoEscapingLinks(now);
  const files = loadRepository([...flags.file, old], flags.recursive);
  const loaded = loadApplication([...flags.file, old], flags, files);
  const held = holdBack({ files, loaded }, loadRepository([...flags.file, now], flags.recursive));
  return [loaded, loadApplication([...flags.file, now], flags, held.files), held.gaps];
}

export const toUnverified = (cause: Unverified["cause"], gaps: readonly InputGap[]): Unverified[] =>
  gaps.map((gap) => ({ cause, ...gap, isAffected: true, protection: "unverified" }));

export function loadVersions(flags: VersionFlags, [before, after]: readonly string[]): Versions {
  if (before === undefined || after === undefined) {
    throw new UsageError("OLD and NEW are required", "Pass files that both sides share with -f.");
  }
  if (before === "-" && after === "-") throw new UsageError("OLD and NEW cannot both come from standard input");
  const [old, edited, held] = flags.untrusted
    ? loadUntrusted(flags, before, after)
    : [loadApplication([...flags.file, before], flags), loadApplication([...flags.file, after], flags), []];
  return toVersions({ loaded: old, root: before }, { loaded: edited, root: after }, held, flags.recursive);
}

/** `held` has what --untrusted has held back. */
export function toVersions(
  before: VersionFiles,
  after: VersionFiles,
  held: readonly InputGap[],
  recursive: boolean,
): Versions {
  const listGaps = (): Unverified[] => {
    const unread = compareUnread(before, after, recursive);
    return [...toUnverified("configuration", held), ...toUnverified("unread", unread)];
  };
  return { old: before.loaded, edited: after.loaded, listGaps };
}
