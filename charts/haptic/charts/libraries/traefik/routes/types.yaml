# Files, and CRDs without a schema, can hold any type. Reading such a field as empty would drop a guard, and failing on
# it would leave the route's requests to a wider rule. So it is replaced by a value with which the route can be closed.
templateSnippets:
  util-traefik-types:
    template: |
      {%- import "util-traefik-fields" for ReportClosed -%}
      {%%
        const aList, objectList, anObject, aNumber = "a list", "a list of objects", "an object", "a number"

        var isObject = func(value any) bool {
          _, found := value.(map[string]any)
          return found
        }

        // Returns whether the value has the type, and the replacement for one that does not.
        var checkType = func(value any, expected string) (bool, any) {
          if expected == aNumber {
            return regex_search(toJSON(value), `^-?\d`), nil
          } else if expected == anObject and value {
            return isObject(value), map[string]any{}
          } else if expected == anObject {
            return isObject(value), nil
          }
          items, isList := value.([]any)
          if not isList {
            items = []any{value}
          }
          kept := items | filter(each => expected == aList or isObject(each))
          return isList and len(kept) == len(items), kept
        }

        var checkTypes = func(object any, location string, value any, types map[string]string) (any, bool) {
          isValid := true
          for name, expected := range types {
            if isNil(value[name]) {
              continue
            }
            if hasType, replacement := checkType(value[name], expected); not hasType {
              ReportClosed(object, "InvalidRule", sprintf("%s.%s must be %s. Correct it", location, name, expected))
              value, isValid = merge(value, map[string]any{name: replacement}), false
            }
          }
          return value, isValid
        }

        // Returns a readable form of an IngressRoute or IngressRouteTCP, and false if it must be closed.
        var CheckSpecTypes = func(object any) (any, bool) {
          types := map[string]string{"entryPoints": aList, "routes": objectList, "tls": anObject}
          spec, isSpecValid := checkTypes(object, "spec", object.spec, types)
          tls, isTLSValid := checkTypes(object, "spec.tls", spec.tls, map[string]string{"options": anObject})
          if isSpecValid and isTLSValid {
            return object, true
          }
          return merge(object, map[string]any{"spec": merge(spec, map[string]any{"tls": tls})}), false
        }

        // The same for one of its rules.
        var CheckRuleTypes = func(object any, field string, rule any) (any, bool) {
          types := map[string]string{"middlewares": objectList, "priority": aNumber, "services": objectList}
          return checkTypes(object, field, rule, types)
        }
      %%}
