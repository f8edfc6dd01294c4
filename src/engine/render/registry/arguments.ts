/** Validates the maps that templates pass to `planRegistry`. Unknown keys are errors. */
import { LRUCache } from "lru-cache";
import { RE2JS } from "re2js";
import { messageOf } from "../../../common/errors.ts";
import { isRecord } from "../../../common/json.ts";
import { compileFieldPattern } from "../../plan/index.ts";
import type { BackendRecord, FieldPattern, MapFields, ServerRecord } from "../../plan/types.ts";
import { TemplateFault } from "../../templating/index.ts";
import { type GroupLayout, INHERITED_KEYWORDS, keywordOf } from "../assembly/profile-text.ts";
import type { Tokens } from "../assembly/segments.ts";

type Plain = Readonly<Record<string, unknown>>;

const BACKEND_KEYS = new Set([
  "name",
  "guid",
  "mode",
  "balance",
  "hashType",
  "profile",
  "defaultServer",
  "body",
  "servers",
  "comments",
  "shape",
  "shapeReason",
  "upstream",
  "forwardsTo",
]);
const SERVER_KEYS = new Set(["name", "address", "port", "weight", "disabled", "guid", "comment", "extra", "template"]);
const PROFILE_KEYS = new Set([
  "mode",
  "balance",
  "hashType",
  "defaultServer",
  "profile",
  "body",
  "backend",
  "settings",
  "purpose",
]);

export interface ProfileRecord {
  readonly mode: string;
  /** Neither the key `mode` nor the body states the mode, so it is `http`. */
  readonly assumesMode: boolean;
  readonly balance?: string;
  readonly hashType?: string;
  readonly defaultServer?: string;
  readonly body: string;
  readonly purpose?: string;
  /** The name of the backend that `settings` apply to. */
  readonly backend?: string;
  /** The per-backend settings, such as timeouts. `settleSettings` validates them later. */
  readonly settings: unknown;
}

export function backendRecord(value: unknown): BackendRecord {
  const record = plainObject(value, "planRegistry.Backend");
  const name = required(record, "name", "a backend");
  const where = `backend ${name}`;
  rejectUnknownKeys(record, BACKEND_KEYS, where);
  const shape = text(record, "shape", where) ?? "structural";
  if (shape !== "dynamic" && shape !== "structural") {
    throw new TemplateFault(`${where}: shape is ${JSON.stringify(shape)}`, "use dynamic or structural");
  }
  const servers = list(record["servers"], `${where}: servers`).flatMap((server) => knownServerRecord(server, where));
  const names = new Set<string>();
  for (const server of servers) {
    if (names.has(server.name)) throw new TemplateFault(`${where} has two servers named ${server.name}`);
    names.add(server.name);
  }
  return {
    name,
    ...texts(record, ["guid", "mode", "balance", "hashType", "profile", "defaultServer", "body", "shapeReason"], where),
    ...texts(record, ["upstream", "forwardsTo"], where),
    ...(record["comments"] === undefined || record["comments"] === null
      ? {}
      : { comments: text(record, "comments", where)?.split("\n") ?? [] }),
    servers,
    shape,
  };
}

/** The servers that functions returned are frozen, and most of a large backend's are the same as in its last run. */
const serverRecords = new WeakMap<object, ServerRecord | []>();

function knownServerRecord(value: unknown, backend: string): ServerRecord | [] {
  if (!isRecord(value) || !Object.isFrozen(value)) return serverRecord(value, backend);
  const record = serverRecords.get(value) ?? serverRecord(value, backend);
  serverRecords.set(value, record);
  return record;
}

/** A `server-template` yields no record: HAProxy manages its servers, and its line is compared as section text. */
function serverRecord(value: unknown, backend: string): ServerRecord | [] {
  const record = plainObject(value, `${backend}: a server`);
  const name = required(record, "name", `a server of ${backend}`);
  const where = `${backend}, server ${name}`;
  rejectUnknownKeys(record, SERVER_KEYS, where);
  const disabled = record["disabled"];
  if (disabled !== undefined && disabled !== null && typeof disabled !== "boolean") {
    throw new TemplateFault(`${where}: disabled is not true or false`);
  }
  const weight = integer(record["weight"], `${where}: weight`, 0, 256);
  const port = integer(record["port"], `${where}: port`, 0, 65_535) ?? 0;
  if ((integer(record["template"], `${where}: template`, 0, 1_000_000) ?? 0) > 0) return [];
  return {
    name,
    address: required(record, "address", where),
    port,
    ...(weight === undefined ? {} : { weight }),
    ...(disabled === true ? { disabled } : {}),
    ...texts(record, ["guid", "comment", "extra"], where),
  };
}

export function profileRecord(value: unknown): ProfileRecord {
  const record = plainObject(value, "planRegistry.Profile");
  rejectUnknownKeys(record, PROFILE_KEYS, "a profile");
  const body = ["profile", "body"]
    .flatMap((key) => text(record, key, "a profile") ?? [])
    .join("\n")
    .replace(/\n+$/, "");
  const mode = text(record, "mode", "a profile");
  const settings = record["settings"];
  return {
    mode: mode ?? "http",
    assumesMode: mode === undefined && !/^\s*mode\s/m.test(body),
    body,
    settings,
    ...purposeOf(record, "a profile"),
    ...texts(record, ["balance", "hashType", "defaultServer", "backend"], "a profile"),
  };
}

/** A purpose becomes a comment, so it must stay on one line. */
function purposeOf(record: Plain, where: string): { purpose?: string } {
  const purpose = text(record, "purpose", where);
  return purpose === undefined ? {} : { purpose: purpose.replaceAll(/[\s\p{Cc}]+/gu, " ") };
}

const LAYOUT_KEYS = new Set(["before", "after", "common", "purpose"]);

export function groupLayout(value: unknown, tokens: Tokens): GroupLayout {
  const where = "planRegistry.ProfileGroup";
  const record = plainObject(value, where);
  rejectUnknownKeys(record, LAYOUT_KEYS, where);
  const common = list(record["common"], `${where}: common`).map((line) => scalar(line, `${where}: common`).trim());
  const unused = new Set(INHERITED_KEYWORDS);
  for (const line of common) {
    if (line.includes("\n") || !unused.delete(keywordOf(line))) {
      throw new TemplateFault(
        `${where}: profiles cannot share ${JSON.stringify(line)}`,
        `list at most one line for each of ${INHERITED_KEYWORDS.join(", ")}`,
      );
    }
  }
  const surroundings = texts(record, ["before", "after"], where);
  tokens.forbid(Object.values(surroundings).join(), "the text around the profiles");
  return { common, ...surroundings, ...purposeOf(record, where) };
}

const OPTIONAL_PATTERNS = ["guards", "precedence", "family", "lengths", "scopes"];
const MAP_FLAGS = ["plain", "lists", "shortcuts"];
const MAP_FIELD_KEYS = new Set(["backends", "keys", "files", ...OPTIONAL_PATTERNS, ...MAP_FLAGS, "fallback"]);

export function mapFields(value: unknown, path: string): MapFields {
  const where = `the fields of ${path}`;
  const record = plainObject(value, "planRegistry.MapFields");
  rejectUnknownKeys(record, MAP_FIELD_KEYS, where);
  const patterns = (key: string): FieldPattern[] =>
    list(record[key], `${where}: ${key}`).map((item) => fieldPattern(item, `${where}: ${key}`));
  const has = (key: string): boolean => record[key] !== undefined && record[key] !== null;
  const flags = MAP_FLAGS.filter((key) => {
    const flag = record[key] ?? false;
    if (typeof flag !== "boolean") throw new TemplateFault(`${where}: ${key} must be true or false`);
    return flag;
  });
  const fallback = has("fallback") ? scalar(record["fallback"], `${where}: fallback`) : undefined;
  if ((fallback !== undefined || flags.includes("shortcuts")) && !/^[\w.-]+$/.test(fallback ?? "")) {
    throw new TemplateFault(
      `${where}: fallback must be one word, and shortcuts need it`,
      'give the value that leaves a request to the slower search, such as "-"',
    );
  }
  return {
    ...Object.fromEntries(flags.map((key) => [key, true])),
    backends: patterns("backends"),
    keys: patterns("keys"),
    files: patterns("files"),
    ...Object.fromEntries(OPTIONAL_PATTERNS.filter(has).map((key) => [key, patterns(key)])),
    ...(fallback !== undefined && { fallback }),
  };
}

/** haproxy.cfg repeats its declarations on every run, and RE2 is slow to compile. */
const validPatterns = new LRUCache<string, true>({ max: 256 });

function fieldPattern(item: unknown, what: string): FieldPattern {
  const patterns = (Array.isArray(item) ? item : [item]).map((pattern) => scalar(pattern, what));
  if (patterns.length === 0) throw new TemplateFault(`${what} contains an empty list`);
  for (const pattern of patterns) {
    if (validPatterns.has(pattern)) continue;
    try {
      compileFieldPattern(pattern);
      if (RE2JS.compile(pattern).groupCount() !== 1) throw new SyntaxError("it must have exactly one group");
      validPatterns.set(pattern, true);
    } catch (error) {
      throw new TemplateFault(
        `${what}: the pattern ${JSON.stringify(pattern)} is invalid: ${messageOf(error)}`,
        "use RE2 syntax without flags. Put (…) around the field, and use (?:…) for other groups",
      );
    }
  }
  return patterns;
}

function plainObject(value: unknown, what: string): Plain {
  if (value instanceof Map) return Object.fromEntries(value as Map<string, unknown>);
  if (!isRecord(value)) throw new TemplateFault(`${what} requires a map`);
  return value;
}

function list(value: unknown, what: string): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value)) {
    throw new TemplateFault(`${what} is not a list`, "write a list even for one item, as in []string{…} or []any{…}");
  }
  return value;
}

function rejectUnknownKeys(record: Plain, known: ReadonlySet<string>, where: string): void {
  for (const key of Object.keys(record)) {
    if (!known.has(key)) {
      throw new TemplateFault(
        `${where}: key ${JSON.stringify(key)} is unknown`,
        `valid keys: ${[...known].join(", ")}`,
      );
    }
  }
}

const NAME = /^[\w.:-]+$/;
/** Such as `check` or `set-proxy-v2-tlv-fmt(0xE0)`. */
const KEYWORD_NAME = /^[\w.:-]+(?:\([\w.:,-]+\))?$/;

function required(record: Plain, key: string, where: string, namePattern: RegExp = NAME): string {
  const value = text(record, key, where);
  if (value === undefined) throw new TemplateFault(`${where} has no ${key}`);
  if (key === "name" && !namePattern.test(value)) {
    throw new TemplateFault(
      `${where} has the name ${JSON.stringify(value)}`,
      "names may contain letters, digits, dots, colons, dashes and underscores",
    );
  }
  return value;
}

/** Reads an optional string. "" counts as absent, because it is the value of an unset template variable. */
function text(record: Plain, key: string, where: string): string | undefined {
  const given = record[key];
  const value = Array.isArray(given) ? joinList(key, given, where) : given;
  if (value === undefined || value === null || value === "") return undefined;
  if (typeof value !== "string") throw new TemplateFault(`${where}: ${key} is not a string`);
  return value;
}

function texts<K extends string>(record: Plain, keys: readonly K[], where: string): Partial<Record<K, string>> {
  const found: Partial<Record<K, string>> = {};
  for (const key of keys) {
    const value = text(record, key, where);
    if (value !== undefined) found[key] = value;
  }
  return found;
}

function integer(value: unknown, what: string, min: number, max: number): number | undefined {
  if (value === undefined || value === null) return undefined;
  const number = typeof value === "bigint" ? Number(value) : value;
  if (typeof number !== "number" || !Number.isInteger(number) || number < min || number > max) {
    throw new TemplateFault(`${what} is not a whole number from ${min} to ${max}`);
  }
  return number;
}

/** Converts the list form of a field to its string form. */
function joinList(key: string, items: readonly unknown[], where: string): string {
  const what = `${where}: ${key}`;
  if (key === "defaultServer" || key === "extra") return items.map((item) => keywordText(item, what)).join(" ");
  if (key === "body" || key === "profile" || key === "comments") {
    return items.map((item) => scalar(item, what)).join("\n");
  }
  throw new TemplateFault(`${what} is not a string`);
}

const KEYWORD_KEYS = new Set(["name", "args"]);

/** Formats a server keyword given as `{name, args}`. */
function keywordText(item: unknown, what: string): string {
  if (typeof item === "string") {
    throw new TemplateFault(
      `${what} is a list of strings`,
      'join them into one string, or write each keyword as map[string]any{"name": "inter", "args": []string{"2s"}}',
    );
  }
  const keyword = plainObject(item, what);
  rejectUnknownKeys(keyword, KEYWORD_KEYS, what);
  const args = list(keyword["args"], `${what}: args`).map((arg) => scalar(arg, what));
  if (args.some((arg) => /[\r\n]/.test(arg))) throw new TemplateFault(`${what}: an argument contains a line break`);
  return [required(keyword, "name", what, KEYWORD_NAME), ...args].join(" ");
}

function scalar(item: unknown, what: string): string {
  if (typeof item === "string" || typeof item === "number") return String(item);
  throw new TemplateFault(`${what} must contain only strings`);
}
