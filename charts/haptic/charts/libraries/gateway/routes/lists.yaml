# After all routes have published their entries, writes the lists that several routes share: the candidates of a path,
# their header values, and passwords. base/route/candidates.yaml decides which route writes a list.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  features-501-gateway-http-lists:
    requires: [httpRoutes]
    incremental:
      source: httpRoutes
      group: route-lists
      consumes: [routes]
      effects: [publishValue, recordEvent]
      runsWhenRejected: true
    template: &lists |
      {%- import "util-gateway-lists" for PublishLists -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-owner" for HasListRequest, OwnerID -%}
      {%%-
        var route KubeObject = item
        if owner := OwnerID(route.kind, route); HasListRequest(owner) {
          PublishLists(owner, route)
        }
      -%%}

  features-502-gateway-grpc-lists:
    requires: [grpcRoutes]
    incremental:
      source: grpcRoutes
      group: route-lists
      consumes: [routes]
      effects: [publishValue, recordEvent]
      runsWhenRejected: true
    template: *lists

  util-gateway-lists:
    requires: []
    template: |
      {%- import "util-gateway-header-matches" for ListHeaders -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-candidates" for ListCandidates -%}
      {%- import "util-route-userlist" for ListPasswords -%}
      {%%
        // `owner` is the route's OwnerID.
        var PublishLists = func(owner string, route KubeObject) {
          ListCandidates(owner, func(members []any) string {
            ListHeaders(members)
            return join(map_extract(members, "id"), ",")
          })
          ListPasswords(owner, route)
        }
      %%}
