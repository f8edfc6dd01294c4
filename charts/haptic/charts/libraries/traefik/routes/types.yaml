# Checks the types of the fields in records.yaml, and reports a wrong one to the route.
#
# Files, and CRDs without a schema, can hold any type. Reading such a field as empty would drop a guard, and failing on
# it would leave the route's requests to a wider rule. So it is replaced by a value with which the route can be closed.
# A wrong value that says which requests are meant is searched as text for its hosts or entry points.
templateSnippets:
  util-traefik-types:
    template: |
      {%- import "util-object-records" -%}
      {%- import "util-traefik-fields" for ReportClosed -%}
      {%- import "util-traefik-records" -%}
      {%%
        const objectList, anObject, aNumber = "a list of objects", "an object", "a number"
        const aText, textList, aBoolean = "a text", "a list of texts", "true or false"
        const aScalar, entryPointList = "a text or a number", "a list of names"

        var isObject = func(value any) bool {
          _, found := value.(map[string]any)
          return found
        }

        var isText = func(value any) bool {
          _, found := value.(string)
          return found
        }

        var isScalar = func(value any) bool {
          _, isList := value.([]any)
          return not isList and not isObject(value)
        }

        var entryPointsIn = func(value any) []any {
          names := regexp(`[-.\w]+`).FindAll(sprint(value), -1) | filter(word => extraContext.traefik.entryPoints[word])
          if not names and isScalar(value) {
            return []any{value}
          }
          return toSlice(names)
        }

        // Returns whether the value has the type, and the replacement for one that does not.
        var checkType = func(value any, expected string) (bool, any) {
          switch expected {
          case aNumber:
            _, isInt := value.(int)
            _, isFloat := value.(float64)
            return isInt or isFloat, nil
          case aText:
            return isText(value), nil
          case aScalar:
            return isScalar(value), nil
          case aBoolean:
            _, isBool := value.(bool)
            return isBool, nil
          case anObject:
            if value {
              return isObject(value), map[string]any{}
            }
            return isObject(value), nil
          }
          items, isList := value.([]any)
          if not isList {
            items = []any{value}
          }
          if expected == entryPointList {
            if isList and not (items | reject(isScalar)) {
              return true, nil
            }
            return false, items | flat_map(entryPointsIn)
          }
          // A callback would exceed the work budget for a long list.
          kept := []any{}
          for each in items {
            if expected == objectList and isObject(each) or expected == textList and isText(each) {
              kept = append(kept, each)
            }
          }
          return isList and len(kept) == len(items), kept
        }

        // Reports each field of `value` that has another type. Returns it with replacements, and whether it had none.
        var checkTypes = func(object KubeObject, location string, value any, types map[string]string) (any, bool) {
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

        // Returns spec.routes as objects whose `match` is a text, and whether it was a list of objects. The text of a
        // list or map does not parse, so its hosts are closed.
        var checkRules = func(object KubeObject, routes any) ([]any, bool) {
          items, isValid := routes.([]any)
          if isNil(routes) {
            return nil, true
          } else if not isValid and dig(routes, "match") {
            items = []any{routes}
          } else if not isValid {
            items = []any{sprint(routes)}
          }
          // An oversized object has so many rules that a function call for each would exceed the work budget.
          rules := []any{}
          for rule in items {
            if _, isMap := rule.(map[string]any); not isMap {
              isValid = false
              if rule {
                rules = append(rules, map[string]any{"match": sprint(rule)})
              }
            } else if _, hasText := rule.match.(string); hasText or isNil(rule.match) {
              rules = append(rules, rule)
            } else {
              rules = append(rules, merge(rule, map[string]any{"match": sprint(rule.match)}))
            }
          }
          if not isValid {
            ReportClosed(object, "InvalidRule", "spec.routes must be " + objectList + ". Correct it")
          }
          return rules, isValid
        }

        // Returns a readable form of an IngressRoute or IngressRouteTCP, and false if it must be closed.
        var CheckSpecTypes = func(object TraefikRoute) (TraefikRoute, bool) {
          if written := dig(object, "spec"); not isNil(written) and not isObject(written) {
            ReportClosed(object, "InvalidRule", "spec must be " + anObject + ". Correct it")
            spec := RouteSpec{routes: {{match: sprint(written)}}}
            if object.kind == "IngressRouteTCP" {
              spec.tls = RouteTLS{}
            }
            return merge(object, map[string]any{"spec": spec}), false
          }
          types := map[string]string{"entryPoints": entryPointList, "ingressClassName": aScalar, "tls": anObject}
          spec, isSpecValid := checkTypes(object, "spec", object.spec, types)
          rules, areRulesValid := checkRules(object, spec.routes)
          types = map[string]string{"options": anObject, "passthrough": aBoolean, "secretName": aText}
          tls, isTLSValid := checkTypes(object, "spec.tls", spec.tls, types)
          types = map[string]string{"name": aText, "namespace": aText}
          if options, isValid := checkTypes(object, "spec.tls.options", tls.options, types); not isValid {
            tls, isTLSValid = merge(tls, map[string]any{"options": options}), false
          }
          spec = merge(spec, map[string]any{"routes": rules, "tls": tls})
          return merge(object, map[string]any{"spec": spec}), isSpecValid and areRulesValid and isTLSValid
        }

        // The same for one of its rules.
        var CheckRuleTypes = func(object KubeObject, field string, written RuleSpec) (RuleSpec, bool) {
          types := map[string]string{"middlewares": objectList, "priority": aNumber, "services": objectList}
          rule, isValid := checkTypes(object, field, written, types)
          for list, expected := range (map[string]string{"middlewares": aScalar, "services": aText}) {
            types = map[string]string{"name": expected, "namespace": expected}
            for i, reference := range toSlice(rule[list]) {
              if _, isNamed := checkTypes(object, field + "." + list + "[" + i + "]", reference, types); not isNamed {
                rule, isValid = merge(rule, map[string]any{list: nil}), false
              }
            }
          }
          return rule, isValid
        }

        // By dotted path. "reference" is an entry of `services` or `middlewares`.
        var typesByKind = map[string]map[string]string{
          "reference": {
            "kind": aText, "name": aText, "namespace": aText, "scheme": aText, "serversTransport": aText,
            "nativeLB": aBoolean, "passHostHeader": aBoolean, "weight": aNumber, "proxyProtocol": anObject,
            "sticky": anObject, "sticky.cookie": anObject, "sticky.cookie.name": aText, "sticky.cookie.path": aText,
            "sticky.cookie.domain": aText, "sticky.cookie.sameSite": aText, "sticky.cookie.secure": aBoolean,
            "sticky.cookie.httpOnly": aBoolean, "sticky.cookie.maxAge": aScalar, "port": aScalar,
            "proxyProtocol.version": aScalar,
          },
          "MiddlewareTCP": {
            "spec": anObject, "spec.ipAllowList": anObject, "spec.ipAllowList.sourceRange": textList,
            "spec.ipWhiteList": anObject, "spec.ipWhiteList.sourceRange": textList,
          },
          "ServersTransport": {
            "spec": anObject, "spec.serverName": aText, "spec.insecureSkipVerify": aBoolean,
            "spec.rootCAs": objectList, "spec.rootCAsSecrets": textList, "spec.certificatesSecrets": textList,
            "spec.disableHTTP2": aBoolean, "spec.forwardingTimeouts": anObject,
            "spec.forwardingTimeouts.dialTimeout": aScalar, "spec.forwardingTimeouts.responseHeaderTimeout": aScalar,
          },
          "TLSOption": {
            "spec": anObject, "spec.minVersion": aText, "spec.maxVersion": aText, "spec.sniStrict": aBoolean,
            "spec.alpnProtocols": textList, "spec.cipherSuites": textList, "spec.clientAuth": anObject,
            "spec.clientAuth.clientAuthType": aText, "spec.clientAuth.secretNames": textList,
          },
          "TraefikService": {
            "spec": anObject, "spec.mirroring": anObject, "spec.weighted": anObject,
            "spec.weighted.services": objectList, "spec.weighted.sticky": anObject,
            "spec.weighted.sticky.cookie": anObject, "spec.weighted.sticky.cookie.name": aScalar,
            "spec.weighted.sticky.cookie.path": aScalar, "spec.weighted.sticky.cookie.maxAge": aScalar,
          },
        }

        var checkPaths = func(route KubeObject, reason string, prefix string, root any, types map[string]string) bool {
          // The order of the keys puts each object before its fields.
          for path, expected := range types {
            value := root
            for name in split(path, ".") {
              value = value[name]
            }
            if isNil(value) {
              continue
            } else if hasType, _ := checkType(value, expected); not hasType {
              ReportClosed(route, reason, prefix + path + " must be " + expected + ". Correct it")
              return false
            }
          }
          return true
        }

        // These report the first wrong type to the route and return false. The value must then not be read.
        var CheckReferenceTypes = func(route KubeObject, field string, reference Reference) bool {
          return checkPaths(route, "InvalidRule", field + ".", reference, typesByKind["reference"])
        }

        var CheckObjectTypes = func(route KubeObject, reason string, object KubeObject) bool {
          kind := object.kind
          return checkPaths(route, reason, kind + " " + object.metadata.name + ": ", object, typesByKind[kind])
        }
      %%}
