/** Turns the middlewares of Traefik's file provider into Middleware objects. */
import { isRecord } from "../../../../common/json.ts";
import { mergeAll } from "../../../../engine/config/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { type Fields, itemsAt, textsAt } from "../gateway/objects.ts";
import { loadSpec } from "../input.ts";
import { parseMap } from "../releases.ts";
import { SETTINGS, type Translator } from "./translator.ts";
import type { Installation } from "./workload.ts";

const SECTION = "providers.file";

const objectName = (name: string): string =>
  `file-${name.toLowerCase().replaceAll(/[^a-z\d]+/g, "-")}`.replace(/-$/, "");

/** Undefined for a file that is not YAML, or that is a Go template. */
const parseFiles = ({ providerFiles }: Installation): (Fields | undefined)[] =>
  providerFiles.map((text) => (text === undefined || text.includes("{{") ? undefined : parseMap(text)));

/** Traefik ignores the case of a file's keys. */
const sectionsNamed = (name: string, parent: Fields | undefined): Fields[] =>
  Object.keys(parent ?? {}).flatMap((key) => (key.toLowerCase() === name ? itemsAt(parent, key) : []));

/** The library's table of each kind's fields, and the other names that matter to it. */
function readKnownFields(): Fields {
  const library = loadSpec("../charts/libraries/traefik/middlewares/known-fields.yaml");
  const [kinds] = itemsAt(library, "templatingSettings", "extraContext", "traefikMiddlewareFields");
  const ipStrategy = { depth: "number", excludedIPs: "list", ipv6Subnet: "number" };
  const limit = { sourceCriterion: { ipStrategy } };
  const ofGuards = { ipAllowList: { ipStrategy }, ipWhiteList: { ipStrategy }, rateLimit: limit, inFlightReq: limit };
  return mergeAll([
    kinds!,
    ofGuards,
    { circuitBreaker: "object", contentType: "object", digestAuth: "object", retry: "object", plugin: {} },
  ]);
}

/** Spells the keys as the CRD does. The result is printed, so a value that HAPTIC does not read is emptied. */
function copyKnown(value: unknown, known: unknown): unknown {
  if (typeof known === "string" && known !== "object") return value;
  if (Array.isArray(value)) return [];
  if (!isRecord(value)) return typeof value === "string" ? "" : value;
  if (!isRecord(known)) return {};
  const fields = Object.entries(value).map(([key, member]) => {
    const name = Object.keys(known).find((each) => each.toLowerCase() === key.toLowerCase()) ?? key;
    return [name, copyKnown(member, known[name])];
  });
  return Object.fromEntries(fields);
}

function specOf(name: string, middleware: Fields): Fields {
  const { basicAuth, chain } = middleware;
  if (isRecord(basicAuth)) {
    const rest = Object.entries(basicAuth).filter(([key]) => !/^users(file)?$/i.test(key));
    return { ...middleware, basicAuth: { ...Object.fromEntries(rest), secret: objectName(name) } };
  }
  if (!isRecord(chain)) return middleware;
  const members = textsAt(chain, "middlewares").map((each) => ({ name: each.includes("@") ? each : `${each}@file` }));
  return { ...middleware, chain: { middlewares: members } };
}

/** By their names in the file. Names that would share an object are left out, which closes their routes. */
export function readFileMiddlewares(installation: Installation): Map<string, KubeObject> {
  const entries = parseFiles(installation)
    .flatMap((file) => sectionsNamed("http", file))
    .flatMap((http) => sectionsNamed("middlewares", http))
    .flatMap((middlewares) => Object.entries(middlewares));
  const known = readKnownFields();
  const objects = new Map<string, KubeObject>();
  for (const [object, same] of Map.groupBy(entries, ([name]) => objectName(name))) {
    const [name, middleware] = same[0]!;
    if (same.length > 1 || !isRecord(middleware)) continue;
    const metadata = { namespace: installation.source.metadata.namespace || "default", name: object };
    objects.set(name, {
      apiVersion: "traefik.io/v1alpha1",
      kind: "Middleware",
      metadata,
      spec: specOf(name, copyKnown(middleware, known) as Fields),
    });
  }
  return objects;
}

export function translateFileProvider(translator: Translator, installation: Installation): void {
  if (!installation.options.isEnabled(SECTION)) return;
  const middlewares = readFileMiddlewares(installation);
  const files = parseFiles(installation);
  if (middlewares.size > 0) {
    const mapping = [...middlewares].map(([name, { metadata }]) => [name, `${metadata.namespace}/${metadata.name}`]);
    const values = {
      [`${SETTINGS}.fileMiddlewares`]: Object.fromEntries(mapping),
      extraObjects: [...middlewares.values()],
    };
    translator.carry(SECTION, values, { isEssential: true });
  }
  for (const [name, { metadata, spec }] of middlewares) {
    if (itemsAt(spec, "basicAuth").length === 0) continue;
    const secret = `${metadata.namespace}/${metadata.name}`;
    translator.skip(`${SECTION} ${name}`, "unverified", `Its users are not copied. Put them in the Secret ${secret}.`);
  }
  const hasOnlyMiddlewares = (file: Fields | undefined): boolean =>
    file !== undefined &&
    Object.entries(file).every(([key, http]) =>
      /^http(,middlewares)?$/i.test([key, ...Object.keys(http ?? {})].join()),
    );
  if (files.length === 0 || !files.every(hasOnlyMiddlewares)) {
    const advice = "Create objects for the rest, and map middlewares in extraContext.traefik.fileMiddlewares.";
    translator.skip(SECTION, "lost", `Only middlewares are read, and only from plain YAML in the input. ${advice}`);
  } else if (middlewares.size === 0) {
    translator.carry(SECTION, {});
  }
}
