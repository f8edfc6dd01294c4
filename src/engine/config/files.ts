/** Kubernetes objects from files, with the source locations of their fields. */
import { isRecord } from "../../common/json.ts";
import {
  type Document,
  type Documents,
  type FileProblem,
  parseDocuments,
  readDocuments,
  readRepository,
} from "../manifest/index.ts";
import type { KubeObject } from "../stores/types.ts";
import { type ConfigProblem, fieldPath, type SourcePosition } from "./problems.ts";

interface LocatedText {
  readonly text: string;
  /** The file and line at which the text starts. */
  readonly position: SourcePosition;
}

export interface LoadedObject {
  readonly object: KubeObject;
  readonly position: SourcePosition;
  /** Templates and post-processor parameters by field path, such as `spec.maps["host.map"].template`. */
  readonly templates: ReadonlyMap<string, LocatedText>;
  /** The position of a field, or of its nearest existing parent. */
  locate(field: string): SourcePosition;
}

interface Kustomization {
  readonly file: string;
  readonly note: string;
}

export interface LoadedFiles {
  readonly objects: readonly LoadedObject[];
  readonly problems: readonly ConfigProblem[];
  /** Documents that were skipped, with the reason. */
  readonly notes: readonly string[];
  /** The kustomizations among those, each with its entry in `notes`. */
  readonly kustomizations?: readonly Kustomization[];
}

const TEXT_KEYS: ReadonlySet<unknown> = new Set(["template", "bindingsTemplate", "pattern", "replace", "source"]);

/** Yields the field path and text of each template and post-processor parameter. */
export function* findTemplates(value: unknown, path: readonly (string | number)[] = []): Generator<[string, string]> {
  if (typeof value === "string" && TEXT_KEYS.has(path.at(-1))) yield [fieldPath(...path), value];
  if (typeof value !== "object" || value === null || path.at(-1) === "validationTests") return;
  for (const [key, member] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    yield* findTemplates(member, [...path, key]);
  }
}

class DocumentObject implements LoadedObject {
  readonly object: KubeObject;
  readonly #document: Document;
  /** The object's path in the document: empty, or `items[3].` in a list. */
  readonly #prefix: string;
  #templates: Map<string, LocatedText> | undefined;

  constructor(object: KubeObject, document: Document, prefix: string) {
    this.object = object;
    this.#document = document;
    this.#prefix = prefix;
  }

  get position(): SourcePosition {
    return this.locate("");
  }

  get templates(): ReadonlyMap<string, LocatedText> {
    const { file, locate } = this.#document;
    return (this.#templates ??= new Map(
      [...findTemplates(this.object)].map(([field, text]) => [
        field,
        { text, position: { file, line: locate(this.#prefix + field).valueLine } },
      ]),
    ));
  }

  locate(field: string): SourcePosition {
    const { file, line, locate } = this.#document;
    return { file, line: this.#prefix + field === "" ? line : locate(this.#prefix + field).line };
  }
}

export function toConfigProblem({ file, line, message, hint }: FileProblem): ConfigProblem {
  return {
    kind: "file",
    object: file,
    field: "",
    message,
    ...(hint !== undefined && { hint }),
    ...(line !== undefined && { position: { file, line } }),
  };
}

/** Flattens lists. Items of a typed list, such as ConfigMapList, inherit its kind and version. */
function* flatten(value: unknown, prefix: string): Generator<[Record<string, unknown>, string]> {
  const object = isRecord(value) ? value : {};
  const { apiVersion, kind, items } = object;
  if (typeof kind !== "string" || !kind.endsWith("List") || !(Array.isArray(items) || items === null)) {
    return yield [object, prefix];
  }
  const inherited = kind === "List" ? {} : { apiVersion, kind: kind.slice(0, -"List".length) };
  for (const [index, item] of ((items ?? []) as unknown[]).entries()) {
    yield* flatten(isRecord(item) ? { ...inherited, ...item } : item, `${prefix}items[${index}].`);
  }
}

/** Helm charts often leave `namespace:` or `labels:` without a value. */
function cleanMetadata(metadata: unknown): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(isRecord(metadata) ? metadata : {}).filter(([, value]) => value !== null && value !== ""),
  );
}

/** These kinds have no nullable field. For others, only their schema tells whether a null is kept. */
const WITHOUT_NULLS =
  /^(v1 Service$|(gateway\.)?networking\.(x-)?k8s\.io\/|cert-manager\.io\/|\S+ HAProxyRoutePolicy$)/;

/** Helm leaves a field without a value after an empty loop, and the API server drops it. */
function dropNullFields(value: unknown): void {
  if (Array.isArray(value)) return value.forEach(dropNullFields);
  if (!isRecord(value)) return;
  for (const [key, member] of Object.entries(value)) {
    if (member === null) Reflect.deleteProperty(value, key);
    else if (key !== "metadata") dropNullFields(member);
  }
}

function findIdentityError(
  { apiVersion, kind }: Record<string, unknown>,
  { name, namespace = "default" }: Record<string, unknown>,
): string | undefined {
  const fields = Object.entries({ apiVersion, kind, "metadata.name": name, "metadata.namespace": namespace });
  const missing = fields.filter(([, value]) => (value ?? "") === "").map(([field]) => field);
  if (missing.length > 0) return `missing ${missing.join(", ")}`;
  const mistyped = fields.find(([, value]) => typeof value !== "string");
  return mistyped && `${mistyped[0]} must be a string; quote the value`;
}

export function toObjects({ documents, problems: fileProblems }: Documents): LoadedFiles {
  const objects: LoadedObject[] = [];
  const problems = [...fileProblems];
  const notes: string[] = [];
  const kustomizations: Kustomization[] = [];
  for (const document of documents) {
    const { file } = document;
    for (const [value, prefix] of flatten(document.value, "")) {
      const metadata = cleanMetadata(value["metadata"]);
      const error = findIdentityError(value, metadata);
      if (error === undefined) {
        const object = { ...value, metadata } as unknown as KubeObject;
        if (WITHOUT_NULLS.test(`${object.apiVersion} ${object.kind}`)) dropNullFields(object);
        objects.push(new DocumentObject(object, document, prefix));
        continue;
      }
      const { line } = document.locate(prefix);
      if (value["kind"] === "Kustomization" || /(^|\/)kustomization\.ya?ml$/.test(file)) {
        const note = `${file}:${line}: kustomizations are not evaluated`;
        notes.push(note);
        kustomizations.push({ file, note });
      } else if (metadata["name"] === undefined && metadata["generateName"] !== undefined) {
        notes.push(`${file}:${line}: the object has generateName but no name`);
      } else {
        problems.push({
          file,
          line,
          message: `${prefix.slice(0, -1) || "the document"} is not a Kubernetes object: ${error}`,
        });
      }
    }
  }
  return { objects, problems: problems.map(toConfigProblem), notes, kustomizations };
}

/** Reads files, directories and `-` (standard input). */
export function loadFiles(paths: readonly string[], options: { readonly recursive?: boolean } = {}): LoadedFiles {
  return toObjects(readDocuments(paths, options));
}

/** Like `loadFiles`, but skips the files of a directory that are no manifests. */
export function loadRepository(paths: readonly string[], recursive: boolean): LoadedFiles {
  const documents = readRepository(paths, recursive);
  const files = toObjects(documents);
  return { ...files, notes: [...documents.notes, ...files.notes] };
}

/** `file` is the name that positions and problems carry. */
export function parseObjects(text: string, file: string): LoadedFiles {
  return toObjects(parseDocuments(text, file));
}
