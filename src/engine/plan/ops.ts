/** The typed runtime operations that a plan diff produces and the agent runs on an HAProxy worker. */

export const SERVER_OPS = [
  "server_add",
  "server_enable",
  "server_disable",
  "server_set_addr",
  "server_set_weight",
  "server_set_state",
  "wait_srv_removable",
  "shutdown_sessions",
  "server_del",
] as const;

export const MAP_OPS = ["map_add", "map_set", "map_del", "map_replace"] as const;

export type OpKind =
  | (typeof SERVER_OPS)[number]
  | (typeof MAP_OPS)[number]
  | "backend_add"
  | "backend_publish"
  | "backend_unpublish"
  | "backend_del"
  | "wait_be_removable"
  | "acl_add"
  | "acl_del"
  | "cert_set"
  | "cert_new"
  | "cert_del"
  | "jwt_add"
  | "jwt_del"
  | "ca_set"
  | "ca_new"
  | "ca_del"
  | "crtlist_add"
  | "crtlist_set"
  | "crtlist_del_names"
  | "crtlist_del_former"
  | "crtlist_del";

export interface Op {
  kind: OpKind;
  backend?: string;
  server?: string;
  /** backend_add: the named defaults section. */
  profile?: string;
  mode?: string;
  guid?: string;
  address?: string;
  /** server_add, instead of address and port: the suffix of a Unix socket beside the worker's. */
  socket?: string;
  port?: number;
  weight?: number | null;
  state?: "ready" | "maint" | "drain";
  health?: boolean;
  /** server_add: keywords after the address, in order. */
  keywords?: { name: string; args: string[] }[];
  timeout_ms?: number;
  /** map_*, acl_*, cert_*, jwt_*, ca_*, crtlist_*: path relative to the base directory, as in the manifest. */
  path?: string;
  key?: string;
  /** acl_*: the pattern. */
  value?: string;
  /** map_replace: entries that get another value than the file has; null leaves one out. */
  overrides?: { key: string; value: string | null }[];
  /** crtlist_*: path of the certificate. */
  cert?: string;
  options?: { name: string; args: string[] }[];
  sni_filters?: string[];
  /** crtlist_del_former: the SNI filters of the entries that were just added, each list joined by spaces. */
  successors?: string[];
}

/** Whether the operation can send requests to an address that got none before. */
export const startsServer = ({ kind, state }: Op): boolean =>
  /^server_(add|enable|set_addr)$/.test(kind) || (kind === "server_set_state" && state === "ready");

/** The agent stops an update if HAProxy rejects such an operation. */
export const loadsCertificate = ({ kind }: Pick<Op, "kind">): boolean => /^(cert_(new|set)|crtlist_add)$/.test(kind);
