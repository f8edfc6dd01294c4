/** A tenant that moves its host between Ingresses and a Gateway on the shared address. Only the office may see /admin. */
import { handingOver } from "../../../libraries/gateway/shared-objects.ts";
import { httpRoute, ingress, routePolicy } from "../objects.ts";
import type { Pick, Steps } from "./edits.ts";
import { probe, type Probe } from "./probes.ts";
import { OFFICE } from "./site.ts";
import type { Workloads } from "./workloads.ts";

export class Mover {
  readonly name: string;
  readonly #workloads: Workloads;
  readonly #hasIngress = { home: true, admin: true };
  #isHandedOver = false;

  constructor(workloads: Workloads) {
    this.name = workloads.namespace;
    this.#workloads = workloads;
  }

  /** Hands the host over and deletes its Ingresses in any order, or restores them and takes it back. */
  *move(pick: Pick): Steps {
    const isReturning = this.#isHandedOver;
    this.#isHandedOver = true;
    yield;
    const names = Object.keys(this.#hasIngress);
    for (const name of pick([names, names.toReversed()])) {
      this.#hasIngress[name] = isReturning;
      yield;
    }
    this.#isHandedOver = !isReturning;
    yield;
  }

  /** Only the Gateway serves /new, which shows that the host moves. */
  probes(): Probe[] {
    return ["/app", "/app/admin", "/new"].flatMap((path) =>
      [[], ["office"]].map((guards) => probe(this.name, `${this.name}.test${path}`, guards, 0)),
    );
  }

  objects(): object[] {
    const { name } = this;
    const route = (id: string, paths: string[], more = {}) => {
      const object = httpRoute(
        name,
        id,
        paths.map((value) => ({ type: "PathPrefix", value })),
        more,
      );
      return { ...object, spec: { ...object.spec, parentRefs: [{ name }], hostnames: [`${name}.test`] } };
    };
    const home = route("home", ["/app", "/new"]);
    const ingresses = [
      ingress(name, "home", ["/app"]),
      ingress(name, "admin", ["/app/admin"], { "allowlist-source-range": OFFICE.range }),
    ];
    return [
      ...this.#workloads.objects(),
      ...ingresses.filter(({ metadata }) => this.#hasIngress[metadata.name]),
      {
        apiVersion: "gateway.networking.k8s.io/v1",
        kind: "Gateway",
        metadata: { name, namespace: name },
        spec: { gatewayClassName: "haptic-shared", listeners: [{ name: "http", protocol: "HTTP", port: 80 }] },
      },
      routePolicy(name, "admin", { sourceAddress: { allow: [OFFICE.range] } }),
      route("admin", ["/app/admin"], { policy: "admin" }),
      this.#isHandedOver ? handingOver(home) : home,
    ];
  }
}
