/** The operations and features that this agent supports. A controller that needs others falls back to a full reload. */
import { compareVersions } from "../adapters/haproxy/index.ts";
import { MAP_OPS, type OpKind, SERVER_OPS } from "../engine/plan/ops.ts";
import { RECORD_FEATURE } from "./api.ts";

/** Operations available on every supported HAProxy version. */
export const AGENT_OPS_30: readonly OpKind[] = [
  ...SERVER_OPS,
  ...MAP_OPS,
  "acl_add",
  "acl_del",
  "cert_set",
  "cert_new",
  "cert_del",
  "ca_set",
  "ca_new",
  "ca_del",
  "crtlist_add",
  "crtlist_set",
  "crtlist_del_names",
  "crtlist_del_former",
  "crtlist_del",
];

/** HAProxy 3.4 can also add and delete backends, and keys that verify JSON Web Tokens. */
export const AGENT_OPS_34: readonly OpKind[] = [
  ...AGENT_OPS_30,
  "backend_add",
  "backend_publish",
  "backend_unpublish",
  "backend_del",
  "wait_be_removable",
  "jwt_add",
  "jwt_del",
];

/** `version` is HAProxy's version, such as `3.4` or `3.4.7-1`. */
export function agentOpsForVersion(version: string): readonly OpKind[] {
  return compareVersions(version, "3.4") < 0 ? AGENT_OPS_30 : AGENT_OPS_34;
}

/**
 * The API features. Controllers up to 0.7.0 test for each of them, and later ones only for the last.
 * - `file_patch`: a file can be sent as edits to its previous version.
 * - `worker_fence`: operations run only if the worker's runtime state is the expected one.
 * - `runtime_batches`: a request can have more than one batch of operations.
 * - `many_batches`: a request can have 40 batches instead of 8.
 * - `large_sets`: a request can exceed 4,096 files and 64 MiB.
 * - `in_place_files`: operations that run while a reload is pending (`in_place_ops`) can be of any kind and as many as
 *   all batches hold, and `map_replace` takes `overrides`.
 * - `socket_servers`: `server_add` takes `socket` instead of an address.
 */
export const FEATURES = [
  "file_patch",
  "worker_fence",
  "runtime_batches",
  "many_batches",
  "large_sets",
  "in_place_files",
  "socket_servers",
  RECORD_FEATURE,
] as const;
