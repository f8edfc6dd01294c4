/** An incident has a namespace and the host `NAMESPACE.test` to itself, so all of them can happen at once. */
import { ingress } from "../objects.ts";

export interface Incident {
  readonly title: string;
  readonly namespace: string;
  /** Default: `http://NAMESPACE.test/`. */
  readonly url?: string;
  /** The headers that the client or a load balancer sends. */
  readonly headers?: Record<string, string>;
  /** Exists before the incident, besides the namespace and its Service `web` with the blue pod. */
  readonly before?: readonly object[];
  /** Applying these causes the incident. */
  readonly broken: readonly object[];
  /** What a client gets: HAProxy's status, the name of the pod that responds, `refused`, `untrusted` or an error code. */
  readonly client: number | string;
  /** `explain` must give this cause, and suggest this fix. */
  readonly cause: RegExp;
  readonly fix: RegExp;
  /** The suggested fix: objects to apply, objects to delete, and settings for `extraContext`. */
  readonly apply?: readonly object[];
  readonly remove?: readonly object[];
  readonly settings?: object;
  /** The pod that responds after the fix. Default: blue. */
  readonly pod?: string;
}

export const urlOf = ({ url, namespace }: Incident): string => url ?? `http://${namespace}.test/`;

export const site = (namespace: string, annotations = {}, spec = {}) =>
  ingress(namespace, "site", ["/"], annotations, spec);

export const withSpec = (object, fields: object) => ({ ...object, spec: { ...object.spec, ...fields } });
