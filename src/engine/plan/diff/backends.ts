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
  const guids = heldGuids(differences);
  for (const { key, before, after } of differences) {
    const origin = after?.origin ?? before?.origin;
    const notes = new BackendNotes(key, () => sources.of(`backend ${key}`, origin), builder);
    if (before === undefined) added((after as PlanBackend).record, { next, baseline, notes, guids });
    else if (after === undefined) removed(before.record, notes);
    else changed(before, after, { next, baseline, notes, guids });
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
      notes: new BackendNotes("", () => "", builder),
      guids: heldGuids(differences),
    };
  }

  add(record: BackendRecord): boolean {
    return this.#context.notes.builder.attempt(() => added(record, this.#context));
  }

  addServer(record: BackendRecord, server: ServerRecord): boolean {
    const ops = newServer(record, server, this.#profileText(record), this.#context);
    if (Array.isArray(ops)) this.#context.notes.builder.add("servers", ops);
    return Array.isArray(ops);
  }

  changeServer(record: BackendRecord, was: ServerRecord, now: ServerRecord): boolean {
    const { notes } = this.#context;
    return notes.builder.attempt(() => changedServer(record, was, now, this.#profileText(record), notes));
  }

  removeServer(record: BackendRecord, { name }: ServerRecord): boolean {
    const { builder } = this.#context.notes;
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
  readonly notes: BackendNotes;
  readonly guids: ReadonlyMap<string, string>;
}

/** The GUIDs of changed backends and their servers, with their owners. A GUID stays taken while its owner drains. */
function heldGuids(differences: readonly TreeDifference<PlanBackend>[]): ReadonlyMap<string, string> {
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
class BackendNotes {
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
  requireReload(lead: string, server: string, { what, rule, key }: ReloadCause): void {
    this.reload(rule, `${lead}server ${server}: ${what}`, `servers.${server}.${key}`);
  }
}

/** The operations that add a server, or why it needs a reload. Also queues the loading of its files. */
function newServer(
  record: BackendRecord,
  server: ServerRecord,
  profileText: string,
  { next, notes, guids }: DiffContext,
): ServerOps {
  const { builder } = notes;
  const owner = server.guid === undefined ? undefined : guids.get(server.guid);
  if (owner !== undefined) {
    return { what: `its guid ${server.guid} is still that of ${owner}`, rule: "server-guid", key: "guid" };
  }
  const ops = addServerOps(record, server, profileText, builder);
  if (!Array.isArray(ops)) return ops;
  return loadServerFiles(ops, next, builder) ?? ops;
}

function added(record: BackendRecord, context: DiffContext): void {
  const { next, baseline, notes, guids } = context;
  const { builder } = notes;
  const profile = record.profile === undefined ? undefined : next.profiles.get(record.profile);
  const known = record.profile === undefined ? undefined : baseline.profiles.get(record.profile);
  if (builder.version < DYNAMIC_BACKENDS) {
    return notes.reload("backend-version", " is new, which requires a reload before HAProxy 3.4", "");
  }
  if (record.shape !== "dynamic") {
    const why = record.shapeReason === undefined ? "" : ` (${record.shapeReason})`;
    return notes.reload("backend-structural", ` is new and structural${why}`, "shape");
  }
  if (profile === undefined || known?.digest !== profile.digest) {
    return notes.reload(
      "backend-profile-unloaded",
      ` is new and its profile ${record.profile ?? "(none)"} is not loaded`,
      "profile",
    );
  }
  if (!isPlainName(record.name)) {
    return notes.reload("backend-name", " is new and its name cannot be used at run time", "name");
  }
  const owner = record.guid === undefined ? undefined : guids.get(record.guid);
  if (owner !== undefined) {
    return notes.reload("backend-guid", ` is new and its guid ${record.guid} is still that of ${owner}`, "guid");
  }
  const add: Op = { kind: "backend_add", backend: record.name, profile: profile.name };
  if (record.mode !== undefined) add.mode = record.mode;
  if (record.guid !== undefined) add.guid = record.guid;
  const ops: Op[] = [add];
  for (const server of record.servers) {
    const result = newServer(record, server, profile.text, context);
    if (!Array.isArray(result)) return notes.requireReload(" is new, ", server.name, result);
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

function removed(record: BackendRecord, notes: BackendNotes): void {
  const { builder } = notes;
  if (builder.version < DYNAMIC_BACKENDS) {
    return notes.reload("backend-version", " is gone, which requires a reload before HAProxy 3.4", "");
  }
  if (record.shape !== "dynamic") return notes.reload("backend-structural", " is gone and was structural", "shape");
  if (!isPlainName(record.name)) {
    return notes.reload("backend-name", " is gone and its name cannot be used at run time", "name");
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
const FIXED = {
  profile: "backend-profile",
  mode: "backend-field",
  balance: "backend-field",
  hashType: "backend-field",
  guid: "backend-guid",
  defaultServer: "backend-default-server",
  body: "backend-text",
} as const;
type FixedField = keyof typeof FIXED;
const FIELDS = Object.keys(FIXED) as readonly FixedField[];

/** Describes the old and new values of these fields, except the free-text `body`. */
const changesOf = (fields: readonly FixedField[], was: BackendRecord, is: BackendRecord): string =>
  fields
    .flatMap((field) => {
      if (field === "body") return [];
      if (field === "defaultServer") return [changedKeywords(was.defaultServer, is.defaultServer)];
      return [changeOf(was[field], is[field])];
    })
    .join(", ");

function changed(before: PlanBackend, after: PlanBackend, context: DiffContext): void {
  const { next, notes } = context;
  const { builder } = notes;
  const fields = FIELDS.filter((field) => before.record[field] !== after.record[field]);
  const [first] = fields;
  if (first !== undefined) {
    const change = changesOf(fields, before.record, after.record);
    return notes.reload(FIXED[first], ` changed its ${fields.join(", ")}`, fields.join(", "), change);
  }
  if (before.residueDigest !== after.residueDigest) {
    return notes.reload("backend-text", " changed text outside its servers", "text");
  }
  if (before.digest === after.digest) {
    return notes.reload("backend-record", " changed text that its record does not account for", "text");
  }
  const profile = after.record.profile === undefined ? undefined : next.profiles.get(after.record.profile);
  // The backend's own directives come last, so that they override the inherited ones.
  const profileText = `${profile?.text ?? ""}\n${after.record.body ?? ""}`;
  const old = new Map(before.record.servers.map((server) => [server.name, server]));
  for (const server of after.record.servers) {
    const was = old.get(server.name);
    old.delete(server.name);
    if (was === undefined) {
      const ops = newServer(after.record, server, profileText, context);
      if (!Array.isArray(ops)) notes.requireReload(", new ", server.name, ops);
      else builder.add("servers", ops);
    } else {
      changedServer(after.record, was, server, profileText, notes);
    }
  }
  for (const gone of old.keys()) {
    if (isPlainName(gone)) {
      builder.add("serverDel", removeServerOps(after.record.name, gone, builder.waitMs));
      builder.stopInPlace(after.record.name, gone);
    } else {
      notes.reload(
        "backend-name",
        `, server ${JSON.stringify(gone)} is gone and its name cannot be used at run time`,
        `servers.${gone}.name`,
      );
    }
  }
}

function changedServer(
  record: BackendRecord,
  was: ServerRecord,
  now: ServerRecord,
  profileText: string,
  notes: BackendNotes,
): void {
  const { builder } = notes;
  const requireReload = (rule: ReloadRuleName, text: string, key: string, change = ""): void =>
    notes.reload(rule, `, server ${now.name}${text}`, `servers.${now.name}.${key}`, change);
  const reloadFor = ({ rule, what, key }: ReloadCause): void => requireReload(rule, `: ${what}`, key);
  const target = { backend: record.name, server: now.name };
  if (was.guid !== now.guid) {
    return requireReload("server-guid", " changed its guid", "guid", changeOf(was.guid, now.guid));
  }
  if ((was.extra ?? "").trim() !== (now.extra ?? "").trim()) {
    return requireReload("server-extra", " changed its keywords", "extra", changedKeywords(was.extra, now.extra));
  }
  const ops: Op[] = [];
  const stops: Op[] = [];
  if (was.address !== now.address || was.port !== now.port) {
    const cause = addressReloadCause(now);
    if (cause !== undefined) return reloadFor(cause);
    ops.push({ kind: "server_set_addr", ...target, address: now.address, port: now.port });
  }
  if (was.weight !== now.weight) {
    const cause = balanceReloadCause(record, profileText, "weight");
    if (cause !== undefined) return reloadFor(cause);
    const weight = now.weight ?? defaultWeight(record, profileText);
    ops.push({ kind: "server_set_weight", ...target, weight });
  }
  if ((was.disabled === true) !== (now.disabled === true)) {
    // A server that was added disabled has its checks off until it is enabled for the first time.
    const health = /(^|\s)check(\s|$)/.test([profileText, record.defaultServer ?? "", now.extra ?? ""].join("\n"));
    if (now.disabled === true) stops.push({ kind: "server_set_state", ...target, state: "maint" });
    else if (health) ops.push({ kind: "server_enable", ...target, health });
    else ops.push({ kind: "server_set_state", ...target, state: "ready" });
  }
  if (ops.length + stops.length > 0 && !isPlainName(now.name)) {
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
