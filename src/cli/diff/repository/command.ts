/** `haptic diff --requests --base REF`: compares a Git checkout with its merge base. */
import { writeFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { UsageError } from "../../../common/errors.ts";
import { loadRepository } from "../../../engine/config/index.ts";
import { assertValid } from "../../../toolkit/input/problems.ts";
import {
  Checkout,
  compareOmissions,
  compareStrayFiles,
  type Content,
  type Environment,
  findCheckoutRoot,
  type Gap,
  indexLibraries,
  isRouting,
  listEditedMoves,
  pairEnvironments,
  readSettings,
  renderTrees,
  resolvePath,
  SETTINGS_FILE,
  Tools,
  type Tree,
  withoutRepairedFaults,
  withScratch,
} from "../../../toolkit/repository/index.ts";
import { showProgress } from "../../output/progress.ts";
import { failAtSignals } from "../../program/signals.ts";
import { foldNotes } from "../notes.ts";
import type { LocatedComparison } from "../positions.ts";
import { compareFiles, printComparison, type RequestOptions } from "../requests.ts";
import type { VersionFlags } from "../versions.ts";
import { Platform } from "./platform.ts";
import { describeUntouched, mergeResults, type Result } from "./results.ts";
import { checkTrustedInputs, removeFromSearchPath } from "./untrusted.ts";

type Flags = RequestOptions & VersionFlags;

function resolvePaths(checkout: Checkout, trees: readonly Tree[], words: readonly string[]): string[] {
  if (words.length === 0) return ["."];
  return words.map((word) => {
    const path = resolvePath(".", relative(checkout.root, word));
    if (path !== undefined && trees.some((tree) => tree.list(path).length > 0)) return path;
    throw new UsageError(
      `${word} is in neither version of the repository`,
      "With --base, pass paths in the checkout, or none.",
    );
  });
}

/** Helm needs the values on disk. */
function extractFiles(tree: Tree, paths: readonly string[], directory: string): string[] {
  return paths.map((path, index) => {
    const target = join(directory, `${index}-${basename(path)}`);
    writeFileSync(target, tree.read(path));
    return target;
  });
}

/** Both versions get the target branch's copy of these files. */
function compareGivenFiles(old: Tree, edited: Tree, files: readonly string[]): Gap[] {
  const detail = `${SETTINGS_FILE} names it, so both versions were compared with the target branch's copy.`;
  return files
    .filter((file) => differs(old, edited, file))
    .map((file) => ({ subject: file, position: { file, line: 1 }, detail, isAffected: true }));
}

function differs(old: Tree, edited: Tree, file: string): boolean {
  const [before, after] = [old, edited].map((tree) => tree.isFile(file) && tree.text(file));
  return before !== after;
}

const objectsOf = ({ objects }: Content): unknown[] => objects.map(({ object }) => object);
const hasRoutes = ({ before, after }: Environment): boolean =>
  [before, after].some(({ objects }) => objects.some(isRouting));

async function compareEnvironment(
  environment: Environment,
  platform: Platform,
  flags: Flags,
  notes: Set<string>,
): Promise<Result> {
  const { name, before, after } = environment;
  if (isDeepStrictEqual(objectsOf(before), objectsOf(after))) {
    if (hasRoutes(environment)) {
      notes.add(`not compared, because its rendered objects are the same: environment ${name}`);
    }
    return {
      name,
      gaps: compareOmissions(before.omissions, after.omissions),
      untouchedRoutes: after.objects.filter(isRouting).length,
    };
  }
  const { versions, gaps, unread, assumedClasses } = platform.load(environment, notes);
  const comparison = await compareFiles(versions, flags, notes);
  // An entry of `unread` names the fields that differ, so it replaces a general one for its object.
  const named = new Set(unread.map(({ subject }) => subject));
  const unverified = comparison.unverified.filter(({ cause, subject }) => cause !== "unread" || !named.has(subject));
  return { name, gaps: [...gaps, ...unread], comparison: { ...comparison, unverified }, assumedClasses };
}

async function compareCheckout(
  base: string,
  words: readonly string[],
  given: Flags,
  scratch: string,
  notes: Set<string>,
): Promise<LocatedComparison> {
  if (given.untrusted) removeFromSearchPath(findCheckoutRoot(process.cwd()), notes);
  const checkout = new Checkout(process.cwd());
  if (given.untrusted) checkTrustedInputs(checkout.root, given);
  const mergeBase = checkout.findMergeBase(base);
  const old = checkout.readCommit(mergeBase);
  const edited = given.untrusted ? checkout.readCommit("HEAD") : checkout.readWorkTree();
  notes.add(`comparing ${given.untrusted ? "HEAD" : "the work tree"} with the merge base ${mergeBase.slice(0, 12)}`);

  const target = checkout.readCommit(checkout.resolve(base));
  const settings = readSettings(target, base);
  if (differs(old, edited, SETTINGS_FILE)) notes.add(`the change to ${SETTINGS_FILE} takes effect once ${base} has it`);
  const values = given.values.length > 0 ? given.values : extractFiles(target, settings.values, scratch);
  const flags = { ...given, values, internal: [...given.internal, ...(settings.internal ?? [])] };
  const shared = [loadRepository(flags.file, flags.recursive), ...settings.files.map((path) => target.parse(path))];
  assertValid(shared.flatMap(({ problems }) => problems));
  const standIns = shared.flatMap(({ objects }) => objects);
  const platform = new Platform(flags, settings, standIns);

  const options = {
    tools: new Tools(flags.untrusted),
    paths: resolvePaths(checkout, [old, edited], words),
    exclude: [SETTINGS_FILE, ...settings.exclude, ...settings.files, ...settings.values],
    environments: settings.environments,
    variables: settings.variables ?? {},
    plainPlugins: settings.plainPlugins ?? [],
    remoteUrls: checkout.remoteUrls,
    annotationPrefixes: ["haproxy-haptic.org/", ...Object.keys(indexLibraries(platform.defaults))],
    standIns,
  };
  const deployable = withoutRepairedFaults(old, edited, (text) => platform.mayHaveGuard(text));
  const [before, after] = await renderTrees(deployable, edited, options);
  const environments = pairEnvironments(before, after);
  const general = [
    ...compareGivenFiles(old, edited, [...settings.values, ...settings.files]),
    ...compareStrayFiles(before, after),
    ...listEditedMoves(environments),
  ];
  const results: Result[] = [{ gaps: general }];
  for (const environment of environments) results.push(await compareEnvironment(environment, platform, flags, notes));
  for (const note of describeUntouched(results)) notes.add(note);

  const merged = mergeResults(results, environments.filter(hasRoutes).length > 1);
  const hasFindings = merged.routes + merged.unverified.length > 0 || results.some(({ gaps }) => gaps.length > 0);
  if (hasFindings || environments.some(hasRoutes)) return merged;
  throw new UsageError(
    "neither version has a route, so nothing was compared",
    `If a chart has routes only with certain values, put those next to it, as in values-production.yaml.`,
  );
}

/** Returns the exit code. */
export async function diffRepository(base: string, words: readonly string[], flags: Flags): Promise<number> {
  const notes = new Set<string>();
  failAtSignals();
  const comparison = await withScratch("haptic-values-", (scratch) =>
    compareCheckout(base, words, flags, scratch, notes),
  ).finally(() => showProgress(""));
  return printComparison(comparison, foldNotes(notes), flags);
}
