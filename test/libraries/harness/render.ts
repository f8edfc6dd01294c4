/** Renders the bundled libraries in process, over real stores. */
import { LRUCache } from "lru-cache";
import { type Decision, reviewBatch } from "../../../src/adapters/admission/index.ts";
import { loadOfflineApi } from "../../../src/toolkit/input/schemas.ts";
import {
  dataplaneOf,
  type HAProxyTemplateLibrary,
  assembleAndCheck,
  PODS_ALIAS,
  resolveConfig,
  toTemplateSources,
  watchSpecs,
  withBundledLibraries,
} from "../../../src/engine/config/index.ts";
import { assertUsable } from "../../../src/engine/config/problems.ts";
import { capabilitiesOf } from "../../../src/adapters/haproxy/index.ts";
import { joinBlocks } from "../../../src/engine/plan/index.ts";
import {
  createRenderService,
  type DeployedState,
  deployedStateFromPlan,
  type RenderResult,
  type RenderService,
} from "../../../src/engine/render/index.ts";
import { createStoreSet, type KubeObject, ObjectStore, type ChangeTracker } from "../../../src/engine/stores/index.ts";
import { mockHttp } from "../../../src/adapters/validation/http-mocks.ts";
import type { HaproxyVersion } from "../../support/parts.ts";
import { cache, schemas } from "../../support/shared/libraries.ts";

interface Options {
  /** In addition to the default set. */
  readonly libraries?: readonly string[];
  readonly extraContext?: Record<string, unknown>;
  /** A user's own snippets, by name. */
  readonly snippets?: Record<string, string>;
  /** A user's own watched resources, and incremental snippets for them. */
  readonly watchedResources?: Record<string, object>;
  readonly components?: Record<string, object>;
  readonly files?: Record<string, { template: string }>;
  /** Replaces that of the base library. */
  readonly haproxyConfig?: { template: string };
  readonly version?: HaproxyVersion;
  /** The build options of HAProxy. Default: all. */
  readonly features?: readonly string[];
  /** Whether built-in kinds have schemas, as they do in a cluster. Default: true. */
  readonly typed?: boolean;
  /** CustomResourceDefinitions whose schemas the cluster has. */
  readonly crds?: readonly KubeObject[];
  readonly wallClock?: () => number;
  /** The accepted content of URLs. Others have none. */
  readonly http?: Record<string, string>;
}

export interface Rendered {
  readonly version: HaproxyVersion;
  readonly result: RenderResult;
  readonly cfg: string;
  readonly files: ReadonlyMap<string, string>;
  /** `REASON KIND NAMESPACE/NAME: MESSAGE`. */
  readonly events: readonly string[];
  /** The entries of a map. */
  map(name: string): string[];
  /** The server lines of a backend, without the keyword. */
  servers(backend: string): string[];
  /** The status variants that were rendered for an object. */
  status(kind: string, name: string, namespace?: string): unknown;
}

const HAPROXY_PODS = {
  watchedResources: {
    [PODS_ALIAS]: {
      apiVersion: "v1",
      resources: "pods",
      indexBy: ["metadata.namespace", "metadata.name"],
      labelSelector: "app.kubernetes.io/instance=haptic",
    },
  },
};

export const pluralOf = (kind: string) => `${kind.toLowerCase().replace(/s$/, "se").replace(/cy$/, "cie")}s`;

function schemasWith(crds: readonly KubeObject[] | undefined): typeof schemas {
  return crds ? loadOfflineApi({}, crds).schemas : schemas;
}

/** Each slice of a render starts a watchdog thread. Tests need not yield as often as a controller does. */
const SLICE_MS = 50;

function compile({
  libraries = [],
  extraContext = {},
  snippets = {},
  watchedResources = {},
  components = {},
  files = {},
  haproxyConfig,
  typed = true,
  crds,
}: Options) {
  const bundled = withBundledLibraries(libraries, {
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "haptic", namespace: "default" },
    spec: {
      templatingSettings: { extraContext },
      files,
      watchedResources,
      templateSnippets: {
        ...Object.fromEntries(Object.entries(snippets).map(([name, template]) => [name, { template }])),
        ...components,
      },
    },
  });
  const checked = assembleAndCheck(
    bundled.config,
    bundled.libraries
      .map(({ object }) => object as HAProxyTemplateLibrary)
      .map((each) =>
        haproxyConfig && each.spec.haproxyConfig ? { ...each, spec: { ...each.spec, haproxyConfig } } : each,
      ),
  );
  if (!("assembled" in checked)) throw new Error(checked.message);
  assertUsable(checked.problems);
  const { assembled } = resolveConfig(checked.assembled);
  const program = createRenderService({
    spec: assembled.spec,
    sources: toTemplateSources(assembled, bundled.libraries),
    schemas: typed ? schemasWith(crds) : undefined,
    cache,
    dataplane: dataplaneOf(assembled.spec),
    sliceMs: SLICE_MS,
  });
  if (program.problems.length > 0) throw new Error(program.problems.map(({ text }) => text).join("\n"));
  return { spec: assembled.spec, program };
}

/** Equal configurations share a program. Entries expire, because a shared process never unloads this module. */
const compiled = new LRUCache<string, ReturnType<typeof compile>, Options>({
  max: 8,
  ttl: 20_000,
  ttlAutopurge: true,
  memoMethod: (_key, _stale, { context }) => compile(context),
});

export class Libraries {
  /** Tells templates which changes wait for policies. */
  tracker: ChangeTracker | undefined;
  readonly extraContext: unknown;
  readonly #stores = createStoreSet();
  readonly #watches: { resource: string; labelSelector: string; store: ObjectStore }[] = [];
  readonly #spec: ReturnType<typeof compile>["spec"];
  readonly #specs: ReturnType<typeof watchSpecs>;
  readonly #service: RenderService;
  readonly #version: HaproxyVersion;
  /** The last render, which templates see as `currentFiles`. */
  #deployed: DeployedState | undefined;
  readonly #features: readonly string[] | undefined;
  readonly #wallClock: () => number;
  /** Changes the objects that are rendered, as a controller does for kept policies. */
  prepare = (snapshot) => snapshot;
  readonly #external: ReturnType<typeof mockHttp>;

  constructor({ version = "3.4", features, wallClock = Date.now, http = {}, ...configuration }: Options = {}) {
    this.#version = version;
    this.#features = features;
    this.#wallClock = wallClock;
    const resources = Object.entries(http).map(([url, content]) => ({ url, content }));
    this.#external = mockHttp([{ url: "*", pending: true }, ...resources], { strict: true });
    const { spec, program } = compiled.memo(JSON.stringify(configuration), { context: configuration });
    this.#spec = spec;
    this.#specs = watchSpecs(spec);
    for (const watch of [...this.#specs, ...watchSpecs(HAPROXY_PODS)]) {
      const store = new ObjectStore(watch, watch.target.apiVersion);
      this.#stores.attach(watch.alias, store);
      this.#watches.push({ resource: watch.target.resource, labelSelector: watch.labelSelector, store });
    }
    this.#service = program.createService();
    this.extraContext = spec.templatingSettings?.extraContext;
  }

  /** Creates or replaces objects. Lists are flattened. */
  put(...objects: readonly object[]): this {
    for (const object of objects.flat(2) as KubeObject[]) {
      for (const store of this.#storesOf(object)) store.upsert(object);
    }
    return this;
  }

  remove(...objects: readonly object[]): this {
    for (const object of objects.flat(2) as KubeObject[]) {
      for (const store of this.#storesOf(object)) store.remove(object);
    }
    return this;
  }

  /** Takes the files of another controller as the previous render, or forgets that render. */
  resumeFrom(rendered: Rendered | undefined): this {
    this.#deployed = rendered && deployedStateFromPlan(rendered.result.plan);
    return this;
  }

  snapshot() {
    return this.#stores.snapshot();
  }

  #storesOf({ apiVersion, kind, metadata }: KubeObject): ObjectStore[] {
    const labels = new Set([
      "",
      ...Object.entries(metadata.labels ?? {}).flatMap(([key, value]) => [key, `${key}=${value}`]),
    ]);
    const watches = this.#watches.filter(({ resource }) => resource === pluralOf(kind));
    if (watches.length === 0) throw new Error(`no library watches ${kind}`);
    // Traefik's kinds exist in two groups, and a copy in the other one would outlive a reviewed edit.
    const ofVersion = watches.filter(({ store }) => store.apiVersion === apiVersion);
    return (ofVersion.length > 0 ? ofVersion : watches)
      .filter(({ labelSelector }) => labelSelector.split(",").every((term) => labels.has(term)))
      .map(({ store }) => store);
  }

  #context() {
    return {
      snapshot: this.prepare(this.#stores.snapshot()).withTracker(this.tracker),
      haproxyPods: this.#stores.snapshot().alias(PODS_ALIAS),
      external: this.#external,
      deployed: this.#deployed,
      now: this.#wallClock(),
      capabilities: capabilitiesOf(this.#version, this.#features),
      renderMode: "reconcile" as const,
    };
  }

  /** What a controller needs to render these objects. */
  renderer() {
    return { spec: this.#spec, service: this.#service, observe: () => this.#context() };
  }

  /** The webhook's decisions for concurrent writes, without HAProxy's check. Nothing is stored. */
  async review(...objects: readonly KubeObject[]): Promise<Decision[]> {
    const batch = objects.map((object) => {
      const { promise: decision, resolve } = Promise.withResolvers<Decision>();
      const closed = new AbortController();
      const [group = "", version = ""] = object.apiVersion.split("/");
      const resource = { group, version, resource: pluralOf(object.kind) };
      const request = { resource, object, oldObject: undefined, isDryRun: false };
      return { request, decision, closed: closed.signal, decide: (made: Decision) => closed.abort(resolve(made)) };
    });
    await reviewBatch(batch, {
      watches: this.#specs,
      service: this.#service,
      context: () => this.#context(),
      check: async () => ({ passed: true, warnings: [] }),
      isolate: async () => {},
      needsSingleSubject: false,
    });
    return Promise.all(batch.map(({ decision }) => decision));
  }

  /** Throws if any template fails, even for a single object. With a subject, it renders as admission does. */
  async render(subject?: { alias: string; id: string }): Promise<Rendered> {
    const { result, problems, isolated } = await this.#service.render(
      { ...this.#context(), ...(subject && { renderMode: "admission", subjects: [subject] }) },
      new AbortController().signal,
    );
    const failures = [...problems, ...isolated.map(({ problem }) => problem)];
    if (result === undefined || failures.length > 0) {
      throw new Error([...new Set(failures.map(({ text }) => text))].join("\n"));
    }
    if (subject === undefined) this.#deployed = deployedStateFromPlan(result.plan);
    const files = new Map(
      [...result.plan.files.entries()].map(([path, file]) => [path, joinBlocks(file.blocks).toString()]),
    );
    const cfg = files.get("haproxy.cfg")!;
    return {
      version: this.#version,
      result,
      cfg,
      files,
      events: [...result.effects.events.values()].map(
        ({ object, reason, message }) => `${reason} ${object.kind} ${object.namespace}/${object.name}: ${message}`,
      ),
      map: (name) => files.get(`maps/${name}`)!.match(/^[^#\s].*/gm) ?? [],
      servers: (backend) => {
        const section = cfg.split(/^(?=\S)/m).find((text) => text.startsWith(`backend ${backend} `));
        if (section === undefined) throw new Error(`there is no backend ${backend}`);
        return section.match(/(?<=^ +server ).*/gm) ?? [];
      },
      status: (kind, name, namespace = "default") =>
        [...result.effects.statusPatches.values()].find(
          ({ object }) => object.kind === kind && object.name === name && (object.namespace || namespace) === namespace,
        )?.variants,
    };
  }
}
