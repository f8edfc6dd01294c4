# The types of an HAProxyRoutePolicy, as it is written and as routes get it.
templateSnippets:
  util-route-policy-records:
    template: |
      {%- import "util-object-records" for ObjectMeta -%}
      {%- import "util-waf-records" for WAFChoice -%}
      {%%
        // The spec lists only the fields that templates read by name. The catalog names the others.
        type PolicyObject record { kind string; metadata ObjectMeta; spec PolicySpec }
        type PolicySpec record {
          targetRefs []TargetRef
          waf WAFSpec
          authentication, sourceAddress, upstreamAuthorization any
        }
        type TargetRef record { kind, name, sectionName string }
        type WAFSpec record { policy, mode string; catalogRef ConfigMapRef }
        type ConfigMapRef record { name, key string }

        // What read.yaml publishes by `id`, which is NAMESPACE/NAME.
        type RoutePolicy record {
          id, age string
          // The settings of the guards, and the other settings by section.
          guards, sections map[string]any
          // The OAuth resource metadata.
          document PolicyDocument
          waf WAFChoice
          // `problem` is why its routes return 503. The other two are about a Secret or ConfigMap, which is unusable
          // or does not exist yet. Each is a Fault of the gateway library, which may be off for Ingresses.
          problem, unresolved, missing any
          // `isWaiting`: a missing object is the only problem. `lacksAddresses`: its address lists are unknown.
          isWaiting, lacksAddresses bool
        }
        type PolicyDocument record { path, body string }

        // What read.yaml publishes for each of a policy's targetRefs.
        type PolicyTarget record {
          id, age, section string
          // The policy's ways to authenticate.
          methods []string
          // `isKept`: the policy no longer names the target, but still protects it.
          // `hasMoved`: it now names another section of the same object.
          isKept, hasMoved bool
        }
      %%}
