/** A team that edits the routes of its namespace, and tells the traffic which answers each edit allows. */
import { sampleOf } from "../../../support/random.ts";
import * as objects from "../objects.ts";
import type { Installation } from "./installation.ts";
import { routable } from "./proxy.ts";
import type { Traffic } from "./traffic.ts";

type Color = objects.Color;

/** A request that a route newly admits may wait for the route's policies. */
const NOT_YET = [404, 503];
const other = (color: Color): Color => (color === "blue" ? "green" : "blue");

export const slice = (namespace: string, service: string, color: Color) => ({
  ...objects.endpoints(namespace, color, service),
  endpoints: [{ addresses: [routable(objects.backends[color].address)] }],
});

/** An HTTPRoute with a named rule for each path. */
export function route(namespace: string, name: string, service: string, paths = [name], filters: object[] = []) {
  const object = objects.httpRoute(namespace, name, []);
  const rules = paths.map((path) => ({
    name: path,
    matches: [{ path: { type: "PathPrefix", value: `/${path}` } }],
    backendRefs: [{ name: service, port: 80 }],
    filters,
  }));
  return { ...object, spec: { ...object.spec, rules } };
}

export const guard = (namespace: string, name: string) =>
  objects.routePolicy(namespace, name, {
    targetRefs: [objects.routeRef(name)],
    sourceAddress: { allow: ["192.0.2.1"] },
  });

export class Team {
  readonly #name: string;
  readonly #host: string;
  readonly #cluster: Installation;
  readonly #traffic: Traffic;
  readonly #random: () => number;
  /** The route `shop`: its Service, its filters, and its second rule, which is replaced from time to time. */
  readonly #shop = { color: "blue" as Color, filters: [] as object[], extra: undefined as string | undefined };
  #vault: { color: Color; extra?: string } = { color: "blue" };
  #pods: Color = "blue";
  /** The newest route that was created without a guard. */
  #open: string | undefined;
  #guarded: string | undefined;
  #serial = 0;

  /** Two Ingresses, of which one needs a key, and three HTTPRoutes, of which a policy guards `vault`. */
  static async initialObjects(name: string): Promise<object[]> {
    const services = Object.entries({ blue: "blue", green: "green", moving: "blue" } as const);
    return [
      ...(await objects.tenant(name)).filter(({ kind }) => kind !== "EndpointSlice"),
      slice(name, "web", "blue"),
      ...services.flatMap(([service, color]) => [objects.service(name, service), slice(name, service, color)]),
      guard(name, "vault"),
      route(name, "vault", "blue"),
      route(name, "shop", "blue"),
      route(name, "moving", "moving"),
    ];
  }

  constructor(name: string, port: number, cluster: Installation, traffic: Traffic, random: () => number) {
    this.#name = name;
    this.#host = `${name}.gateway.test:${port}`;
    this.#cluster = cluster;
    this.#traffic = traffic;
    this.#random = random;
    for (const [path, answer] of Object.entries({ shop: "blue", moving: "blue", vault: 403 })) {
      this.#expect(path, answer);
    }
    traffic.expect(`${name}.test/admin`, 401);
    traffic.expect(`${name}.test/admin key-0`, "blue");
  }

  /** Switches the shop's Service, creates a guarded route and makes two other edits, in random order. */
  async edit(): Promise<void> {
    const others = [
      () => this.#editFilters(),
      () => this.#replaceRule(),
      () => this.#editVault(),
      () => this.#movePods(),
      () => this.#createOrGuardRoute(),
    ];
    const edits = [() => this.#switchShop(), () => this.#replaceGuardedRoute(), ...sampleOf(this.#random, others, 2)];
    for (const edit of sampleOf(this.#random, edits, edits.length)) await edit();
  }

  #switchShop(): Promise<void> {
    const shop = this.#shop;
    shop.color = other(shop.color);
    this.#expect("shop", shop.color);
    if (shop.extra !== undefined) this.#expect(shop.extra, shop.color);
    return this.#applyShop();
  }

  #editFilters(): Promise<void> {
    const set = [{ name: "x-revision", value: String(this.#serial++) }];
    this.#shop.filters = [{ type: "RequestHeaderModifier", requestHeaderModifier: { set } }];
    return this.#applyShop();
  }

  #replaceRule(): Promise<void> {
    const shop = this.#shop;
    this.#forget(shop.extra);
    shop.extra = `sale-${this.#serial++}`;
    this.#expect(shop.extra, shop.color, ...NOT_YET);
    return this.#applyShop();
  }

  /** Switches the guarded route's Service, and replaces its second rule. */
  #editVault(): Promise<void> {
    this.#forget(this.#vault.extra);
    this.#vault = { color: other(this.#vault.color), extra: `safe-${this.#serial++}` };
    const { color, extra } = this.#vault;
    this.#expect(extra, 403, ...NOT_YET);
    return this.#cluster.applyRetrying(route(this.#name, "vault", color, ["vault", extra]));
  }

  #movePods(): Promise<void> {
    this.#pods = other(this.#pods);
    this.#expect("moving", this.#pods);
    return this.#cluster.applyRetrying(slice(this.#name, "moving", this.#pods));
  }

  /** The policy is stored before its route, so it guards the first request. */
  async #replaceGuardedRoute(): Promise<void> {
    const name = `guarded-${this.#serial++}`;
    const old = this.#guarded;
    this.#guarded = name;
    this.#forget(old);
    this.#expect(name, 403, ...NOT_YET);
    await this.#cluster.applyRetrying(guard(this.#name, name), route(this.#name, name, "blue"));
    if (old !== undefined) await this.#cluster.removeRetrying(route(this.#name, old, "blue"));
  }

  async #createOrGuardRoute(): Promise<void> {
    const name = this.#open ?? `open-${this.#serial++}`;
    const isNew = this.#open === undefined;
    this.#open = isNew ? name : undefined;
    if (isNew) this.#expect(name, "blue", ...NOT_YET);
    else this.#expect(name, 403, 503);
    await this.#cluster.applyRetrying(isNew ? route(this.#name, name, "blue") : guard(this.#name, name));
  }

  #applyShop(): Promise<void> {
    const { color, filters, extra } = this.#shop;
    return this.#cluster.applyRetrying(route(this.#name, "shop", color, ["shop", extra ?? []].flat(), filters));
  }

  #expect(path: string, ...answers: [string | number, ...number[]]): void {
    this.#traffic.expect(`${this.#host}/${path}`, ...answers);
  }

  #forget(path: string | undefined): void {
    this.#traffic.forget(`${this.#host}/${path}`);
  }
}
