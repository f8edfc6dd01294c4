# HAProxyRoutePolicy. Its fields become the settings that annotations have, so both share one implementation.
#
#   records.yaml       its types
#   read.yaml          validates each policy and publishes it by name and by target
#   fields.yaml        reads the fields that the catalog names
#   checks.yaml        rejects fields that cannot be combined
#   schema.yaml        the parts of its schema that no feature declares
#   dependencies.yaml  reads its ConfigMaps, and credentials.yaml checks its Secrets
#   targets.yaml       finds the policies that target an object
#   apply.yaml         combines the policies of a rule
#   guards.yaml        builds the steps of its guards
#   backends.yaml      applies its backend settings
#   streams.yaml       its sections for TLS and TCP routes
#   listeners.yaml     applies it as a listener's filter
#   status.yaml        its status
watchedResources:
  routePolicies:
    apiVersions: [haproxy-haptic.org/v1alpha1]
    resources: haproxyroutepolicies
    optional: true
    neededBy: gateways
    attachesTo: [httpRoutes, grpcRoutes, tlsRoutes, tcpRoutes, gateways, listenerSets, namespaces]
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    failClosedOnNew: ["spec.targetRefs[*]"]
    enableValidationWebhook: true

templateSnippets:
  route-inputs-610-route-policies:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    incremental:
      source: routePolicies
      group: route-inputs
      effects: [publishValue, recordEvent, registerFile]
      # A quarantined policy keeps its targets closed.
      runsWhenRejected: true
    template: |
      {%- import "util-publish-route-policy" for PublishPolicy -%}
      {%- PublishPolicy(item) -%}

  util-publish-route-policy:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-records" for Fault -%}
      {%- import "util-kept-policies" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-route-policy-checks" for CombinationError -%}
      {%- import "util-route-policy-fields" for ReadSections -%}
      {%- import "util-route-policy-records" -%}
      {%%
        // Fills in the `policy`, and returns its problem or nil. Each route-policy-read-* snippet adds to it. It calls
        // ReportDependency for a missing or unusable object, and sets policy.problem for any other error.
        var readSpec = func(object PolicyObject, policy RoutePolicy) Fault {
          sections, message := ReadSections(object.metadata.namespace, object.spec)
          if message == "" {
            message = CombinationError(object.spec, sections.guards)
          }
          if message != "" {
            return Problem("Invalid", message)
          }
          policy.guards, policy.sections = merge(sections.guards, nil), sections
          delete(sections, "guards")
          _ = render_glob "route-policy-read-*" inherit_context
          if problem := coalesce(policy.problem, policy.unresolved); problem {
            return problem
          }
          if not isNil(object.spec.waf) and not policy.waf {
            return Problem("Invalid", "spec.waf needs the library spoa-hub. Enable it and connect a WAF")
          }
          if policy.missing {
            policy.unresolved, policy.isWaiting = policy.missing, true
          }
          return policy.missing
        }

        // A new application's objects arrive in any order, and in a dry run not at all. But an edit that names a
        // missing object would close routes that work.
        var mayWait = func(object PolicyObject, policy RoutePolicy) bool {
          stored := renderSubject.stored
          isEdit := not isNil(stored) and not IsDeletedPolicy(stored) and toJSON(stored.spec) != toJSON(object.spec)
          return policy.isWaiting and not isEdit
        }

        // Replaces each address list with true, so that routes do not rerun when its networks change.
        var publishNetworks = func(policy RoutePolicy) {
          for setting in keys(policy.guards) {
            if extraContext.annotationSettings[setting]["type"] == "networks" and policy.guards[setting] {
              shared.Publish("route-policy-networks", policy.id + " " + setting, policy.guards[setting])
              policy.guards[setting] = true
            }
          }
        }

        // The controller appends the targets that the policy has left to its own.
        var publishTargets = func(object PolicyObject, policy RoutePolicy) {
          ownTargets := OwnTargets(object)
          for position, ref := range object.spec.targetRefs {
            target := PolicyTarget{id: policy.id, age: policy.age, section: tostring(ref.sectionName)}
            if object.spec.authentication {
              target.methods = keys(object.spec.authentication) | reject(each => each == "satisfy")
            }
            if position >= len(ownTargets) {
              target.age, target.isKept = KeptRank(object), true
              target.hasMoved = len(ownTargets | filter(own => own.kind == ref.kind and own.name == ref.name)) > 0
            }
            key := ref.kind + "/" + object.metadata.namespace + "/" + ref.name
            shared.Publish("route-policies-of/" + key, policy.id + " " + target.section, target)
          }
        }

        // An invalid policy is published too, so that it closes its routes. Admission denies it.
        var PublishPolicy = func(object PolicyObject) {
          policy := RoutePolicy{id: object.metadata.namespace + "/" + object.metadata.name, age: AgeRank(object)}
          if renderSubject.rejected {
            policy.problem = Problem("Invalid", "the policy is quarantined. See its Events")
          } else {
            policy.problem = readSpec(object, policy)
          }
          if policy.problem and renderSubject.mode == "admission" and not mayWait(object, policy) {
            fail(policy.problem.message + ".")
          } else if policy.problem and not IsDeletedPolicy(object) {
            recordEvent(object, "InvalidRoutePolicy", policy.problem.message + ". Its routes return 503.", "error")
          }
          publishNetworks(policy)
          shared.Publish("route-policies", policy.id, policy)
          publishTargets(object, policy)
        }
      %%}
