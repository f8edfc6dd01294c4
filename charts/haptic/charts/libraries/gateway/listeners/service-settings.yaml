# A Gateway's Service takes its settings from gateway.service.inherited, then from the Gateway's spec.infrastructure,
# gateway.service and the parameters. An inherited setting never replaces an existing load balancer.
templateSnippets:
  util-gateway-service-settings:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-parameters" for GatewayParameters, Parameters -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-service-addresses" for AddressKey, Families, RequestAddress -%}
      {%- import "util-gateway-service-records" -%}
      {%%
        const updateOnlyKey = "haproxy-haptic.org/update-only"
        // Lists the replacing settings that a Service was given, so that they are kept when they leave the values.
        const recordKey = "haproxy-haptic.org/load-balancer-settings"

        // Kept names the settings that have the existing Service's value instead of the configured one.
        type ServiceSettings struct {
          Labels, Annotations, Spec map[string]any
          Kept []string
        }

        // The entries with a wanted key and a value that is not nil.
        var pick = func(entries any, isWanted func(string) bool) map[string]any {
          picked := map[string]any{}
          for key, value := range entries {
            if not isNil(value) and isWanted(key) {
              picked[key] = value
            }
          }
          return picked
        }

        // HAPTIC's own keys control how an object is applied, so a Gateway cannot set them.
        var propagated = func(entries any) map[string]any {
          return pick(entries, key => not hasPrefix(key, "haproxy-haptic.org/"))
        }

        // The settings for a new Service. Also returns the annotations that are not inherited.
        var configured = func(gateway GatewayObject, parameters Parameters) (ServiceSettings, map[string]any) {
          settings := extraContext.gateway.service
          var inherited any
          if settings.inherit {
            inherited = settings.inherited
          }
          isInherited := func(key string) bool { return toSlice(settings.excludedKeys) not contains key }
          infrastructure := gateway.spec.infrastructure
          own := propagated(infrastructure.annotations) | merge(settings.annotations) | merge(parameters.Annotations)
          annotations := merge(pick(inherited.annotations, isInherited), own)
          spec := merge(map[string]any{"type": "LoadBalancer"}, inherited.spec)
          // Clouds prefer these two to the older annotations, which would lift a Gateway's own restriction.
          const aws = "service.beta.kubernetes.io/aws-load-balancer-"
          if own[aws + "internal"] and annotations[aws + "scheme"] == "internet-facing" {
            annotations[aws + "scheme"] = own[aws + "scheme"]
          }
          if own["service.beta.kubernetes.io/load-balancer-source-ranges"] {
            spec["loadBalancerSourceRanges"] = nil
          }
          labels := merge(pick(inherited.labels, isInherited), propagated(infrastructure.labels))
          labels = pick(merge(labels, parameters.Labels), key => true)
          return ServiceSettings{labels, annotations, spec | merge(settings.spec) | merge(parameters.Spec), nil}, own
        }

        // The API server rejects these fields in a Service of another type.
        var fitsType = func(field string, spec ServiceSpec) bool {
          if regex_search(field, "^(loadBalancer(Class|SourceRanges)|allocateLoadBalancerNodePorts)$") {
            return spec["type"] == "LoadBalancer"
          }
          return field != "externalTrafficPolicy" or spec["type"] != "ClusterIP" or not isNil(spec.externalIPs)
        }

        // The settings that the existing Service has.
        // A class that a webhook chose is left out: once applied, omitting it would be a forbidden change.
        var unchanged = func(existing KubeService, ownsClass bool) ServiceSettings {
          live := existing.metadata.annotations
          annotations := merge(propagated(live), pick(live, key => key == recordKey or key == AddressKey))
          annotations[updateOnlyKey] = "true"
          spec := pick(existing.spec, field => field != "selector" and (ownsClass or field != "loadBalancerClass"))
          return ServiceSettings{propagated(existing.metadata.labels), annotations, spec, nil}
        }

        // The configured settings, except those that would replace the existing load balancer.
        // `address` is the requested one or "", and `existing` the Service in the cluster or nil.
        var SettingsOfService = func(gateway GatewayObject, address string, existing KubeService) ServiceSettings {
          parameters := GatewayParameters(gateway)
          wanted, own := configured(gateway, parameters)
          annotations, spec := wanted.Annotations, wanted.Spec
          recorded := split(tostring(existing.metadata.annotations[recordKey]), ",")
          ownsClass := spec["loadBalancerClass"] or recorded contains "loadBalancerClass"
          // A deleted class may have had parameters.
          lacksClass := isNil(resources.gatewayClasses.GetSingle(tostring(gateway.spec.gatewayClassName)))
          if existing and (parameters.Problem or lacksClass) {
            return unchanged(existing, ownsClass)
          }

          // A setting that is not inherited is explicit, and may replace the load balancer.
          explicit := merge(extraContext.gateway.service.spec, parameters.Spec)
          kept, toRecord := []string{}, []string{}
          isBalancer := existing.spec["type"] == "LoadBalancer"
          hasBalancer := isBalancer and fallback(explicit["type"], "LoadBalancer") == "LoadBalancer"
          // Gives a setting its current value, and notes it if that differs.
          keep := func(settings map[string]any, current any, key string) {
            if toJSON(settings[key]) != toJSON(current[key]) {
              settings[key] = current[key]
              kept = append(kept, key)
            }
          }

          if hasBalancer {
            keep(spec, existing.spec, "type")
            if ownsClass {
              keep(spec, existing.spec, "loadBalancerClass")
            }
          }
          if spec["loadBalancerClass"] {
            toRecord = append(toRecord, "loadBalancerClass")
          }

          // The first IP family is immutable, and the two fields must agree.
          current := toSlice(existing.spec.ipFamilies)
          families, policy := Families(spec, address, current), spec["ipFamilyPolicy"]
          if families {
            spec["ipFamilies"] = families
          }
          changesFamily := families and current and families[0] != current[0]
          changesPolicy := hasBalancer and policy and policy != existing.spec.ipFamilyPolicy
          if changesFamily or changesPolicy and not explicit["ipFamilyPolicy"] {
            spec["ipFamilyPolicy"] = fallback(policy, existing.spec.ipFamilyPolicy)
            keep(spec, existing.spec, "ipFamilies")
            keep(spec, existing.spec, "ipFamilyPolicy")
          }

          // Inherited annotations that can replace a load balancer keep their values.
          for _, key := range toStringSlice(unique(append(keys(annotations), recorded...))) {
            isReplacing := regex_search(key, extraContext.gateway.service.replacingAnnotations)
            if not isReplacing or key == "loadBalancerClass" or not isNil(own[key]) {
              continue
            }
            // An annotation that someone removed from the Service is restored.
            isRemoved := recorded contains key and isNil(existing.metadata.annotations[key])
            if hasBalancer and not isRemoved {
              keep(annotations, existing.metadata.annotations, key)
            }
            if not isNil(annotations[key]) {
              toRecord = append(toRecord, key)
            }
          }

          if address != "" {
            RequestAddress(gateway, address, existing, spec, annotations)
          }
          if toRecord {
            annotations[recordKey] = join(sort_strings(toRecord), ",")
          }
          if kept {
            annotations[updateOnlyKey] = "true"
          }
          fitting := pick(spec, field => fitsType(field, spec))
          return ServiceSettings{wanted.Labels, pick(annotations, key => true), fitting, kept}
        }
      %%}
