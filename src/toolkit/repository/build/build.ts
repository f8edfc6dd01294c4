/** Records what the rendering of one part reads, and what it has to leave out. */
import { hash } from "node:crypto";
import type { LoadedObject, SourcePosition } from "../../../engine/config/index.ts";
import { withObject } from "../../input/loading.ts";
import { explainUnreadable, isUnreadable, mayHoldObjects, resolvePath, type Tree } from "../git/tree.ts";
import { type Fields, omit, toComparable } from "./fields.ts";
import { BuildError, type Tools } from "./tools.ts";

export interface Subject {
  /** An object, a file or a directory. */
  readonly subject: string;
  readonly position: SourcePosition;
}

/** Something that was not rendered or not applied. */
export interface Omission extends Subject {
  readonly reason: string;
  /** All that its effect depends on. The change touches it if these differ. Reports show only their keys. */
  readonly inputs: Fields;
  /** It matters only if both versions have it, with different inputs. */
  readonly isAssumption?: boolean;
  /** It matters only if the new version has it. */
  readonly isHarmlessFault?: boolean;
  /** It stands for objects that the enclosing part may patch, so it depends on that part's inputs too. */
  readonly hidesObjects?: boolean;
  /** It matters only if something that shapes routes refers to this name. */
  readonly neededAs?: string;
  /** Identifies the entry point or deployer whose build has failed. */
  readonly failedBuild?: string;
  /** That build worked in the old version. */
  readonly isNewFailure?: boolean;
}

export const ofPath = (file: string): Subject => ({ subject: file, position: { file, line: 1 } });

export function withDefaultNamespace(source: LoadedObject, namespace: string | undefined): LoadedObject {
  const { object } = source;
  if (namespace === undefined || /^(Namespace|Cluster\w+|\w+Class)$/.test(object.kind)) return source;
  return withObject(source, { ...object, metadata: { namespace, ...object.metadata } });
}

/** A template is compared as text even if it is valid YAML, because Helm also runs the actions in its comments. */
function toInput(path: string, text: string): unknown {
  const isTemplate = /(^|\/)templates\//.test(path) && text.includes("{{");
  return isTemplate ? text : toComparable(text);
}

export class Build {
  readonly tree: Tree;
  readonly tools: Tools;
  readonly usedFiles = new Set<string>();
  /** Files that a template may read. They count as inputs if the rendering fails. */
  readonly offeredFiles = new Set<string>();
  readonly omissions: Omission[] = [];

  constructor(tree: Tree, tools: Tools) {
    this.tree = tree;
    this.tools = tools;
  }

  /** Throws BuildError unless the tree has this file or directory. */
  resolve(directory: string, reference: string): string {
    const path = resolvePath(directory, reference);
    if (path !== undefined && (this.tree.isFile(path) || this.tree.isDirectory(path))) return path;
    throw new BuildError(`${path ?? reference} is not among the repository's files`);
  }

  read(path: string): Buffer {
    if (!this.tree.isFile(path)) throw new BuildError(`${path} is not a file of the repository`);
    this.usedFiles.add(path);
    return this.tree.read(path);
  }

  /** A file that is encrypted as a whole is left out, and reads as empty. */
  readText(path: string): string {
    const content = this.read(path);
    const text = this.tree.text(path);
    if (!isUnreadable(content) && !/^kind: ENC\[|^\$ANSIBLE_VAULT;/m.test(text)) return text;
    this.omitFile(path, explainUnreadable(content));
    return "";
  }

  /** Taking parameters from a manifest does not deploy it, so it stays an entry point unless another part uses it. */
  readParameters(path: string): string {
    const text = this.tree.text(path);
    const isManifest = mayHoldObjects(text) && this.tree.parse(path).objects.length > 0;
    if (!isManifest) return this.readText(path);
    this.offeredFiles.add(path);
    return text;
  }

  readObjects(path: string): readonly LoadedObject[] {
    const text = this.readText(path);
    if (!mayHoldObjects(text)) return [];
    const { objects, problems } = this.tree.parse(path);
    const [problem] = problems;
    const isManifest = text.includes("apiVersion") && /\bmetadata\b/.test(text);
    if (problem && isManifest) this.omitFile(path, problem.message, problem.position?.line);
    return objects;
  }

  omitFile(file: string, reason: string, line = 1): void {
    const inputs = { "its content": hash("sha256", this.read(file)) };
    this.omissions.push({ subject: file, position: { file, line }, reason, inputs });
  }

  /** `known` has the fields that are applied, and those that cannot affect a route. */
  omitUnknownFields(owner: Subject, prefix: string, fields: Fields, known: readonly string[]): void {
    for (const [key, value] of Object.entries(omit(fields, known))) {
      this.omissions.push({
        ...owner,
        reason: `${prefix}.${key} is not applied`,
        inputs: { [`${prefix}.${key}`]: value },
      });
    }
  }

  /** If `render` fails, its result is left out, and depends on `inputs` and on the files that it has read. */
  async attempt<T>(
    owner: Subject,
    inputs: Fields,
    render: (build: Build) => Promise<readonly T[]>,
  ): Promise<readonly T[]> {
    const inner = new Build(this.tree, this.tools);
    try {
      return await render(inner);
    } catch (error) {
      if (!(error instanceof BuildError)) throw error;
      const files = Object.fromEntries(
        [...inner.usedFiles, ...inner.offeredFiles].map((path) => [`${path}:`, toInput(path, this.tree.text(path))]),
      );
      this.omissions.push({ ...owner, reason: error.message, inputs: { ...inputs, ...files }, hidesObjects: true });
      return [];
    } finally {
      for (const path of inner.usedFiles) this.usedFiles.add(path);
      for (const path of inner.offeredFiles) this.offeredFiles.add(path);
      for (const each of inner.omissions) {
        const inherited = { ...each.inputs, parent: [each.inputs["parent"], inputs] };
        this.omissions.push(each.hidesObjects ? { ...each, inputs: inherited } : each);
      }
    }
  }
}
