/** Works out what a worker has after an update of which some operations did not run. It does no I/O. */
import {
  backendOf,
  type BackendRecord,
  changedEntries,
  fileDigest,
  isTlsOp,
  type MissedOp,
  type PlanFile,
  type RenderPlan,
  stopsAtCertificate,
  treeDifferences,
  type WorkerView,
  workerView,
} from "../../engine/plan/index.ts";

/** The worker without any operation of an update, and with all of them. */
export interface WorkerChange {
  readonly before: WorkerView;
  readonly after: WorkerView;
}

const isMapOrAclOp = ({ kind }: MissedOp): boolean => /^(map|acl)_/.test(kind);

const fileOf = ({ files, base }: WorkerView, path: string): PlanFile | undefined =>
  files.has(path) ? files.get(path) : base.files.get(path);

/** The worker after an update from `base` to `plan` that was meant to need no reload. */
export function viewAfterRuntimeUpdate(base: RenderPlan, plan: RenderPlan, missed: readonly MissedOp[]): WorkerView {
  const before = workerView(base);
  if (!stopsAtCertificate(missed)) {
    return viewWithout(missed, { before, after: { ...before, base: plan, isAssumed: missed.some(isTlsOp) } });
  }
  // The update stopped at a certificate, so only the TLS files without a missed operation have changed.
  const missedPaths = new Set(missed.map(({ path }) => path));
  const files = new Map<string, PlanFile>();
  for (const { key, after } of treeDifferences(base.files, plan.files, fileDigest)) {
    if (after !== undefined && ["cert", "ca", "crtlist"].includes(after.kind) && !missedPaths.has(key)) {
      files.set(key, after);
    }
  }
  return { ...before, files };
}

/** `after`, but every server, backend, map entry and file with a missed operation is as it was `before`. */
export function viewWithout(missed: readonly MissedOp[], change: WorkerChange): WorkerView {
  const { before, after } = change;
  if (missed.length === 0) return after;
  const backends = new Map(after.backends);
  for (const [name, ops] of Map.groupBy(missed, ({ backend }) => backend)) {
    if (name !== undefined) backends.set(name, backendWithout(ops, backendOf(before, name), backendOf(after, name)));
  }
  const files = new Map(after.files);
  const entries = new Map(after.entries);
  for (const [path, ops] of Map.groupBy(missed, (op) => op.path)) {
    // The other operations on such a crt-list have run, and repeating them would duplicate its entries.
    if (path === undefined || ops.every(({ kind, skipped }) => kind.startsWith("crtlist_") && !skipped)) continue;
    const affectsOnlyEntries = ops.every(({ key }) => key !== undefined);
    if (!affectsOnlyEntries) files.set(path, fileOf(before, path));
    const overrides = affectsOnlyEntries ? entriesWithout(ops, path, change) : before.entries.get(path);
    if (overrides === undefined) entries.delete(path);
    else entries.set(path, overrides);
  }
  // Mark the state as assumed after a rejected entry: it may be the guard of a route that is added later, and HAProxy
  // may reject it again.
  const isAssumed = after.isAssumed || missed.some((op) => isMapOrAclOp(op) && !op.skipped);
  return { ...after, backends, files, entries, isAssumed };
}

function backendWithout(
  ops: readonly MissedOp[],
  before: BackendRecord | undefined,
  after: BackendRecord | undefined,
): BackendRecord | undefined {
  const missedServers = new Set(ops.map(({ server }) => server));
  // An operation without a server concerns the whole backend.
  if (after === undefined || missedServers.has(undefined)) return before;
  const unchanged = before?.servers.filter(({ name }) => missedServers.has(name)) ?? [];
  return { ...after, servers: [...after.servers.filter(({ name }) => !missedServers.has(name)), ...unchanged] };
}

/** The entries of a map or ACL file whose value in the worker differs from the plan, given the missed `ops`. */
function entriesWithout(ops: readonly MissedOp[], path: string, { before, after }: WorkerChange) {
  const changes = changedEntries(fileOf(before, path)!, fileOf(after, path)!);
  const overrides = new Map(after.entries.get(path));
  for (const { key = "" } of ops) {
    const earlier = before.entries.get(path)?.get(key);
    const { was, is } = changes.get(key) ?? { was: earlier?.planned, is: earlier?.planned };
    overrides.set(key, { original: was, actual: was, ...earlier, planned: is, hasRelatedChange: true });
  }
  return overrides;
}
