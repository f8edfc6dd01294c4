/**
 * Validates the types, limits and paths of a manifest, the part of the controller's request that lists files and
 * operations. Digests, and whether the request is outdated, are checked later.
 */
import { AgentRequestError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { IDENTITY_VERSION, LIMITS, type BlockRef, type Manifest, type ManifestFile, type Token } from "../api.ts";
import { checkOp } from "./validate-ops.ts";
import { checkPath, checkPathSet } from "./validate-paths.ts";

const KINDS = new Set(["config", "map", "cert", "ca", "crtlist", "general"]);
const MODES = new Set(["auto", "reload", "revert_lkg"]);
const HEX64 = /^[0-9a-f]{64}$/;

function need(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AgentRequestError(`manifest: ${message}`);
}

/** A file is sent in blocks of whole lines. Its digest encodes each block's size in 32 bits. */
const BLOCK_BYTES = 0xffff_ffff;

const isToken = (value: Token | undefined): boolean => isCount(value?.leader_epoch) && isCount(value?.render_seq);
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

/** One line of at most 256 characters. */
// oxlint-disable-next-line no-control-regex
const PLAN_ID = /^[^\u0000-\u001f\u007f]{0,256}$/;
const isPlanId = (value: unknown): boolean => typeof value === "string" && PLAN_ID.test(value);

/** @throws AgentRequestError naming the field. */
export function checkManifest(manifest: Manifest, reserved: ReadonlySet<string>): void {
  need(isRecord(manifest), "not an object");
  need(
    manifest.identity_version === IDENTITY_VERSION,
    `identity_version ${manifest.identity_version} is not supported`,
  );
  need(MODES.has(manifest.mode), `mode ${JSON.stringify(manifest.mode)} is not supported`);
  need(isCount(manifest.plan_schema_version), "plan_schema_version is not a whole number");
  need(isPlanId(manifest.plan_id) && manifest.plan_id !== "", "plan_id is missing or invalid");
  need(isPlanId(manifest.expected_prev_plan_id), "expected_prev_plan_id is missing or invalid");
  need(isToken(manifest.token), "token is not two whole numbers");
  if (manifest.expected_prev_token !== undefined) {
    need(isToken(manifest.expected_prev_token), "expected_prev_token is not two whole numbers");
  }
  for (const field of ["expected_worker_ops_plan_id", "worker_ops_plan_id", "validated_plan_id"] as const) {
    need(manifest[field] === undefined || isPlanId(manifest[field]), `${field} is not a printable string`);
  }
  need(Array.isArray(manifest.ops) && Array.isArray(manifest.in_place_ops), "ops and in_place_ops are not lists");
  const maxOps =
    manifest.mode === "reload" && manifest.ops.length === 0
      ? LIMITS.opsPerBatch * LIMITS.opBatches
      : LIMITS.opsPerBatch;
  need(manifest.ops.length + manifest.in_place_ops.length <= maxOps, `more than ${maxOps} operations`);
  checkBatches(manifest.op_batches);
  checkChecksums(manifest);
  checkRecordFields(manifest);
  need(typeof (manifest.input_versions ?? "") === "string", "input_versions is not a string");
  need(typeof (manifest.keep_removed ?? false) === "boolean", "keep_removed is not a boolean");
  need(typeof (manifest.keep_worker ?? false) === "boolean", "keep_worker is not a boolean");
  const { definitions = {}, linger_ms: lingerMs = 0 } = manifest;
  need(
    isCount(lingerMs) && lingerMs <= LIMITS.waitBudgetMs,
    `linger_ms is not a whole number to ${LIMITS.waitBudgetMs}`,
  );
  need(
    isRecord(definitions) && Object.values(definitions).every((digest) => typeof digest === "string"),
    "definitions is not a map of strings",
  );
  need(
    manifest.files === undefined || (manifest.changed === undefined && manifest.removed === undefined),
    "files and changed/removed exclude each other",
  );
  const { changed = [], removed = [] } = manifest;
  const files = manifest.files === undefined ? changed : manifest.files;
  need(Array.isArray(files) && Array.isArray(removed), "files, changed and removed are not lists");
  need(Math.max(files.length, removed.length) <= LIMITS.files, `more than ${LIMITS.files} files`);
  for (const file of files) checkFile(file, reserved);
  for (const path of removed) checkPath(path, reserved);
  const paths = [...files.map((file) => file.path), ...removed];
  need(new Set(paths).size === paths.length, "duplicate path");
  checkPathSet(files.map((file) => file.path));
  for (const op of [...manifest.ops, ...manifest.in_place_ops, ...(manifest.op_batches ?? []).flat()]) {
    checkOp(op, reserved);
  }
}

function checkRecordFields({ worker_update: update, plan_is_delta: isDelta = false }: Manifest): void {
  need(typeof isDelta === "boolean", "plan_is_delta is not a boolean");
  need(
    update === undefined || (isRecord(update) && isPlanId(update.base_plan_id) && typeof update.views === "string"),
    "worker_update is not base_plan_id and views",
  );
}

/** Validates `op_batches`, the batches that follow `ops`. */
function checkBatches(batches: Manifest["op_batches"]): void {
  if (batches === undefined) return;
  need(Array.isArray(batches) && batches.every((batch) => Array.isArray(batch)), "op_batches is not a list of lists");
  need(batches.length < LIMITS.manyOpBatches, `more than ${LIMITS.manyOpBatches} batches of operations`);
  need(
    batches.every((batch) => batch.length > 0 && batch.length <= LIMITS.opsPerBatch),
    `a batch is empty or holds more than ${LIMITS.opsPerBatch} operations`,
  );
}

const CHECKSUM_FIELDS = [
  "plan_proof",
  "expected_prev_plan_proof",
  "expected_worker_ops_plan_proof",
  "worker_ops_plan_proof",
  "validated_plan_proof",
] as const;

function checkChecksums(manifest: Manifest): void {
  for (const field of CHECKSUM_FIELDS) {
    const checksum = manifest[field];
    // "" means that the controller does not know the checksum.
    need(checksum === undefined || checksum === "" || HEX64.test(checksum), `${field} is not 64 hex digits`);
  }
}

function checkFile(file: ManifestFile, reserved: ReadonlySet<string>): void {
  need(isRecord(file), "a file is not an object");
  checkPath(file.path, reserved);
  need(KINDS.has(file.kind), `${file.path}: kind ${JSON.stringify(file.kind)} is not supported`);
  need(HEX64.test(file.digest), `${file.path}: digest is not SHA-256 in hex`);
  need(isCount(file.size), `${file.path}: size is not a whole number`);
  need(typeof file.reload_on_change === "boolean", `${file.path}: reload_on_change is not a boolean`);
  if (file.blocks !== undefined) checkBlocks(file.path, file.blocks);
  if (file.patch === undefined) return;
  need(
    isRecord(file.patch) && HEX64.test(file.patch.base_digest) && Array.isArray(file.patch.splices),
    `${file.path}: patch is not base_digest and splices`,
  );
  for (const splice of file.patch.splices) {
    need(
      isRecord(splice) && isCount(splice.index) && isCount(splice.remove),
      `${file.path}: a splice is not index, remove and insert`,
    );
    checkBlocks(file.path, splice.insert);
  }
}

function checkBlocks(path: string, blocks: readonly BlockRef[]): void {
  need(Array.isArray(blocks), `${path}: blocks are not a list`);
  for (const ref of blocks) {
    need(
      isRecord(ref) && HEX64.test(ref.digest as string) && isCount(ref.size) && ref.size <= BLOCK_BYTES,
      `${path}: a block is not digest and size`,
    );
  }
}
