/** The banner that `haptic dev` prints once it serves traffic: addresses, files, and commands to try. */
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { debugPort, trafficPorts } from "../host/ports.ts";
import type { DevSession } from "../session.ts";
import { browserLines, type BrowserPorts } from "./browser-urls.ts";

/** A route from the manifests that the banner can suggest. */
export interface DemoRoute {
  readonly host: string;
  /** The Service behind it, and its port. */
  readonly service: string;
  readonly port: number;
  /** The kind of object that defines the route. */
  readonly by: "Ingress" | "Route";
}

interface IngressRule {
  readonly host?: string;
  readonly http?: {
    readonly paths?: readonly { readonly backend?: { readonly service?: { readonly name?: string } } }[];
  };
}

/** The first Ingress with a host, or the first object of another kind with `spec.host` and `spec.service`. */
export function demoRoute({ api, config }: DevSession): DemoRoute | undefined {
  const { objects } = api;
  const routeTo = (by: DemoRoute["by"], host: string, service: string): DemoRoute => {
    const object = objects.get({ apiVersion: "v1", kind: "Service", name: service, namespace: config.namespace });
    const { ports = [] } = (object?.["spec"] ?? {}) as { ports?: { port: number }[] };
    return { by, host, service, port: ports[0]?.port ?? 80 };
  };
  for (const ingress of objects.list("networking.k8s.io/v1", "Ingress")) {
    const { rules = [] } = ingress["spec"] as { rules?: readonly IngressRule[] };
    for (const { host, http } of rules) {
      const name = http?.paths?.[0]?.backend?.service?.name;
      if (host !== undefined && name !== undefined) return routeTo("Ingress", host, name);
    }
  }
  if (!objects.serves("demo.example.com/v1", "Route")) return undefined;
  for (const route of objects.list("demo.example.com/v1", "Route")) {
    const { host, service } = route["spec"] as { host?: string; service?: string };
    if (host !== undefined && service !== undefined) return routeTo("Route", host, service);
  }
  return undefined;
}

function isOnPath(program: string, path: string): boolean {
  return path.split(delimiter).some((folder) => {
    try {
      accessSync(join(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/** An object that routes hello.localhost to the demo's Service, and the API path to post it to. */
function helloObject(route: DemoRoute, namespace: string): { readonly object: object; readonly collection: string } {
  const metadata = { name: "hello", namespace };
  if (route.by === "Route") {
    const apiVersion = "demo.example.com/v1";
    const spec = { host: "hello.localhost", service: route.service };
    return {
      object: { apiVersion, kind: "Route", metadata, spec },
      collection: `${apiVersion}/namespaces/${namespace}/routes`,
    };
  }
  const apiVersion = "networking.k8s.io/v1";
  const backend = { service: { name: route.service, port: { number: route.port } } };
  const spec = { rules: [{ host: "hello.localhost", http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] };
  return {
    object: { apiVersion, kind: "Ingress", metadata, spec },
    collection: `${apiVersion}/namespaces/${namespace}/ingresses`,
  };
}

/** Suggested commands: send a request, scale, and add a host. They use kubectl if it is installed, otherwise curl. */
function suggestedCommands(session: DevSession, route: DemoRoute): string[] {
  const [pod] = session.pods;
  const { namespace } = session.config;
  const request = (host: string): string =>
    `  curl -H 'Host: ${host}' http://${pod!.spec.address}:${pod!.spec.httpPort}/`;
  const { url, objects } = session.api;
  const { object, collection } = helloObject(route, namespace);
  let scale = [
    `  curl -X PATCH -H 'Content-Type: application/merge-patch+json' -d '{"spec":{"replicas":5}}' \\`,
    `    ${url}/apis/apps/v1/namespaces/${namespace}/deployments/${route.service}/scale`,
  ];
  let create = [
    `  curl -H 'Content-Type: application/json' -d '${JSON.stringify(object)}' \\`,
    `    ${url}/apis/${collection}; sleep 1`,
  ];
  if (isOnPath("kubectl", session.options.environment["PATH"] ?? "")) {
    scale = [`  kubectl scale deployment ${route.service} --replicas=5`];
    create =
      route.by === "Ingress"
        ? [`  kubectl create ingress hello --rule='hello.localhost/*=${route.service}:${route.port}'; sleep 1`]
        : [`  echo '${JSON.stringify(object)}' | kubectl apply -f -; sleep 1`];
  }
  const deployment = objects.get({ apiVersion: "apps/v1", kind: "Deployment", name: route.service, namespace });
  if (deployment === undefined) scale = [];
  return [request(route.host), ...scale, ...create, request("hello.localhost")];
}

/** `backend` is empty unless an echo backend responded, because only those report their name. */
export function describeTraffic(host: string, responses: readonly { pod: string; backend: string }[]): string {
  const paths = responses.map(({ pod, backend }) =>
    backend === "" ? `through ${pod}` : `by ${backend} through ${pod}`,
  );
  return `live traffic: ${host} is served ${paths.join(", ")}`;
}

/** With `--listen`, the reader may be outside a container, and then reaches only the forwarded ports. */
function forwardedLines(session: DevSession, listen: string, route: DemoRoute | undefined): string[] {
  const { httpPort, listenPorts = [] } = session.options;
  const ports = trafficPorts(httpPort, listenPorts);
  const host = listen === "0.0.0.0" ? "127.0.0.1" : listen;
  const lines = [
    `traffic: ${host}, ports ${ports.join(", ")}; the addresses above are not forwarded`,
    ...session.controllers.map(({ name }, index) => `web UI of ${name}: http://${host}:${debugPort(index)}/live/`),
    "",
  ];
  const unchangedPorts = new Map(ports.map((port) => [port, port]));
  if (host === "127.0.0.1") lines.push(...browserLines(session.api, httpPort, unchangedPorts));
  if (route === undefined) return lines;
  return [...lines, "Try, in another terminal:", `  curl -H 'Host: ${route.host}' http://${host}:${httpPort}/`, ""];
}

export function bannerLines(session: DevSession, browserPorts?: BrowserPorts): string[] {
  const { name, namespace } = session.config;
  const route = demoRoute(session);
  const lines = [
    `HAProxy ${session.haproxy.version} (${session.haproxy.source}: ${session.haproxy.path})`,
    ...session.pods.map(({ spec, baseDir }) => `pod ${spec.name}: ${spec.address}, files in ${baseDir}`),
    `Kubernetes API: ${session.api.url}, kubeconfig ${session.kubeconfigPath}`,
    `serving HAProxyTemplateConfig ${namespace}/${name}; manifests in ${session.options.manifests}`,
  ];
  const { listen } = session.options;
  if (listen !== undefined) return [...lines, ...forwardedLines(session, listen, route)];
  for (const { name: controller, livePage, metricsUrl, debugUrl } of session.controllers) {
    const ownerSuffix = session.controllers.length > 1 ? ` of ${controller}` : "";
    lines.push(`web UI${ownerSuffix}: ${livePage}`);
    lines.push(`metrics${ownerSuffix}: ${metricsUrl}; debug variables: ${debugUrl}/debug/vars`);
  }
  lines.push("");
  if (browserPorts !== undefined) lines.push(...browserLines(session.api, session.options.httpPort, browserPorts));
  lines.push("Try, in another terminal:", `  export KUBECONFIG=${session.kubeconfigPath}`);
  if (route !== undefined) lines.push(...suggestedCommands(session, route));
  return [...lines, ""];
}
