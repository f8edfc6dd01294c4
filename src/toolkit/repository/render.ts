/**
 * Renders each version of a repository:
 *
 * 1. `listEntries` finds all that someone may apply, such as clusters/prod with Flux's objects, and apps/shop.
 * 2. `renderRoots` keeps the roots: the entries that no other uses. If Flux deploys apps/shop, that is no root.
 * 3. `divideParts` separates the output of the roots into what is deployed, and what is left out.
 */
import { basename, matchesGlob } from "node:path/posix";
import type { LoadedObject } from "../../engine/config/index.ts";
import { stringsAt } from "../input/model/references.ts";
import { findRouteParts, ROUTING_KIND } from "../input/unread/route-parts.ts";
import { Build, ofPath, type Omission } from "./build/build.ts";
import type { Tools } from "./build/tools.ts";
import { type Entry, guessEnvironment, isManifestFile, isUnlisted, listEntries, listTargets } from "./entries.ts";
import { BuildResults } from "./failed-builds.ts";
import { isWithin, listAncestors, type Tree } from "./git/tree.ts";
import { expand, type Part } from "./gitops/expand.ts";
import type { Surroundings } from "./gitops/scope.ts";
import { listUnrenderedTemplates } from "./unrendered-templates.ts";

export interface RenderOptions extends Omit<Surroundings, "written"> {
  readonly tools: Tools;
  /** Only the entry points that use a file at or below one of these count. */
  readonly paths: readonly string[];
  readonly exclude: readonly string[];
  /** The paths of each environment's entry points. */
  readonly environments: Readonly<Record<string, readonly string[]>>;
}

export interface RenderedVersion {
  readonly tree: Tree;
  readonly deployed: readonly Part[];
  /** What the repository's kustomizations, Flux or Argo CD leave out. It must not replace an object that a change drops. */
  readonly unlisted: readonly Part[];
  /** Files that belong to no part, but may define routes. */
  readonly omissions: readonly Omission[];
}

interface Rendered {
  readonly entry: Entry;
  readonly parts: readonly Part[];
  readonly usedFiles: ReadonlySet<string>;
}

/** The directories that each entry with objects of Flux or Argo CD deploys. */
type Targets = ReadonlyMap<Entry, readonly string[]>;

const HOST = /^(\*\.)?[a-z\d][-a-z\d]*(\.[a-z\d][-a-z\d]*)*(?<!-)$/;
const NEVER_DEPLOYED = /(^|\/)(node_modules|\.github\/workflows|\.archive)\//;
const OTHER_LANGUAGE = /\.(jsonnet|libsonnet|cue|tf|j2|gotmpl|tmpl|tpl|template|nix)$/;
const ROUTE_WORDS = /kubernetes_ingress|\b(Ingress|HTTPRoute|IngressRoute)\b|ingressClassName|\bingress:/;

function matchesAny(path: string, patterns: readonly string[]): boolean {
  const matches = (pattern: string): boolean =>
    [path, ...listAncestors(path)].some((each) => matchesGlob(each, pattern));
  return patterns.some((pattern) => isWithin(path, pattern) || matches(pattern));
}

/** The other entries that deploy a directory with this one in it. */
function listOwners(entry: Entry, targets: Targets): Entry[] {
  const contains = (paths: readonly string[]): boolean => paths.some((path) => isWithin(entry.file, path));
  return [...targets].flatMap(([owner, paths]) => (owner !== entry && contains(paths) ? owner : []));
}

async function renderEntry(
  tree: Tree,
  tools: Tools,
  surroundings: Surroundings,
  builds: BuildResults,
  entry: Entry,
): Promise<Rendered> {
  const build = new Build(tree, tools);
  const objects = await build.attempt({ ...ofPath(entry.file), subject: entry.name }, {}, entry.render);
  const output = builds.record(entry.name, entry.name, { objects, omissions: build.omissions });
  const root = {
    name: entry.name,
    entryFile: entry.file,
    environment: guessEnvironment(entry),
    objects: [...output.objects],
    omissions: [...output.omissions],
  };
  return { entry, parts: await expand(build, surroundings, root, builds), usedFiles: build.usedFiles };
}

/** An overlay stays an environment of its own if another overlay builds on it. */
function uses({ entry, usedFiles }: Rendered, other: Entry): boolean {
  const areOverlays = [entry, other].every(({ kind, isGitOps }) => kind === "kustomization" && !isGitOps);
  const isOtherEnvironment = areOverlays && guessEnvironment(entry) !== guessEnvironment(other);
  return entry.file !== other.file && usedFiles.has(other.file) && !isOtherEnvironment;
}

/** A chart that needs one of its values files is never installed without one. */
function isIncompleteChart({ entry, parts }: Rendered, all: readonly Rendered[]): boolean {
  const variants = all.filter((other) => other.entry.file === entry.file);
  const hasOutput = (each: Rendered): boolean => each.parts[0]!.objects.length > 0;
  return variants[0]!.entry === entry && parts[0]!.objects.length === 0 && variants.some(hasOutput);
}

/** Nobody deploys a route with the host that a chart's defaults give it, such as `shop.`, if a values file corrects it. */
function withoutPlaceholderRoutes(root: Rendered, all: readonly Rendered[]): Rendered {
  const hasInvalidHost = ({ object }: LoadedObject): boolean => {
    const hosts = ["rules.host", "tls.hosts", "hostnames"].flatMap((path) => stringsAt(object.spec, path));
    return hosts.some((host) => !HOST.test(host));
  };
  const [defaults, ...variants] = all.filter((other) => other.entry.file === root.entry.file);
  if (defaults !== root || variants.every(({ parts }) => parts[0]!.objects.some(hasInvalidHost))) return root;
  const [own, ...deployed] = root.parts;
  const objects = own!.objects.filter((each) => !(ROUTING_KIND.test(each.object.kind) && hasInvalidHost(each)));
  return { ...root, parts: [{ ...own!, objects }, ...deployed] };
}

function listStrayFiles(tree: Tree, files: readonly string[], prefixes: readonly string[]): Omission[] {
  const reason = "it may configure routes, but no chart, kustomization or release here uses it";
  return files.flatMap((file) => {
    if (basename(file) === ".sourceignore") {
      return { ...ofPath(file), reason: "it is not applied", inputs: { "its content": tree.text(file) } };
    }
    if (OTHER_LANGUAGE.test(file)) {
      const text = tree.text(file);
      const mayRoute = ROUTE_WORDS.test(text) || prefixes.some((prefix) => text.includes(prefix));
      return mayRoute
        ? { ...ofPath(file), reason: "files of its type are not rendered", inputs: { "its content": text } }
        : [];
    }
    const parts = /\.ya?ml$/.test(file) ? findRouteParts(tree.text(file), prefixes) : new Map<string, unknown>();
    return parts.size > 0 ? { ...ofPath(file), reason, inputs: Object.fromEntries(parts) } : [];
  });
}

/** Renders the entries that no other uses. `others` are those without `targets`. */
async function renderRoots(
  targets: Targets,
  others: readonly Entry[],
  render: (entry: Entry) => Promise<Rendered>,
): Promise<Rendered[]> {
  // Those that may use others come first, so that little is rendered without the settings that its user gives it.
  const ranked = [...targets.keys()].map((entry) => ({ entry, owners: listOwners(entry, targets).length }));
  const stages = ranked.sort((a, b) => a.owners - b.owners).map(({ entry }) => [entry]);
  for (const kind of ["kustomization", "manifests", "chart"]) stages.push(others.filter((each) => each.kind === kind));
  let roots: Rendered[] = [];
  const isUsed = (entry: Entry): boolean => roots.some((root) => uses(root, entry));
  for (const stage of stages) {
    const unused = stage.filter((entry) => !isUsed(entry));
    for (const result of await Promise.all(unused.map(render))) {
      if (!isUsed(result.entry)) roots = [...roots.filter(({ entry }) => !uses(result, entry)), result];
    }
  }
  return roots;
}

function divideParts(
  tree: Tree,
  roots: readonly Rendered[],
  targets: Targets,
  environments: RenderOptions["environments"],
): { deployed: Part[]; unlisted: Part[] } {
  const gitOps = new Set(roots.map(({ entry }) => entry).filter(({ isGitOps }) => isGitOps));
  const deployed: Part[] = [];
  const unlisted: Part[] = [];
  for (const { entry, parts } of roots) {
    const named = Object.keys(environments).filter((name) => matchesAny(entry.name, environments[name]!));
    // A root is unused, so one in a directory that Flux or Argo CD deploys has been left out on purpose.
    const isLeftOut = isUnlisted(tree, entry) || listOwners(entry, targets).some((owner) => gitOps.has(owner));
    if (named.length > 0 && !isLeftOut) {
      for (const environment of named) deployed.push(...parts.map((part) => ({ ...part, environment })));
    } else if (isLeftOut || (gitOps.size > 0 && !entry.isGitOps)) {
      unlisted.push(...parts);
    } else {
      deployed.push(...parts);
    }
  }
  return { deployed, unlisted };
}

async function renderVersion(tree: Tree, options: RenderOptions, builds: BuildResults): Promise<RenderedVersion> {
  const isCandidate = (file: string): boolean => !NEVER_DEPLOYED.test(file) && !matchesAny(file, options.exclude);
  const isWanted = (file: string): boolean => options.paths.some((path) => isWithin(file, path));
  const files = tree.list(".").filter(isCandidate);
  const written = files.flatMap((file) => (isManifestFile(tree, file) ? tree.parse(file).objects : []));
  const entries = listEntries(tree, files, Object.values(options.environments).flat());

  const gitOps = entries.filter(({ isGitOps }) => isGitOps);
  const targets: Targets = new Map(gitOps.map((entry) => [entry, listTargets(tree, entry)]));
  const others = entries.filter((entry) => !entry.isGitOps && entry.files.some(isWanted));
  const surroundings = { ...options, written };
  const all = await renderRoots(targets, others, (entry) =>
    renderEntry(tree, options.tools, surroundings, builds, entry),
  );
  const wanted = all.filter((root) => root.usedFiles.values().some(isWanted) && !isIncompleteChart(root, all));
  const roots = wanted.map((root) => withoutPlaceholderRoutes(root, wanted));
  const { deployed, unlisted } = divideParts(tree, roots, targets, options.environments);

  const reason = "it is a submodule, or a link to no file of the repository";
  const brokenLinks = [...tree.brokenLinks].filter(([path]) => isCandidate(path) && isWanted(path));
  const links = brokenLinks.map(([path, target]) => ({ ...ofPath(path), reason, inputs: { "its target": target } }));
  const used = new Set(all.flatMap(({ usedFiles }) => [...usedFiles]));
  const unused = files.filter((file) => isWanted(file) && !used.has(file));
  const stray = listStrayFiles(tree, unused, options.annotationPrefixes);
  const templates = listUnrenderedTemplates(tree, files.filter(isWanted), [...deployed, ...unlisted]);
  return { tree, deployed, unlisted, omissions: [...links, ...stray, ...templates] };
}

/** Renders both again if the change breaks a build. That costs little, because `Tools` keeps its results. */
export async function renderTrees(
  old: Tree,
  edited: Tree,
  options: RenderOptions,
): Promise<[RenderedVersion, RenderedVersion]> {
  const renderBoth = (ofOld: BuildResults, ofEdited: BuildResults): Promise<[RenderedVersion, RenderedVersion]> =>
    Promise.all([renderVersion(old, options, ofOld), renderVersion(edited, options, ofEdited)]);
  const former = new BuildResults();
  const [before, after] = await renderBoth(former, new BuildResults());
  const broken = former.listBroken([...after.deployed, ...after.unlisted].flatMap(({ omissions }) => omissions));
  return broken.size === 0 ? [before, after] : renderBoth(new BuildResults(broken), new BuildResults(broken));
}
