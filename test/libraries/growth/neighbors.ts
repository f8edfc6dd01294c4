/** Routes that have one feature and share one thing. The route with a given number is the same in every cluster. */
import { isOnGateway } from "../features/features.ts";
import { objectsOf } from "../features/routes.ts";
import { everyNamespace } from "../gateway/shared-objects.ts";
import { issue, secret, service } from "../harness/index.ts";

const WILDCARD = "*.corp.test";
const HOST = "shop.corp.test";
const identity = await issue([WILDCARD]);

const ownHost = (id) => ({ host: `${id}.corp.test`, path: "/" });
const pathOn = (host) => (id) => ({ host, path: `/${id}` });
const expression = (id) => ({ host: HOST, path: `/${id}/.*`, isExpression: true });

/**
 * By shared thing: where the new route is, and the places that its neighbors take in turn. All routes share their
 * Gateway and the feature's Secrets.
 */
export const SHARED = {
  "a Gateway and Secrets": { added: ownHost, neighbors: [ownHost] },
  "a Service": { added: ownHost, neighbors: [ownHost], sharesService: true },
  "a host": { added: pathOn(HOST), neighbors: [pathOn(HOST), expression] },
  "a host, as an expression": { added: expression, neighbors: [pathOn(HOST), expression] },
  "a wildcard, as a path": { added: pathOn(WILDCARD), neighbors: [pathOn(WILDCARD), ownHost] },
  "a wildcard, as a host": { added: ownHost, neighbors: [pathOn(WILDCARD), ownHost] },
};

const idOf = ({ kind, metadata }) => `${kind}/${metadata.name}`;
export const commonObjects = [...objectsOf([]).flat(3), secret("default-certificate", identity)];
const commonIds = new Set(commonObjects.map(idOf));

function placeIngress({ spec }, { host, path }, serviceName) {
  const [entry] = spec.rules[0].http.paths;
  entry.path = path.replace("/.*", "");
  if (entry.backend.service.name === "web") entry.backend.service.name = serviceName;
  if (spec.tls) spec.tls[0].hosts = [host];
}

function placeRoute({ spec }, { host, path, isExpression }, serviceName) {
  const [{ matches, backendRefs }] = spec.rules;
  matches[0].path = { type: isExpression ? "RegularExpression" : "PathPrefix", value: path };
  if (backendRefs[0].name === "web") backendRefs[0].name = serviceName;
  spec.parentRefs[0].namespace = "default";
  // The route gets the wildcard from its listeners.
  if (host === WILDCARD) delete spec.hostnames;
}

/** `own` has the route with its Service and policy, and `shared` its Gateway with that one's policy. */
export function routeAt(placement, { sharesService }, place, number: number) {
  const name = `r${String(number).padStart(4, "0")}`;
  const where = place(name);
  const all = objectsOf([{ ...placement, name, host: where.host }]).flat(3);
  const objects = structuredClone(all.filter((object) => !commonIds.has(idOf(object))));
  const isShared = ({ kind, spec }) => kind === "Gateway" || spec?.targetRefs !== undefined;
  // A route's own features need Secrets in its namespace.
  const namespace = placement.placed.some(isOnGateway) && !sharesService ? name : "default";
  const serviceName = sharesService ? "web" : name;
  for (const object of objects) {
    if (object.kind === "Gateway") {
      for (const listener of object.spec.listeners) Object.assign(listener, { hostname: WILDCARD }, everyNamespace);
    } else if (object.kind === "Ingress") {
      placeIngress(object, where, serviceName);
      if (object.metadata.name !== name) object.metadata.name = `${name}-canary`;
    } else if (object.kind === "HTTPRoute") {
      placeRoute(object, where, serviceName);
      object.metadata.namespace = namespace;
    }
  }
  const own = objects.filter((object) => !isShared(object));
  return { shared: objects.filter(isShared), own: sharesService ? own : [...own, service(`${namespace}/${name}`)] };
}
