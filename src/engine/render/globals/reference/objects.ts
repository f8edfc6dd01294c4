/** Documents the globals for cluster objects. */
import { type Provided, ROUTE } from "./entry.ts";

export const OBJECTS: readonly Provided[] = [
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
    doc: "Returns current or absent for the object with this namespace and name. If the resource has `store: on-demand` and the object cannot be read, returns stale when there is earlier content, and otherwise unknown.",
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
    doc: "Returns the watched objects of a computed alias, without their types. The result has the methods above and can also be used as a list. An unknown alias is an error.",
    examples: [['{% for alias in []string{"routes"} %}{{ len(resource(alias).List()) }}{% end %}', "2\n"]],
  },
  {
    name: "controller.haproxy_pods",
    where: "both",
    doc: "The HAProxy pods, indexed by namespace and name.",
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
    doc: "Identifies the current run of the snippet: mode (reconcile or admission), source, namespace, name, and rejected (see runsWhenRejected). During the admission of an edit, stored is the object before it, without derived fields. For a resource with `store: on-demand`, it has only the indexed fields.",
    examples: [["{{ renderSubject.namespace }}/{{ renderSubject.name }}\n", "default/api\ndefault/web\n"]],
  },
];
