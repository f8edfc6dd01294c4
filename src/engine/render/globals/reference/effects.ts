/** Documents the globals for Events, status and HTTP content. */
import { type Provided, ROUTE } from "./entry.ts";

export const EFFECTS: readonly Provided[] = [
  {
    name: "recordEvent",
    where: "both",
    doc: 'Records a Warning Event on the object and prints nothing. The reason must be one CamelCase word. Identical calls are merged, and the Event is repeated while the template keeps recording it. Pass the severity `"error"` if the problem makes routes fail closed: `haptic explain` and the web UI then name it as the cause.',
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
    doc: "The last good JSON Web Key Set of a URL, or the empty string. It survives a restart of the controller, which never waits for it. Options: `interval`, `timeout`, `retries`, `redirects`, `ca`, `proxy`, `token` and `apiServer`. See [Key sets](../guides/http-content.md#key-sets).",
    examples: [['{{ len(jwt_keys(http.KeySet("https://idp.example/keys"), "RS256")) }}', "0\n"]],
  },
  {
    name: "http.AddressList",
    where: "both",
    doc: "The last good [list of addresses](../guides/client-lists.md#format) at a URL, as one CIDR range on each line. It survives a restart of the controller, which never waits for it. It takes the options and auth of http.Fetch, except `critical`. The option `name` labels its metrics, and `crowdsec: true` reads CrowdSec's decisions instead of lines.",
    examples: [['{{ len(http.AddressList("https://list.example/ips", map[string]any{"name": "bots"})) }}', "0\n"]],
  },
  {
    name: "http.ClientList",
    where: "both",
    doc: "Merges the sources of a [client list](../guides/client-lists.md#when-a-source-fails), whose action is `deny` or `allow`. A source has the `url`, `options` and `auth` of http.AddressList, or else a ConfigMap's `name`, its `object` or nil, and `isUnreadable`. The result's `content` is a file for `map_ip`, and `sources` has `hasAnswer`, `isRejected` and `invalidLines` for each source. Call it once for a name.",
    examples: [
      [
        '{{ http.ClientList("bots", "deny", []any{map[string]any{"url": "https://list.example/ips"}})["sources"] | toJSON() }}',
        '[{"hasAnswer":false,"invalidLines":{},"isRejected":false}]\n',
      ],
    ],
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
