/** Documents the globals for settings and the render context. */
import type { Provided } from "./entry.ts";

export const SETTINGS: readonly Provided[] = [
  {
    name: "capabilities",
    where: "both",
    doc: [
      "Feature flags of the oldest HAProxy version among the pods, or of the controller's own binary before pods are discovered. In a validation test, they describe the HAProxy that runs it. `uses_aws_lc` is true if the controller's HAProxy has that TLS library. Unknown keys and those of HAProxy Enterprise are false.",
      "",
      "- From HAProxy 3.0: `supports_general_storage`, `supports_http2`, `supports_map_storage`, `supports_quic` (if built with QUIC), `supports_runtime_maps`, `supports_runtime_servers`",
      "- From HAProxy 3.1: `supports_quic_initial_rules`, `supports_traces`",
      "- From HAProxy 3.2: `supports_acme_providers`, `supports_compression_min_size`, `supports_crt_list`, `supports_line_feeds_in_formats`, `supports_log_profiles`, `supports_ssl_ca_files`, `supports_ssl_crl_files`, `supports_table_increment`",
      "- From HAProxy 3.3: `supports_automatic_sni`",
      "- From HAProxy 3.4: `supports_captured_version`, `supports_dynamic_backends`, `supports_runtime_jwt_keys`",
      "- From HAProxy 3.5: `supports_http_hardening`",
    ].join("\n"),
    examples: [["{{ capabilities.supports_crt_list }} {{ capabilities.supports_magic }}", "true false\n"]],
  },
  {
    name: "changedWhileStale",
    where: "both",
    doc: "Whether an object of `alias` was created or changed since the watched resource `watch` became [stale](../concepts/lost-inputs.md). If so, the first result is the object as it was then, or nil if it is new. Call it for objects that the template reads, so that a route whose policy may be unknown keeps returning 503. It can delay a render by two seconds and covers all namespaces, so prefer `confirmPolicies`. It is false during admission, and for an alias that is not watched.",
    examples: [
      ['{% _, changed := changedWhileStale("policies", "routes", "default", "web") %}{{ changed }}', "false\n"],
    ],
  },
  {
    name: "servedRevision",
    where: "both",
    doc: "Whether an object of `alias` has changed since it was last rendered without [waiting for policies](../concepts/lost-inputs.md#edits-that-wait-for-policies). If so, the first result is the object as it was then, or nil if it is new. A recreated object is new, unless its kind has `attachesTo`. Use it only to decide whether to call `confirmPolicies`, and what to serve until that confirms: a snippet does not run again when this result changes. It is false during admission.",
    examples: [['{% _, changed := servedRevision("routes", "default", "web") %}{{ changed }}', "false\n"]],
  },
  {
    name: "servedPeers",
    where: "both",
    doc: 'The other objects of `alias` that were served together with the `servedRevision` of this one, as they were then. It returns those with one of the `values` at the JSONPath `field`, where "" stands for no value. The first list has the unchanged ones, and the second those that were deleted or got a new `metadata.generation` since. For a kind without generations, any edit counts. The snippet runs again when one of them changes. Both lists are empty for a new or unchanged object.',
    examples: [
      [
        '{% _, changed := servedPeers("routes", "default", "web", "spec.host", []string{"a.test"}) %}{{ len(changed) }}',
        "0\n",
      ],
    ],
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
    doc: "Whether an RFC 3339 timestamp is now or in the past. An optional number of seconds is added to it first. The controller renders again at that time, or up to 10 seconds later. Only the callers whose answer changes run again, so incremental snippets can use it too.",
    examples: [
      ['{{ timeHasPassed("1969-07-20T20:17:00Z") }} {{ timeHasPassed("2999-01-01T00:00:00Z") }}', "true false\n"],
      ['{{ timeHasPassed("2999-01-01T00:00:00Z", -1100 * 365 * 86400) }}', "true\n"],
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
    name: "ownSources",
    where: "both",
    doc: "Returns the watched resources for which the incremental snippets of a group run, apart from the bundled snippets. A snippet with a bindingsTemplate counts with the resources that it requires.",
    examples: [['{{ len(ownSources("nope")) }}', "0\n"]],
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
