/** Loads the two versions of an environment with the platform's configuration, given or assumed. */
import { CONFIG_KIND, LIBRARY_KIND, type LoadedFiles, type LoadedObject } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import type { Loaded } from "../../../toolkit/input/loading.ts";
import { describeObject } from "../../../toolkit/input/model/references.ts";
import { holdBack } from "../../../toolkit/input/untrusted/hold-back.ts";
import {
  compareOmissions,
  type Content,
  type Environment,
  findNewClasses,
  type Gap,
  inferClasses,
  inferCrossNamespace,
  inferLibraries,
  type Settings,
  withClasses,
  withoutInvalid,
} from "../../../toolkit/repository/index.ts";
import { loadApplication } from "../../input/application.ts";
import { toVersions, type VersionFlags, type Versions } from "../versions.ts";

const toFiles = (objects: readonly LoadedObject[]): LoadedFiles => ({ objects, problems: [], notes: [] });
const isConfig = ({ object }: LoadedObject): boolean => object.kind === CONFIG_KIND;

export class Platform {
  /** The configuration without any object of the repository. */
  readonly defaults: Loaded;
  readonly #flags: VersionFlags;
  readonly #settings: Settings;
  readonly #shared: readonly LoadedObject[];
  readonly #isGiven: boolean;

  constructor(flags: VersionFlags, settings: Settings, shared: readonly LoadedObject[]) {
    this.#flags = flags;
    this.#settings = settings;
    this.#shared = shared;
    this.#isGiven = flags.values.length > 0 || shared.some(isConfig);
    this.defaults = loadApplication([], flags, toFiles(shared));
  }

  #chooseLibraries({ precedents }: Environment, notes: Set<string>): readonly string[] {
    if (this.#isGiven || precedents.some(isConfig)) return [];
    if (this.#settings.libraries !== undefined) return this.#settings.libraries;
    const libraries = inferLibraries(precedents, this.defaults);
    for (const name of libraries) notes.add(`assuming the library ${name}, which the old version uses`);
    return libraries;
  }

  #chooseSettings({ precedents, after }: Environment, notes: Set<string>): LoadedObject[] {
    if (this.#isGiven || [...precedents, ...after.objects].some(isConfig)) return [];
    const settings = inferCrossNamespace(precedents);
    if (settings.length > 0) notes.add("assuming traefik.allowCrossNamespace, which the old version needs");
    return settings;
  }

  #chooseClasses(environment: Environment, notes: Set<string>): { classes: KubeObject[]; gaps: Gap[] } {
    const { precedents, after } = environment;
    const { classes: names } = this.#settings;
    if (names !== undefined) {
      const used = inferClasses([...precedents, ...after.objects], this.defaults);
      return { classes: used.filter(({ metadata }) => names.includes(metadata.name)), gaps: [] };
    }
    if (this.#isGiven || precedents.some(isConfig)) return { classes: [], gaps: [] };
    const given = new Set(this.#shared.map(({ object }) => describeObject(object)));
    const classes = inferClasses(precedents, this.defaults).filter((each) => !given.has(describeObject(each)));
    for (const each of classes) {
      notes.add(`assuming that HAPTIC serves the ${describeObject(each)}, which the old version uses`);
    }
    const added = findNewClasses(environment, [...classes, ...this.#shared.map(({ object }) => object)], this.defaults);
    for (const each of added.classes) {
      notes.add(`assuming that HAPTIC serves the ${describeObject(each)}, which only the new version uses`);
    }
    return { classes: [...classes, ...added.classes], gaps: added.gaps };
  }

  /** Only the repository's own configuration needs its CRDs. Those of another controller could hide fields. */
  #selectObjects(content: Content): Content {
    const hasOwnConfig = !this.#isGiven && content.objects.some(isConfig);
    const dropped = hasOwnConfig ? [] : [CONFIG_KIND, LIBRARY_KIND, "CustomResourceDefinition"];
    const objects = content.objects.filter(({ object }) => !dropped.includes(object.kind));
    const templates = content.objects
      .filter(({ object }) => !hasOwnConfig && [CONFIG_KIND, LIBRARY_KIND].includes(object.kind))
      .map(({ object, position }) => ({
        subject: describeObject(object),
        position,
        reason: "the comparison uses another configuration",
        inputs: { spec: object.spec },
      }));
    return withoutInvalid({ objects, omissions: [...content.omissions, ...templates] }, this.defaults);
  }

  load(environment: Environment, notes: Set<string>): { versions: Versions; gaps: Gap[] } {
    const before = this.#selectObjects(environment.before);
    const after = this.#selectObjects(environment.after);
    const flags = { ...this.#flags, library: [...this.#flags.library, ...this.#chooseLibraries(environment, notes)] };
    const { classes, gaps } = this.#chooseClasses(environment, notes);
    const settings = flags.library.includes("traefik") ? this.#chooseSettings(environment, notes) : [];
    const complete = ({ objects }: Content): LoadedFiles =>
      toFiles(withClasses([...settings, ...this.#shared, ...objects], before.objects, classes));
    const files = complete(before);
    const loaded = loadApplication([environment.name], flags, files);
    const held = flags.untrusted ? holdBack({ files, loaded }, complete(after)) : { files: complete(after), gaps: [] };
    const edited = loadApplication([environment.name], flags, held.files);
    // Like standard input, rendered objects have no directory with skipped files.
    const versions = toVersions({ loaded, root: "-" }, { loaded: edited, root: "-" }, held.gaps, false);
    const isIncomplete = before.omissions.some(({ hidesObjects }) => hidesObjects);
    return {
      versions: { ...versions, isIncomplete },
      gaps: [...gaps, ...compareOmissions(before.omissions, after.omissions)],
    };
  }
}
