/**
 * The record of a run for `--resume`: a file of JSON lines, outside the repository. Each start appends a header with the
 * state of the checkout, and then each job's result as soon as it is known.
 */
import { hash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { cacheFolder } from "../../../src/adapters/haproxy/binary/locate.ts";
import type { Dependencies } from "./affected.ts";
import { listDifferences, readCommit, readModificationTimes } from "./changes.ts";
import type { Tier } from "./directives.ts";
import { DURATIONS_FILE } from "./durations.ts";
import type { JobResult } from "./execute.ts";
import { FAILED_SEEDS_FILE } from "./failed-seeds.ts";
import type { Job } from "./jobs.ts";

/** The runner writes these. They change which jobs run and in which order, but no job's result. */
const BOOKKEEPING = new Set([DURATIONS_FILE, FAILED_SEEDS_FILE]);

export interface RecordedResult extends JobResult {
  readonly commit: string;
  readonly seed: string | undefined;
  /** Files that were saved between the start of the run and the end of this job. It may have read either version. */
  readonly edited: readonly string[];
}

interface Header {
  readonly seed: string | undefined;
  /** The `HAPTIC_` variables, which select cases, sizes and versions. */
  readonly settings: string;
  /** The checksum of each file, by its absolute path. */
  readonly checksums: Readonly<Record<string, string>>;
}

interface Start {
  readonly header: Header;
  readonly results: RecordedResult[];
}

function parseLine(line: string): Header | RecordedResult | undefined {
  try {
    const entry = JSON.parse(line) as Header | RecordedResult;
    return "checksums" in entry || "edited" in entry ? entry : undefined;
  } catch {
    // The line is damaged, as by an interrupted write.
    return undefined;
  }
}

function readStarts(path: string): Start[] {
  const starts: Start[] = [];
  for (const entry of existsSync(path) ? readFileSync(path, "utf8").split("\n").map(parseLine) : []) {
    if (entry === undefined) continue;
    if ("checksums" in entry) starts.push({ header: entry, results: [] });
    else starts.at(-1)?.results.push(entry);
  }
  return starts;
}

export class RunRecord {
  readonly path: string;
  readonly #root: string;
  readonly #commit: string;
  readonly #times: ReadonlyMap<string, number>;
  readonly #header: Header;
  readonly #starts: readonly Start[];

  /** Keeps the recorded seed, unless `HAPTIC_SEED` names another. A new record takes `newSeed`. */
  constructor(root: string, tier: Tier, newSeed: string | undefined) {
    this.path = join(cacheFolder(process.env), "test-runs", `${hash("sha256", root).slice(0, 12)}-${tier}.jsonl`);
    this.#root = root;
    this.#commit = readCommit(root);
    this.#times = readModificationTimes(root);
    this.#starts = readStarts(this.path);
    // A job that has passed would also pass with more time.
    const settings = Object.entries(process.env).filter(([name]) => /^HAPTIC_(?!SEED$|TIME_FACTOR$)/.test(name));
    this.#header = {
      seed: process.env["HAPTIC_SEED"] ?? this.#starts.at(-1)?.header.seed ?? newSeed,
      settings: JSON.stringify(settings.sort(([a], [b]) => (a < b ? -1 : 1))),
      checksums: Object.fromEntries(this.#times.keys().map((file) => [file, hash("sha1", readFileSync(file))])),
    };
    mkdirSync(dirname(this.path), { recursive: true });
    this.#append(this.#header);
  }

  get seed(): string | undefined {
    return this.#header.seed;
  }

  add(result: JobResult): void {
    const edited = listDifferences(this.#times, readModificationTimes(this.#root));
    this.#append({ ...result, output: "", commit: this.#commit, seed: this.seed, edited });
  }

  /** The latest result of each job that has this run's seed and settings, and that no later change affects. */
  findCurrent(jobs: readonly Job[], dependencies: Dependencies): RecordedResult[] {
    const latest = new Map<string, RecordedResult | undefined>();
    const files = new Map(jobs.map(({ name, file }) => [name, resolve(file)]));
    const checksums = new Map(Object.entries(this.#header.checksums));
    let untraced: string | undefined;
    for (const { header, results } of this.#starts) {
      if (header.seed !== this.seed || header.settings !== this.#header.settings) continue;
      const later = listDifferences(new Map(Object.entries(header.checksums)), checksums);
      for (const group of Map.groupBy(results, ({ edited }) => edited.join()).values()) {
        const changed = [...later, ...group[0]!.edited].filter((file) => !BOOKKEEPING.has(file));
        untraced = changed.find((file) => !dependencies.isTraced(file));
        const affected = dependencies.findAffected(changed);
        for (const result of group) {
          const file = files.get(result.name);
          if (file === undefined) continue;
          latest.set(result.name, untraced === undefined && !affected.has(file) ? result : undefined);
        }
      }
    }
    if (untraced !== undefined) {
      console.log(`${relative(this.#root, untraced)} has changed, and any test may use it, so all run again`);
    }
    return [...latest.values()].filter((result) => result !== undefined);
  }

  #append(entry: Header | RecordedResult): void {
    // The first newline ends a line that an interrupted write left incomplete.
    appendFileSync(this.path, `\n${JSON.stringify(entry)}`);
  }
}
