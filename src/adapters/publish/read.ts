/** Reads the rendered files back from a published HAProxyCfg and the objects that it lists. */
import { promisify } from "node:util";
import { zstdDecompress } from "node:zlib";
import type { HAProxyCfg, HAProxyCfgStatus } from "../../engine/config/index.ts";
import { KubeError, PublishError } from "../../common/errors.ts";
import { ignoreNotFound, type KubeClient } from "../kube/index.ts";
import {
  assemblePlan,
  baseName,
  ChunkedTree,
  cutBytes,
  emptyTrees,
  fileDigest,
  planFile,
  sha256,
} from "../../engine/plan/index.ts";
import type { FileKind, PlanFile, RenderPlan } from "../../engine/plan/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import { readBundle, type StoredFile } from "./bundles.ts";
import { MAX_FILE_BYTES } from "./content.ts";
import {
  API_VERSION,
  carrierOf,
  cfgName,
  CHECKSUM_ANNOTATION,
  COMPRESSED_ANNOTATION,
  type FileList,
  FILES_ANNOTATION,
  readableName,
  SET_ANNOTATION,
} from "./names.ts";

const LISTS: readonly (readonly [FileList, FileKind])[] = [
  ["mapFiles", "map"],
  ["generalFiles", "general"],
  ["crtListFiles", "crtlist"],
  ["sslCertificates", "cert"],
  ["sslCaFiles", "ca"],
];

const decompress = (base64: string): Promise<Buffer> =>
  promisify(zstdDecompress)(Buffer.from(base64, "base64"), { maxOutputLength: MAX_FILE_BYTES });

async function readResource(object: KubeObject): Promise<StoredFile> {
  const {
    path,
    checksum,
    compressed,
    entries = "",
    content = entries,
  } = object["spec"] as {
    path: string;
    checksum: string;
    compressed?: boolean;
    content?: string;
    entries?: string;
  };
  return { path, checksum, bytes: compressed === true ? await decompress(content) : Buffer.from(content) };
}

async function readSecret(secret: KubeObject): Promise<StoredFile[]> {
  const data = (secret["data"] ?? {}) as Record<string, string>;
  const bundled = readBundle(data);
  if (bundled !== undefined) return bundled;
  const { path = "", certificate = "" } = data;
  const { [CHECKSUM_ANNOTATION]: checksum = "", [COMPRESSED_ANNOTATION]: compressed } =
    secret.metadata.annotations ?? {};
  const bytes = compressed === "true" ? await decompress(certificate) : Buffer.from(certificate, "base64");
  return [{ path: Buffer.from(path, "base64").toString(), checksum, bytes }];
}

function parseReferences(text = ""): HAProxyCfgStatus["auxiliaryFiles"] {
  try {
    return (JSON.parse(text) as HAProxyCfgStatus["auxiliaryFiles"] | null) ?? undefined;
  } catch {
    return undefined;
  }
}

function verify({ path, checksum, bytes }: StoredFile, kind: FileKind, secret: boolean): PlanFile {
  if (checksum !== `sha256:${sha256(bytes)}`) {
    throw new PublishError("Invalid", `published file ${path} does not match its checksum`);
  }
  return planFile(path, kind, cutBytes(bytes), { secret });
}

/**
 * Reads the files published for a configuration; undefined if there is no HAProxyCfg. Backends, block boundaries and
 * reload flags are not published, so the plan has only files, and its id may differ from the published one. Rejects if
 * the set is incomplete or a checksum is wrong.
 */
export async function readPublication(
  kube: KubeClient,
  namespace: string,
  configName: string,
  signal: AbortSignal,
): Promise<{ readonly cfg: HAProxyCfg; readonly plan: RenderPlan } | undefined> {
  const get = (kind: string, name: string): Promise<KubeObject> =>
    kube.get(
      { apiVersion: kind === "Secret" ? "v1" : API_VERSION, resource: `${kind.toLowerCase()}s`, namespace },
      name,
      signal,
    );
  const cfg = (await get("HAProxyCfg", cfgName(configName)).catch((error: unknown) => {
    if (error instanceof KubeError && error.status === 404) return undefined;
    throw error;
  })) as HAProxyCfg | undefined;
  if (cfg === undefined) return undefined;
  const annotations = cfg.metadata.annotations ?? {};
  let references = cfg.status?.auxiliaryFiles;
  if (references?.setID !== annotations[SET_ANNOTATION]) references = parseReferences(annotations[FILES_ANNOTATION]);
  if (references === undefined || references.setID !== annotations[SET_ANNOTATION]) {
    throw new PublishError("Outdated", `the publication of HAProxyCfg ${cfg.metadata.name} is incomplete`);
  }
  const files: PlanFile[] = [];
  let config: PlanFile | undefined;
  for (const [list, fileKind] of LISTS) {
    for (const { kind, name } of references[list] ?? []) {
      const object = await get(kind, name);
      for (const stored of kind === "Secret" ? await readSecret(object) : [await readResource(object)]) {
        // A haproxy.cfg that contains a private key is published among the general files.
        if (stored.path === cfg.spec.path) config = verify({ ...stored, checksum: cfg.spec.checksum }, "config", true);
        else files.push(verify(stored, fileKind, kind === "Secret" && fileKind !== "ca"));
      }
    }
  }
  config ??= verify(await readResource(cfg), "config", false);
  const entries = [config, ...files].map((file) => [file.path, file] as const);
  return { cfg, plan: assemblePlan({ ...emptyTrees(), files: ChunkedTree.from(entries, fileDigest) }) };
}

export const readPublished = async (...source: Parameters<typeof readPublication>): Promise<RenderPlan | undefined> =>
  (await readPublication(...source))?.plan;

/** The published certificates with their keys. A Secret that a newer publication has removed is skipped. */
export async function readPublishedCertificates(
  kube: KubeClient,
  cfg: HAProxyCfg,
  signal: AbortSignal,
): Promise<StoredFile[]> {
  const target = { apiVersion: "v1", resource: "secrets", namespace: cfg.metadata.namespace ?? "" };
  const files: StoredFile[] = [];
  for (const { name } of cfg.status?.auxiliaryFiles?.sslCertificates ?? []) {
    const secret = await ignoreNotFound(kube.get(target, name, signal));
    if (secret !== undefined) files.push(...(await readSecret(secret)));
  }
  return files;
}

/** One published map, by its base name. Undefined if there is none, or if it is secret. */
export async function readPublishedMap(
  kube: KubeClient,
  { namespace, configName, map }: { readonly namespace: string; readonly configName: string; readonly map: string },
  signal: AbortSignal,
): Promise<PlanFile | undefined> {
  const carrier = carrierOf("map", false);
  const get = (resource: string, name: string): Promise<KubeObject | undefined> =>
    ignoreNotFound(kube.get({ apiVersion: API_VERSION, resource, namespace }, name, signal));
  const tried = new Set<string>();
  // A leader may replace the map's object between the two requests.
  for (;;) {
    const cfg = (await get("haproxycfgs", cfgName(configName))) as HAProxyCfg | undefined;
    const reference = cfg?.status?.auxiliaryFiles?.mapFiles?.find(
      ({ name }) => name.startsWith(readableName(carrier, map)) && !tried.has(name),
    );
    if (reference === undefined) return undefined;
    tried.add(reference.name);
    const object = await get(carrier.resource, reference.name);
    const stored = object && (await readResource(object));
    if (stored !== undefined && baseName(stored.path) === map) return verify(stored, "map", false);
  }
}
