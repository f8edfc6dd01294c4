/** The hosts and objects that the smoke test uses for each bundled example. */
import { DevClusterError } from "../../../common/errors.ts";
import type { DevCluster } from "../cluster.ts";

export const NEW_HOST = "once.localhost";

/** How the smoke test sends traffic to one example, and adds a host to it. */
export interface Scenario {
  readonly host: string;
  readonly deployment: string;
  readonly tls: boolean;
  /** The object that routes `NEW_HOST` to the Service `once`. */
  readonly newHost: object;
}

const ingressScenario: Scenario = {
  host: "demo.localhost",
  deployment: "web",
  tls: true,
  newHost: {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "once", namespace: "default" },
    spec: {
      rules: [
        {
          host: NEW_HOST,
          http: {
            paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: "once", port: { number: 80 } } } }],
          },
        },
      ],
    },
  },
};

const routeScenario: Scenario = {
  host: "shop.localhost",
  deployment: "shop",
  tls: false,
  newHost: {
    apiVersion: "demo.example.com/v1",
    kind: "Route",
    metadata: { name: "once", namespace: "default" },
    spec: { host: NEW_HOST, service: "once" },
  },
};

export const newWorkload = [
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "once", namespace: "default" },
    spec: { selector: { app: "once" }, ports: [{ port: 80, targetPort: 8080 }] },
  },
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "once", namespace: "default" },
    spec: {
      replicas: 1,
      selector: { matchLabels: { app: "once" } },
      template: {
        metadata: { labels: { app: "once" } },
        spec: { containers: [{ name: "once", image: "sample", ports: [{ containerPort: 8080 }] }] },
      },
    },
  },
] as const;

export function selectScenario({ session }: DevCluster): Scenario {
  const { objects } = session.api;
  const has = (apiVersion: string, kind: string, name: string): boolean =>
    objects.serves(apiVersion, kind) && objects.get({ apiVersion, kind, name, namespace: "default" }) !== undefined;
  if (has("networking.k8s.io/v1", "Ingress", "demo")) return ingressScenario;
  if (has("demo.example.com/v1", "Route", "shop")) return routeScenario;
  throw new DevClusterError(
    "--once requires the routes of examples/demo, examples/ingress or examples/custom-resource",
    "run it without --manifests",
  );
}
