/**
 * Reads a route's flags and steps as settings. Generated ids are replaced with the content that they stand for: an
 * `allow` step holds only the id of an address list, but its setting has the list's networks, such as 10.0.0.0/8.
 */
import { unescape } from "node:querystring";
import { decodeStep, parseStepFields, type RouteValue, type StepField } from "../../../common/route-format.ts";
import type { RouteData, Step } from "../../../diagnosis/route-table/maps/route-data.ts";
import {
  impliedLooser,
  mergeNetworks,
  readAddressLists,
  type StepEntry,
  toCidr,
} from "../../../diagnosis/route-table/index.ts";
import type { ConnectionSettings } from "./connection-settings.ts";
import { type Field, hidden, ifSet, type Setting, shown, valueOf } from "./setting.ts";

/** These follow from other settings. */
const IMPLIED_FLAG = /^(|hsts|implicit|external-auth|nginx-snippet|waf[-=].*)$/;
const IMPLIED_STEP = /^(authorize|service|groups|grpc_backend)$/;
/** These only hold the steps for the HTTP port, or for the HTTPS port. */
const PORT_STEP = /^port_(guards|filters)$/;
/** A template may check any other flag in a rule of its own. */
const HARMLESS_FLAG = /^(silent|nginx|nginx-underscores)$/;

type Entries = ReadonlyMap<string, readonly (readonly [string, string])[]>;

function readFlag(flag: string): Setting[] {
  if (IMPLIED_FLAG.test(flag)) return [];
  if (flag === "https-redirect") {
    return [{ kind: "https_redirect", label: "HTTPS redirect", isGuard: true, fields: {}, looser: "*:never" }];
  }
  return [{ kind: "flag", label: `flag ${flag}`, isGuard: !HARMLESS_FLAG.test(flag), fields: {} }];
}

export class RouteSettings {
  readonly #data: RouteData;
  readonly #catalog: Readonly<Record<string, StepEntry>>;
  readonly #connections: ConnectionSettings;
  readonly #addresses = new Map<string, Field>();
  readonly #credentials: Entries;

  constructor(data: RouteData, catalog: Readonly<Record<string, StepEntry>>, connections: ConnectionSettings) {
    this.#data = data;
    this.#catalog = catalog;
    this.#connections = connections;
    this.#credentials = Map.groupBy(data.readMap("annotation-credentials"), ([key]) => key.split("/")[0]!);
    for (const [id, list] of readAddressLists(data.readMap("address-lists"))) {
      const networks = mergeNetworks(list);
      this.#addresses.set(id, { items: networks.map(toCidr), isPublic: true, networks });
    }
  }

  ofRoute(route: RouteValue, listenerChain: string): Setting[] {
    // For any other backend, body_size counts all that count_body does.
    const hasHttp2Pods = this.#data.readMap("haptic-setting-http2").has(route.backend);
    const steps = this.#ofChain(route.chain).filter(({ kind }) => hasHttp2Pods || kind !== "count_body");
    const backend = this.#connections.ofBackend(route.backend, "backend");
    return [...this.#ofChain(listenerChain), ...this.#ofFlags(route), ...steps, ...backend];
  }

  #ofFlags({ id, flags: text }: RouteValue): Setting[] {
    const flags = text.split(",");
    const header = flags.includes("hsts") ? unescape(this.#data.readMap("hsts").get(id) ?? "") : "";
    const [age = "", ...directives] = header.split("; ");
    const hsts = { "max-age": shown(age.split("=")[1]), directives: shown(...directives) };
    const waf = {
      policy: shown(/,waf=([^=]*)/.exec(text)?.[1]),
      exceptions: shown(...flags.filter((flag) => flag.startsWith("waf-"))),
    };
    return [
      ...ifSet({ kind: "hsts", label: "HSTS header", isGuard: true, fields: hsts }),
      ...ifSet({ kind: "waf", label: "WAF", isGuard: true, fields: waf }),
      ...flags.flatMap(readFlag),
    ];
  }

  #ofChain(chain: string): Setting[] {
    const settings: Setting[] = [];
    // The labels of the access checks since the last `authorize` step, which says whether one of them is enough.
    let checks: string[] = [];
    for (const step of this.#data.steps(chain)) {
      if (PORT_STEP.test(step.name)) {
        const [port, steps = ""] = decodeStep(step.text).values;
        settings.push(...this.#ofChain(steps).map((each) => ({ ...each, label: `${each.label} on port ${port}` })));
        continue;
      }
      const own = this.ofStep(step);
      if (!IMPLIED_STEP.test(step.name)) settings.push(...own);
      if (this.#catalog[step.name]?.check) checks.push(own[0].label);
      if (step.name !== "authorize") continue;
      if (valueOf(own[0], "satisfy") === "any" && checks.length > 1) {
        const fields = { "any of": shown(...checks) };
        settings.push({ kind: "any", label: "choice of checks", isGuard: false, fields });
      }
      checks = [];
    }
    return settings;
  }

  /** The step's own setting, and then those of its backends and nested steps. */
  ofStep({ name: kind, text, fields: masked }: Step): [Setting, ...Setting[]] {
    const entry = this.#catalog[kind];
    const { values } = decodeStep(text);
    const words = kind.replaceAll("_", " ");
    const label = entry?.label === "headers" ? `${words} ${masked["name"] ?? ""}`.trim() : entry?.label || words;
    const fields: Record<string, Field> = {};
    const nested: Setting[] = [];
    for (const [index, field] of parseStepFields(entry?.fields).entries()) {
      const value = values[index] ?? "";
      if (field.type === "backend") nested.push(...this.#connections.ofBackend(value, `${label} backend`));
      if (field.type !== "rest") fields[field.name] = this.#readField(field, value, masked[field.name] === value);
      else if (entry?.choice) fields[field.name] = this.#readChoices(entry.choice, values.slice(index), nested);
      else fields[field.name] = { items: values.slice(index), isPublic: false };
    }
    const looser = entry?.looser ?? impliedLooser(kind);
    if (kind === "redirect" && masked["scheme"] === "https" && masked["host"] === undefined) {
      return [{ kind, label: "HTTPS redirect", isGuard: true, fields, looser }];
    }
    // A fixed response protects only if it refuses.
    const isGuard = entry?.guard === true && (!entry.alwaysAnswers || masked["status"]?.startsWith("4") === true);
    return [{ kind, label, isGuard, fields, looser }, ...nested];
  }

  #readField({ name, type }: StepField, value: string, isPublic: boolean): Field {
    if (name === "table" || name === "is_default") return hidden();
    if (type === "backend") return shown(this.#connections.serviceOf(value));
    if (type === "credentials") {
      const entries = this.#credentials.get(value) ?? [];
      return { items: entries.map((each) => each.join(" ").slice(value.length)), isPublic: false };
    }
    const client = name === "client" ? this.#data.readMap("annotation-sign-in").get(value) : undefined;
    return this.#addresses.get(value) ?? (isPublic ? shown(value) : hidden(client ?? value));
  }

  /** Reads weighted choices, each of which has the fields in `declaration`. Adds their settings to `nested`. */
  #readChoices(declaration: string, values: readonly string[], nested: Setting[]): Field {
    const names = parseStepFields(declaration).map(({ name }) => name);
    const items: string[] = [];
    for (let start = 0; start < values.length; start += names.length) {
      const read = (name: string): string => (names.includes(name) ? (values[start + names.indexOf(name)] ?? "") : "");
      const service = this.#connections.serviceOf(read("backend"));
      const own = [...this.#ofChain(read("steps")), ...this.#connections.ofBackend(read("backend"), "backend")];
      nested.push(...own.map((setting) => ({ ...setting, label: `${setting.label} for ${service || "a share"}` })));
      items.push(`${service} with weight ${read("weight")}`.trim());
    }
    return shown(...items);
  }
}
