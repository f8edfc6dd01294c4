/** Documents the globals for files and the plan. */
import type { Provided } from "./entry.ts";

export const OUTPUTS: readonly Provided[] = [
  {
    name: "pathResolver.GetPath",
    where: "both",
    doc: "Returns a file's path as HAProxy sees it. The kinds are those of fileRegistry.Register. An empty name returns the directory. In certificate and crt-list names, characters other than letters, digits, _ and - become _.",
    examples: [
      [
        '{{ pathResolver.GetPath("host.map", "map") }} {{ pathResolver.GetPath("example.com.pem", "cert") }}',
        "maps/host.map certs/example_com.pem\n",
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
    doc: "Adds a file and returns its path. The kind is file, cert, map, crt-list, ca-file, jwt-key, sensitive-file or secret; the last two are general files that are published only as Secrets. A file holds exactly the given bytes, and every other kind gets a final newline if it has none. A jwt-key is a PEM public key, which becomes a certificate for jwt_verify_cert and is loaded at run time on HAProxy 3.4. For general files, reloadOnPush (default true) controls whether a change reloads HAProxy. Registering different content for one path is an error. Incremental snippets need the effect registerFile; among them, the first in winner order wins.",
    examples: [['{{ fileRegistry.Register("file", "note.txt", "hello") }}', "general/note.txt\n"]],
  },
  {
    name: "planRegistry.Profile",
    where: "both",
    doc: "Declares a shared defaults section and returns its name. Keys: mode, balance, hashType, defaultServer (a string or a list of {name, args}), and profile or body (a string or a list of lines). With backend and settings, per-backend values go into maps where possible, so they change without a reload. Outside incremental snippets, purpose adds a comment to the header and keeps the name. The section inherits from haptic-base if that precedes ProfileGroup. The mode defaults to http, but is required if haptic-base has mode tcp. Directives that crash HAProxy in a defaults section are rejected.",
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
    doc: "Declares a backend and returns a placeholder for its text. Print the placeholder: string functions do not see the text behind it. Keys: name, guid, mode, balance, hashType, profile, defaultServer, body, servers, comments, shape, shapeReason, upstream (the application behind the servers) and forwardsTo (the real backend, if this one leads into a second pass through HAProxy). Server keys: name, address, port (omit it for a Unix socket), template (the count of a server-template), weight, disabled, guid, comment and extra. body and comments are strings or lists of lines; defaultServer and extra are strings or lists of {name, args}. A name may have parentheses, as in `set-proxy-v2-tlv-fmt(0xE0)`. args is a list, whose items are joined with spaces and not quoted. Unknown keys are errors.",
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
    doc: "Like Backend, but the declaration counts only while this run of the snippet wins at least one of the keys in the cell. The run must publish every listed key.",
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
    doc: "Declares the meaning of a map's entries, by name or path. Keys for the time that a reload is pending: backends (the fields of a value that name a backend), keys (the same for a key), files (the names of files that an access check needs) and guards (the fields of a value that protect its route). Each is a list of RE2 patterns with one group. A nested list searches each pattern within the groups of the previous one. The keys precedence, family, lists, lengths, fallback, shortcuts and scopes order the entries within an update. With plain: true, HAProxy reads keys and values only as strings, so admission need not start it for a new entry.",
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
