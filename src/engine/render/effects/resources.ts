/** Parses the output of `k8sResources` templates. A document whose text is unchanged is not parsed again. */
import { isRecord } from "../../../common/json.ts";
import { parseYaml } from "../../manifest/index.ts";
import { deepFreeze, type KubeObject, sameJson } from "../../stores/index.ts";
import type { TemplateProblem } from "../../templating/types.ts";
import type { Root } from "../compile/entry-points.ts";
import type { Slices } from "../graph/time-slicer.ts";
import { templateProblem } from "../problems.ts";
import type { RenderedResource } from "../types.ts";
import { TreeTable } from "./effect-table.ts";
import { resourceKey } from "./validate.ts";

/** The resources of one document by key, or the reason why it is invalid. */
type Parsed = ReadonlyMap<string, RenderedResource> | string;

interface Document {
  readonly text: string;
  readonly line: number;
  readonly parsed: Parsed;
}

export interface InvalidDocument {
  readonly problem: TemplateProblem;
  /** Where the document starts in the template's output. */
  readonly line: number;
}

export class RenderedResources {
  table: TreeTable<RenderedResource>;
  invalid: readonly InvalidDocument[];
  readonly #documents: Map<Root, readonly Document[]>;
  #keys: readonly string[];

  constructor(from?: RenderedResources) {
    this.table = from?.table ?? new TreeTable();
    this.invalid = from?.invalid ?? [];
    this.#documents = new Map(from && from.#documents);
    this.#keys = from === undefined ? [] : from.#keys;
  }

  async update(root: Root, output: string, slices: Slices): Promise<void> {
    const known = new Map(this.#documents.get(root)?.map(({ text, parsed }) => [text, parsed]));
    const documents: Document[] = [];
    let line = 1;
    for (const text of output.split(/^(?=---(?:\s|$))/m)) {
      documents.push({ text, line, parsed: known.get(text) ?? parseDocument(root, text) });
      for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) line++;
      if (slices.due()) await slices.turn();
    }
    this.#documents.set(root, documents);
    this.#collect();
  }

  #collect(): void {
    const resources = new Map<string, RenderedResource>();
    const invalid: InvalidDocument[] = [];
    for (const [{ id }, documents] of this.#documents) {
      for (const { line, parsed } of documents) {
        const reject = (message: string, hint: string): void => {
          invalid.push({
            line,
            problem: templateProblem(id.template, `the document at output line ${line} ${message}`, hint),
          });
        };
        if (typeof parsed === "string") {
          reject(parsed, "each document needs apiVersion, kind and metadata.name; quote values with toJSON");
          continue;
        }
        for (const [key, resource] of parsed) {
          const { kind, metadata } = resource.object;
          const first = resources.get(key);
          if (first === undefined) {
            resources.set(key, resource);
          } else if (!sameJson(first.object, resource.object)) {
            reject(`defines ${kind} ${metadata.name} again with different content`, "render each object once");
          }
        }
      }
    }
    const removed = this.#keys.filter((key) => !resources.has(key)).map((key) => [key, undefined] as const);
    this.table = this.table.update([...removed, ...resources]);
    this.#keys = [...resources.keys()];
    this.invalid = invalid;
  }
}

function parseDocument({ name, entry }: Root, text: string): Parsed {
  let values: readonly unknown[];
  try {
    // Parsed strings are slices of their input. Parsing a copy keeps them from retaining the whole output.
    values = parseYaml(Buffer.from(text).toString());
  } catch {
    // The parser's message may quote the document, which may be a Secret.
    return "is not valid YAML";
  }
  const resources = new Map<string, RenderedResource>();
  for (const value of values) {
    if (!isRecord(value)) return "is not an object";
    const metadata = isRecord(value["metadata"]) ? value["metadata"] : {};
    const required = { apiVersion: value["apiVersion"], kind: value["kind"], "metadata.name": metadata["name"] };
    for (const [field, given] of Object.entries(required)) {
      if (typeof given !== "string" || given === "") return `needs a string in ${field}`;
    }
    const namespace = metadata["namespace"] ?? "";
    if (typeof namespace !== "string") return "needs a string in metadata.namespace";
    const object = deepFreeze(value as KubeObject);
    const key = resourceKey({ ...object, namespace, name: object.metadata.name });
    resources.set(key, { template: name, object, createOnlyFields: entry.createOnlyFields ?? [] });
  }
  return resources;
}
