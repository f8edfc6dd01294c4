/**
 * Reads the static configuration of a Deployment or DaemonSet that runs Traefik: from its flags, its variables, or a
 * file that it mounts from a ConfigMap or Secret.
 */
import { posix } from "node:path";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { dig, type Fields, itemsAt, type ObjectIndex, textAt, textsAt } from "../gateway/objects.ts";
import { parseMap, readData } from "../releases.ts";
import { type Option, optionsOfFlags, optionsOfTree, optionsOfVariables, StaticOptions } from "./options.ts";

export interface Installation {
  /** The workload, or the object with the Helm values. It gets the findings. */
  readonly source: KubeObject;
  readonly podTemplate: unknown;
  readonly options: StaticOptions;
  /** Describes each part of the configuration that could not be read. */
  readonly unread: readonly string[];
  /** The paths of the Helm values that are neither translated nor harmless. */
  readonly unknownValues: readonly string[];
  /** The texts of the file provider. Undefined stands for one that is not in a ConfigMap of the input. */
  readonly providerFiles: readonly (string | undefined)[];
  /** The objects that Traefik's chart would create. */
  readonly generated: readonly KubeObject[];
}

const IMAGE = /(^|[-/])traefik([:@][^/]*)?$/;
const DEFAULT_FILES = ["/etc/traefik", ""].flatMap((folder) =>
  ["toml", "yaml", "yml"].map((extension) => `${folder}/traefik.${extension}`),
);

class ContainerReader {
  readonly unread: string[] = [];
  readonly #index: ObjectIndex;
  readonly #workload: KubeObject;
  readonly #container: Fields;

  constructor(index: ObjectIndex, workload: KubeObject, container: Fields) {
    this.#index = index;
    this.#workload = workload;
    this.#container = container;
  }

  /** The data of the ConfigMap or else the Secret that a reference names. */
  #data(configMap: unknown, secret: unknown): Map<string, string> | undefined {
    if (configMap !== undefined) return readData(this.#index, this.#workload, "ConfigMap", textAt(configMap, "name"));
    return readData(this.#index, this.#workload, "Secret", textAt(secret, "name") || textAt(secret, "secretName"));
  }

  #variables(): { variables: Map<string, string>; unread: string[] } {
    const variables = new Map<string, string>();
    const unread: string[] = [];
    for (const source of itemsAt(this.#container, "envFrom")) {
      const data = this.#data(source["configMapRef"], source["secretRef"]);
      if (data === undefined) unread.push("A source in envFrom is not in the input");
      for (const [name, value] of data ?? []) variables.set(textAt(source, "prefix") + name, value);
    }
    for (const { name, value, valueFrom } of itemsAt(this.#container, "env")) {
      const configMap = dig(valueFrom, "configMapKeyRef");
      const secret = dig(valueFrom, "secretKeyRef");
      const text = value ?? this.#data(configMap, secret)?.get(textAt(configMap ?? secret, "key"));
      if (typeof text === "string") variables.set(String(name), text);
      else if (String(name).startsWith("TRAEFIK_")) unread.push(`The value of ${String(name)} is not in the input`);
    }
    return { variables, unread };
  }

  #volumeOf(mount: Fields): Fields {
    const volumes = itemsAt(this.#workload, "spec", "template", "spec", "volumes");
    return volumes.find(({ name }) => name === mount["name"]) ?? {};
  }

  /** Undefined if no volume provides the file. It has no `text` if the volume's content is unknown. */
  #file(path: string): { path: string; text?: string } | undefined {
    const folderOf = (mount: Fields): string => posix.join(textAt(mount, "mountPath"), "/");
    const mounts = itemsAt(this.#container, "volumeMounts").filter((each) => `${path}/`.startsWith(folderOf(each)));
    // The innermost mount hides the others.
    const [mount] = mounts.sort((a, b) => folderOf(b).length - folderOf(a).length);
    if (mount === undefined) return undefined;
    const { configMap, secret } = this.#volumeOf(mount);
    const data = this.#data(configMap, secret);
    if (data === undefined) return { path: textAt(mount, "mountPath") };
    const inVolume = posix.join(textAt(mount, "subPath"), path.slice(folderOf(mount).length));
    const renamed = itemsAt(configMap ?? secret, "items").find((item) => item["path"] === inVolume);
    const text = data.get(renamed ? textAt(renamed, "key") : inVolume);
    return text === undefined ? undefined : { path, text };
  }

  /** The options in the file that `--configFile` names, or else in the first default file that exists. */
  #fileOptions(named: string): Option[] | undefined {
    const file = named
      ? (this.#file(posix.resolve("/", named)) ?? { path: named })
      : DEFAULT_FILES.map((path) => this.#file(path)).find(Boolean);
    if (file === undefined) return undefined;
    if (file.text === undefined) {
      this.unread.push(`The content of ${file.path} is not in the input`);
      return undefined;
    }
    const tree = file.path.endsWith(".toml") ? undefined : parseMap(file.text);
    if (tree === undefined) this.unread.push(`${file.path} cannot be read as YAML`);
    // A provider without a value is on too.
    const bare = Object.entries(itemsAt(tree, "providers")[0] ?? {}).filter(([, settings]) => settings === null);
    return [...optionsOfTree(tree), ...bare.map(([name]): Option => [`providers.${name}`, "true"])];
  }

  /** A Secret's files stay unread, because the report would print them. */
  providerFiles(options: StaticOptions): (string | undefined)[] {
    const path = options.get("providers.file.directory") || options.get("providers.file.filename");
    if (path === "") return [];
    const isWithin = (inner: string, outer: string): boolean =>
      posix.join(inner, "/").startsWith(posix.join(outer, "/"));
    return itemsAt(this.#container, "volumeMounts").flatMap((mount) => {
      const mountPath = textAt(mount, "mountPath");
      const isInside = isWithin(mountPath, path);
      if (!isInside && !isWithin(path, mountPath)) return [];
      const { configMap } = this.#volumeOf(mount);
      const data = configMap === undefined ? undefined : this.#data(configMap, undefined);
      if (data === undefined) return [undefined];
      const isFolder = isInside && mount["subPath"] === undefined;
      const paths = isFolder
        ? [...data.keys()].map((key) => posix.join(mountPath, key))
        : [isInside ? mountPath : path];
      return paths.map((each) => (/\.ya?ml$/.test(each) ? this.#file(each)?.text : undefined));
    });
  }

  /** Traefik uses only the first that it finds of a file, flags and variables. */
  options(): Option[] {
    const { variables, unread } = this.#variables();
    const expand = (word: string): string =>
      word.replace(/\$\((\w+)\)/g, (reference, name: string) => variables.get(name) ?? reference);
    const words = [...textsAt(this.#container, "command"), ...textsAt(this.#container, "args")].map(expand);
    if (words.includes("-c")) {
      this.unread.push("A shell script starts Traefik");
      return [];
    }
    const flags = optionsOfFlags(words);
    const fromFile = this.#fileOptions(new StaticOptions(flags).get("configFile"));
    if (fromFile !== undefined) return fromFile;
    if (flags.length > 0) return flags;
    this.unread.push(...unread);
    return optionsOfVariables(variables);
  }
}

/** The flags identify a renamed image. */
const runsTraefik = (container: Fields): boolean =>
  IMAGE.test(textAt(container, "image")) ||
  textsAt(container, "args").some((word) => /^--providers\.kubernetes/i.test(word));

export function findWorkloads(index: ObjectIndex): Installation[] {
  return [...index.ofType("apps/Deployment"), ...index.ofType("apps/DaemonSet")].flatMap((source) => {
    const podTemplate = dig(source, "spec", "template");
    const container = itemsAt(podTemplate, "spec", "containers").find(runsTraefik);
    if (container === undefined) return [];
    const reader = new ContainerReader(index, source, container);
    const options = new StaticOptions(reader.options());
    const { unread } = reader;
    // Some applications run a Traefik of their own, which reads no Kubernetes objects.
    const isController = options.all.some(([name]) => /^providers\.kubernetes/i.test(name));
    if (options.all.length === 0 && unread.length === 0) unread.push("Its container has no configuration");
    if (!isController && unread.length === 0) return [];
    const providerFiles = reader.providerFiles(options);
    return { source, podTemplate, options, unread, unknownValues: [], providerFiles, generated: [] };
  });
}
