/** Validates the shape of a manifest's operations. Whether values are safe in a command is checked when it is built. */
import { AgentRequestError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import type { Op, OpKind } from "../../engine/plan/ops.ts";
import { LIMITS } from "../api.ts";
import { AGENT_OPS_34 } from "../capabilities.ts";
import { checkPath } from "./validate-paths.ts";

type Field = keyof Op;

/** The required fields of each operation. */
const SERVER: readonly Field[] = ["backend", "server"];
const FILE: readonly Field[] = ["path"];
const NEEDED: Readonly<Partial<Record<OpKind, readonly Field[]>>> = {
  backend_add: ["backend", "profile"],
  backend_publish: ["backend"],
  backend_unpublish: ["backend"],
  backend_del: ["backend"],
  server_add: SERVER,
  server_enable: SERVER,
  server_disable: SERVER,
  server_set_addr: [...SERVER, "address"],
  server_set_weight: SERVER,
  server_set_state: [...SERVER, "state"],
  server_del: SERVER,
  map_add: ["path", "key", "value"],
  map_set: ["path", "key", "value"],
  map_del: ["path", "key"],
  map_replace: FILE,
  acl_add: ["path", "value"],
  acl_del: ["path", "value"],
  cert_set: FILE,
  cert_new: FILE,
  cert_del: FILE,
  jwt_add: FILE,
  jwt_del: FILE,
  ca_set: FILE,
  ca_new: FILE,
  ca_del: FILE,
  crtlist_add: ["path", "cert"],
  crtlist_set: ["path", "cert"],
  crtlist_del_names: ["path", "cert"],
  crtlist_del_former: ["path", "cert", "successors"],
  crtlist_del: ["path", "cert"],
};

const TEXTS: readonly Field[] = [
  "backend",
  "server",
  "profile",
  "mode",
  "guid",
  "address",
  "socket",
  "state",
  "path",
  "key",
  "value",
  "cert",
];

const isText = (value: unknown): value is string => typeof value === "string";
const isWhole = (value: unknown, most: number): boolean =>
  Number.isInteger(value) && (value as number) >= 0 && (value as number) <= most;
const isWords = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.every(
    (word: { name?: unknown; args?: unknown } | null) =>
      typeof word === "object" &&
      word !== null &&
      isText(word.name) &&
      Array.isArray(word.args) &&
      word.args.every(isText),
  );

const isOverride = (entry: { key?: unknown; value?: unknown } | null): boolean =>
  isText(entry?.key) && (entry.value === null || isText(entry.value));

/** @throws AgentRequestError naming the operation and its field. */
export function checkOp(op: Op, reserved: ReadonlySet<string>): void {
  if (!isRecord(op)) throw invalid("an operation is not an object");
  if (!AGENT_OPS_34.includes(op.kind)) throw invalid(`operation ${JSON.stringify(op.kind)} is not supported`);
  const need = (condition: boolean, field: Field, what: string): void => {
    if (!condition) throw invalid(`operation ${op.kind}: ${field} ${what}`);
  };
  for (const field of NEEDED[op.kind] ?? []) need(op[field] !== undefined, field, "is missing");
  need(op.kind !== "server_add" || (op.address ?? op.socket) !== undefined, "address", "is missing");
  for (const field of TEXTS) need(op[field] === undefined || isText(op[field]), field, "is not a text");
  need(op.socket === undefined || /^[\w-]+$/.test(op.socket), "socket", "is not one word");
  need(op.port === undefined || isWhole(op.port, 65_535), "port", "is not a whole number to 65535");
  need(
    op.weight === undefined || op.weight === null || isWhole(op.weight, 256),
    "weight",
    "is not a whole number to 256",
  );
  need(op.health === undefined || typeof op.health === "boolean", "health", "is not a boolean");
  need(op.keywords === undefined || isWords(op.keywords), "keywords", "is not a list of name and args");
  need(op.options === undefined || isWords(op.options), "options", "is not a list of name and args");
  for (const field of ["sni_filters", "successors"] as const) {
    const list = op[field];
    need(list === undefined || (Array.isArray(list) && list.every(isText)), field, "is not a list of texts");
  }
  need(
    op.timeout_ms === undefined || isWhole(op.timeout_ms, LIMITS.waitBudgetMs),
    "timeout_ms",
    `is not a whole number to ${LIMITS.waitBudgetMs}`,
  );
  need(
    op.overrides === undefined || (Array.isArray(op.overrides) && op.overrides.every(isOverride)),
    "overrides",
    "is not a list of key and value",
  );
  if (op.path !== undefined) checkPath(op.path, reserved);
  if (op.cert !== undefined) checkPath(op.cert, reserved);
}

const invalid = (message: string): AgentRequestError => new AgentRequestError(`manifest: ${message}`);
