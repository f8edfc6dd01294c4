/**
 * Describes the objects that a plan is published as: one for haproxy.cfg, and others for the
 * auxiliary files.
 */
import { sha256 } from "../../engine/plan/index.ts";
import type { Pause, PlanFile, RenderPlan } from "../../engine/plan/index.ts";
import type { FileReference, HAProxyCfgStatus } from "../../engine/config/index.ts";
import { PublishError } from "../../common/errors.ts";
import { type Bundle, bundleFiles, type PublishedFile } from "./bundles.ts";
import { assertReadable, checksumOf } from "./content.ts";
import { carrierOf, type FileList, fileObjectName } from "./names.ts";

export interface FileObject extends PublishedFile {
  readonly name: string;
}

export interface PublishedSet {
  readonly planId: string;
  readonly cfg: PlanFile;
  /** The checksum of haproxy.cfg. */
  readonly checksum: string;
  /** A hash of the kinds, paths and checksums of all auxiliary files. */
  readonly setId: string;
  readonly files: readonly (FileObject | Bundle)[];
  readonly totalBytes: number;
}

/**
 * Caches file checksums by digest and size, so that unchanged files are not hashed again. Keeps those of the last two
 * sets.
 */
export class Checksums {
  #former = new Map<string, string>();
  #present = new Map<string, string>();

  /** Starts a new set. Drops the checksums that were not used since the previous call. */
  turn(): void {
    this.#former = this.#present;
    this.#present = new Map();
  }

  async of(file: PlanFile, pause: Pause): Promise<string> {
    const key = `${file.digest} ${file.size}`;
    const found = this.#present.get(key) ?? this.#former.get(key) ?? (await checksumOf(file, pause));
    this.#present.set(key, found);
    return found;
  }

  /** Returns the cached checksum, if there is one. */
  known(file: PlanFile): string | undefined {
    const key = `${file.digest} ${file.size}`;
    return this.#present.get(key) ?? this.#former.get(key);
  }
}

/** Returns the plan's haproxy.cfg. Throws PublishError if it has none. */
export function mainFile(plan: RenderPlan): PlanFile {
  for (const [, file] of plan.files.entries()) if (file.kind === "config") return file;
  throw new PublishError("Invalid", `plan ${plan.id.slice(0, 12)} has no haproxy.cfg`);
}

/** Names every object of the set. Throws PublishError for a file that cannot be published. */
export async function describeSet(
  plan: RenderPlan,
  parent: { readonly name: string; readonly uid: string },
  checksums: Checksums,
  pause: Pause,
): Promise<PublishedSet> {
  const files: PublishedFile[] = [];
  const cfg = mainFile(plan);
  let totalBytes = 0;
  let sinceHashing = 0;
  for (const [path, file] of plan.files.entries()) {
    totalBytes += file.size;
    assertReadable(file);
    // Yield regularly, because thousands of small files would block the event loop too.
    if (++sinceHashing % 64 === 0) await pause();
    if (file.kind === "config" && !file.secret) continue;
    const carrier = carrierOf(file.kind === "config" ? "general" : file.kind, file.secret);
    const checksum = await checksums.of(file, pause);
    files.push({ carrier, path, checksum, file });
  }
  const { singles, bundles } = await bundleFiles(files, parent, pause);
  await pause();
  const named = singles.map((one) => ({ ...one, name: fileObjectName(one.carrier, one.path, one.checksum, parent) }));
  const lines = singles.map(({ carrier, path, checksum }) => `${carrier.list} ${carrier.kind} ${path} ${checksum}`);
  lines.push(...bundles.map(({ carrier, checksum }) => `${carrier.list} bundle ${checksum}`));
  return {
    planId: plan.id,
    cfg,
    checksum: await checksums.of(cfg, pause),
    setId: `content-sha256:${sha256(lines.sort().join("\n"))}`,
    files: [...named, ...bundles],
    totalBytes,
  };
}

/** The lists of `status.auxiliaryFiles`; empty ones are left out. */
export function referencesOf(
  set: PublishedSet,
  namespace: string,
): { readonly setID: string } & Partial<Record<FileList, readonly FileReference[]>> {
  const lists: Partial<Record<FileList, FileReference[]>> = {};
  for (const { carrier, name } of set.files) (lists[carrier.list] ??= []).push({ kind: carrier.kind, name, namespace });
  return { setID: set.setId, ...lists };
}

/** Builds the status fields of a HAProxyCfg that describe its file set. */
export function factsOf(
  set: PublishedSet,
  namespace: string,
  times: { readonly renderedAt: string; readonly validatedAt: string },
): Pick<HAProxyCfgStatus, "auxiliaryFiles" | "metadata"> {
  return {
    auxiliaryFiles: referencesOf(set, namespace),
    metadata: { contentSize: set.cfg.size, totalSize: set.totalBytes, ...times },
  };
}
