/**
 * Reads the routes from the maps that the bundled template libraries render. base/route/model.yaml has the format. A
 * route has a chain of steps separated by "!"; a step is one action or condition, such as setting a header:
 *
 *   chain  set_response_header,X-Team,admin!authorize,all
 *   steps  set_response_header with the values X-Team and admin, and then authorize with the value all
 */
import { indexMap } from "../../../common/map-file.ts";
import {
  decodeChain,
  type DecodedStep,
  decodeStep,
  findRoutes,
  parseStepFields,
  type StepField,
} from "../../../common/route-format.ts";
import {
  baseName,
  getOrInsert,
  joinBlocks,
  type MapEntry,
  type PlanFile,
  type RenderPlan,
} from "../../../engine/plan/index.ts";
import { mapEntries } from "./plan-text.ts";
import { isPublicField } from "./step-descriptions.ts";

export interface Step {
  /** The encoded form. It may hold credentials. */
  readonly text: string;
  readonly name: string;
  /** The step's non-empty fields. Text that may be a credential is masked. */
  readonly fields: Readonly<Record<string, string>>;
}

const ROUTE_MAPS = ["path-exact", "path-prefix", "gateway-paths", "candidate-entries"];
const URL_FIELDS = new Set(["path", "location", "target", "authority"]);

function maskField(step: string, name: string, type: string | undefined, value: string): string {
  if (type === "int" || type === "bool") return value;
  if (!isPublicField(step, name)) return "***";
  return URL_FIELDS.has(name) ? value.replace(/\?.+/s, "?***").replace(/(?<=^|\/\/)[^/]*@/, "***@") : value;
}

/** The pattern of a condition as its author wrote it, without the anchor that the library adds. */
export const patternOf = ({ fields }: Step): string | undefined =>
  fields["pattern"]?.replace(/^\(\?:(.*)\\E\)\\z$/, "$1");

/** HAProxy rules run this step for a route's flag. Its text is no valid step, so it equals none in a chain. */
const HTTPS_REDIRECT: Step = { text: ",https-redirect,", name: "https_redirect", fields: {} };

/** The steps that the flags of a route stand for. */
export const stepsOfFlags = (flags: string): Step[] => (flags.includes(HTTPS_REDIRECT.text) ? [HTTPS_REDIRECT] : []);

/**
 * The name prefix of a relay: a backend that forwards to another through an internal frontend. A deadline's relay
 * (gateway/haproxy/deadlines.yaml) has the next backend in its name. Any other (relays.yaml) has a frontend of its
 * own.
 */
export const RELAY_PREFIX = "gateway-relay-";
const RELAY = new RegExp(String.raw`^frontend (${RELAY_PREFIX}\w+)-next [^]*?use_backend %\[str\((.+)\)\]`, "gm");

/** By the name of each relay with a frontend of its own, the next backend. */
const indexRelays = (config: string): Map<string, string> =>
  new Map(config.matchAll(RELAY).map(([, relay, next]) => [relay!, next!]));

export class RouteData {
  /** False for templates that do not build on the base library. */
  readonly hasRouteModel: boolean;
  /** By base name. */
  readonly #files = new Map<string, PlanFile>();
  readonly #chains = new Map<string, readonly Step[]>();
  /** By the name of a step, the letters that route-catalog.lua reads. */
  readonly #traits = new Map<string, string>();
  readonly #maps = new Map<string, ReadonlyMap<string, string>>();
  /** By the name of a step, its fields. */
  readonly #fields = new Map<string, readonly StepField[]>();
  readonly #identifying = new Set<string>();
  #relays: ReadonlyMap<string, string> | undefined;

  constructor(plan: RenderPlan) {
    for (const file of plan.files.values()) getOrInsert(this.#files, baseName(file.path), () => file);
    const table = /step_table = \[\[([^]*?)\]\]/.exec(this.read("route-settings.lua"))?.[1] ?? "";
    this.hasRouteModel = table !== "";
    for (const line of table.trim().split("\n")) {
      // A line is `NAME TRAITS FIELD… |DETAILS`.
      const [declaration = "", , credential = ""] = line.split("|");
      const [name = "", traits = "", ...fields] = declaration.trim().split(/ +/);
      this.#fields.set(name, parseStepFields(fields.join(" ")));
      this.#traits.set(name, traits);
      if (credential !== "" || traits.includes("s")) this.#identifying.add(name);
    }
  }

  /** The text of the file with this base name. */
  read(name: string): string {
    return Buffer.from(joinBlocks(this.#files.get(name)?.blocks ?? [])).toString();
  }

  /** Parses a map block by block, so that the caller can pause. */
  entries(name: string): Iterable<MapEntry> {
    return mapEntries(this.#files.get(`${name}.map`));
  }

  /** Empty if the configuration has no such map. */
  readMap(name: string): ReadonlyMap<string, string> {
    if (!this.#maps.has(name)) this.#maps.set(name, indexMap(this.read(`${name}.map`)));
    return this.#maps.get(name)!;
  }

  /** The backend that has the pods: `backend` itself, or the one behind its relays. */
  podBackend(backend: string): string {
    if (!backend.startsWith(RELAY_PREFIX)) return backend;
    this.#relays ??= indexRelays(this.read("haproxy.cfg"));
    const next = this.#relays.get(backend) ?? /\.(.+)/.exec(backend)?.[1];
    return next === undefined ? backend : this.podBackend(next);
  }

  /** A long text is stored as `@ID/COUNT`, and its chunks are in annotation-data.map. */
  joinChunks(chain: string): string {
    const [, id, count] = /^@(\w+)\/(\d+)$/.exec(chain) ?? [];
    if (id === undefined) return chain;
    const chunks = this.readMap("annotation-data");
    return Array.from({ length: Number(count) }, (_, index) => chunks.get(`${id}/${index}`) ?? "").join("");
  }

  steps(chain: string): readonly Step[] {
    return getOrInsert(this.#chains, chain, () => decodeChain(this.joinChunks(chain)).map((step) => this.#mask(step)));
  }

  #mask({ text, name, values }: DecodedStep): Step {
    const fields: Record<string, string> = {};
    for (const [index, field] of (this.#fields.get(name) ?? []).entries()) {
      if (values[index]) fields[field.name] = maskField(name, field.name, field.type, values[index]);
    }
    return { text, name, fields };
  }

  /** The fields of a step without masks. They may hold credentials. */
  readValues({ name, text }: Step): Readonly<Record<string, string | undefined>> {
    const { values } = decodeStep(text);
    return Object.fromEntries((this.#fields.get(name) ?? []).map((field, index) => [field.name, values[index] ?? ""]));
  }

  /** By the rendered catalog, which also has users' steps. A step that it lacks fails every request, like a guard. */
  isGuard({ name }: Step): boolean {
    return this.#traits.get(name)?.includes("g") ?? true;
  }

  /** Whether the step reads a credential or asks a service. */
  identifiesClient({ name }: Step): boolean {
    return this.#identifying.has(name);
  }

  /** Whether the step is one of those that an `authorize` step combines. */
  isAccessCheck({ name }: Step): boolean {
    return this.#traits.get(name)?.includes("k") ?? false;
  }

  /** The steps of a route, from all map entries that contain its ID. */
  stepsOfRoute(id: string): Step[] {
    const isOfRoute = (value: string): boolean => value.includes(`:${id}:`);
    const values = ROUTE_MAPS.flatMap((name) => [...this.readMap(name).values()].filter(isOfRoute));
    const routes = values.flatMap(findRoutes);
    return routes.flatMap(({ flags, chain }) => [...stepsOfFlags(flags), ...this.steps(chain)]);
  }
}
