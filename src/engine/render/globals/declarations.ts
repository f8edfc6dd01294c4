/**
 * Declares the types of the globals that templates can use. A host type describes an object that is implemented in
 * TypeScript and passed to templates, such as `resources.ALIAS`, the store of one watched resource.
 */
import type { GlobalDeclaration, HostTypeDeclaration, ObjectType } from "../../templating/index.ts";

/** The host type name of a store whose objects have a schema. */
export const storeTypeName = (alias: string): string => `Store_${alias}`;

/** The host types for a configuration that watches these resources. Objects without a schema have the type `any`. */
export function hostTypes(
  resources: ReadonlyMap<string, ObjectType | undefined>,
): Readonly<Record<string, HostTypeDeclaration>> {
  const aliases = [...resources.keys()];
  const typed = aliases.filter((alias) => resources.get(alias) !== undefined);
  const typedStore = (alias: string): HostTypeDeclaration => ({
    methods: {
      List: `func() []resources.${alias}.T`,
      Fetch: `func(keys ...any) []resources.${alias}.T`,
      GetSingle: `func(keys ...any) resources.${alias}.T`,
      GetByName: `func(namespace string, name string) resources.${alias}.T`,
      State: "func(namespace string, name string) string",
      APIVersion: "func() string",
      Ignores: "func(path string) bool",
      Schema: "func(field string) any",
    },
  });
  return {
    ...Object.fromEntries(typed.map((alias) => [storeTypeName(alias), typedStore(alias)])),
    Stores: {
      element: "Store",
      members: Object.fromEntries(
        aliases.map((alias) => [alias, resources.get(alias) === undefined ? "Store" : storeTypeName(alias)]),
      ),
      unknownHint: `watchedResources has ${aliases.length === 0 ? "no entry" : aliases.join(", ")}`,
    },
    Store: {
      methods: {
        List: "func() []any",
        Fetch: "func(keys ...any) []any",
        GetSingle: "func(keys ...any) any",
        GetByName: "func(namespace string, name string) any",
        State: "func(namespace string, name string) string",
        APIVersion: "func() string",
        Ignores: "func(path string) bool",
        Schema: "func(field string) any",
      },
    },
    Controller: { element: "Store", members: { haproxy_pods: "Store" }, unknownHint: "controller has haproxy_pods" },
    PathResolver: { methods: { GetPath: "func(name string, kind string) (any, error)", GetBaseDir: "func() string" } },
    FileRegistry: {
      methods: {
        Register: {
          signature: "func(kind string, name string, content string, reloadOnPush ...bool) (string, error)",
          passesOn: [2],
        },
      },
    },
    PlanRegistry: {
      methods: {
        Profile: "func(record any) (string, error)",
        Section: "func(kind string, name string, text string) (string, error)",
        Fragment: { signature: "func(name string, text string) (string, error)", passesOn: [1] },
        Backend: "func(record any, text string) (string, error)",
        ProfileGroup: "func(layout ...any) string",
        MoveProfileGroup: "func() string",
        MapMeta: "func(path string, ordered bool) error",
        MapFields: "func(name string, fields any) error",
        SensitiveMap: "func(name string) error",
        SensitiveFile: "func(name string) error",
        CrtListMeta: "func(path string, defaultFirst bool) error",
      },
    },
    ComponentPlanRegistry: {
      methods: {
        Profile: "func(record any) (string, error)",
        Backend: "func(record any, text string) (string, error)",
        BackendWhenAny: "func(record any, text string, cell string, keys any) (string, error)",
      },
      unknownHint: "incremental snippets have Profile, Backend and BackendWhenAny",
    },
    Http: {
      methods: {
        Fetch: "func(url string, optionsAndAuth ...any) (any, error)",
        KeySet: "func(url string, options ...any) string",
        AddressList: "func(url string, optionsAndAuth ...any) string",
        ClientList: { signature: "func(name string, action string, sources []any) map[string]any", suspends: true },
        Pending: "func(url string) bool",
      },
    },
    Blob: { methods: { Fetch: "func(url string, optionsAndAuth ...any) (string, error)" } },
    Shared: {
      methods: SHARED,
      unknownHint:
        "only incremental snippets can publish or select values. With the bundled libraries, call it from an incremental routes-* snippet; docs/guides/route-a-tcp-port.md has an example",
    },
    ComponentShared: {
      methods: {
        ...SHARED,
        Publish: "func(cell string, key string, value any) string",
        PublishRanked: "func(cell string, key string, rank string, value any) string",
        Unique: "func(cell string, key string, text string) string",
        Select: "func(group string, cell string, key string) (any, bool)",
        SelectValues: "func(group string, cell string) []any",
        SelectEach: "func(group string, cell string) []any",
        Count: "func(group string, cell string) int",
        Return: "func(value any) string",
      },
    },
  };
}

const SHARED: NonNullable<HostTypeDeclaration["methods"]> = {
  ComputeIfAbsent: { signature: "func(key string, factory any) (any, bool)", suspends: true },
  Get: "func(key string) any",
  Call: { signature: "func(function string, props map[string]any) any", suspends: true },
};

const COMMON: Readonly<Record<string, GlobalDeclaration>> = {
  resources: { type: "Stores" },
  controller: { type: "Controller" },
  pathResolver: { type: "PathResolver" },
  shared: { type: "Shared" },
  capabilities: { type: "map[string]bool" },
  dataplane: { type: "map[string]any" },
  templateSnippets: { type: "[]string" },
  replacedSnippets: { type: "[]string" },
  hasOtherReaders: { type: "func(resource string, namespace string, name string) bool", effect: false },
  ownLines: { type: "func(text string) []string", effect: false },
  ownSources: { type: "func(group string) []string", effect: false },
  extraContext: { type: "map[string]any" },
  runtimeEnvironment: { type: "map[string]any" },
  http: { type: "Http" },
  blob: { type: "Blob" },
  renderMode: { type: "string" },
  item: { type: "any" },
  resource: { type: "func(name string) Store", effect: false },
  deriveResource: { type: "func(name string, item any, path string, value any) any" },
  statusPatch: { type: "func(resource any, variants any, ownership ...any) string" },
  fileRegistry: { type: "FileRegistry" },
  recordEvent: { type: "func(resource any, reason string, message string, severity ...string) string" },
  changedWhileStale: {
    type: "func(watch string, alias string, namespace string, name string) (any, bool)",
    effect: false,
  },
  servedRevision: { type: "func(alias string, namespace string, name string) (any, bool)", effect: false },
  servedPeers: {
    type: "func(alias string, namespace string, name string, field string, values []string) ([]any, []any)",
    effect: false,
  },
  confirmPolicies: {
    type: "func(watch string, within string, alias string, namespace string, name string, trustsWatch bool) string",
    effect: false,
  },
  timeHasPassed: { type: "func(timestamp string, seconds ...int) bool", effect: false },
  previousMapValue: { type: "func(name string, key string) string", effect: false },
  first_seen: { type: "func(parts ...any) bool", effect: false },
};

const FRAGMENT: GlobalDeclaration = { type: "func(group string, cell string) string", effect: false };
const JOINED_FRAGMENT: GlobalDeclaration = {
  type: "func(group string, cell string, separator string) string",
  effect: false,
};

export const GLOBALS: {
  readonly root: Readonly<Record<string, GlobalDeclaration>>;
  readonly component: Readonly<Record<string, GlobalDeclaration>>;
} = {
  root: {
    ...COMMON,
    incremental_values: { type: "func(group string, cell string) []any", effect: false },
    incremental_value_count: { type: "func(group string, cell string) int", effect: false },
    incremental_ranked_fragments: FRAGMENT,
    incremental_ranked_fragments_join: JOINED_FRAGMENT,
    incremental_ranked_text_fragment: FRAGMENT,
    incremental_ranked_text_fragment_join: JOINED_FRAGMENT,
    incremental_ranked_fragment_bytes: { type: "func(group string, cell string) int", effect: false },
    planRegistry: { type: "PlanRegistry" },
    currentConfig: { type: "any" },
    currentFiles: { type: "map[string]string" },
    currentSensitiveFiles: { type: "map[string]string" },
    admissionSubject: { type: "map[string]any" },
  },
  component: {
    ...COMMON,
    shared: { type: "ComponentShared" },
    planRegistry: { type: "ComponentPlanRegistry" },
    source: { type: "string" },
    props: { type: "map[string]any" },
    renderSubject: { type: "map[string]any" },
  },
};

export const BINDING_GLOBALS: Readonly<Record<string, GlobalDeclaration>> = Object.fromEntries(
  [
    "extraContext",
    "capabilities",
    "currentConfig",
    "currentFiles",
    "currentSensitiveFiles",
    "ownLines",
    "ownSources",
    "pathResolver",
    "runtimeEnvironment",
    "templateSnippets",
  ].map((name) => [name, GLOBALS.root[name]!]),
);
