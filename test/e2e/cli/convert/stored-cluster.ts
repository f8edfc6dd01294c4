/** Runs `haptic convert` on a list of objects, and follows its printed commands on them with a real HAProxy. */
import assert from "node:assert/strict";
import { gateway, listener, podPort, route, rule, withGatewayClass } from "../../../libraries/gateway/objects.ts";
import { everyNamespace } from "../../../libraries/gateway/shared-objects.ts";
import { issue, type Rendered, secret, service, startBackend, workload } from "../../../libraries/harness/index.ts";
import { serve } from "../../../libraries/harness/proxy.ts";
import { testHaproxy } from "../../../support/parts.ts";
import { Folder } from "../harness.ts";
import { asList, native } from "./site.ts";

export const OFFICE_ONLY = native({ "allowlist-source-range": "10.0.0.0/8" });
export const UNCONVERTIBLE = { "traefik.ingress.kubernetes.io/router.priority": "1" };
export const WILDCARD = { tls: [{ hosts: ["*.example.test"], secretName: "wild" }] };
export const borrowing = (host: string) => ({ tls: [{ hosts: [host] }] });

/** HAPTIC serves this class, but the command's input lacks its IngressClass. */
export const UNKNOWN_CLASS = { ingressClassName: "unknown" };

export const ingressClass = (name: string, controller = "haproxy-haptic.org/ingress") => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name, uid: name },
  spec: { controller },
});

const SHARING = { sharedAddress: { namespaces: ["default"] } };
const references = [
  ...workload(await startBackend("web")),
  ...workload(await startBackend("admin")),
  secret("default-certificate", await issue(["default"])),
  secret("wild", await issue(["*.example.test"])),
  secret("internal", await issue(["*.internal.test"])),
  ingressClass("haptic"),
  ingressClass("second"),
];

/** It has the listener `https`, for `*.internal.test`. */
export function internalGateway(isShared: boolean, others: object[] = [], name = "edge") {
  const https = { hostname: "*.internal.test", tls: { certificateRefs: [{ name: "internal" }] }, ...everyNamespace };
  const gatewayClassName = isShared ? "haptic-shared" : "haptic";
  return gateway(name, [listener("https", "HTTPS", 443, https), ...others], { gatewayClassName });
}

export const adminRoute = (host: string, parent = {}) =>
  route("admin", [rule("/", "admin")], { hostnames: [host], parentRefs: [{ name: "edge", ...parent }] });

export const policyFor = (target: object, guard: object = { sourceAddress: { allow: ["10.0.0.0/8"] } }) => ({
  ...service("office", {
    targetRefs: [{ group: "gateway.networking.k8s.io", kind: "Gateway", name: "edge", ...target }],
    ...guard,
  }),
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyRoutePolicy",
});

const keyOf = ({ kind, metadata }): string => `${kind.toLowerCase()} ${metadata.namespace}/${metadata.name}`;

function findPodPort(rendered: Rendered, port: number): number | undefined {
  const services = [...rendered.result.effects.resources.values()].map(({ object }) => object);
  return services.some(({ spec }) => spec?.ports?.some((each) => each.port === port))
    ? podPort(rendered, port)
    : undefined;
}

export class StoredCluster {
  readonly #objects: Map<string, object>;
  readonly #isShared: boolean;
  /** The hosts whose DNS records lead to the Gateway's own address. */
  readonly #onGateway: Set<string>;

  constructor(objects: readonly object[], isShared: boolean) {
    this.#objects = new Map(objects.map((each) => [keyOf(each), structuredClone(each)]));
    this.#isShared = isShared;
    this.#onGateway = new Set(isShared ? [] : objects.flatMap(({ spec }) => spec.hostnames ?? []));
  }

  get ingresses(): string[] {
    return [...this.#objects.values()].filter(({ kind }) => kind === "Ingress").map(({ metadata }) => metadata.name);
  }

  /** Converts the Ingresses without a class. */
  async convert(...flags: string[]) {
    const folder = new Folder().write({
      "all.json": asList([...references, ...this.#objects.values()]),
      "values.yaml": JSON.stringify(SHARING),
    });
    const input = ["-f", "all.json", "--values", "values.yaml", "--class", ""];
    const target = ["--gateway", "default/edge", "--address", this.#isShared ? "shared" : "own"];
    const { code, out, err } = await folder
      .call(["convert", "--haproxy", testHaproxy("3.4")!, ...input, ...target, "-o", "json", ...flags])
      .finally(() => folder.remove());
    assert.notEqual(code, 2, err);
    return { code, ...JSON.parse(out) };
  }

  #apply(object): void {
    const old = this.#objects.get(keyOf(object))?.metadata;
    const metadata = { uid: keyOf(object), creationTimestamp: "2099-01-01T00:00:00Z", ...old, ...object.metadata };
    this.#objects.set(keyOf(object), { ...object, apiVersion: object.apiVersion.replace("v1beta1", "v1"), metadata });
  }

  follow({ objects, steps }): void {
    for (const { name, text, commands } of steps) {
      if (name === "create") for (const object of objects) this.#apply(object);
      if (name === "move-records") for (const host of text.match(/[-*.\w]+\.test/g)) this.#onGateway.add(host);
      for (const command of commands) {
        const [namespace, verb, kind, ...words] = command.replaceAll("'", "").split(" ").slice(2);
        if (verb === "delete") {
          for (const word of words) assert.ok(this.#objects.delete(`${kind} ${namespace}/${word}`));
        }
        if (name !== "hand-over") continue;
        const { metadata } = this.#objects.get(`${kind} ${namespace}/${words[0]}`)!;
        const [key, value] = words.at(-1).split("=");
        metadata.annotations = { ...metadata.annotations, [key]: value };
      }
    }
  }

  /** What a client outside the office gets for each URL: the Service or the status, and the certificate's name. */
  async request(...urls: string[]): Promise<{ outcome: string | number; certificate?: string }[]> {
    const libraries = withGatewayClass({ libraries: ["shared-address"], extraContext: SHARING });
    const rendered = await libraries
      .put(references, ingressClass("unknown"), structuredClone([...this.#objects.values()]))
      .render();
    const proxy = await serve(rendered);
    try {
      const answers = [];
      for (const { protocol, host, pathname: path } of urls.map((url) => new URL(url))) {
        const tls = protocol === "https:";
        const sharedPort = tls ? 8443 : 8080;
        const port = this.#onGateway.has(host) ? findPodPort(rendered, tls ? 443 : 80) : sharedPort;
        const { outcome, certificate } =
          port === undefined ? { outcome: "closed" } : await proxy.request({ host, path, tls, port });
        answers.push({ outcome, ...(certificate && { certificate }) });
      }
      return answers;
    } finally {
      await proxy.close();
    }
  }
}
