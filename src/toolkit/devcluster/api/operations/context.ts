/** The shared state and the options of API operations. */
import type { ApiObject, Fields, ResourceName, RuleContext } from "../../../../engine/schema/index.ts";
import type { Database } from "../storage/database.ts";
import type { Registry } from "../resources/registry.ts";
import type { Allocator } from "./allocator.ts";
import type { SubresourceCodec } from "./admission-steps.ts";

/** Hooks that start garbage collection after a delete request (see collector.ts). */
export interface DeletionHooks {
  /** The object was removed. */
  gone(owner: ApiObject): void;
  /** The object under `key` got a deletionTimestamp. */
  marked(resource: ResourceName, key: string): void;
}

export interface ApiState {
  readonly database: Database;
  readonly registry: Registry;
  readonly allocator: Allocator;
  readonly deletionHooks: DeletionHooks;
  readonly now: () => number;
  readonly random: () => number;
  readonly uid: () => string;
}

/** The options of one write request. */
export interface WriteOptions {
  readonly fieldManager: string;
  readonly fieldValidation: "Strict" | "Warn" | "Ignore";
  readonly dryRun: boolean;
  readonly force: boolean;
  readonly subresource: "" | "status";
  /** Set for a subresource with its own document type, such as scale. */
  readonly subresourceCodec?: SubresourceCodec;
  /** The request's original options, for webhooks. */
  readonly sent: Fields;
  /** Collects `Warning:` headers. */
  readonly warn: (text: string) => void;
}

export const defaultWriteOptions: WriteOptions = {
  fieldManager: "unknown",
  fieldValidation: "Warn",
  dryRun: false,
  force: false,
  subresource: "",
  sent: {},
  warn: () => undefined,
};

export const ruleContext = (state: ApiState, options: WriteOptions): RuleContext => ({
  now: state.now(),
  random: state.random,
  warn: options.warn,
  store: (resource) => state.database.store(resource),
  allocateIP: () => state.allocator.ip(),
  allocateNodePort: () => state.allocator.nodePort(),
});
