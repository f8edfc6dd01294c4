import type { ApiObject } from "../objects.ts";
import type { FieldError, ResourceName } from "../status.ts";

/** The API state that a kind's rules can use. */
export interface RuleContext {
  readonly now: number;
  random(): number;
  warn(text: string): void;
  store(resource: ResourceName): { records(): readonly { readonly object: ApiObject }[] };
  /** Allocates a cluster IP from the service range. */
  allocateIP(): string;
  allocateNodePort(): number;
}

/** A kind's defaulting and validation. These hooks may modify the object, which is not stored yet. */
export interface KindRules {
  /** Applies defaults after decoding. `old` is the stored object in an update. */
  defaults?(object: ApiObject, old: ApiObject | undefined): void;
  /** Sets the fields that the server fills on create, such as allocated addresses and status. */
  prepareCreate?(object: ApiObject, context: RuleContext): void;
  prepareUpdate?(object: ApiObject, old: ApiObject, context: RuleContext): void;
  validate?(object: ApiObject, old: ApiObject | undefined, context: RuleContext): FieldError[];
  /** How metadata.name is validated; default: DNS-1123 subdomain. */
  readonly nameRule?: "subdomain" | "label" | "service" | "path" | "none";
}
