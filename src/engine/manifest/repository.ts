/** Reads the manifests of a repository, whose directories also hold other YAML and JSON files. */
import { hash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { isRecord } from "../../common/json.ts";
import type { Documents } from "./documents.ts";
import { isDataFile, readDocuments, readText } from "./files.ts";

const MAX_NAMED = 10;

interface Listing {
  readonly files: string[];
  readonly subdirectories: string[];
  readonly charts: string[];
  /** Real paths, so that a link neither repeats a file nor forms a loop. */
  readonly visited: Set<string>;
}

function isDirectory(path: string): boolean {
  try {
    return path !== "-" && statSync(path).isDirectory();
  } catch {
    // Reading the path reports the cause.
    return false;
  }
}

function visit(path: string, { visited }: Listing): boolean {
  const real = existsSync(path) ? realpathSync(path) : path;
  return !visited.has(real) && Boolean(visited.add(real));
}

function list(directory: string, recursive: boolean, listing: Listing): void {
  if (!visit(directory, listing)) return;
  const isChart = existsSync(join(directory, "Chart.yaml"));
  for (const name of readdirSync(directory).sort()) {
    const path = join(directory, name);
    if (name.startsWith(".")) continue;
    if (!isDirectory(path)) {
      if (isDataFile(name) && visit(path, listing)) listing.files.push(path);
    } else if (isChart && name === "templates") {
      listing.charts.push(directory);
    } else if (recursive) {
      list(path, recursive, listing);
    } else {
      listing.subdirectories.push(path);
    }
  }
}

/** An object that lacks only its name or its kind still counts, so that it is reported as invalid. */
function isManifest(value: unknown): boolean {
  if (!isRecord(value) || !("apiVersion" in value || "kind" in value)) return false;
  return "metadata" in value || "spec" in value || "items" in value || value["kind"] === "Kustomization";
}

/** For a file that could not be parsed. */
function mayHoldManifests(file: string): boolean {
  try {
    return /\bapiVersion\b/.test(readText(file));
  } catch {
    return true;
  }
}

function describe(subject: string, paths: readonly string[]): string[] {
  const rest = paths.length > MAX_NAMED ? ` and ${paths.length - MAX_NAMED} more` : "";
  return paths.length === 0 ? [] : [`${subject}: ${paths.slice(0, MAX_NAMED).join(", ")}${rest}`];
}

/** Shows a change of a file that need not be text, such as a packed subchart. */
const digestOf = (path: string): string =>
  statSync(path, { throwIfNoEntry: false })?.isFile() ? hash("sha256", readFileSync(path)) : "";

/** A chart's templates, values and subcharts. */
function readChart(directory: string): string {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((name) => /^(templates\/|charts\/|[^/]*\.ya?ml$)/.test(name))
    .sort();
  return JSON.stringify(names.map((name) => [name, digestOf(join(directory, name))]));
}

export interface Skipped {
  /** The path below the root. A chart's starts with `chart `. */
  readonly name: string;
  /** For a chart or a subdirectory, only digests. */
  readonly text: string;
  readonly reason: "subdirectory" | "chart" | "no objects";
}

/** The charts below `root`, and the other files that are not among those `read`. */
export function readSkipped(root: string, recursive: boolean, read: ReadonlySet<string>): Skipped[] {
  if (!isDirectory(root)) return [];
  const listing: Listing = { files: [], subdirectories: [], charts: [], visited: new Set() };
  list(root, true, listing);
  const charts = listing.charts.map((chart): Skipped => {
    return { name: `chart ${relative(root, chart) || "."}`, text: readChart(chart), reason: "chart" };
  });
  const files = listing.files.flatMap((file): Skipped | [] => {
    if (read.has(file)) return [];
    const isOutOfReach = !recursive && relative(root, dirname(file)) !== "" && mayHoldManifests(file);
    if (!isOutOfReach && listing.charts.some((chart) => relative(chart, dirname(file)) === "")) return [];
    return {
      name: relative(root, file),
      text: isOutOfReach ? digestOf(file) : readText(file),
      reason: isOutOfReach ? "subdirectory" : "no objects",
    };
  });
  return [...files, ...charts];
}

/** The notes name what was skipped. A file that `paths` names is never skipped. */
export function readRepository(paths: readonly string[], recursive: boolean): Documents & { readonly notes: string[] } {
  const listing: Listing = { files: [], subdirectories: [], charts: [], visited: new Set() };
  for (const path of paths) {
    if (isDirectory(path)) list(path, recursive, listing);
    else listing.files.push(path);
  }
  const { documents, problems } = readDocuments(listing.files);
  const skipped = new Set(listing.files).difference(new Set(paths));
  for (const { file, value } of documents) if (isManifest(value)) skipped.delete(file);
  for (const { file } of problems) if (skipped.has(file) && mayHoldManifests(file)) skipped.delete(file);
  const unread = listing.subdirectories.filter((path) => !listing.visited.has(realpathSync(path)));
  return {
    documents: documents.filter(({ file }) => !skipped.has(file)),
    problems: problems.filter(({ file }) => !skipped.has(file)),
    notes: [
      ...describe("Subdirectories were skipped. Pass -R to read them", unread),
      ...describe("Helm charts were skipped. Pass the output of helm template instead", listing.charts),
      ...describe("Files without Kubernetes objects were skipped", [...skipped]),
    ],
  };
}
