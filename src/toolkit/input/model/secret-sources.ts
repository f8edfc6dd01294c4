/** Reads the objects that stand for a Secret whose content a repository does not hold. */
import { isRecord } from "../../../common/json.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { stringsAt, valuesAt } from "./references.ts";

export interface SecretSource {
  readonly object: KubeObject;
  readonly metadata: KubeObject["metadata"];
  /** The entries that it names, each with its text if that is readable. */
  readonly entries: ReadonlyMap<string, string | undefined>;
  /** The Secret may have any other entry too. */
  readonly hasUnnamedEntries?: boolean;
  readonly type: string | undefined;
  readonly isImmutable: boolean;
  /** The object only names the Secret. */
  readonly isUndeclared?: boolean;
  /** The content can differ only if this does. */
  readonly origin: unknown;
}

const isEncrypted = (value: unknown): boolean => typeof value === "string" && value.startsWith("ENC[");
const entriesAt = (root: unknown, path: string): [string, unknown][] =>
  valuesAt(root, path).filter(isRecord).flatMap(Object.entries);
const toUnknown = (name: string): [string, undefined] => [name, undefined];
const readTemplate = (root: unknown, path: string): [string, string | undefined][] =>
  entriesAt(root, path).map(([name, text]) => [name, String(text).includes("{{") ? undefined : String(text)]);

function readSops(object: KubeObject): SecretSource | undefined {
  const data = entriesAt(object, "data");
  const stringData = entriesAt(object, "stringData");
  if (![...data, ...stringData].some(([, value]) => isEncrypted(value))) return undefined;
  const read = (entries: [string, unknown][], encoding: BufferEncoding): [string, string | undefined][] =>
    entries.map(([name, value]) => [
      name,
      isEncrypted(value) ? undefined : Buffer.from(String(value), encoding).toString(),
    ]);
  return {
    object,
    metadata: object.metadata,
    entries: new Map([...read(data, "base64"), ...read(stringData, "utf8")]),
    type: stringsAt(object, "type").find((each) => !isEncrypted(each)),
    isImmutable: object["immutable"] === true,
    origin: [object["data"], object["stringData"]],
  };
}

const named = ({ metadata }: KubeObject, [name = metadata.name]: readonly string[]): KubeObject["metadata"] => ({
  namespace: metadata.namespace ?? "",
  name,
});

function readExternalSecret(object: KubeObject): SecretSource | undefined {
  const { spec } = object;
  if (stringsAt(spec, "target.creationPolicy").some((each) => each === "None" || each === "Merge")) return undefined;
  const templated = readTemplate(spec, "target.template.data");
  // By default, a template's entries replace the fetched ones.
  const keepsFetched = templated.length === 0 || stringsAt(spec, "target.template.mergePolicy").includes("Merge");
  const has = (path: string): boolean => valuesAt(spec, path).length > 0;
  const fields = ["secretStoreRef", "data", "dataFrom", "target.template.data", "target.template.templateFrom"];
  return {
    object,
    metadata: named(object, stringsAt(spec, "target.name")),
    entries: new Map([...(keepsFetched ? stringsAt(spec, "data.secretKey").map(toUnknown) : []), ...templated]),
    hasUnnamedEntries: (keepsFetched && has("dataFrom")) || has("target.template.templateFrom"),
    type: stringsAt(spec, "target.template.type")[0],
    isImmutable: valuesAt(spec, "target.immutable").includes(true),
    origin: fields.map((path) => valuesAt(spec, path)),
  };
}

function readSealedSecret(object: KubeObject): SecretSource {
  const { spec } = object;
  const sealed = entriesAt(spec, "encryptedData").map(([name]) => toUnknown(name));
  return {
    object,
    metadata: named(object, []),
    entries: new Map([...sealed, ...readTemplate(spec, "template.data")]),
    type: stringsAt(spec, "template.type")[0],
    isImmutable: valuesAt(spec, "template.immutable").includes(true),
    origin: [valuesAt(spec, "encryptedData"), valuesAt(spec, "template.data")],
  };
}

const readCertificate = (object: KubeObject): SecretSource => ({
  object,
  metadata: named(object, stringsAt(object.spec, "secretName")),
  entries: new Map(["tls.crt", "tls.key", "ca.crt"].map(toUnknown)),
  type: "kubernetes.io/tls",
  isImmutable: false,
  origin: valuesAt(object.spec, "issuerRef"),
});

/** By `KIND GROUP`. */
const READERS = new Map([
  ["Secret v1", readSops],
  ["ExternalSecret external-secrets.io", readExternalSecret],
  ["SealedSecret bitnami.com", readSealedSecret],
  ["Certificate cert-manager.io", readCertificate],
]);

export const listSecretSources = (objects: readonly KubeObject[]): SecretSource[] =>
  objects.flatMap((object) => READERS.get(`${object.kind} ${object.apiVersion.split("/")[0]}`)?.(object) ?? []);
