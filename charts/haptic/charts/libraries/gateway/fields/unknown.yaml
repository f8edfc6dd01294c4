# Finds and reports the fields that known.yaml lacks. The callers close what such a field may protect.
#
# Users upgrade the Gateway API CRDs independently of HAPTIC. Version 1.7 added authorization on listeners and a scope
# for addresses, and ignoring either exposes a service. But the API server also adds a new schema's defaults to objects
# that nobody has edited.
#
# - The library lists the fields that it knows. The path of any other field decides whether it closes something or only
#   gets an Event.
# - A value that equals the default in the cluster's OpenAPI schema is unset.
# - A field that the loaded schema lacks may be a default of a newer one, so it closes nothing until that is loaded.
#   Published protective fields are exempt.
# - The schema also tells the CRDs' minor version, for `supportedFeatures`.
#
# A future protection whose path mentions no filter, TLS or address only gets an Event. One that is applied together
# with its CRD is ignored until the controller has reloaded its configuration.
#
# Rejected alternatives:
# - Close for every unknown field. A new timeout or description would stop traffic.
# - Close until the new schema is loaded. One new TLS default would interrupt every HTTPS listener during a CRD upgrade.
# - Watch the CRDs for their version annotation. The controller works without permission to read CRDs, and would then
#   need it.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-unknown-fields:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        type UnknownField struct {
          // Such as spec.listeners[0].filters.requests.
          Path string
          Value any
          // It may protect something, which must then not be served.
          Closes bool
        }

        // The patterns match KIND.FIELD. Every field of a BackendTLSPolicy is a TLS setting.
        const protective = `(?i)\.spec\..*(filter|tls)|^BackendTLSPolicy\.|^Gateway\.spec\.addresses\.`
        // Exceptions, which restrict no client and verify no pod.
        const harmless = `\.(requestMirror|requestRedirect|urlRewrite|targetRefs)\.|^Gateway\.spec\.backendTLS$|` +
          `^ReferenceGrant\.`
        // Published versions have these protective fields, and give them no default.
        const neverDefaulted = `\.(listeners\.(filters\.requests|tls\.frontendValidation)|addresses\.routability)$`

        var schemaOf = func(kind string, field string) any {
          aliases := map[string]string{
            "GatewayClass": "gatewayClasses", "Gateway": "gateways", "ListenerSet": "listenerSets",
            "HTTPRoute": "httpRoutes", "GRPCRoute": "grpcRoutes", "TLSRoute": "tlsRoutes", "TCPRoute": "tcpRoutes",
            "ReferenceGrant": "referenceGrants", "BackendTLSPolicy": "backendTLSPolicies",
          }
          return resource(aliases[kind]).Schema(field)
        }

        // A value that isDefault still has to compare, with the default that the enclosing field gives it.
        type comparison struct {
          Field string
          Value, Expected any
        }

        // The API server also fills in the defaults of the fields within a default.
        var isDefault = func(kind string, field string, value any) bool {
          pending := []comparison{{field, value, nil}}
          for next := 0; next < len(pending); next++ {
            current := pending[next]
            expected := fallback(current.Expected, schemaOf(kind, current.Field)["default"])
            items := toSlice(current.Value)
            if isNil(expected) or len(items) != len(toSlice(expected)) {
              return false
            }
            if not items and not keys(current.Value) and toJSON(current.Value) != toJSON(expected) {
              return false
            }
            for i, each := range items {
              pending = append(pending, comparison{current.Field, each, expected[i]})
            }
            for name in toStringSlice(unique(append(keys(current.Value), keys(expected)...))) {
              pending = append(pending, comparison{current.Field + "." + name, current.Value[name], expected[name]})
            }
          }
          return true
        }

        // A list with the unknown field at this path, or nil if its value counts as unset.
        var describe = func(kind string, path string, value any) []UnknownField {
          field := regexp(`\[\d+\]`).ReplaceAll(path, "")
          // An empty object can be a switch, so it counts as set.
          isEmpty := []string{"null", `""`, "[]"} contains toJSON(value)
          if isEmpty or isDefault(kind, field, value) {
            return nil
          }
          // After a CRD upgrade, objects arrive with their new defaults before the new schema is loaded.
          mayBeDefault := isNil(schemaOf(kind, field)) and not regex_search(field, neverDefaulted)
          subject := kind + "." + field
          mayProtect := regex_search(subject, protective) and not regex_search(subject, harmless)
          return []UnknownField{{path, value, mayProtect and not mayBeDefault}}
        }

        // A value that findUnknown still has to visit, with its type in known.yaml.
        type node struct {
          Path, Type string
          Value any
        }

        var findUnknown = func(kind string, spec any) []UnknownField {
          types := extraContext.gateway.knownFields
          found := []UnknownField{}
          pending := []node{{"spec", kind, spec}}
          for next := 0; next < len(pending); next++ {
            current := pending[next]
            for i, each := range toSlice(current.Value) {
              pending = append(pending, node{current.Path + "[" + i + "]", current.Type, each})
            }
            for name in keys(current.Value) {
              if inner := types[current.Type][name]; isNil(inner) {
                found = append(found, describe(kind, current.Path + "." + name, current.Value[name])...)
              } else if inner != "any" {
                pending = append(pending, node{current.Path + "." + name, tostring(inner), current.Value[name]})
              }
            }
          }
          return found
        }

        // The unknown fields in the spec of any Gateway API object.
        var UnknownFields = func(object any) []UnknownField {
          kind, types := tostring(object.kind), extraContext.gateway.knownFields
          if isNil(types[kind]) {
            // Without a schema, a fixture's kind is guessed from the plural, such as Gatewayclass.
            return keys(types) | filter(each => toLower(each) == toLower(kind)) |
              flat_map(each => findUnknown(each, object.spec))
          }
          return findUnknown(kind, object.spec)
        }

        // Those outside the listeners, which every ListenerSet would otherwise read again.
        var UnknownGatewayFields = func(gateway GatewayObject) []UnknownField {
          return findUnknown("Gateway", merge(gateway.spec, map[string]any{"listeners": []any{}}))
        }

        // Whether the field is in this item of the list spec.LIST, or outside that list.
        var AppliesToItem = func(field UnknownField, list string, position int) bool {
          start := "spec." + list + "["
          return not hasPrefix(field.Path, start) or hasPrefix(field.Path, start + position + "]")
        }

        // Names the first field that closes, or returns "".
        var ClosingMessage = func(fields []UnknownField) string {
          for field in fields | filter(each => each.Closes) {
            return abbreviate(field.Path, 200) + " is not supported and may be a protection. Replace or remove it"
          }
          return ""
        }

        // Records one Event for the ignored fields, and one for the first field that closes something.
        var ReportUnknownFields = func(object KubeObject, fields []UnknownField) {
          if ignored := fields | reject(each => each.Closes) | map(each => each.Path); ignored {
            problem := "These fields are not supported and have no effect: " + abbreviate(join(ignored, ", "), 700)
            recordEvent(object, "UnsupportedField", problem + ". Remove them, or upgrade HAPTIC.")
          }
          if message := ClosingMessage(fields); message != "" {
            recordEvent(object, "UnsupportedValue", message + ". Until then, the traffic that it covers is not served.")
          }
        }
      %%}

  status-patches-540-reference-grants:
    incremental: {source: referenceGrants, effects: [recordEvent]}
    template: |
      {%- import "util-gateway-unknown-fields" for ReportUnknownFields, UnknownFields -%}
      {%- ReportUnknownFields(item, UnknownFields(item)) -%}
