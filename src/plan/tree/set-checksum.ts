/**
 * The proof beside a plan's identity: what its files amount to, from what the agent has verified itself. A sum over the files' own
 * digests, so that neither order nor history counts. It guards against mistakes, such as a difference that meets another set
 * than it was made for; against forgers there is the agents' mutual TLS.
 */
import { sha256 } from "./digest.ts";
import type { FileKind, PlanFile, RenderPlan, TreeChunk } from "../types.ts";

export interface ChecksumFile {
  readonly path: string;
  readonly kind: FileKind;
  /** Root over the blocks. */
  readonly digest: string;
  readonly size: number;
}

const MODULUS = 1n << 256n;

/** Files are not changed once they are made: each is hashed once. */
const leaves = new WeakMap<ChecksumFile, bigint>();

/** What one file adds to the sum. */
export function checksumTerm(file: ChecksumFile, reloadOnChange: boolean): bigint {
  let leaf = leaves.get(file);
  if (leaf === undefined) {
    leaf = BigInt(`0x${sha256([file.path, file.kind, file.digest, file.size, reloadOnChange].join("\n"))}`);
    leaves.set(file, leaf);
  }
  return leaf;
}

/** A sum of terms as 64 hex digits. */
export const formatProof = (sum: bigint): string => (sum % MODULUS).toString(16).padStart(64, "0");

const chunkSums = new WeakMap<TreeChunk<PlanFile>, bigint>();

/** The proof of a plan's files. Only chunks that no earlier plan had are summed. */
export function planChecksum(plan: RenderPlan): string {
  let total = 0n;
  for (const chunk of plan.files.chunks) {
    let sum = chunkSums.get(chunk);
    if (sum === undefined) {
      sum = chunk.values.reduce((partial, file) => partial + checksumTerm(file, file.reloadOnChange), 0n);
      chunkSums.set(chunk, sum);
    }
    total += sum;
  }
  return formatProof(total);
}
