/** The documentation of the render's globals, for docs/reference/functions.md. Tests render every example. */
import { type FunctionPageFamily, type HostTypeDeclaration } from "../../templating/index.ts";
import { GLOBALS, hostTypes } from "./declarations.ts";

/**
 * The templates in which a name is available: those that produce a whole file ("root"), incremental snippets
 * ("component"), or both.
 */
type Where = "both" | "root" | "component";

interface Provided {
  /** For example `resources` or `http.Fetch`. */
  readonly name: string;
  readonly where: Where;
  readonly doc: string;
  /**
   * Templates and their output. They run as incremental snippets if `where` is "component". The fixture has a route
   * `default/web`.
   */
  readonly examples?: readonly (readonly [template: string, output: string])[];
  /**
   * The examples run as the haproxy.cfg template, because the templates of other files cannot use the name. Their
   * output is the resulting haproxy.cfg.
   */
  readonly inConfiguration?: boolean;
}

const ROUTE = '{% var route = resources.routes.GetSingle("default", "web") %}';

const OBJECTS: readonly Provided[] = [
  {
    name: "resources.ALIAS.List",
    where: "both",
    doc: "Returns all objects of a watched resource in index order. The bare ALIAS is the same list unless shadowed. Objects are read-only, and typed if the resource has a schema.",
    examples: [
      ["{% for _, r := range resources.routes.List() %}{{ r.metadata.name }} {% end %}", "api web \n"],
      ["{{ len(routes) }}", "2\n"],
    ],
  },
  {
    name: "resources.ALIAS.Fetch",
    where: "both",
    doc: "Returns the objects whose index key (indexBy) starts with the given keys. A nil key is an error.",
    examples: [['{{ len(resources.routes.Fetch("default")) }} {{ len(resources.routes.Fetch("other")) }}', "2 0\n"]],
  },
  {
    name: "resources.ALIAS.GetSingle",
    where: "both",
    doc: "Returns the object with this key, or nil. Multiple matches are an error.",
    examples: [[`${ROUTE}{{ route.spec.host }}`, "web.example\n"]],
  },
  {
    name: "resources.ALIAS.GetByName",
    where: "both",
    doc: "Returns the object with this namespace and name, or nil, whatever the index is. The namespace of a cluster-scoped object is the empty string.",
    examples: [['{{ resources.routes.GetByName("default", "web").spec.host }}', "web.example\n"]],
  },
  {
    name: "resources.ALIAS.State",
    where: "both",
    doc: "Returns current or absent for the object with this namespace and name. If an on-demand store cannot read it, returns stale when there is earlier content, and otherwise unknown.",
    examples: [['{{ resources.routes.State("default", "web") }}', "current\n"]],
  },
  {
    name: "resources.ALIAS.APIVersion",
    where: "both",
    doc: "Returns the watched group/version.",
    examples: [["{{ resources.routes.APIVersion() }}", "example.org/v1\n"]],
  },
  {
    name: "resources.ALIAS.Ignores",
    where: "both",
    doc: "Reports whether `ignoreFields` removes the field at this JSONPath, so that templates never see it.",
    examples: [['{{ resources.routes.Ignores("spec.host") }}', "false\n"]],
  },
  {
    name: "resources.ALIAS.Schema",
    where: "both",
    doc: "Returns the OpenAPI keywords of a field, such as `default`, without `properties`, `items` and `description`. The field's names are joined with dots, and lists have no index. The result is nil if the schema has no such field, and an empty map if there is no schema or it allows any field.",
    examples: [['{{ resources.routes.Schema("spec.host")["default"] | fallback("none") }}', "none\n"]],
  },
  {
    name: "resource",
    where: "both",
    doc: "Returns the untyped store for a computed alias. It has the methods above and can also be used as a list. An unknown alias is an error.",
    examples: [['{% for alias in []string{"routes"} %}{{ len(resource(alias).List()) }}{% end %}', "2\n"]],
  },
  {
    name: "controller.haproxy_pods",
    where: "both",
    doc: "The store of HAProxy pods, indexed by namespace and name.",
    examples: [["{{ len(controller.haproxy_pods.List()) }}", "0\n"]],
  },
  {
    name: "deriveResource",
    where: "both",
    doc: "A copy of the item with a value at a JSONPath, as jsonpathSet gives it. An incremental snippet with the effect deriveResource replaces its own item for all roots and all snippets without that effect. In a root template, only later reads by roots see the copy.",
    examples: [
      [
        `${ROUTE}{% var changed = deriveResource("routes", route, "$.spec.host", "x.example") %}{{ changed.spec.host }}`,
        "x.example\n",
      ],
    ],
  },
  {
    name: "item",
    where: "component",
    doc: "The object that the incremental snippet is rendered for. Root templates see nil, so a snippet that both kinds use compiles.",
    examples: [["{{ item.metadata.name }}\n", "api\nweb\n"]],
  },
  {
    name: "source",
    where: "component",
    doc: "The alias that item comes from.",
    examples: [["{{ source }}\n", "routes\nroutes\n"]],
  },
  {
    name: "props",
    where: "component",
    doc: "The properties from the snippet's binding; empty without bindings.",
    examples: [["{{ len(props) }}\n", "0\n0\n"]],
  },
  {
    name: "renderSubject",
    where: "component",
    doc: "Identifies the current instance: mode (reconcile or admission), source, namespace, name, and rejected (see runsWhenRejected).",
    examples: [["{{ renderSubject.namespace }}/{{ renderSubject.name }}\n", "default/api\ndefault/web\n"]],
  },
];

const SETTINGS: readonly Provided[] = [
  {
    name: "capabilities",
    where: "both",
    doc: "Feature flags of the oldest HAProxy version among the pods, or of the controller's own binary before pods are discovered. uses_aws_lc is true if the controller's HAProxy has that TLS library. Unknown keys are false.",
    examples: [["{{ capabilities.supports_crt_list }} {{ capabilities.supports_magic }}", "true false\n"]],
  },
  {
    name: "changedWhileStale",
    where: "both",
    doc: "Whether an object of `alias` was created or changed since the watched resource `watch` became [stale](../concepts/lost-inputs.md). If so, the first result is the object as it was then, or nil if it is new. Call it for objects that the template reads, to keep a route closed whose policy may be unknown. It can delay a render by two seconds and covers all namespaces, so prefer `confirmPolicies`. It is false during admission, and for an alias that is not watched.",
    examples: [
      ['{% _, changed := changedWhileStale("policies", "routes", "default", "web") %}{{ changed }}', "false\n"],
    ],
  },
  {
    name: "servedRevision",
    where: "both",
    doc: "Whether an object of `alias` has changed since it was last rendered without [waiting for policies](../concepts/lost-inputs.md#edits-that-wait-for-policies). If so, the first result is the object as it was then, or nil if it is new. Use it only to decide whether to call `confirmPolicies`, and what to serve until that confirms: a snippet does not run again when this result changes. It is false during admission.",
    examples: [['{% _, changed := servedRevision("routes", "default", "web") %}{{ changed }}', "false\n"]],
  },
  {
    name: "confirmPolicies",
    where: "both",
    doc: 'Checks that the controller has seen all policies that are older than the latest change of one object of `alias`. It lists the watched resource `watch` in the namespace `within`, or "" for all, and returns "confirmed", "pending" while the answer is late, or "failed". The snippet runs again when that changes. With `trustsWatch`, an open watch is enough if the list is throttled. An unchanged object, or a name that is not watched, is confirmed without a request. Compare the result with "confirmed".',
    examples: [['{{ confirmPolicies("policies", "default", "routes", "default", "web", false) }}', "confirmed\n"]],
  },
  {
    name: "previousMapValue",
    where: "both",
    doc: "Returns a key's value in the previous render of the map with this base name, or an empty string. After a restart or failover it also reads the published map, and in a validation test currentFiles. Secret maps count as empty. Only the callers whose value changed run again.",
    examples: [['{{ previousMapValue("host.map", "new.example") == "" }}', "true\n"]],
  },
  {
    name: "timeHasPassed",
    where: "both",
    doc: "Whether an RFC 3339 timestamp is now or in the past. The controller renders again at that time, or up to 10 seconds later. Only the callers whose answer changes run again, so incremental snippets can use it too.",
    examples: [
      ['{{ timeHasPassed("1969-07-20T20:17:00Z") }} {{ timeHasPassed("2999-01-01T00:00:00Z") }}', "true false\n"],
    ],
  },
  {
    name: "dataplane",
    where: "both",
    doc: "The dataplane block of the configuration with its defaults.",
    examples: [["{{ dataplane.mapsDir }}", "/etc/haproxy/maps\n"]],
  },
  {
    name: "extraContext",
    where: "both",
    doc: "templatingSettings.extraContext.",
    examples: [["{{ extraContext.greeting }}", "hello\n"]],
  },
  {
    name: "templateSnippets",
    where: "both",
    doc: "Names of the snippets, sorted.",
    examples: [['{{ templateSnippets contains "nope" }}', "false\n"]],
  },
  {
    name: "replacedSnippets",
    where: "both",
    doc: "Names of the snippets that replace one of an earlier library, sorted.",
    examples: [["{{ len(replacedSnippets) }}", "0\n"]],
  },
  {
    name: "ownLines",
    where: "both",
    doc: "Returns the lines that contain the text, from the sources of all templates but the bundled ones.",
    examples: [['{{ len(ownLines("track-" + "sc")) }}', "0\n"]],
  },
  {
    name: "runtimeEnvironment",
    where: "both",
    doc: "Contains GOMAXPROCS, which is always 1.",
    examples: [["{{ runtimeEnvironment.GOMAXPROCS }}", "1\n"]],
  },
  {
    name: "renderMode",
    where: "both",
    doc: "Either reconcile, or admission while a proposed change is validated.",
    examples: [["{{ renderMode }}", "reconcile\n"]],
  },
  {
    name: "admissionSubject",
    where: "root",
    doc: "The object under admission: namespace, name, stores (a map of aliases) and, if only one alias matches, store. Empty outside admission.",
    examples: [["{{ len(admissionSubject) }}", "0\n"]],
  },
  {
    name: "currentConfig",
    where: "root",
    doc: "The deployed servers as ServerIndex[backend][server], each with Address and Port. Nil before the first deployment.",
    examples: [["{{ isNil(currentConfig) }}", "true\n"]],
  },
  {
    name: "currentFiles",
    where: "root",
    doc: "The deployed maps, general files and crt-lists by base name, excluding secret files. Use it to keep a generated value across renders.",
    examples: [['{{ currentFiles["host.map"] | strip() }}', "\n"]],
  },
  {
    name: "currentSensitiveFiles",
    where: "root",
    doc: "Like currentFiles, but only the secret files. Write their content only to secret files.",
    examples: [['{{ currentSensitiveFiles["ticket.keys"] | strip() }}', "\n"]],
  },
];

const OUTPUTS: readonly Provided[] = [
  {
    name: "pathResolver.GetPath",
    where: "both",
    doc: "Returns a file's path as HAProxy sees it. The kinds are those of fileRegistry.Register. An empty name returns the directory. In certificate and crt-list names, characters other than letters, digits, _ and - become _.",
    examples: [
      [
        '{{ pathResolver.GetPath("host.map", "map") }} {{ pathResolver.GetPath("example.com.pem", "cert") }}',
        "maps/host.map ssl/example_com.pem\n",
      ],
    ],
  },
  {
    name: "pathResolver.GetBaseDir",
    where: "both",
    doc: "Returns the directory that paths are relative to, for default-path origin.",
    examples: [["{{ pathResolver.GetBaseDir() }}", "/etc/haproxy\n"]],
  },
  {
    name: "fileRegistry.Register",
    where: "both",
    doc: "Adds a file and returns its path. The kind is file, cert, map, crt-list, ca-file, jwt-key, sensitive-file or secret; the last two are general files that are published only as Secrets. A jwt-key is a PEM public key, which becomes a certificate for jwt_verify_cert and is loaded at run time on HAProxy 3.4. For general files, reloadOnPush (default true) controls whether a change reloads HAProxy. Registering different content for one path is an error. Incremental snippets need the effect registerFile; among them, the first in winner order wins.",
    examples: [['{{ fileRegistry.Register("file", "note.txt", "hello") }}', "general/note.txt\n"]],
  },
  {
    name: "planRegistry.Profile",
    where: "both",
    doc: "Declares a shared defaults section and returns its name. Keys: mode, balance, hashType, defaultServer (a string or a list of {name, args}), and profile or body (a string or a list of lines). With backend and settings, per-backend values go into maps where possible, so they change without a reload. Outside incremental snippets, purpose adds a comment to the header and keeps the name. The section inherits from haptic-base if that precedes ProfileGroup. Directives that crash HAProxy in a defaults section are rejected.",
    examples: [
      [
        '{% profile := planRegistry.Profile(map[string]any{"mode": "http", "balance": "leastconn"}) %}{{ planRegistry.ProfileGroup() }}backend web from {{ profile }}',
        "defaults haptic-be-001e5578c14aba56\n    mode http\n    balance leastconn\nbackend web from haptic-be-001e5578c14aba56\n",
      ],
      [
        '{{ planRegistry.ProfileGroup() }}{% planRegistry.Profile(map[string]any{"backend": "web", "settings": map[string]any{"timeout server": "5s", "retries": "2"}}) %}frontend f',
        "defaults haptic-be-a99f27f839e9a024\n    mode http\n    http-request set-var(txn.haptic_timeout_server) be_name,map_str(maps/haptic-setting-timeout-server.map)\n    http-request set-timeout server var(txn.haptic_timeout_server) if { var(txn.haptic_timeout_server) -m found }\n    retries 2\nfrontend f\n",
      ],
    ],
    inConfiguration: true,
  },
  {
    name: "planRegistry.ProfileGroup",
    where: "root",
    doc: "Marks where the profiles are inserted. Print it exactly once. An optional map sets their layout: before and after (text around them), purpose (the comment for profiles without one), and common (a list of mode, balance, retry-on and http-reuse lines to print once, in a section that they inherit from).",
    examples: [
      [
        'global\n{{ planRegistry.ProfileGroup() }}{% planRegistry.Profile(map[string]any{"mode": "tcp"}) %}frontend f',
        "global\ndefaults haptic-be-894c025885794f82\n    mode tcp\nfrontend f\n",
      ],
    ],
    inConfiguration: true,
  },
  {
    name: "planRegistry.MoveProfileGroup",
    where: "root",
    doc: "Moves the profile group down to this place. The group stays if the text in between uses a profile, or has a defaults section, a declared backend or the output of an incremental snippet. Sections without from inherit the last defaults section, so put equal ones above the group and in its after text.",
    examples: [
      [
        'global\n{{ planRegistry.ProfileGroup() }}{% planRegistry.Profile(map[string]any{"mode": "tcp"}) %}frontend f\n{{ planRegistry.MoveProfileGroup() }}',
        "global\nfrontend f\ndefaults haptic-be-894c025885794f82\n    mode tcp\n",
      ],
    ],
    inConfiguration: true,
  },
  {
    name: "planRegistry.Backend",
    where: "both",
    doc: "Declares a backend and returns a placeholder for its text. Keys: name, guid, mode, balance, hashType, profile, defaultServer, body, servers, comments, shape, shapeReason, upstream (the application behind the servers) and forwardsTo (the backend behind a relay). Server keys: name, address, port (omit it for a Unix socket), template (the count of a server-template), weight, disabled, guid, comment and extra. body and comments are strings or lists of lines; defaultServer and extra are strings or lists of {name, args}. Unknown keys are errors.",
    examples: [
      [
        '{{ planRegistry.Backend(map[string]any{"name": "web"}, "backend web\\n    mode http\\n    server a 192.0.2.1:80\\n") }}',
        "backend web\n    mode http\n    server a 192.0.2.1:80\n",
      ],
    ],
    inConfiguration: true,
  },
  {
    name: "planRegistry.BackendWhenAny",
    where: "component",
    doc: "Like Backend, but the declaration counts only while this instance wins at least one of the keys in the cell. The instance must publish every listed key.",
    examples: [
      [
        '{% shared.Publish("ports", "80", true) %}{{ planRegistry.BackendWhenAny(map[string]any{"name": item.metadata.name}, "backend " + tostring(item.metadata.name), "ports", []string{"80"}) }}\n',
        "backend api\n",
      ],
    ],
  },
  {
    name: "planRegistry.Section",
    where: "root",
    doc: "Declares a section of kind profile or backend and returns a placeholder for its text.",
    examples: [
      [
        '{{ planRegistry.Section("profile", "base", "defaults base\\n    mode http\\n") }}',
        "defaults base\n    mode http\n",
      ],
    ],
    inConfiguration: true,
  },
  {
    name: "planRegistry.Fragment",
    where: "root",
    doc: "Returns the text unchanged, for content that is not a section.",
    examples: [['{{ planRegistry.Fragment("note", "# by hand\\n") }}', "# by hand\n"]],
  },
  {
    name: "planRegistry.MapMeta",
    where: "root",
    doc: "Declares whether the order of a map's entries matters.",
    examples: [['{{ planRegistry.MapMeta("maps/host.map", false) }}done', "done\n"]],
  },
  {
    name: "planRegistry.MapFields",
    where: "root",
    doc: "Declares the meaning of a map's entries, by name or path. Keys for the time that a reload is pending: backends (the fields of a value that name a backend), keys (the same for a key), files (the names of files that a guard needs) and guards (the fields of a value that protect its route). Each is a list of RE2 patterns with one group. A nested list searches each pattern within the groups of the previous one. With plain: true, HAProxy reads keys and values only as strings, so admission need not start it for a new entry.",
    examples: [
      ['{{ planRegistry.MapFields("routes.map", map[string]any{"backends": []string{`^([^:]+)`}}) }}done', "done\n"],
    ],
  },
  {
    name: "planRegistry.SensitiveMap",
    where: "root",
    doc: "Marks a map, by name or path, as secret. It is published only as a Secret and left out of currentFiles.",
    examples: [['{{ planRegistry.SensitiveMap("api-keys.map") }}done', "done\n"]],
  },
  {
    name: "planRegistry.SensitiveFile",
    where: "root",
    doc: "Like SensitiveMap, for haproxy.cfg or a general file such as an entry of spec.files.",
    examples: [['{{ planRegistry.SensitiveFile("tickets.keys") }}done', "done\n"]],
  },
  {
    name: "planRegistry.CrtListMeta",
    where: "root",
    doc: "Declares whether the first entry of a crt-list is the default certificate. Pass false for a strict-sni bind, so that changing or removing the first entry needs no reload.",
    examples: [['{{ planRegistry.CrtListMeta("general/certificates.list", false) }}done', "done\n"]],
  },
];

const EFFECTS: readonly Provided[] = [
  {
    name: "recordEvent",
    where: "both",
    doc: 'Records a Warning Event on the object and prints nothing. The reason must be one CamelCase word. Identical calls are merged, and the Event is repeated while the template keeps recording it. Pass the severity `"error"` if the problem closes routes: `haptic explain` and the live page then name it as the cause.',
    examples: [[`${ROUTE}{% recordEvent(route, "NoService", "there is no service") %}done`, "done\n"]],
  },
  {
    name: "statusPatch",
    where: "both",
    doc: "Sets the object's status by outcome. The variants are rendered, deployed, enforced, lagging, renderFailed and deployFailed. The optional third argument selects the list entries that HAPTIC owns, and the fourth sets grace periods for lists that become empty. See [Writing objects and status](../guides/writing-back.md). Calls for one object merge by top-level status field; the later call wins, and roots come last.",
    examples: [
      [`${ROUTE}{% statusPatch(route, map[string]any{"deployed": map[string]any{"ready": true}}) %}done`, "done\n"],
    ],
  },
  {
    name: "http.Fetch",
    where: "both",
    doc: "The accepted content of a URL, as a string. Without content the result is empty, or an error with `critical`. Options: `interval`, `timeout`, `retries`, `critical` and `acceptStatus`. Auth: type `bearer`, `basic` or `header`. See [HTTP content](../guides/http-content.md). The examples show a source that has not responded yet.",
    examples: [
      ['[{{ http.Fetch("https://list.example/ips", map[string]any{"interval": "5m"}) }}]', "[]\n"],
      [
        '{% var _, err = http.Fetch("https://list.example/ips", map[string]any{"critical": true}) %}{{ err }}',
        "http.Fetch: https://list.example/ips is critical and has no content yet\n",
      ],
    ],
  },
  {
    name: "http.KeySet",
    where: "both",
    doc: "The last good JSON Web Key Set of a URL, or the empty string. It survives a restart of the controller, which never waits for it. Options: `interval`, `timeout`, `retries`, `redirects`, `ca`, `proxy`, `token` and `apiServer`. See [Key sets](http-content.md#key-sets).",
    examples: [['{{ len(jwt_keys(http.KeySet("https://idp.example/keys"), "RS256")) }}', "0\n"]],
  },
  {
    name: "http.Pending",
    where: "both",
    doc: "Whether a URL has no accepted content yet, which tells a missing response from an empty one. It starts no download, so call Fetch first.",
    examples: [
      [
        '{% url := "https://list.example/ips" %}{% ips, _ := http.Fetch(url) %}{% if http.Pending(url) %}# loading{% else %}{{ ips }}{% end %}',
        "# loading\n",
      ],
    ],
  },
  {
    name: "blob.Fetch",
    where: "both",
    doc: "Like http.Fetch, for binary files. Returns a handle, or the empty string without content. Pass the handle to fileRegistry.Register in the same template to write the exact bytes.",
    examples: [
      [
        '{% icon, _ := blob.Fetch("https://cdn.example/icon.png") %}{{ fileRegistry.Register("file", "icon.png", icon) }}',
        "general/icon.png\n",
      ],
    ],
  },
];

const SHARING: readonly Provided[] = [
  {
    name: "shared.ComputeIfAbsent",
    where: "both",
    doc: "Returns the value for a key, calling the function if there is none yet, and whether it was called. Nil is stored too. Root templates share values within a render; each incremental instance has its own.",
    examples: [
      ['{% var v, made = shared.ComputeIfAbsent("k", func() any { return 5 }) %}{{ v }} {{ made }}', "5 true\n"],
    ],
  },
  {
    name: "shared.Get",
    where: "both",
    doc: "Returns the value for a key, or nil.",
    examples: [['{{ isNil(shared.Get("nothing")) }}', "true\n"]],
  },
  {
    name: "shared.Publish",
    where: "component",
    doc: "Publishes a value under a key in a cell of the snippet's group (effect publishValue).",
    examples: [['{% shared.Publish("hosts", item.spec.host, 1) %}ok\n', "ok\nok\n"]],
  },
  {
    name: "shared.PublishRanked",
    where: "component",
    doc: "Like Publish, but the value with the smallest rank wins.",
    examples: [['{% shared.PublishRanked("hosts", item.spec.host, "10", 1) %}ok\n', "ok\nok\n"]],
  },
  {
    name: "shared.Unique",
    where: "component",
    doc: "Writes the text once per cell and key in the group; the first instance wins. The snippet must write no other text, not even whitespace.",
    examples: [['{{ shared.Unique("rules", "deny", "http-request deny\\n") }}', "http-request deny\n"]],
  },
  {
    name: "shared.Select",
    where: "component",
    doc: "The winning value of a key, and whether there is one. The group must be in consumes or optionalConsumes. In these examples, each route publishes its name under its host.",
    examples: [
      [
        '{% var name, ok = shared.Select("names", "hosts", item.spec.host) %}{{ name }} {{ ok }}\n',
        "api true\nweb true\n",
      ],
    ],
  },
  {
    name: "shared.SelectValues",
    where: "component",
    doc: "The winning values of a cell, ordered by snippet, source, namespace, name and call.",
    examples: [['{{ toJSON(shared.SelectValues("names", "hosts")) }}\n', '["api","web"]\n["api","web"]\n']],
  },
  {
    name: "shared.Count",
    where: "component",
    doc: "The number of keys in a cell, in constant time. The caller reruns only when the number changes.",
    examples: [['{{ shared.Count("names", "hosts") }}\n', "2\n2\n"]],
  },
  {
    name: "shared.Call",
    where: "component",
    doc: "The value that a snippet with the mode function returns for these props. It runs once for all callers, which rerun only when the value changes.",
  },
  {
    name: "shared.Return",
    where: "component",
    doc: "Sets the value of the running function. It does not end the function. The default is nil.",
  },
  {
    name: "incremental_values",
    where: "root",
    doc: "Like shared.SelectValues. An unknown cell is empty; an unknown group is an error.",
    examples: [['{{ toJSON(incremental_values("names", "hosts")) }}', '["api","web"]\n']],
  },
  {
    name: "incremental_value_count",
    where: "root",
    doc: "Like shared.Count.",
    examples: [['{{ incremental_value_count("names", "hosts") }}', "2\n"]],
  },
  {
    name: "incremental_ranked_fragments",
    where: "root",
    doc: "The winning strings of a cell, concatenated in rank order. The root reruns whenever the cell changes.",
    examples: [['{{ incremental_ranked_fragments("names", "hosts") }}', "apiweb\n"]],
  },
  {
    name: "incremental_ranked_fragments_join",
    where: "root",
    doc: "The same with a separator between the strings.",
    examples: [['{{ incremental_ranked_fragments_join("names", "hosts", ",") }}', "api,web\n"]],
  },
  {
    name: "incremental_ranked_fragment_bytes",
    where: "root",
    doc: "The length of incremental_ranked_fragments in bytes.",
    examples: [['{{ incremental_ranked_fragment_bytes("names", "hosts") }}', "6\n"]],
  },
  {
    name: "incremental_ranked_text_fragment",
    where: "root",
    doc: "A placeholder for the text of incremental_ranked_fragments. Print it or pass it to fileRegistry.Register, but do not inspect or transform it. The root does not rerun when the cell changes.",
    examples: [['{{ incremental_ranked_text_fragment("names", "hosts") }}', "apiweb\n"]],
  },
  {
    name: "incremental_ranked_text_fragment_join",
    where: "root",
    doc: "The same with a separator between the strings.",
    examples: [['{{ incremental_ranked_text_fragment_join("names", "hosts", ",") }}', "api,web\n"]],
  },
  {
    name: "first_seen",
    where: "both",
    doc: "Returns true the first time a render sees this combination of parts, compared as strings. Without parts it is always true.",
    examples: [['{{ first_seen("a", 1) }} {{ first_seen("a", 1) }}', "true false\n"]],
  },
];

const FAMILIES: readonly (readonly [title: string, entries: readonly Provided[]])[] = [
  ["Cluster objects", OBJECTS],
  ["Settings and render context", SETTINGS],
  ["Files and the plan", OUTPUTS],
  ["Events, status and HTTP content", EFFECTS],
  ["Shared values", SHARING],
];

const types = hostTypes(new Map([["ALIAS", undefined]]));

/** The declared type of a name: a signature, or the type of a value. */
function declared({ name, where }: Provided): string {
  const [global, ...members] = name.split(".");
  let type = GLOBALS[where === "component" ? "component" : "root"][global!]?.type;
  for (const member of members) {
    const host: HostTypeDeclaration | undefined = type === undefined ? undefined : types[type];
    const method = host?.methods?.[member];
    type = method === undefined ? host?.members?.[member] : typeof method === "string" ? method : method.signature;
  }
  if (type === undefined) throw new TypeError(`${name} is not declared`);
  return type;
}

const PLACES: Readonly<Record<Where, string>> = {
  both: "",
  root: " Only in haproxy.cfg, maps, files, certificates and k8sResources.",
  component: " Only in incremental snippets.",
};

const CONFIGURATION_ONLY: Readonly<Record<Where, string>> = {
  ...PLACES,
  both: " Only in haproxy.cfg and incremental snippets.",
  root: " Only in haproxy.cfg.",
};

/** The sections of the reference page for render globals. */
export const providedFamilies: readonly FunctionPageFamily[] = FAMILIES.map(([title, entries]) => ({
  title,
  functions: entries.map((entry) => {
    const type = declared(entry);
    return {
      name: entry.name,
      signature: type.startsWith("func(") ? type : `${entry.name} ${type}`,
      doc: entry.doc + (entry.inConfiguration ? CONFIGURATION_ONLY : PLACES)[entry.where],
      examples: entry.examples ?? [],
      component: entry.where === "component",
      inConfiguration: entry.inConfiguration === true,
    };
  }),
}));
