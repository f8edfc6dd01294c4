/**
 * Computes the reload reasons for changed text in haproxy.cfg and for changed profiles. A profile is a named `defaults`
 * section that backends share.
 */
import { sha256 } from "../tree/digest.ts";
import { treeDifferences } from "../tree/keyed-tree.ts";
import type { DiffBuilder } from "./diff-builder.ts";
import { fewObjects, type ChangeSources } from "./change-sources.ts";
import { backendDigest, profileDigest, structureDigest } from "../plan.ts";
import type { ReasonDetails } from "../reasons/reasons.ts";
import type { ReloadRuleName } from "../reasons/reload-rules.ts";
import { changedLines } from "../reasons/section-lines.ts";
import {
  isDeferredRemoval,
  POST_PROCESSING,
  removableKey,
  SECTION_ORDER,
  sectionKeyword,
  sectionOf,
  sourceOf,
  structureKey,
} from "../structure.ts";
import type { RenderPlan } from "../types.ts";

/** The section types whose reloads could be avoided by moving their changing values into maps. */
const ROUTING = new Set(["frontend", "listen", "backend"]);

/**
 * Compares the text outside the backends and profiles that templates declare to the controller, and records one reload
 * reason per changed section.
 */
export function changedText(
  next: RenderPlan,
  baseline: RenderPlan,
  sources: ChangeSources,
  builder: DiffBuilder,
): void {
  const sections = new Map<string, SectionChange>();
  for (const { key, before, after } of treeDifferences(baseline.structure, next.structure, structureDigest)) {
    if (isDeferredRemoval({ key, after })) continue;
    const section = sectionOf(key);
    let changes = sections.get(section);
    if (changes === undefined) sections.set(section, (changes = { keys: [], isAdded: true, isRemoved: true }));
    changes.keys.push(key);
    if (before !== undefined) changes.isAdded = false;
    if (after !== undefined) changes.isRemoved = false;
  }
  const isHeader = (section: string): boolean => sectionKeyword(section) !== undefined;
  for (const [section, { keys, isAdded, isRemoved }] of sections) {
    // Adding or removing a section also changes the order, which needs no reason of its own.
    if (section === SECTION_ORDER && [...sections.keys()].some(isHeader)) continue;
    const rule = ruleOf(section, isAdded && !hasSection(section, baseline), isRemoved && !hasSection(section, next));
    const what = describeChange(rule);
    builder.reload(rule, `${section} ${what}`, () => detailsOf(section, keys, { next, baseline, sources, rule }));
  }
}

function describeChange(rule: ReturnType<typeof ruleOf>): string {
  if (rule === "section-new") return "is new";
  if (rule === "section-gone") return "is gone";
  return "changed";
}

interface SectionChange {
  readonly keys: string[];
  isAdded: boolean;
  isRemoved: boolean;
}

function ruleOf(section: string, isNew: boolean, isGone: boolean): ReloadRuleName {
  if (section === SECTION_ORDER) return "section-order";
  if (section === POST_PROCESSING) return "post-processing";
  const keyword = sectionKeyword(section);
  if (keyword !== undefined && isNew) return "section-new";
  if (keyword !== undefined && isGone) return "section-gone";
  return ROUTING.has(keyword ?? "") ? "section" : "section-fixed";
}

const hasSection = (section: string, { structure }: RenderPlan): boolean =>
  structure.get(structureKey(section, "text 0")) !== undefined ||
  structure.get(removableKey(section, sha256(section))) !== undefined;

function detailsOf(
  section: string,
  keys: readonly string[],
  {
    next,
    baseline,
    sources,
    rule,
  }: Readonly<{ next: RenderPlan; baseline: RenderPlan; sources: ChangeSources; rule: string }>,
): ReasonDetails {
  const pieces = keys.map((key) => ({ key, ...sourceOf(key) }));
  const snippets = new Set(pieces.flatMap(({ snippet }) => (snippet === undefined ? [] : [snippet])));
  const lines = rule === "section" || rule === "section-fixed" ? changedLines(section, next, baseline) : undefined;
  const fields = [...snippets].map((snippet) => `templateSnippets.${snippet}`);
  const samples = lines?.samples ?? [{ line: undefined, isRemoved: rule === "section-gone" }];
  const locations =
    rule !== "post-processing" && pieces.some(({ snippet }) => snippet === undefined)
      ? samples.map(({ line, isRemoved }) => sources.locate(section, line, isRemoved))
      : [];
  if (rule === "post-processing") fields.push("haproxyConfig.postProcessing");
  // A template's first location stands for its others.
  for (const [first] of Map.groupBy(locations, ({ field }) => field.split(" ")[0]).values()) fields.push(first!.field);
  return {
    section,
    field: fields.join(", "),
    change: lines?.change ?? "",
    object: fewObjects(
      pieces.flatMap(({ key, snippet, object }) =>
        snippet === undefined && locations.length > 0
          ? locations.map(({ editedIn }) => editedIn ?? sources.of(key, object))
          : sources.of(key, object),
      ),
    ),
  };
}

/** Requires a reload for new and changed profiles, which cannot be loaded at run time. */
export function changedProfiles(
  next: RenderPlan,
  baseline: RenderPlan,
  sources: ChangeSources,
  builder: DiffBuilder,
): void {
  for (const { key, before, after } of treeDifferences(baseline.profiles, next.profiles, profileDigest)) {
    // A profile that nothing uses any more may stay in the worker until its next reload.
    if (after === undefined) continue;
    const [rule, what] =
      before === undefined ? (["profile-new", "is new"] as const) : (["profile-text", "changed its text"] as const);
    builder.reload(rule, `profile ${key} ${what}`, () => ({
      section: `defaults ${key}`,
      field: "planRegistry.Profile",
      object: sources.of(`profile ${key}`, firstUser(key, next, baseline)),
    }));
  }
}

/** The source object of the first backend that starts using the profile. */
function firstUser(profile: string, next: RenderPlan, baseline: RenderPlan): string {
  for (const { before, after } of treeDifferences(baseline.backends, next.backends, backendDigest)) {
    if (after?.record.profile === profile && before?.record.profile !== profile) return after.origin ?? "";
  }
  return "";
}
