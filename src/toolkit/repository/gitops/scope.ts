/** What an object of Flux or Argo CD can refer to. */
import { join } from "node:path/posix";
import type { LoadedObject } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { describeObject } from "../../input/model/references.ts";
import { listSecretSources } from "../../input/model/secret-sources.ts";
import type { Build, Omission, Subject } from "../build/build.ts";
import { type Fields, recordAt, textAt } from "../build/fields.ts";
import { BuildError } from "../build/tools.ts";
import { listAncestors } from "../git/tree.ts";

export interface Surroundings {
  readonly remoteUrls: readonly string[];
  /** The objects of all files, as they are written. */
  readonly written: readonly LoadedObject[];
  /** From the settings: they take the place of missing or encrypted ones. */
  readonly standIns: readonly LoadedObject[];
  readonly variables: Readonly<Record<string, string>>;
  /** The plugins of Argo CD that do nothing but run Kustomize or Helm. */
  readonly plainPlugins: readonly string[];
  readonly annotationPrefixes: readonly string[];
}

/** The content of a ConfigMap or Secret. */
export interface Data {
  /** The text is undefined if it is not readable. */
  readonly entries: ReadonlyMap<string, string | undefined>;
  /** It may have other entries too. */
  readonly isOpen: boolean;
  /** An unreadable entry can differ only if this does. */
  readonly originOf: (key: string) => unknown;
}

export interface GitSource {
  readonly url: string | undefined;
  readonly revision: unknown;
  readonly isOwn?: boolean;
}

export const subjectOf = ({ object, position }: LoadedObject): Subject => ({
  subject: describeObject(object),
  position,
});

/** `owner/name`, which is the same over HTTPS and SSH. */
const nameOfRepository = (url: string): string =>
  url
    .toLowerCase()
    .replace(/(\.git)?\/*$/, "")
    .split(/[/:]/)
    .slice(-2)
    .join("/");

function readData(object: KubeObject | undefined): Data {
  if (object === undefined) return { entries: new Map(), isOpen: true, originOf: () => undefined };
  const stringData = recordAt(object, "stringData");
  const stored = { ...recordAt(object, "data"), ...stringData };
  const [source] = listSecretSources([object]);
  if (source !== undefined) {
    return {
      entries: source.entries,
      isOpen: source.hasUnnamedEntries === true,
      originOf: (key) => stored[key] ?? source.origin,
    };
  }
  const entries = Object.entries(stored).map(([key, value]) => {
    const isEncoded = object.kind === "Secret" && !(key in stringData);
    const text = Buffer.from(String(value), isEncoded ? "base64" : "utf8").toString();
    return [key, text.includes("ENC[AES256_GCM") ? undefined : text] as const;
  });
  return { entries: new Map(entries), isOpen: false, originOf: (key) => stored[key] };
}

function createMatcher(reference: Fields, { object: user }: LoadedObject): (candidate: LoadedObject) => boolean {
  const namespace = textAt(reference, "namespace") ?? user.metadata.namespace;
  return ({ object }) => {
    if (namespace !== undefined && (object.metadata.namespace ?? namespace) !== namespace) return false;
    if (object.kind === reference["kind"]) return object.metadata.name === reference["name"];
    return reference["kind"] === "Secret" && listSecretSources([object])[0]?.metadata.name === reference["name"];
  };
}

export class Scope {
  readonly surroundings: Surroundings;
  /** The objects that are rendered so far. */
  readonly objects: LoadedObject[] = [];
  /** The ConfigMaps and Secrets that hold nothing but values of releases. */
  readonly valueSources = new Set<KubeObject | undefined>();
  /** The variables without a known value, each with the text that stands in for it. */
  readonly unknownVariables: { readonly standIn: string; readonly omission: Omission }[] = [];

  constructor(surroundings: Surroundings) {
    this.surroundings = surroundings;
  }

  isRendered(reference: Fields, user: LoadedObject): boolean {
    return this.objects.some(createMatcher(reference, user));
  }

  /** A required object that nothing deploys was probably applied by hand, so the nearest file with it counts. */
  find(reference: Fields, user: LoadedObject, siblings: readonly LoadedObject[] = []): KubeObject | undefined {
    const matches = createMatcher(reference, user);
    const rendered = this.objects.findLast(matches) ?? siblings.find(matches);
    if (rendered !== undefined || reference["optional"] === true) return rendered?.object;
    const near = new Set(listAncestors(user.position.file));
    const nearness = ({ position }: LoadedObject): number =>
      listAncestors(position.file).filter((each) => near.has(each)).length;
    return this.surroundings.written.filter(matches).sort((a, b) => nearness(b) - nearness(a))[0]?.object;
  }

  findData(reference: Fields, user: LoadedObject, siblings: readonly LoadedObject[] = []): Data {
    return readData(this.find(reference, user, siblings));
  }

  findStandIn(reference: Fields, user: LoadedObject, key: string): string | undefined {
    return readData(this.surroundings.standIns.find(createMatcher(reference, user))?.object).entries.get(key);
  }

  /**
   * Resolves a path of a source in this repository, or throws BuildError. A fork or a mirror has another URL, so a source
   * also counts as this repository if the path exists here.
   */
  resolveInSource(build: Build, owner: Subject, { url, revision, isOwn }: GitSource, reference: string): string {
    const path = join(".", reference, ".");
    const isKnown =
      url === undefined || isOwn || this.surroundings.remoteUrls.map(nameOfRepository).includes(nameOfRepository(url));
    if (!isKnown && (path === "." || build.tree.list(path).length === 0)) {
      throw new BuildError(`its source is another repository, ${nameOfRepository(url)}`);
    }
    const reason = "its source is taken to be this checkout";
    build.omissions.push({ ...owner, reason, inputs: { source: { url, revision } }, isAssumption: true });
    return build.resolve(".", path);
  }
}
