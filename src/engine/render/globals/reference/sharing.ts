/** Documents the globals for shared values. */
import type { Provided } from "./entry.ts";

export const SHARING: readonly Provided[] = [
  {
    name: "shared.ComputeIfAbsent",
    where: "both",
    doc: "Returns the value for a key, calling the function if there is none yet, and whether it was called. Nil is stored too. Root templates share values within a render; each run of an incremental snippet has its own.",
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
    doc: "Writes the text once per cell and key in the group; the first run that writes it wins. The snippet must write no other text, not even whitespace.",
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
    name: "shared.SelectEach",
    where: "component",
    doc: "Like SelectValues, but the whole snippet runs separately for each value, and gets a list of only that value. With no values, it runs once with an empty list. A run can call it once, and a function cannot.",
    examples: [['{{ toJSON(shared.SelectEach("names", "hosts")) }}\n', '["api"]\n["web"]\n["api"]\n["web"]\n']],
  },
  {
    name: "shared.Count",
    where: "component",
    doc: "The number of keys in a cell, in constant time. The caller reruns only when the number changes.",
    examples: [['{{ shared.Count("names", "hosts") }}\n', "2\n2\n"]],
  },
  {
    name: "shared.Call",
    where: "both",
    doc: "The value that a snippet with the mode function returns for these props. It runs once for all callers, which rerun only when the value changes.",
  },
  {
    name: "hasOtherReaders",
    where: "both",
    doc: "Whether other runs may look up the same object, so that reading it through a function pays. It is a hint that varies between renders: the output must be the same either way.",
    examples: [['{{ hasOtherReaders("services", "default", "unread") }}', "false\n"]],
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
    doc: "The text of incremental_ranked_fragments, filled in as late as possible. A root that only prints it, concatenates it or passes it to fileRegistry.Register does not rerun when the cell changes. One that inspects or transforms it does.",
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
