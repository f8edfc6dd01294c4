/**
 * Implements `planRegistry`: collects the backends, profiles and file properties that one template run declares.
 *
 * A profile is a named `defaults` section that backends share. The profile group is the place in haproxy.cfg where
 * `planRegistry.ProfileGroup()` prints them.
 */
import { canonicalJson, planProfile, meaningfulLines, isServerLine, sha256 } from "../../plan/index.ts";
import type { BackendRecord, MapFields, PlanProfile } from "../../plan/types.ts";
import { TemplateFault } from "../../templating/index.ts";
import { PROFILE_PREFIX } from "../assembly/profile-text.ts";
import type { Tokens } from "../assembly/segments.ts";
import { BackendDeclaration } from "./backend-declaration.ts";
import { rejectUnsafeDirectives } from "./unsafe-directives.ts";
import { backendRecord, groupLayout, mapFields, type ProfileRecord, profileRecord } from "./arguments.ts";
import { type KnownSettings, type SettledSettings, settleSettings } from "./backend-settings.ts";

/** The `planRegistry` declarations of one run. */
export interface Declared {
  readonly backends: readonly BackendDeclaration[];
  readonly profiles: ReadonlyMap<string, PlanProfile>;
  /** Profiles that the template prints itself with `planRegistry.Section`, instead of in the profile group. */
  readonly placedProfiles: ReadonlySet<string>;
  /** The comments for profiles, by name. Only those of haproxy.cfg are printed. */
  readonly purposes: ReadonlyMap<string, string>;
  readonly mapOrder: ReadonlyMap<string, boolean>;
  readonly mapFields: ReadonlyMap<string, MapFields>;
  /** Whether a crt-list's first entry is its default certificate, by path. */
  readonly crtLists: ReadonlyMap<string, boolean>;
  /** Paths of sensitive maps and files, which are published to the cluster only as Secrets. */
  readonly sensitive: ReadonlySet<string>;
  /** Settings that the profiles read from maps. */
  readonly settings: ReadonlySet<string>;
  readonly groups: number;
  /** A profile does not state its mode. */
  readonly assumesMode: boolean;
}

export const NOTHING_DECLARED: Declared = {
  backends: [],
  profiles: new Map(),
  placedProfiles: new Set(),
  purposes: new Map(),
  mapOrder: new Map(),
  mapFields: new Map(),
  crtLists: new Map(),
  sensitive: new Set(),
  settings: new Set(),
  groups: 0,
  assumesMode: false,
};

const NO_SETTINGS: ReadonlyMap<string, string> = new Map();

/** The state that all recorders of one render share. */
export interface PlanContext {
  readonly profiles: ProfileCache;
  /** Returns the path of a setting's map, as haproxy.cfg refers to it. */
  readonly mapPath: (setting: string) => string;
  /** HAProxy is version 3.4 or later. */
  readonly latest: boolean;
}

/** A set of setting names, shared by all backends that declare the same ones. */
interface SettingNames {
  readonly names: ReadonlySet<string>;
  /** The same names, each mapped to "". */
  readonly unset: ReadonlyMap<string, string>;
}

/** Caches profiles by their declaration, because thousands of backends declare the same few. */
export class ProfileCache {
  readonly settings: KnownSettings = new Map();
  readonly #profiles = new Map<string, PlanProfile>();
  /** Caches the results of the method `alone`. */
  readonly #alone = new WeakMap<PlanProfile, ReadonlyMap<string, PlanProfile>>();
  readonly #names = new Map<string, SettingNames>();

  /** @throws TemplateFault if the profile contains a directive that crashes HAProxy. */
  profile(record: ProfileRecord, settled: SettledSettings): PlanProfile {
    const { mode, balance, hashType, defaultServer, body } = record;
    const key = [mode, balance, hashType, defaultServer, body, ...settled.rules, "", ...settled.text].join("\u0001");
    let profile = this.#profiles.get(key);
    if (profile === undefined) {
      profile = profileOf(record, settled);
      if (this.#profiles.size >= 1024) this.#profiles.clear();
      this.#profiles.set(key, profile);
    }
    return profile;
  }

  /** Returns a shared object for these setting names, to save memory. */
  names(values: ReadonlyMap<string, string>): SettingNames {
    const key = [...values.keys()].join("\u0001");
    let known = this.#names.get(key);
    if (known === undefined) {
      known = { names: new Set(values.keys()), unset: new Map([...values.keys()].map((name) => [name, ""])) };
      if (this.#names.size >= 1024) this.#names.clear();
      this.#names.set(key, known);
    }
    return known;
  }

  /** Returns a shared map that contains only this profile, to save memory. */
  alone(profile: PlanProfile): ReadonlyMap<string, PlanProfile> {
    let map = this.#alone.get(profile);
    if (map === undefined) this.#alone.set(profile, (map = new Map([[profile.name, profile]])));
    return map;
  }
}

function profileOf(record: ProfileRecord, { rules, text }: SettledSettings): PlanProfile {
  rejectUnsafeDirectives("a profile's body", record.body);
  const lines = [`    mode ${record.mode}`];
  if (record.balance !== undefined) lines.push(`    balance ${record.balance}`);
  if (record.hashType !== undefined) lines.push(`    hash-type ${record.hashType}`);
  if (record.defaultServer !== undefined) lines.push(`    default-server ${record.defaultServer}`);
  for (const line of [...rules, ...record.body.split("\n"), ...text]) {
    if (line.trim() !== "") lines.push(`    ${line.trim()}`);
  }
  const body = `${lines.join("\n")}\n`;
  rejectUnsafeDirectives("a profile", body);
  const name = PROFILE_PREFIX + sha256(body).slice(0, 16);
  return planProfile(name, `defaults ${name}\n${body}`);
}

/** The `planRegistry` of one run. Templates call its methods, which throw TemplateFault for invalid arguments. */
export class PlanRecorder {
  readonly #tokens: Tokens;
  readonly #context: PlanContext;
  readonly #backends: BackendDeclaration[] = [];
  readonly #profiles = new Map<string, PlanProfile>();
  // Allocated on first use, because most runs declare only one backend and one profile.
  #placed: Set<string> | undefined;
  #purposes: Map<string, string> | undefined;
  #sensitive: Set<string> | undefined;
  #sections: Map<string, { readonly text: string; readonly token: string }> | undefined;
  #mapOrder: Map<string, boolean> | undefined;
  #mapFields: Map<string, MapFields> | undefined;
  #crtLists: Map<string, boolean> | undefined;
  /** Setting values by backend name. */
  #settingsOf: Map<string, ReadonlyMap<string, string>> | undefined;
  #settings: ReadonlySet<string> = NOTHING_DECLARED.settings;
  #groups = 0;
  #assumesMode = false;

  constructor(tokens: Tokens, context: PlanContext) {
    this.#tokens = tokens;
    this.#context = context;
  }

  declared(): Declared {
    const backends = this.#backends;
    const profiles = this.#profiles;
    const nothing = [
      backends.length,
      profiles.size,
      this.#mapOrder?.size ?? 0,
      this.#mapFields?.size ?? 0,
      this.#crtLists?.size ?? 0,
      this.#sensitive?.size ?? 0,
      this.#groups,
    ];
    if (nothing.every((count) => count === 0)) return NOTHING_DECLARED;
    const [profile] = profiles.values();
    return {
      // Copy to the exact size: in V8, an array that grew by `push` has capacity for at least 17 elements.
      backends: backends.slice(),
      profiles: profile !== undefined && profiles.size === 1 ? this.#context.profiles.alone(profile) : profiles,
      placedProfiles: this.#placed ?? NOTHING_DECLARED.placedProfiles,
      purposes: this.#purposes ?? NOTHING_DECLARED.purposes,
      mapOrder: this.#mapOrder ?? NOTHING_DECLARED.mapOrder,
      mapFields: this.#mapFields ?? NOTHING_DECLARED.mapFields,
      crtLists: this.#crtLists ?? NOTHING_DECLARED.crtLists,
      sensitive: this.#sensitive ?? NOTHING_DECLARED.sensitive,
      settings: this.#settings,
      groups: this.#groups,
      assumesMode: this.#assumesMode,
    };
  }

  /** Declares a backend, and returns the placeholder token for its text. */
  backend(value: unknown, text: string): string {
    let record = backendRecord(value);
    if (!beginsSection(text, `backend ${record.name}`)) {
      throw new TemplateFault(
        `the text of backend ${record.name} has no section header`,
        `it needs a line "backend ${record.name}"`,
      );
    }
    const reason = record.shape === "dynamic" ? whyNotDynamic(record, text) : undefined;
    if (reason !== undefined) record = { ...record, shape: "structural", shapeReason: reason };
    const settings = this.#settingsOf?.get(record.name) ?? NO_SETTINGS;
    return this.#declare(new BackendDeclaration(record, text, settings));
  }

  /**
   * Declares a `defaults` section for backends to inherit from, and returns its name, which is a hash of its content.
   * Where possible, per-backend settings become rules that read maps, so that backends can share the section.
   */
  profile(value: unknown): string {
    const record = profileRecord(value);
    const { profiles, mapPath, latest } = this.#context;
    const { mode, purpose } = record;
    const settled = settleSettings(record.settings, {
      mode,
      latest,
      mapPath,
      known: profiles.settings,
    });
    if (settled.values.size > 0) this.#settle(record.backend, settled.values);
    const profile = profiles.profile(record, settled);
    this.#profiles.set(profile.name, profile);
    this.#assumesMode ||= record.assumesMode;
    if (purpose !== undefined) {
      this.#purposes ??= new Map();
      if (!this.#purposes.has(profile.name)) this.#purposes.set(profile.name, purpose);
    }
    return profile.name;
  }

  /**
   * Declares a section of kind `backend` or `profile` by its text. Repeating an identical declaration returns the same
   * token.
   */
  section(kind: string, name: string, text: string): string {
    if (kind !== "backend" && kind !== "profile") {
      throw new TemplateFault(`section kind ${JSON.stringify(kind)} is unknown`, "use backend or profile");
    }
    const known = this.#sections?.get(`${kind} ${name}`);
    if (known !== undefined) {
      if (known.text === text) return known.token;
      throw new TemplateFault(`section ${kind} ${name} is declared twice with different texts`);
    }
    let token: string;
    if (kind === "backend") {
      const record = { name, servers: [], shape: "structural" as const, shapeReason: "declared as a section" };
      token = this.#declare(new BackendDeclaration(record, text, NO_SETTINGS));
    } else {
      rejectUnsafeDirectives(`profile ${name}`, text);
      this.#profiles.set(name, planProfile(name, text));
      (this.#placed ??= new Set()).add(name);
      token = this.#tokens.make({ kind: "section", text });
    }
    (this.#sections ??= new Map()).set(`${kind} ${name}`, { text, token });
    return token;
  }

  /** Returns the placeholder token for all profiles. haproxy.cfg must print it exactly once. */
  profileGroup(layout?: unknown): string {
    this.#groups++;
    return this.#tokens.make({ kind: "profiles", layout: groupLayout(layout ?? {}, this.#tokens) });
  }

  /** Returns the placeholder token for the preferred position of the profile group. */
  moveProfileGroup(): string {
    return this.#tokens.make({ kind: "profile-target" });
  }

  markSensitive(path: string): void {
    (this.#sensitive ??= new Set()).add(path);
  }

  /** Declares whether the order of a map's entries matters. */
  mapMeta(path: string, ordered: boolean): void {
    const known = this.#mapOrder?.get(path);
    if (known !== undefined && known !== ordered) {
      throw new TemplateFault(`map ${path} is declared both ordered and not ordered`);
    }
    (this.#mapOrder ??= new Map()).set(path, ordered);
  }

  /** Declares which parts of a map's entries name backends and protect routes. */
  mapFields(path: string, value: unknown): void {
    const known = this.#mapFields?.get(path);
    const fields = mapFields(value, path);
    if (known !== undefined && canonicalJson(known) !== canonicalJson(fields)) {
      throw new TemplateFault(`map ${path} is declared twice with different fields`, "declare its fields once");
    }
    (this.#mapFields ??= new Map()).set(path, fields);
  }

  /** Declares whether the first entry of a crt-list is the default certificate. With `strict-sni` it is not. */
  crtListMeta(path: string, defaultFirst: boolean): void {
    const known = this.#crtLists?.get(path);
    if (known !== undefined && known !== defaultFirst) {
      throw new TemplateFault(`crt-list ${path} is declared both with and without a default certificate`);
    }
    (this.#crtLists ??= new Map()).set(path, defaultFirst);
  }

  #settle(backend: string | undefined, values: ReadonlyMap<string, string>): void {
    const { names, unset } = this.#context.profiles.names(values);
    const isSet = [...values.values()].some((value) => value !== "");
    this.#settings = this.#settings.size === 0 ? names : new Set([...this.#settings, ...names]);
    if (backend !== undefined) {
      (this.#settingsOf ??= new Map()).set(backend, isSet ? values : unset);
    } else if (isSet) {
      throw new TemplateFault(
        "a profile has settings, but names no backend",
        "set backend to the backend's name, which is the key in the settings maps",
      );
    }
  }

  #declare(backend: BackendDeclaration): string {
    this.#backends.push(backend);
    return this.#tokens.make({ kind: "backend", backend });
  }
}

/** Whether a line of the text starts with this section header. */
function beginsSection(text: string, header: string): boolean {
  for (let at = text.indexOf(header); at >= 0; at = text.indexOf(header, at + 1)) {
    const after = text[at + header.length];
    if (
      (at === 0 || text[at - 1] === "\n") &&
      (after === undefined || after === " " || after === "\n" || after === "\t")
    ) {
      return true;
    }
  }
  return false;
}

/**
 * Returns why a backend declared as dynamic cannot be added through the runtime API, or undefined if it can. Such a
 * backend may have only a profile, a mode, a guid and servers.
 */
function whyNotDynamic(record: BackendRecord, text: string): string | undefined {
  if (record.profile === undefined) return "it has no profile";
  for (const key of ["body", "balance", "hashType", "defaultServer"] as const) {
    if (record[key] !== undefined) return `it has a ${key} of its own`;
  }
  for (const line of meaningfulLines(text)) {
    if (isServerLine(line)) continue;
    const words = line.split(/\s+/);
    const known =
      (words[0] === "backend" && words.length === 4 && words[2] === "from" && words[3] === record.profile) ||
      (words[0] === "mode" && words.length === 2 && words[1] === record.mode) ||
      (words[0] === "guid" && words.length === 2 && words[1] === record.guid);
    if (!known) {
      return `its text contains ${JSON.stringify(words[0] === "backend" ? line : words[0])}, which its record does not declare`;
    }
  }
  return undefined;
}
