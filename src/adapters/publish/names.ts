/** Names, labels and annotations of published objects. The CRD reference describes these kinds. */
import { baseName, sha256 } from "../../engine/plan/index.ts";
import type { FileKind } from "../../engine/plan/types.ts";

export const API_VERSION = "haproxy-haptic.org/v1alpha1";

const PREFIX = "haproxy-haptic.org";
/** Label on a HAProxyCfg that names the HAProxyTemplateConfig it was rendered from. */
export const CONFIG_LABEL = `${PREFIX}/template-config`;
/** Label on each published file that names its HAProxyCfg. */
export const CFG_LABEL = `${PREFIX}/runtime-config`;
export const TYPE_LABEL = `${PREFIX}/type`;
/** Annotation on a HAProxyCfg that identifies its set of auxiliary files. It is written together with the spec. */
export const SET_ANNOTATION = `${PREFIX}/auxiliary-set-id`;
/** The value that `status.auxiliaryFiles` gets for that set, as JSON. */
export const FILES_ANNOTATION = `${PREFIX}/auxiliary-files`;
export const PLAN_ANNOTATION = `${PREFIX}/plan-id`;
export const CHECKSUM_ANNOTATION = `${PREFIX}/checksum`;
export const COMPRESSED_ANNOTATION = `${PREFIX}/compressed`;

/** The names of the lists in `status.auxiliaryFiles`. */
export type FileList = "mapFiles" | "generalFiles" | "crtListFiles" | "sslCertificates" | "sslCaFiles";

/** The Kubernetes kind, status list and name prefix with which one kind of file is published. */
export interface Carrier {
  readonly apiVersion: string;
  readonly kind: string;
  readonly resource: string;
  readonly list: FileList;
  readonly prefix: string;
}

const own = (kind: string, list: FileList, prefix: string): Carrier => ({
  apiVersion: API_VERSION,
  kind,
  resource: `${kind.toLowerCase()}s`,
  list,
  prefix,
});
export const secretCarrier = (list: FileList, prefix: string): Carrier => ({
  apiVersion: "v1",
  kind: "Secret",
  resource: "secrets",
  list,
  prefix,
});

const CARRIERS: Readonly<Record<Exclude<FileKind, "config">, Carrier>> = {
  map: own("HAProxyMapFile", "mapFiles", "haproxy-map"),
  general: own("HAProxyGeneralFile", "generalFiles", "haproxy-file"),
  crtlist: own("HAProxyCRTListFile", "crtListFiles", "haproxy-crtlist"),
  cert: secretCarrier("sslCertificates", "haproxy-cert"),
  ca: secretCarrier("sslCaFiles", "haproxy-ca"),
};

/** Chooses the Kubernetes kind for a file. A file with key material always becomes a Secret. */
export function carrierOf(kind: Exclude<FileKind, "config">, isSecret: boolean): Carrier {
  const carrier = CARRIERS[kind];
  return isSecret && carrier.kind !== "Secret" ? secretCarrier(carrier.list, carrier.prefix) : carrier;
}

/** Every resource that files are published as. */
export const FILE_RESOURCES: readonly Pick<Carrier, "apiVersion" | "kind" | "resource">[] = [
  CARRIERS.map,
  CARRIERS.general,
  CARRIERS.crtlist,
  CARRIERS.cert,
];

const MAX_LABEL = 63;
/** Hexadecimal digits of the digest in a name: 80 bits. */
const NAME_DIGITS = 20;

/** Name of the HAProxyCfg of a configuration. */
export const cfgName = (configName: string): string => `${configName.slice(0, 240)}-haproxycfg`;

/** Fits an object name into a label value. A long name is truncated and gets a hash suffix to stay unique. */
export const labelValue = (name: string): string =>
  name.length <= MAX_LABEL ? name : `${name.slice(0, 44).replace(/[^A-Za-z0-9]+$/, "")}-${sha256(name).slice(0, 16)}`;

/**
 * Names a file's object: a readable part and a hash of the content, path, kind and owning HAProxyCfg. So an unchanged
 * file keeps its object.
 */
export function fileObjectName(
  carrier: Carrier,
  path: string,
  checksum: string,
  parent: { readonly name: string; readonly uid: string },
): string {
  const digest = sha256([parent.name, parent.uid, carrier.kind, carrier.list, path, checksum].join("\n"));
  return `${readableName(carrier, path)}-${digest.slice(0, NAME_DIGITS)}`;
}

/** The start of the name of a file's object. */
export function readableName(carrier: Carrier, path: string): string {
  const file = baseName(path);
  // Keep the extension for maps, where it distinguishes files such as host.map and host.list.
  const base = carrier.list === "mapFiles" ? file : file.replace(/(?<=.)\.[^.]*$/, "");
  const readable = base
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^-|-$/g, "")
    .slice(0, 100);
  return [carrier.prefix, readable].filter((part) => part !== "").join("-");
}
