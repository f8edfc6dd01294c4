/** The one reader of the routes that the base library encodes. Its route/model.yaml and route/steps.yaml write them. */
import { unescape } from "node:querystring";

const PREFIX = "BACKEND:";
const ROUTE = new RegExp(String.raw`${PREFIX}\S*`, "g");

export interface RouteValue {
  readonly backend: string;
  readonly id: string;
  readonly flags: string;
  readonly chain: string;
}

/** The parts of `KIND/NAMESPACE/NAME/POSITION`. Users' templates may choose an id that has only the first. */
export interface RouteId {
  /** In lower case. */
  readonly kind: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  /** Tells the object's routes apart. For Gateway API, it is the index of the rule. */
  readonly position: string | undefined;
}

export interface DecodedStep {
  /** The encoded form. Like the values, it may hold credentials. */
  readonly text: string;
  readonly name: string;
  /** In the order of the step catalog's `fields`. */
  readonly values: readonly string[];
}

export interface StepField {
  readonly name: string;
  /** Undefined for text. */
  readonly type: string | undefined;
}

export const isEncodedRoute = (value: string): boolean => value.startsWith(PREFIX);

export function decodeRoute(value: string): RouteValue {
  const [, backend = "", id = "", flags = "", chain = ""] = value.split(":", 5);
  return { backend, id, flags, chain };
}

export function parseRouteId(id: string): RouteId {
  const [kind = "", namespace, name, position] = id.split("/", 4);
  return { kind, namespace, name, position };
}

/** Whether the route is a default backend, which takes the requests that match no rule. */
export const isDefaultRouteId = (id: string): boolean => id.endsWith("/default");

/** The routes in any text, such as a map file. */
export const findRoutes = (text: string): RouteValue[] => (text.match(ROUTE) ?? []).map(decodeRoute);

/** Whether a library added the encoded route for the paths that no rule has, as ingress-nginx does. */
export const isImplicitRoute = (value: string): boolean => decodeRoute(value).flags.includes(",implicit,");

export function decodeStep(text: string): DecodedStep {
  const [name = "", ...values] = text.split(",").map((word) => unescape(word));
  return { text, name, values };
}

export const decodeChain = (chain: string): DecodedStep[] => (chain.match(/[^!]+/g) ?? []).map(decodeStep);

/** Parses `fields` or `choice` of an entry in the step catalog. */
export const parseStepFields = (declaration = ""): StepField[] =>
  Array.from(declaration.matchAll(/(\w+)(?::(\w+))?/g), ([, name, type]) => ({ name: name!, type }));

/** Whether a route with these flags answers 503 only until its policies are confirmed. */
export const waitsForPolicies = (flags: string): boolean => flags.includes(",waiting,");

/** The kinds of the bundled libraries' routes, by the lower-case form that a route id has. */
const KINDS = new Map(
  ["Ingress", "IngressRoute", "IngressRouteTCP", "HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute"].map((kind) => [
    kind.toLowerCase(),
    kind,
  ]),
);

/** Spells the kind in a route id as Kubernetes does, if it is a bundled one. */
export const spellKind = (kind: string): string => KINDS.get(kind) ?? kind;

/** `Kind namespace/name` for a route id. */
export function objectOfRoute(id: string): string {
  const { kind, namespace, name } = parseRouteId(id);
  return name === undefined ? `Route ${id}` : `${spellKind(kind)} ${namespace}/${name}`;
}
