/**
 * Collects the result of comparing two rendered configurations: runtime API operations in a safe order, and reload
 * reasons.
 */
import { isJwtKey } from "../files/jwt-keys.ts";
import type { Op, OpKind } from "../ops.ts";
import { MAX_REASONS, moreReasons, type ReasonDetails, reloadReason, type ReloadReason } from "../reasons/reasons.ts";
import type { ReloadRuleName } from "../reasons/reload-rules.ts";
import { Precedence } from "./precedence.ts";
import { ScopeOrder } from "./scope-order.ts";

type Paths = Pick<ReadonlySet<string>, "has">;

/**
 * The files that the HAProxy worker has loaded, as its agent reports them. Paths are relative to the base directory.
 */
export interface LoadedFiles {
  readonly maps: Paths;
  /** Pattern files of ACLs. */
  readonly acls?: Paths;
  readonly certs: Paths;
  readonly caFiles: Paths;
  readonly crtLists: Paths;
  /** Absent if the agent does not report it. */
  readonly crlFiles?: Paths;
}

/**
 * The safe order of operations. Dependencies come first: certificates and the map entries with per-backend settings
 * before the backends and servers that use them, and starting servers before stopping ones, so that no backend is
 * briefly empty. Guards come before servers start, and go after servers stop. Objects that are no longer referenced are
 * removed last.
 */
const STAGES = [
  "certs",
  // New crt-list entries come early, because HAProxy validates a certificate only when its entry is added, and a
  // rejection must come before any endpoint changes.
  "crtAdd",
  "settings",
  "create",
  // Entries that only lead to rules, or to a slower search that also works while the rules change.
  "mapFallback",
  "mapAdd",
  // New values that need all new entries: a switch to another scope, a member of a list, and a list that must lose
  // members before the servers change.
  "mapHandOver",
  "servers",
  // Routes that move to another backend, while both backends have servers.
  "mapMove",
  "stop",
  "serverDel",
  // Routes that lose a guard.
  "mapOpen",
  "mapDel",
  // Entries that take requests from the slower search again, or that no longer lead to any rule.
  "mapShortcut",
  "crtDel",
  "remove",
  "settingsDel",
  "certDel",
] as const;
export type Stage = (typeof STAGES)[number];

const SERVER_STAGES: ReadonlySet<Stage> = new Set(["servers", "stop", "serverDel"]);

export interface DiffBuilderOptions {
  readonly version: number;
  readonly supported: ReadonlySet<OpKind>;
  readonly loaded: LoadedFiles | undefined;
  readonly waitMs: number;
}

export class DiffBuilder {
  readonly version: number;
  readonly waitMs: number;
  /** The number of added and removed backends. Each is slow when HAProxy has many backends. */
  backendChanges = 0;
  readonly backendsWithServerChanges = new Set<string>();
  readonly scopes = new ScopeOrder();
  readonly precedence = new Precedence();
  readonly #supported: ReadonlySet<OpKind>;
  readonly #loaded: LoadedFiles | undefined;
  /** Reasons by rule, at most MAX_REASONS for each. */
  readonly #reasons = new Map<ReloadRuleName, ReloadReason[]>();
  readonly #reasonTexts = new Set<string>();
  readonly #stages = new Map<Stage, Op[]>(STAGES.map((stage) => [stage, []]));
  readonly #loading = new Set<string>();
  readonly #stopped: Op[] = [];
  #count = 0;
  #reloadCount = 0;

  constructor({ version, supported, loaded, waitMs }: DiffBuilderOptions) {
    this.version = version;
    this.#supported = supported;
    this.#loaded = loaded;
    this.waitMs = waitMs;
  }

  /** Records a reload reason. `text` names a section, backend or file, never content. `details` is evaluated lazily. */
  reload(rule: ReloadRuleName, text: string, details: () => ReasonDetails = () => ({})): void {
    this.#reloadCount += 1;
    if (this.#reasonTexts.has(text)) return;
    this.#reasonTexts.add(text);
    const reasons = this.#reasons.get(rule) ?? [];
    if (reasons.length === 0) this.#reasons.set(rule, reasons);
    if (reasons.length < MAX_REASONS) reasons.push(reloadReason(rule, text, details()));
  }

  add(stage: Stage, ops: readonly Op[]): void {
    for (const op of ops) {
      if (SERVER_STAGES.has(stage)) this.backendsWithServerChanges.add(op.backend!);
      if (!this.supports(op.kind)) {
        this.reload("agent-operation", `the agent does not know the operation ${op.kind}`, () => ({ field: op.kind }));
      }
    }
    (this.#stages.get(stage) as Op[]).push(...ops);
    this.#count += ops.length;
  }

  /** Runs a part of the diff. If it needs a reload, its operations are dropped and the result is false. */
  attempt(diff: () => void): boolean {
    const lengths = Array.from(this.#stages.values(), (ops) => [ops, ops.length] as const);
    const count = this.#count;
    const reloadCount = this.#reloadCount;
    const loading = this.#loading.size;
    diff();
    if (this.#reloadCount === reloadCount) return true;
    for (const [ops, length] of lengths) ops.length = length;
    if (this.#loading.size > loading) for (const path of [...this.#loading].slice(loading)) this.#loading.delete(path);
    this.#count = count;
    return false;
  }

  supports(kind: OpKind): boolean {
    return this.#supported.has(kind);
  }

  /** Whether the worker has loaded the file; undefined if unknown. */
  holds(kind: keyof LoadedFiles, path: string): boolean | undefined {
    return this.#loaded?.[kind]?.has(path);
  }

  /** Queues the loading of a certificate or CA file, before the servers and crt-lists that refer to it. */
  load(kind: "cert" | "ca", path: string): void {
    if (this.#loading.has(path)) return;
    this.#loading.add(path);
    const verb = this.holds(kind === "cert" ? "certs" : "caFiles", path) === true ? "set" : "new";
    this.add("certs", [{ kind: `${kind}_${verb}`, path }]);
    if (kind === "cert" && isJwtKey(path)) this.add("certs", [{ kind: "jwt_add", path }]);
  }

  /** The reasons, interleaved by rule, so that many of one rule do not hide the others. */
  get reasons(): readonly ReloadReason[] {
    const lists = [...this.#reasons.values()];
    const deepest = Math.max(0, ...lists.map((list) => list.length));
    const chosen = Array.from({ length: deepest }, (_, i) => lists.flatMap((list) => list.slice(i, i + 1))).flat();
    const count = this.#reasonTexts.size;
    if (count <= MAX_REASONS) return chosen;
    return [...chosen.slice(0, MAX_REASONS - 1), moreReasons(count - MAX_REASONS + 1)];
  }

  get count(): number {
    return this.#count;
  }

  ops(): Op[] {
    // Map entries are added in the order of their maps' paths and deleted in reverse. An entry can therefore safely
    // refer to an entry of a map whose path sorts earlier.
    const pathOf = (op: Op): string => ("path" in op ? op.path : "");
    const byPathDescending = (a: Op, b: Op): number => Number(pathOf(a) < pathOf(b)) - Number(pathOf(a) > pathOf(b));
    const { precedence, scopes } = this;
    return STAGES.flatMap((stage) => {
      const ops = this.#stages.get(stage) as Op[];
      if (stage === "mapAdd") return precedence.joinSteps(scopes.withScopesFirst(precedence.withWinnersFirst(ops)));
      if (stage !== "mapDel") return ops;
      return precedence.joinSteps(scopes.withScopesLast(precedence.withWinnersLast(ops.toSorted(byPathDescending))));
    });
  }

  /** Disables a removed server of a remaining backend until a pending reload removes it. */
  stopInPlace(backend: string, server: string): void {
    this.#stopped.push({ kind: "server_disable", backend, server });
  }

  /**
   * The server operations on backends that exist both before and after the reload. A worker whose reload is deferred
   * can safely run them, whatever its state. They are the fallback for when the more complete `diffInPlace` cannot be
   * used.
   */
  inPlace(): Op[] {
    const servers = this.#stages.get("servers") as Op[];
    const ops = [...servers, ...(this.#stages.get("stop") as Op[]), ...this.#stopped].filter(
      (op) => !this.#waiting(op, servers),
    );
    return ops.every((op) => this.#supported.has(op.kind)) ? ops : [];
  }

  /** Whether `op` adds or enables a server that needs a file which only the reload will load. */
  #waiting(op: Op, servers: readonly Op[]): boolean {
    if (this.#loading.size === 0 || (op.kind !== "server_add" && op.kind !== "server_enable")) return false;
    const add = op.kind === "server_add" ? op : servers.find((other) => isAddOf(other, op));
    return add?.keywords?.some(({ args }) => args.some((arg) => this.#loading.has(arg))) === true;
  }
}

function isAddOf(add: Op, op: Op): boolean {
  return add.kind === "server_add" && add.backend === op.backend && add.server === op.server;
}
