/** The state that teams.ts edits and the models read. */
export const WILDCARD = "*.corp.test";
export const PATHS = ["/", "/admin", "/docs"];

export interface Claim {
  readonly team: string;
  host: string;
  readonly created: number;
}
export interface Ingress extends Claim {
  path: string;
  /** The name in spec.tls, with the Secret TEAM-tls. */
  tls: string | undefined;
  /** Only for an exact host. */
  setting: "ciphers" | "ca" | "passthrough" | undefined;
}
export interface Route extends Claim {
  gateway: string;
  handsOver: boolean;
  lacksListener: boolean;
}
export interface Gateway {
  readonly created: number;
  isRejected: boolean;
  evicts: string | undefined;
}
/** Each is for the wildcard. The last two are ECDSA, and a brief one expires when the world is late. */
export type CertificateKind = "ecdsa" | "rsa" | "expired" | "brief";
/** The lists are ordered by age. */
export interface World {
  readonly ingresses: Ingress[];
  readonly routes: Route[];
  readonly gateways: Map<string, Gateway>;
  readonly secrets: Map<string, CertificateKind>;
  isLate: boolean;
}
