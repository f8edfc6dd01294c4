# The parametersRef of a GatewayClass or Gateway names a ConfigMap whose key "service" holds part of a Service.
templateSnippets:
  util-gateway-parameters:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-managed-class" for DeletedClassProblem -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-names" for IsCIDR -%}
      {%- import "util-readable" for LastKnownObject, ReadProblem -%}
      {%%
        // The parts of the Service that the parameters set, or why they cannot be used.
        type Parameters struct {
          Labels, Annotations, Spec map[string]any
          Problem Fault
        }

        // Kubernetes' syntax for the value and the key of a label.
        const word = `[A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?`
        const qualifiedName = `([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?` + word

        // The values of each field as JSON, or none for a field that specError checks itself.
        var specFields = map[string][]string{
          "type": {`"ClusterIP"`, `"NodePort"`, `"LoadBalancer"`},
          "ipFamilies": {`["IPv4"]`, `["IPv6"]`, `["IPv4","IPv6"]`, `["IPv6","IPv4"]`},
          "ipFamilyPolicy": {`"SingleStack"`, `"PreferDualStack"`, `"RequireDualStack"`},
          "externalTrafficPolicy": {`"Cluster"`, `"Local"`},
          "internalTrafficPolicy": {`"Cluster"`, `"Local"`},
          "allocateLoadBalancerNodePorts": {"true", "false"},
          "loadBalancerClass": {},
          "loadBalancerSourceRanges": {},
        }

        // Whether the value is a string that matches the whole pattern.
        var isText = func(value any, pattern string) bool {
          text, isString := value.(string)
          return isString and regex_search(text, "^(?s:" + pattern + ")$")
        }

        // Why the value is no map with only these keys, or "". `fields` is nil if any key will do.
        var mapError = func(path string, value any, fields []string) string {
          if not isNil(value) and not hasPrefix(toJSON(value), "{") {
            return path + " must be a map"
          }
          for key in keys(value) {
            if fields and fields not contains key {
              return sprintf("%s has the unsupported key %q. Use only %s", path, key, join(fields, ", "))
            }
          }
          return ""
        }

        // HAPTIC sets these labels and annotations itself.
        var IsReservedKey = func(key string) bool {
          return regex_search(key, `^haproxy-haptic\.org/|^gateway\.networking\.k8s\.io/gateway-(class-)?name$`)
        }

        // Why labels or annotations are invalid, or "". The pattern is that of their values.
        var entriesError = func(path string, entries any, pattern string) string {
          if message := mapError(path, entries, nil); message != "" {
            return message
          }
          for key, value := range entries {
            if not isText(key, qualifiedName) or IsReservedKey(key) {
              return sprintf("%s has the invalid or reserved key %q", path, key)
            } else if not isNil(value) and not isText(value, pattern) {
              return path + "." + key + " must be a string that Kubernetes accepts there. Quote numbers and booleans"
            }
          }
          return ""
        }

        var specError = func(spec any) string {
          if message := mapError("spec", spec, keys(specFields)); message != "" {
            return message
          }
          for field, values := range specFields {
            isRemoved := isNil(spec[field]) and (field != "type" or keys(spec) not contains field)
            if values and not isRemoved and values not contains toJSON(spec[field]) {
              return "spec." + field + " must be one of " + join(values, ", ")
            }
          }
          if class := spec["loadBalancerClass"]; not isNil(class) and not isText(class, qualifiedName) {
            return "spec.loadBalancerClass must be a name such as example.com/internal"
          }
          ranges := spec["loadBalancerSourceRanges"]
          isList := isNil(ranges) or hasPrefix(toJSON(ranges), "[")
          if not isList or toSlice(ranges) | reject(each => isText(each, ".+/.+") and IsCIDR(tostring(each))) {
            return "spec.loadBalancerSourceRanges must be a list such as [10.0.0.0/8]"
          }
          if len(toSlice(spec["ipFamilies"])) == 2 and not isText(spec["ipFamilyPolicy"], ".+DualStack") {
            return "two spec.ipFamilies need the spec.ipFamilyPolicy PreferDualStack or RequireDualStack"
          }
          return ""
        }

        // Returns the partial Service, or what is wrong with it.
        var parse = func(data any) (any, string) {
          if join(keys(data), ",") != "service" {
            return nil, `data must have the key "service" and no other`
          } else if len(tostring(data.service)) > 16384 {
            return nil, "data.service must be shorter than 16 KiB"
          }
          service, err := parse_yaml(tostring(data.service))
          if err != nil {
            return nil, "data.service is not valid YAML: " + trimPrefix(tostring(err), "parse_yaml: ")
          } else if isNil(service) {
            // A failed substitution must not turn a private Service into a public one.
            return nil, "data.service is empty. Write {} if it has no settings"
          } else if _, unencodable := marshalJSON(service); unencodable != nil {
            return nil, "data.service must be convertible to JSON"
          }
          message := mapError("data.service", service, []string{"metadata", "spec"})
          if message == "" {
            message = mapError("metadata", service.metadata, []string{"annotations", "labels"})
          }
          if message != "" {
            return nil, message
          }
          messages := []string{
            entriesError("metadata.annotations", service.metadata.annotations, ".*"),
            entriesError("metadata.labels", service.metadata.labels, "|" + word),
            specError(service.spec),
          }
          return service, join(messages | filter(each => each != ""), "; ")
        }

        var invalid = func(message string) Parameters {
          return Parameters{Problem: Problem("InvalidParameters", message + ".")}
        }

        // Reads the ConfigMap that a parametersRef names. `field` names that reference in messages.
        var read = func(field string, ref ObjectRef, namespace string) Parameters {
          if not ref {
            return Parameters{}
          } else if ref.group or ref.kind != "ConfigMap" {
            return invalid(field + ` must have the group "" and the kind ConfigMap`)
          } else if namespace == "" {
            return invalid(field + " needs the namespace of the ConfigMap")
          }
          source := sprintf("%s names the ConfigMap %s/%s", field, namespace, ref.name)
          configMap := LastKnownObject("configMaps", namespace, ref.name)
          if isNil(configMap) {
            problem := ReadProblem("configMaps", namespace, ref.name, "does not exist. Create it")
            return invalid(source + ", which " + problem)
          }
          service, message := parse(configMap.data)
          if message != "" {
            return invalid(source + ", in which " + message)
          }
          meta := service.metadata
          return Parameters{merge(meta.labels, nil), merge(meta.annotations, nil), merge(service.spec, nil), nil}
        }

        // A GatewayClass may instead name an HAProxyTemplateConfig, which sets no parameters.
        var ClassParameters = func(class any) Parameters {
          ref := class.spec.parametersRef
          if ref.kind == "HAProxyTemplateConfig" {
            return Parameters{}
          }
          return read("spec.parametersRef of the GatewayClass", ref, tostring(ref.namespace))
        }

        // Names the first of these fields that the list gateway.service.SETTING lacks. A final * matches any text.
        var denial = func(setting string, sections map[string]any) string {
          allowed := toStringSlice(extraContext.gateway.service[setting])
          prefixes := allowed | filter(each => hasSuffix(each, "*")) | map(each => trimSuffix(each, "*"))
          for section, entries := range sections {
            for key, value := range entries {
              path := section + "." + key
              isListed := allowed contains path or allowed contains (path + "=" + trim(toJSON(value), `"`))
              if not isListed and not (prefixes | filter(each => hasPrefix(path, each))) {
                const advice = "Remove it, or ask the operator to list it in extraContext.gateway.service."
                return "A Gateway may not set " + path + " of its Service to this value. " + advice + setting
              }
            }
          }
          return ""
        }

        // Names the first setting that the operator does not allow a Gateway, or returns "".
        var firstDenial = func(gateway GatewayObject, own Parameters) string {
          infrastructure := gateway.spec.infrastructure
          for setting, sections := range map[string]map[string]any{
            "allowedParameters": {"labels": own.Labels, "annotations": own.Annotations, "spec": own.Spec},
            "allowedInfrastructure": {"labels": infrastructure.labels, "annotations": infrastructure.annotations},
          } {
            if message := denial(setting, sections); message != "" {
              return message
            }
          }
          return ""
        }

        // The parameters of the Gateway's class, overridden by its own. A nil value removes a setting.
        var GatewayParameters = func(gateway GatewayObject) Parameters {
          ref := gateway.spec.infrastructure.parametersRef
          own := read("spec.infrastructure.parametersRef", ref, gateway.metadata.namespace)
          if message := firstDenial(gateway, own); message != "" {
            return invalid(message)
          }
          class := ClassParameters(resources.gatewayClasses.GetSingle(tostring(gateway.spec.gatewayClassName)))
          if problem := fallback(DeletedClassProblem(gateway), fallback(class.Problem, own.Problem)); problem {
            return Parameters{Problem: merge(problem, Fault{isLost: true})}
          }
          annotations := merge(class.Annotations, own.Annotations)
          return Parameters{merge(class.Labels, own.Labels), annotations, merge(class.Spec, own.Spec), nil}
        }
      %%}
