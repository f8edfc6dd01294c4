/**
 * A copy of a kustomization in which every reference is checked and rewritten. Charts and remote resources are
 * rendered first, so that one which fails leaves the others intact.
 */
import { join, relative } from "node:path/posix";
import { isRecord } from "../../../common/json.ts";
import type { LoadedObject, SourcePosition } from "../../../engine/config/index.ts";
import { formatYaml } from "../../../engine/manifest/index.ts";
import { stringsAt, valuesAt } from "../../input/model/references.ts";
import { isWithin } from "../git/tree.ts";
import type { Build, Omission } from "./build.ts";
import { type Fields, omit, parseAll, pick, recordsAt, textAt, toComparable } from "./fields.ts";
import { parseOutput } from "./helm.ts";
import {
  findKustomization,
  listReferences,
  parseKustomization,
  PLUGIN_FIELDS,
  TRANSFORMING_FIELDS,
} from "./kustomization.ts";
import { inflateChart } from "./kustomize-charts.ts";
import { dropMissingTargets, listGenerated, type Target } from "./kustomize-targets.ts";
import { BuildError, type Files } from "./tools.ts";
import { withPosition } from "../../input/loading.ts";

const REMOTE = /^((git::)?https?:\/\/|ssh:\/\/|git@|github\.com[/:])/;

/** Kustomize also tries an address as a path, and passes its `ref` to Git as an argument. */
const isRemote = (reference: string): boolean => REMOTE.test(reference) && !/\.\.|=(-|%2d)/i.test(reference);
const isInline = (entry: string): boolean => /\n|^\s*\{/.test(entry);
const formatObjects = (objects: readonly LoadedObject[]): string =>
  objects.map(({ object }) => formatYaml(object)).join("---\n");

interface Layer {
  readonly directory: string;
  readonly fields: Fields;
  readonly position: SourcePosition;
  /** What the enclosing kustomizations do to its resources. */
  readonly transforms: Fields;
  /** For a component: some of the resources that it edits were left out. */
  readonly lacksResources?: boolean | undefined;
}

export class KustomizationCopy {
  readonly files: Files = new Map();
  /** The rewritten kustomization of each directory. */
  readonly kustomizations = new Map<string, string>();
  /** The objects of each resource file. */
  readonly sources = new Map<string, readonly LoadedObject[]>();
  /** Where Kustomize would look for each remote component if it took the address for a path. */
  readonly remotePaths: string[] = [];
  readonly #build: Build;
  readonly #generated: Target[] = [];
  /** For each directory that is copied, the charts and remote resources that it lacks. */
  readonly #visited = new Map<string, readonly Omission[]>();

  constructor(build: Build) {
    this.#build = build;
  }

  /** Flux lets a kustomization read files outside its directory. They move inside, where Kustomize permits them. */
  #addFile({ directory }: Layer, reference: string): string {
    if (isRemote(reference)) return reference;
    const path = this.#build.resolve(directory, reference);
    const target = isWithin(path, directory) ? path : join(directory, ".outside", path);
    this.files.set(target, this.#build.readText(path));
    return `./${relative(directory, target)}`;
  }

  /** Leaves out an empty or encrypted file. */
  #addUnlessEmpty(layer: Layer, reference: string): string[] {
    const name = this.#addFile(layer, reference);
    return this.files.get(join(layer.directory, name)) === "" ? [] : [name];
  }

  addObjects(directory: string, objects: readonly LoadedObject[]): string {
    const name = `./.rendered-${this.sources.size}.yaml`;
    this.files.set(join(directory, name), formatObjects(objects));
    this.sources.set(join(directory, name), objects);
    return name;
  }

  async #addDirectory({ directory: parent, transforms, lacksResources }: Layer, directory: string): Promise<string> {
    const file = findKustomization(this.#build.tree, directory);
    if (file === undefined) throw new BuildError(`${directory} has no kustomization.yaml`);
    // A base is copied once, but each of its users may patch the missing objects in another way.
    for (const omission of this.#visited.get(directory) ?? []) {
      this.#build.omissions.push({ ...omission, inputs: { ...omission.inputs, ...transforms } });
    }
    if (!this.#visited.has(directory)) {
      const fields = parseKustomization(this.#build.readText(file), file);
      await this.addLayer({ directory, fields, position: { file, line: 1 }, transforms, lacksResources });
    }
    return `./${relative(`/${parent}`, `/${directory}`)}`;
  }

  async #addRemote({ directory, position, transforms }: Layer, url: string): Promise<string> {
    const owner = { subject: `a remote resource of ${directory}`, position };
    const objects = await this.#build.attempt(owner, { url, ...transforms }, async ({ tools }) => {
      const output = await tools.kustomize(".", new Map([["kustomization.yaml", formatYaml({ resources: [url] })]]));
      return parseOutput(output).map(({ object }) => withPosition(object, position));
    });
    return this.addObjects(directory, objects);
  }

  async #addResource(layer: Layer, reference: string): Promise<string[]> {
    if (isRemote(reference)) return [await this.#addRemote(layer, reference)];
    const { tree } = this.#build;
    const path = this.#build.resolve(layer.directory, reference);
    if (tree.isDirectory(path)) return [await this.#addDirectory(layer, path)];
    const names = this.#addUnlessEmpty(layer, reference);
    for (const name of names) this.sources.set(join(layer.directory, name), tree.parse(path).objects);
    return names;
  }

  /** Only Kustomize's built-in plugins run. */
  async #addPlugin(layer: Layer, entry: string): Promise<string[]> {
    const { tree } = this.#build;
    const { directory, position } = layer;
    const path = isInline(entry) ? undefined : this.#build.resolve(directory, entry);
    if (path !== undefined && tree.isDirectory(path)) return [await this.#addDirectory(layer, path)];
    const configs = parseAll(path === undefined ? entry : this.#build.readText(path), path ?? position.file);
    const files = [...listReferences(tree, directory, configs)].map((file) => [file, this.#build.read(file)] as const);
    if (configs.every((each) => textAt(each, "apiVersion") === "builtin")) {
      for (const [file, content] of files) this.files.set(file, content);
      const name = `./.plugin-${this.files.size}.yaml`;
      this.files.set(join(directory, name), configs.map(formatYaml).join("---\n"));
      return [name];
    }
    const inputs = {
      "its configuration": configs,
      ...Object.fromEntries(files.map(([file, content]) => [file, String(content)])),
    };
    this.#build.omissions.push({
      subject: path ?? position.file,
      position,
      reason: "Kustomize plugins are not run",
      inputs,
    });
    return [];
  }

  #addGenerator(layer: Layer, generator: Fields): Fields {
    const files = stringsAt(generator, "files").map((entry) => {
      const [, key = "", path = ""] = /^([^=]*=)?(.*)$/s.exec(entry)!;
      return key + this.#addFile(layer, path);
    });
    const envs = [...stringsAt(generator, "envs"), ...stringsAt(generator, "env")].map((path) =>
      this.#addFile(layer, path),
    );
    return { ...omit(generator, ["env"]), files, envs };
  }

  /** Returns the fields that name files, with their new paths. */
  #addNamedFiles(layer: Layer): Fields {
    const { fields } = layer;
    const withPath = (entry: unknown): unknown[] => {
      if (typeof entry === "string") return isInline(entry) ? [entry] : this.#addUnlessEmpty(layer, entry);
      const reference = textAt(entry, "path");
      if (!isRecord(entry) || reference === undefined) return [entry];
      return this.#addUnlessEmpty(layer, reference).map((path) => ({ ...entry, path }));
    };
    const result: Record<string, unknown> = { openapi: valuesAt(fields, "openapi").flatMap(withPath)[0] };
    for (const key of [
      "patches",
      "patchesJson6902",
      "patchesStrategicMerge",
      "replacements",
      "configurations",
      "crds",
    ]) {
      result[key] = valuesAt(fields, key).flatMap(withPath);
    }
    for (const key of ["configMapGenerator", "secretGenerator"]) {
      result[key] = recordsAt(fields, key).map((generator) => this.#addGenerator(layer, generator));
    }
    return pick(result, Object.keys(fields));
  }

  #withOwnTransforms(layer: Layer): Layer {
    const { tree } = this.#build;
    const own = pick(layer.fields, TRANSFORMING_FIELDS);
    const files = [...listReferences(tree, layer.directory, own)].map(
      (file) => [`${file}:`, toComparable(tree.text(file))] as const,
    );
    return {
      ...layer,
      transforms: { ...layer.transforms, [`${layer.directory}:`]: own, ...Object.fromEntries(files) },
    };
  }

  #listTargets(): Target[] {
    const objects = [...this.sources.values()].flat().map(({ object }) => object);
    return [...objects, ...this.#generated];
  }

  async #dropMissingTargets(layer: Layer, given: Fields, mergeable: readonly Target[]): Promise<Fields> {
    const { directory } = layer;
    const targets = { mergeable, patchable: this.#listTargets() };
    // A remote patch may be out of reach too. It then becomes an empty file, which is dropped.
    const patches: string[] = [];
    for (const entry of stringsAt(given, "patchesStrategicMerge")) {
      patches.push(isRemote(entry) ? await this.#addRemote(layer, entry) : entry);
    }
    const fields = patches.length > 0 ? { ...given, patchesStrategicMerge: patches } : given;
    return dropMissingTargets(fields, targets, (path) => this.files.get(join(directory, path))?.toString());
  }

  async addLayer(given: Layer, rendered: readonly string[] = []): Promise<void> {
    const layer = this.#withOwnTransforms(given);
    const { directory, fields, position, transforms } = layer;
    this.#visited.set(directory, []);
    const firstOmission = this.#build.omissions.length;
    const resources = [...rendered];
    for (const reference of [...stringsAt(fields, "resources"), ...stringsAt(fields, "bases")]) {
      resources.push(...(await this.#addResource(layer, reference)));
    }
    for (const entry of recordsAt(fields, "helmCharts")) {
      const owner = { subject: `chart ${textAt(entry, "name")} of ${directory}`, position };
      const namespaces = Object.values(transforms).flatMap((each) => textAt(each, "namespace") ?? []);
      const inflate = (build: Build): Promise<LoadedObject[]> =>
        inflateChart(build, owner, { directory, kustomization: fields, namespaces }, entry);
      resources.push(
        this.addObjects(directory, await this.#build.attempt(owner, { helmCharts: entry, ...transforms }, inflate)),
      );
    }
    const listMissing = (): Omission[] =>
      this.#build.omissions.slice(firstOmission).filter(({ hidesObjects }) => hidesObjects);
    const lacksResources = (): boolean => layer.lacksResources === true || listMissing().length > 0;
    // Kustomize runs a kustomization's generators before its components.
    const mergeable = this.#listTargets();
    this.#generated.push(...listGenerated(fields));
    const components: string[] = [];
    for (const reference of stringsAt(fields, "components")) {
      if (isRemote(reference)) this.remotePaths.push(join(directory, reference, "."));
      const parent = { ...layer, lacksResources: lacksResources() };
      components.push(
        isRemote(reference) ? reference : await this.#addDirectory(parent, this.#build.resolve(directory, reference)),
      );
    }
    const plugins: Record<string, string[]> = {};
    for (const key of PLUGIN_FIELDS) {
      plugins[key] = [];
      for (const entry of stringsAt(fields, key)) plugins[key].push(...(await this.#addPlugin(layer, entry)));
    }
    const kept = omit(fields, ["bases", "helmCharts", "helmGlobals"]);
    const rewritten = { ...kept, ...this.#addNamedFiles(layer), ...plugins, resources, components };
    const buildable = lacksResources() ? await this.#dropMissingTargets(layer, rewritten, mergeable) : rewritten;
    this.kustomizations.set(directory, formatYaml(buildable));
    this.#visited.set(directory, listMissing());
  }
}
