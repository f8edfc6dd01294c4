/** The kind Site, whose routes are the arguments of `PublishCustomRoute`. */
import { service } from "../harness/index.ts";

const template = `
{%- import "util-custom-route" for CustomRoute, PublishCustomRoute -%}
{%%-
  for each in toSlice(item.spec.routes) {
    PublishCustomRoute(item, CustomRoute{
      Host: each.host, Path: each.path, IsExact: each.exact == true, Settings: to_str_map(each.settings),
      Service: fallback(each.service, "web"), Port: fallback(each.port, "80"),
    })
  }
-%%}`;

const incremental = {
  source: "sites",
  group: "routes",
  consumes: ["route-inputs"],
  effects: ["publishValue", "recordEvent", "registerFile"],
  runsWhenRejected: true,
};

/** Options of `Libraries`. */
export const withSites = {
  watchedResources: {
    sites: { apiVersion: "example.com/v1", resources: "sites", indexBy: ["metadata.namespace", "metadata.name"] },
  },
  components: { "routes-800-sites": { requires: ["sites"], incremental, template } },
};

export const customResource = (name: string, ...routes: object[]) => ({
  apiVersion: "example.com/v1",
  kind: "Site",
  metadata: service(name).metadata,
  spec: { routes },
});
