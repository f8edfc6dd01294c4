/** Gateway API objects for tests, and readers for what is rendered from them. An id is `name` or `namespace/name`. */
import { Libraries, type Rendered, service } from "../harness/index.ts";

const GROUP = "gateway.networking.k8s.io";

export const resource = (kind: string, id: string, spec: object) => ({
  ...service(id, spec, { generation: 1 }),
  apiVersion: `${GROUP}/v1`,
  kind,
});

export const gateway = (id: string, listeners: object[], spec: object = {}) =>
  resource("Gateway", id, { gatewayClassName: "haptic", listeners, ...spec });

export const listener = (name: string, protocol: string, port: number, more: object = {}) => ({
  name,
  protocol,
  port,
  ...more,
});

export const certificates = (...names: string[]) => ({ certificateRefs: names.map((name) => ({ name })) });

/** Attaches to the Gateway `edge` unless the spec says otherwise. */
export const route = (id: string, rules: object[], spec: object = {}, kind = "HTTPRoute") =>
  resource(kind, id, { parentRefs: [{ name: "edge" }], rules, ...spec });

export const backendRef = (name: string, more: object = {}) => ({ name, port: 80, ...more });

/** A string stands for a path prefix. */
export const rule = (match: string | object, backend: string, more: object = {}) => ({
  matches: [typeof match === "string" ? { path: { value: match } } : match],
  backendRefs: [backendRef(backend)],
  ...more,
});

export const filter = (type: string, settings: object) => ({
  type,
  [type.replace(/^(URL|CORS|.)/, (start) => start.toLowerCase())]: settings,
});

export const grant = (namespace: string, fromKind: string, toKind: string) =>
  resource("ReferenceGrant", `${namespace}/grant`, {
    from: [{ group: GROUP, kind: fromKind, namespace: "default" }],
    to: [{ group: "", kind: toKind }],
  });

export const caBundle = (id: string, pem: string) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: service(id).metadata,
  data: { "ca.crt": pem },
});

export const withGatewayClass = (options: ConstructorParameters<typeof Libraries>[0] = {}) =>
  new Libraries(options).put({
    apiVersion: `${GROUP}/v1`,
    kind: "GatewayClass",
    metadata: { name: "haptic", uid: "class" },
    spec: { controllerName: "haproxy-haptic.org/controller" },
  });

export const serviceOf = ({ result }: Rendered, name: string) =>
  [...result.effects.resources.values()]
    .map(({ object }) => object)
    .find(({ kind, metadata }) => kind === "Service" && metadata.ownerReferences[0].name === name);

/** The pod port that a Gateway's Service forwards a listener port to. */
export const podPort = (rendered: Rendered, port = 80, name = "edge"): number =>
  serviceOf(rendered, name).spec.ports.find((each) => each.port === port).targetPort;

/** The status of an object once its render is in effect. */
export function statusOf(rendered: Rendered, kind: string, name: string, namespace?: string) {
  const variants = rendered.status(kind, name, namespace);
  return variants?.enforced ?? variants?.deployed;
}

/** The conditions that are not simply true, as `Type=Status/Reason`. */
export const problems = ({ conditions }): string =>
  conditions
    .filter(({ type, status, reason }) => status !== "True" || reason !== type)
    .map(({ type, status, reason }) => `${type}=${status}/${reason}`)
    .join(" ");

export const listenerProblems = (rendered: Rendered, name: string, kind = "Gateway") =>
  Object.fromEntries(statusOf(rendered, kind, name).listeners.map((each) => [each.name, problems(each)]));

export const routeProblems = (rendered: Rendered, name: string, kind = "HTTPRoute") =>
  problems(statusOf(rendered, kind, name).parents[0]);
