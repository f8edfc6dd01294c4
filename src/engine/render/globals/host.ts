/**
 * Builds the globals of templates. Objects such as `resources` are created once, and act on whichever template run is
 * executing. A root template produces a whole file or Kubernetes objects.
 */
import { expandSettingPaths, type SettingsLocation, withSettingPaths } from "../../../common/setting-paths.ts";
import { deepFreeze, isClosedForm, originalOf } from "../../stores/index.ts";
import { type HostMethod, hostObject } from "../../templating/index.ts";
import type { Program } from "../compile/program.ts";
import { parseEvent, parseStatusPatch } from "../effects/validate.ts";
import { callMethods } from "../graph/calls.ts";
import { timeHasPassed } from "../graph/clock.ts";
import { MAP_VALUES, mapValueKey } from "../graph/inputs.ts";
import type { Run } from "../graph/run.ts";
import { changedWhileStale, confirmPolicies, servedPeers, servedRevision } from "../graph/stale-watches.ts";
import { lazyRecord } from "./deployed-state.ts";
import { withHaproxyVersion } from "./haproxy-version.ts";
import { httpGlobals } from "./http.ts";
import { publicationFunctions, publicationMethods } from "./publications.ts";
import { fileRegistry, planRegistries } from "./registries.ts";
import { resourceGlobals } from "./resources.ts";
import { sharedMethods } from "./shared.ts";

type Globals = Readonly<Record<string, unknown>>;

/** A function serves many objects, so it has none of its own. */
const NO_SUBJECT = deepFreeze({
  source: "",
  item: null,
  renderMode: "reconcile",
  renderSubject: { mode: "reconcile" },
});

/** A snippet with a `bindingsTemplate` has no `source`, so it counts with the resources that it requires. */
function listOwnSources({ options }: Program, group: string): string[] {
  const aliases = options.sources.flatMap(({ name, isBundled }) => {
    const { incremental, requires = [] } = options.spec.templateSnippets?.[name] ?? {};
    return !isBundled && incremental?.group === group ? (incremental.source ?? requires) : [];
  });
  return [...new Set(aliases)].sort();
}

export class Host {
  /** Set by the executor whenever it starts or resumes a run. */
  current: Run | undefined;
  readonly #forRoots: Globals;
  readonly #forComponents: Globals;
  readonly #settingsFor: ReturnType<typeof withHaproxyVersion>;

  constructor(program: Program, extraContext: Globals) {
    const { paths, options } = program;
    const current = (): Run => this.current!;
    const shared = { ...sharedMethods(() => current().shared), ...callMethods(current) };
    const plans = planRegistries(program, current);
    const ownLines = options.sources.flatMap(({ isBundled, text }) => (isBundled ? [] : text.split("\n")));
    const common = {
      // Frozen, because a write would leak into other template runs and later renders.
      ...deepFreeze({
        dataplane: options.dataplane,
        templateSnippets: Object.keys(options.spec.templateSnippets ?? {}).sort(),
        replacedSnippets: options.sources
          .filter(({ name, origin }) => origin?.overrode !== undefined && options.spec.templateSnippets?.[name])
          .map(({ name }) => name),
        extraContext,
        runtimeEnvironment: { GOMAXPROCS: 1 },
      }),
      ...resourceGlobals(program, current),
      ...effectFunctions(current, extraContext),
      pathResolver: hostObject("PathResolver", {
        GetPath: (name: string, kind: string) => paths.resolve(name, kind),
        GetBaseDir: () => paths.baseDir,
      }),
      fileRegistry: fileRegistry(current),
      ...httpGlobals(current),
      hasOtherReaders: (alias: string, namespace: string, name: string) =>
        current().hasOtherReaders(alias, [namespace, name]),
      ownLines: (text: string) => ownLines.filter((line) => line.includes(text)),
      ownSources: (group: string) => listOwnSources(program, group),
      previousMapValue: (name: string, key: string) => current().external(MAP_VALUES, mapValueKey(name, key)),
      timeHasPassed: (timestamp: string, seconds?: number) => timeHasPassed(current(), timestamp, seconds),
      changedWhileStale: (watch: string, alias: string, namespace: string, name: string) =>
        changedWhileStale(current(), watch, alias, `${namespace}/${name}`),
      servedRevision: (alias: string, namespace: string, name: string) =>
        servedRevision(current(), alias, `${namespace}/${name}`),
      servedPeers: (alias: string, namespace: string, name: string, field: string, values: string[] | null) =>
        servedPeers(current(), alias, `${namespace}/${name}`, field, values ?? []),
      confirmPolicies: (
        watch: string,
        within: string,
        alias: string,
        namespace: string,
        name: string,
        trustsWatch: boolean,
      ) => confirmPolicies(current(), { watch, namespace: within, alias, id: `${namespace}/${name}`, trustsWatch }),
      first_seen: (...parts: readonly unknown[]) => current().shared.firstSeen(parts),
    };
    this.#settingsFor = withHaproxyVersion(program, extraContext);
    this.#forRoots = {
      ...common,
      ...publicationFunctions(current),
      shared: hostObject("Shared", shared),
      planRegistry: plans.root,
    };
    this.#forComponents = {
      ...common,
      shared: hostObject("ComponentShared", { ...shared, ...publicationMethods(current) }),
      planRegistry: plans.component,
    };
  }

  /** The globals that are the same in every run of its kind. */
  sharedGlobals({ job: { id } }: Run): Globals {
    return id.source !== undefined || id.kind === "function" ? this.#forComponents : this.#forRoots;
  }

  globals(run: Run): Globals {
    const { id, item, props } = run.job;
    const { inputs } = run.scope;
    const capabilities = Object.freeze(inputs.context.capabilities);
    const extraContext = this.#settingsFor(capabilities);
    if (id.source !== undefined) {
      const source = id.source.alias;
      const { namespace = "", name } = item!.metadata;
      const mode = inputs.modeOf(source, id.source.id);
      const stored = mode === "admission" ? inputs.storedRevision(source, id.source.id) : undefined;
      const rejected = isClosedForm(item);
      const isEdit = stored !== undefined && !isClosedForm(stored);
      const renderSubject = Object.freeze({ mode, source, namespace, name, rejected, ...(isEdit && { stored }) });
      return { capabilities, extraContext, props, source, item: originalOf(item!), renderSubject, renderMode: mode };
    }
    if (id.kind === "function") return { capabilities, extraContext, props, ...NO_SUBJECT };
    let ownExtraContext: unknown;
    // The getters record each read, so that a root template reruns only when a global that it uses changes.
    return {
      capabilities,
      // Each root template gets its own copy, because it may write to it, for example to fill in defaults.
      get extraContext() {
        return (ownExtraContext ??= structuredClone(extraContext));
      },
      get renderMode() {
        return run.context("renderMode");
      },
      get admissionSubject() {
        return run.context("admissionSubject");
      },
      get currentConfig() {
        return run.context("currentConfig");
      },
      currentFiles: trackedFiles(run, "file"),
      currentSensitiveFiles: trackedFiles(run, "sensitiveFile"),
    };
  }
}

/**
 * Exposes the deployed files to a template. Each read is tracked separately, so that deploying one map does not rerun
 * the templates that read another.
 */
function trackedFiles(run: Run, field: "file" | "sensitiveFile"): Globals {
  const has = (name: string | symbol): boolean => typeof name === "string" && run.context(field, name) !== null;
  return lazyRecord(() => ({
    has,
    get: (name) => (has(name) ? () => run.context(field, name as string) : undefined),
    keys: () => (JSON.parse(run.context(`${field}Names`) as string) as string[]).values(),
  }));
}

function effectFunctions(current: () => Run, settings: SettingsLocation): Readonly<Record<string, HostMethod>> {
  return {
    statusPatch(resource: unknown, variants: unknown, ...ownership: readonly unknown[]): string {
      current().require("statusPatch");
      current().recorder.statusPatches.push(
        withSettingPaths(parseStatusPatch(resource, variants, ownership), settings),
      );
      return "";
    },
    recordEvent(resource: unknown, reason: string, message: string, ...severity: readonly string[]): string {
      current().require("recordEvent");
      current().recorder.events.push(parseEvent(resource, reason, expandSettingPaths(message, settings), severity));
      return "";
    },
  };
}
