/** Turns the middlewares of Traefik's file provider into Middleware objects. */
import { isRecord } from "../../../../common/json.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { type Fields, itemsAt, textsAt } from "../gateway/objects.ts";
import { parseMap } from "../releases.ts";
import { SETTINGS, type Translator } from "./translator.ts";
import type { Installation } from "./workload.ts";

const SECTION = "providers.file";

const objectName = (name: string): string =>
  `file-${name.toLowerCase().replaceAll(/[^a-z\d]+/g, "-")}`.replace(/-$/, "");

/** Undefined for a file that is not YAML, or that is a Go template. */
const parseFiles = ({ providerFiles }: Installation): (Fields | undefined)[] =>
  providerFiles.map((text) => (text === undefined || text.includes("{{") ? undefined : parseMap(text)));

/** The values are printed, so users' passwords and the settings of plugins stay out. */
function specOf(name: string, middleware: Fields): Fields {
  const { basicAuth, digestAuth, chain, plugin } = middleware;
  if (isRecord(basicAuth)) {
    const { users: _, usersFile: __, ...rest } = basicAuth;
    return { basicAuth: { ...rest, secret: objectName(name) } };
  }
  if (isRecord(digestAuth)) return { digestAuth: { secret: objectName(name) } };
  if (isRecord(plugin)) return { plugin: Object.fromEntries(Object.keys(plugin).map((each) => [each, {}])) };
  if (!isRecord(chain)) return middleware;
  const members = textsAt(chain, "middlewares").map((each) => ({ name: each.includes("@") ? each : `${each}@file` }));
  return { chain: { middlewares: members } };
}

/** By their names in the file. Names that would share an object are left out, which closes their routes. */
export function readFileMiddlewares(installation: Installation): Map<string, KubeObject> {
  const entries = parseFiles(installation)
    .flatMap((file) => itemsAt(file, "http", "middlewares"))
    .flatMap((middlewares) => Object.entries(middlewares));
  const objects = new Map<string, KubeObject>();
  for (const [object, same] of Map.groupBy(entries, ([name]) => objectName(name))) {
    const [name, middleware] = same[0]!;
    if (same.length > 1 || !isRecord(middleware)) continue;
    const metadata = { namespace: installation.source.metadata.namespace || "default", name: object };
    objects.set(name, {
      apiVersion: "traefik.io/v1alpha1",
      kind: "Middleware",
      metadata,
      spec: specOf(name, middleware),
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
    Object.keys(file).every((key) => key === "http") &&
    Object.keys(file["http"] ?? {}).every((key) => key === "middlewares");
  if (files.length === 0 || !files.every(hasOnlyMiddlewares)) {
    const advice = "Create objects for the rest, and map middlewares in extraContext.traefik.fileMiddlewares.";
    translator.skip(SECTION, "lost", `Only middlewares are read, and only from plain YAML in the input. ${advice}`);
  } else if (middlewares.size === 0) {
    translator.carry(SECTION, {});
  }
}
