/**
 * Computes the runtime operations or reload reasons for changed backends. A profile is a named `defaults` section that
 * backends share.
 */
import type { DiffBuilder } from "./diff-builder.ts";
import { backendDigest } from "../plan.ts";
import { treeDifferences, type TreeDifference } from "../tree/keyed-tree.ts";
import type { Op } from "../ops.ts";
import type { ChangeSources } from "./change-sources.ts";
import { changeOf } from "../reasons/reasons.ts";
import type { ReloadRuleName } from "../reasons/reload-rules.ts";
import { loadServerFiles } from "../servers/server-files.ts";
import { changedKeywords } from "../servers/server-keywords.ts";
import {
  addressReloadCause,
  addServerOps,
  directiveLines,
  isPlainName,
  type ReloadCause,
  removeServerOps,
  type ServerOps,
  balanceReloadCause,
} from "../servers/servers.ts";
import type { BackendRecord, PlanBackend, RenderPlan, ServerRecord } from "../types.ts";

/** First version with dynamic backends. */
const DYNAMIC_BACKENDS = 3004;

export function diffBackends(
  next: RenderPlan,
  baseline: RenderPlan,
  sources: ChangeSources,
  builder: DiffBuilder,
): void {
  const differences = [...treeDifferences(baseline.backends, next.backends, backendDigest)];
  const guids = takenGuids(differences);
  for (const { key, before, after } of differences) {
    const origin = after?.origin ?? before?.origin;
    const findObject = (): string =>
      before === undefined ? sources.ofNewBackend(key, origin) : sources.of(`backend ${key}`, origin);
    const reasons = new BackendReasons(key, findObject, builder);
    if (before === undefined) diffAddedBackend((after as PlanBackend).record, { next, baseline, reasons, guids });
    else if (after === undefined) diffRemovedBackend(before.record, reasons);
    else diffChangedBackend(before, after, { next, baseline, reasons, guids });
  }
}

/**
 * Queues the operations for single backend changes, for a worker that has loaded `running`. Each method returns false
 * if the change needs a reload.
 */
export class BackendEditor {
  readonly #context: DiffContext;

  constructor(
    next: RenderPlan,
    running: RenderPlan,
    differences: readonly TreeDifference<PlanBackend>[],
    builder: DiffBuilder,
  ) {
    this.#context = {
      next,
      baseline: running,
      reasons: new BackendReasons("", () => "", builder),
      guids: takenGuids(differences),
    };
  }

  add(record: BackendRecord): boolean {
    return this.#context.reasons.builder.attempt(() => diffAddedBackend(record, this.#context));
  }

  addServer(record: BackendRecord, server: ServerRecord): boolean {
    const ops = planServerAddition(record, server, this.#profileText(record), this.#context);
    if (Array.isArray(ops)) this.#context.reasons.builder.add("servers", ops);
    return Array.isArray(ops);
  }

  changeServer(record: BackendRecord, oldServer: ServerRecord, server: ServerRecord): boolean {
    const { reasons } = this.#context;
    return reasons.builder.attempt(() => diffServer(record, oldServer, server, this.#profileText(record), reasons));
  }

  removeServer(record: BackendRecord, { name }: ServerRecord): boolean {
    const { builder } = this.#context.reasons;
    if (isPlainName(name)) builder.add("serverDel", removeServerOps(record.name, name, builder.waitMs));
    return isPlainName(name);
  }

  #profileText({ profile = "", body = "" }: BackendRecord): string {
    return `${this.#context.baseline.profiles.get(profile)?.text ?? ""}\n${body}`;
  }
}

/** The context in which one backend's change is evaluated. */
interface DiffContext {
  readonly next: RenderPlan;
  readonly baseline: RenderPlan;
  readonly reasons: BackendReasons;
  readonly guids: ReadonlyMap<string, string>;
}

/** The GUIDs of changed backends and their servers, with their owners. A GUID stays taken while its owner drains. */
function takenGuids(differences: readonly TreeDifference<PlanBackend>[]): ReadonlyMap<string, string> {
  const guids = new Map<string, string>();
  for (const { key, before } of differences) {
    if (before?.record.guid !== undefined) guids.set(before.record.guid, `backend ${key}`);
    for (const { name, guid } of before?.record.servers ?? []) {
      if (guid !== undefined) guids.set(guid, `server ${key}/${name}`);
    }
  }
  return guids;
}

/** Records reload reasons for one backend in the DiffBuilder. */
class BackendReasons {
  readonly builder: DiffBuilder;
  readonly section: string;
  readonly #object: () => string;

  constructor(name: string, object: () => string, builder: DiffBuilder) {
    this.builder = builder;
    this.section = `backend ${name}`;
    this.#object = object;
  }

  reload(rule: ReloadRuleName, text: string, field: string, change = ""): void {
    const { section } = this;
    this.builder.reload(rule, `${section}${text}`, () => ({ section, object: this.#object(), field, change }));
  }

  /** Records that a server change cannot be made at run time. */
  requireReload(prefix: string, server: string, { what, rule, key }: ReloadCause): void {
    this.reload(rule, `${prefix}server ${server}: ${what}`, `servers.${server}.${key}`);
  }
}

/** The operations that add a server, or why it needs a reload. Also queues the loading of its files. */
function planServerAddition(
  record: BackendRecord,
  server: ServerRecord,
  profileText: string,
  { next, reasons, guids }: DiffContext,
): ServerOps {
  const { builder } = reasons;
  const owner = server.guid === undefined ? undefined : guids.get(server.guid);
  if (owner !== undefined) {
    return { what: `its guid ${server.guid} is still that of ${owner}`, rule: "server-guid", key: "guid" };
  }
  const ops = addServerOps(record, server, profileText, builder.version);
  if (!Array.isArray(ops)) return ops;
  return loadServerFiles(ops, next, builder) ?? ops;
}

function diffAddedBackend(record: BackendRecord, context: DiffContext): void {
  const { next, baseline, reasons, guids } = context;
  const { builder } = reasons;
  const profile = record.profile === undefined ? undefined : next.profiles.get(record.profile);
  const loadedProfile = record.profile === undefined ? undefined : baseline.profiles.get(record.profile);
  if (builder.version < DYNAMIC_BACKENDS) {
    return reasons.reload("backend-version", " is new, which requires a reload before HAProxy 3.4", "");
  }
  if (record.shape !== "dynamic") {
    const why = record.shapeReason === undefined ? "" : ` (${record.shapeReason})`;
    return reasons.reload("backend-structural", ` is new and structural${why}`, "shape");
  }
  if (profile === undefined || loadedProfile?.digest !== profile.digest) {
    return reasons.reload(
      "backend-profile-unloaded",
      ` is new and its profile ${record.profile ?? "(none)"} is not loaded`,
      "profile",
    );
  }
  if (!isPlainName(record.name)) {
    return reasons.reload("backend-name", " is new and its name cannot be used at run time", "name");
  }
  const owner = record.guid === undefined ? undefined : guids.get(record.guid);
  if (owner !== undefined) {
    return reasons.reload("backend-guid", ` is new and its guid ${record.guid} is still that of ${owner}`, "guid");
  }
  const add: Op = { kind: "backend_add", backend: record.name, profile: profile.name };
  if (record.mode !== undefined) add.mode = record.mode;
  if (record.guid !== undefined) add.guid = record.guid;
  const ops: Op[] = [add];
  for (const server of record.servers) {
    const result = planServerAddition(record, server, profile.text, context);
    if (!Array.isArray(result)) return reasons.requireReload(" is new, ", server.name, result);
    ops.push(...(server.disabled === true ? result : result.map(withFullCapacity)));
  }
  ops.push({ kind: "backend_publish", backend: record.name });
  builder.backendChanges++;
  builder.add("create", ops);
}

/**
 * The first servers of a new backend would all start slowly, and `slowstart` also scales `maxconn`. That would throttle
 * the whole backend, although its pods may be warm: a route that is edited often gets a new backend.
 */
function withFullCapacity(op: Op): Op {
  if (op.keywords?.some(({ name }) => name === "maxconn") !== true) return op;
  return { ...op, keywords: op.keywords.filter(({ name }) => name !== "slowstart") };
}

function diffRemovedBackend(record: BackendRecord, reasons: BackendReasons): void {
  const { builder } = reasons;
  if (builder.version < DYNAMIC_BACKENDS) {
    return reasons.reload("backend-version", " is gone, which requires a reload before HAProxy 3.4", "");
  }
  if (record.shape !== "dynamic") return reasons.reload("backend-structural", " is gone and was structural", "shape");
  if (!isPlainName(record.name)) {
    return reasons.reload("backend-name", " is gone and its name cannot be used at run time", "name");
  }
  const ops: Op[] = [{ kind: "backend_unpublish", backend: record.name }];
  for (const server of record.servers) ops.push(...removeServerOps(record.name, server.name, builder.waitMs));
  ops.push(
    { kind: "wait_be_removable", backend: record.name, timeout_ms: builder.waitMs },
    { kind: "backend_del", backend: record.name },
  );
  builder.backendChanges++;
  builder.add("remove", ops);
}

/** Backend fields that only a reload can change, with the reload rule for each. */
const RELOAD_RULE_BY_FIELD = {
  profile: "backend-profile",
  mode: "backend-field",
  balance: "backend-field",
  hashType: "backend-field",
  guid: "backend-guid",
  defaultServer: "backend-default-server",
  body: "backend-text",
} as const;
type FixedField = keyof typeof RELOAD_RULE_BY_FIELD;
const FIXED_FIELDS = Object.keys(RELOAD_RULE_BY_FIELD) as readonly FixedField[];

/** Describes the old and new values of these fields, except the free-text `body`. */
const changesOf = (fields: readonly FixedField[], before: BackendRecord, after: BackendRecord): string =>
  fields
    .flatMap((field) => {
      if (field === "body") return [];
      if (field === "defaultServer") return [changedKeywords(before.defaultServer, after.defaultServer)];
      return [changeOf(before[field], after[field])];
    })
    .join(", ");

function diffChangedBackend(before: PlanBackend, after: PlanBackend, context: DiffContext): void {
  const { next, reasons } = context;
  const { builder } = reasons;
  const fields = FIXED_FIELDS.filter((field) => before.record[field] !== after.record[field]);
  const [first] = fields;
  if (first !== undefined) {
    const change = changesOf(fields, before.record, after.record);
    return reasons.reload(RELOAD_RULE_BY_FIELD[first], ` changed its ${fields.join(", ")}`, fields.join(", "), change);
  }
  if (before.residueDigest !== after.residueDigest) {
    return reasons.reload("backend-text", " changed text outside its servers", "text");
  }
  if (before.digest === after.digest) {
    return reasons.reload("backend-record", " changed text that its record does not account for", "text");
  }
  const profile = after.record.profile === undefined ? undefined : next.profiles.get(after.record.profile);
  // The backend's own directives come last, so that they override the inherited ones.
  const profileText = `${profile?.text ?? ""}\n${after.record.body ?? ""}`;
  const unmatchedServers = new Map(before.record.servers.map((server) => [server.name, server]));
  for (const server of after.record.servers) {
    const oldServer = unmatchedServers.get(server.name);
    unmatchedServers.delete(server.name);
    if (oldServer === undefined) {
      const ops = planServerAddition(after.record, server, profileText, context);
      if (!Array.isArray(ops)) reasons.requireReload(", new ", server.name, ops);
      else builder.add("servers", ops);
    } else {
      diffServer(after.record, oldServer, server, profileText, reasons);
    }
  }
  for (const removedName of unmatchedServers.keys()) {
    if (isPlainName(removedName)) {
      builder.add("serverDel", removeServerOps(after.record.name, removedName, builder.waitMs));
      builder.stopInPlace(after.record.name, removedName);
    } else {
      reasons.reload(
        "backend-name",
        `, server ${JSON.stringify(removedName)} is gone and its name cannot be used at run time`,
        `servers.${removedName}.name`,
      );
    }
  }
}

function diffServer(
  record: BackendRecord,
  oldServer: ServerRecord,
  newServer: ServerRecord,
  profileText: string,
  reasons: BackendReasons,
): void {
  const { builder } = reasons;
  const requireReload = (rule: ReloadRuleName, text: string, key: string, change = ""): void =>
    reasons.reload(rule, `, server ${newServer.name}${text}`, `servers.${newServer.name}.${key}`, change);
  const reloadFor = ({ rule, what, key }: ReloadCause): void => requireReload(rule, `: ${what}`, key);
  const target = { backend: record.name, server: newServer.name };
  if (oldServer.guid !== newServer.guid) {
    return requireReload("server-guid", " changed its guid", "guid", changeOf(oldServer.guid, newServer.guid));
  }
  if ((oldServer.extra ?? "").trim() !== (newServer.extra ?? "").trim()) {
    return requireReload(
      "server-extra",
      " changed its keywords",
      "extra",
      changedKeywords(oldServer.extra, newServer.extra),
    );
  }
  const ops: Op[] = [];
  const stops: Op[] = [];
  if (oldServer.address !== newServer.address || oldServer.port !== newServer.port) {
    const cause = addressReloadCause(newServer);
    if (cause !== undefined) return reloadFor(cause);
    ops.push({ kind: "server_set_addr", ...target, address: newServer.address, port: newServer.port });
  }
  if (oldServer.weight !== newServer.weight) {
    const cause = balanceReloadCause(record, profileText, "weight");
    if (cause !== undefined) return reloadFor(cause);
    const weight = newServer.weight ?? defaultWeight(record, profileText);
    ops.push({ kind: "server_set_weight", ...target, weight });
  }
  if ((oldServer.disabled === true) !== (newServer.disabled === true)) {
    // A server that was added disabled has its checks off until it is enabled for the first time.
    const health = /(^|\s)check(\s|$)/.test(
      [profileText, record.defaultServer ?? "", newServer.extra ?? ""].join("\n"),
    );
    if (newServer.disabled === true) stops.push({ kind: "server_set_state", ...target, state: "maint" });
    else if (health) ops.push({ kind: "server_enable", ...target, health });
    else ops.push({ kind: "server_set_state", ...target, state: "ready" });
  }
  if (ops.length + stops.length > 0 && !isPlainName(newServer.name)) {
    return requireReload("backend-name", ": its name cannot be used at run time", "name");
  }
  builder.add("servers", ops);
  builder.add("stop", stops);
}

/** The weight of a server without its own: that of `default-server`, or else 1. */
function defaultWeight(record: BackendRecord, profileText: string): number {
  const lines = [...directiveLines(profileText, "default-server"), record.defaultServer ?? ""].join(" ");
  return Number([...lines.matchAll(/\bweight\s+(\d+)/g)].at(-1)?.[1] ?? 1);
}
