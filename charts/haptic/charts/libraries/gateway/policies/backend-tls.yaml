# Validates each BackendTLSPolicy and writes its status. ../routes/backend-tls.yaml applies it to backends.
requires: [gatewayClasses, gateways, referenceGrants, backendTLSPolicies]
templateSnippets:
  util-gateway-tls-policy:
    requires: []
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // A BackendTLSPolicy after its validation.
        type TLSPolicy record {
          // `names` has the encoded subjectAltNames, or is "" if HAProxy's own check of the hostname is enough.
          key, hostname, caFile, names string
          // Each is NAMESPACE/SERVICE/PORT NAME, with an empty name for all ports.
          targets []string
          // They turn Accepted and ResolvedRefs false.
          rejected, unresolved Fault
        }
      %%}

  # Publishes each policy under its own key, and the oldest under each of its targets.
  route-inputs-530-gateway-backend-tls:
    incremental:
      source: backendTLSPolicies
      group: gateway-backend-tls
      effects: [publishValue, registerFile]
      # A quarantined policy keeps its targets, whose requests fail instead of going out as plain text.
      runsWhenRejected: true
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-certificates" for RegisterCAs -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-tls-policy" -%}
      {%- import "util-gateway-unknown-fields" for ClosingMessage, UnknownFields -%}
      {%- import "util-kept-policies" for KeptRank, OwnTargets -%}
      {%- import "util-names" for AgeRank, IsHostname -%}
      {%%-
        var object any = item
        validation := object.spec.validation
        var caFile string
        var unresolved Fault
        if not renderSubject.rejected {
          caFile, _, unresolved = RegisterCAs(object, validation.caCertificateRefs, "InvalidKind")
        }
        if validation.wellKnownCACertificates == "System" {
          caFile = "@system-ca"
        }

        var rejected Fault
        if renderSubject.rejected {
          rejected = Problem("Invalid", "The policy is quarantined. See its Events.")
        } else if message := ClosingMessage(UnknownFields(object)); message != "" {
          rejected = Problem("Invalid", message)
        } else if not IsHostname(tostring(validation.hostname)) {
          rejected = Problem("Invalid", "spec.validation.hostname must be a DNS name")
        } else if caFile == "" and validation.wellKnownCACertificates {
          rejected = Problem("Invalid", "spec.validation.wellKnownCACertificates must be System")
        } else if caFile == "" {
          rejected = Problem("NoValidCACertificate", "None of spec.validation.caCertificateRefs is valid")
        }

        // gateway-verify-san.lua reads this encoding.
        names := []string{}
        for _, name := range validation.subjectAltNames {
          if name["type"] == "URI" {
            names = append(names, "URI:" + hex(tostring(name.uri)))
          } else {
            names = append(names, "Hostname:" + hex(tostring(name.hostname)))
          }
        }
        // HAProxy already checks the hostname itself.
        if names contains "Hostname:" + hex(tostring(validation.hostname)) {
          names = []string{}
        }

        targetsOf := func(refs []ParentRef) []string {
          services := refs | filter(ref => not ref.group and ref.kind == "Service")
          return services | map(ref => object.metadata.namespace + "/" + ref.name + "/" + ref.sectionName)
        }
        targets := targetsOf(OwnTargets(object))
        policy := TLSPolicy{
          key: ObjectKey(object), targets: targets, rejected: rejected, unresolved: unresolved,
          hostname: validation.hostname, caFile: caFile, names: join(names, ","),
        }
        shared.Publish("policies", ObjectKey(object), policy)
        // spec.targetRefs also has the targets that the policy has left. See kept.yaml.
        for _, target := range targetsOf(toSlice(object.spec.targetRefs)) {
          rank := KeptRank(object)
          if targets contains target {
            rank = AgeRank(object)
          }
          shared.PublishRanked("targets", target, rank, policy)
          shared.Publish("targeted-services", join(split(target, "/")[:2], "/"), true)
        }
      -%%}

  # Writes status.ancestors, with an entry for each Gateway whose routes use one of the policy's targets.
  status-patches-530-gateway-backend-tls:
    incremental:
      source: backendTLSPolicies
      consumes: [gateway-backend-tls, routes]
      effects: [recordEvent, statusPatch]
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-gateway-tls-policy" -%}
      {%- import "util-gateway-unknown-fields" for ReportUnknownFields, UnknownFields -%}
      {%%-
        const maxAncestors = 16
        published, _ := shared.Select("gateway-backend-tls", "policies", ObjectKey(item))
        var policy TLSPolicy = published
        rejected, unresolved := policy.rejected, policy.unresolved
        gateways, missingPorts := map[string]bool{}, 0
        for _, target := range policy.targets {
          parts := split(target, "/")
          namespace, name, portName := parts[0], parts[1], parts[2]
          var service any = resources.services.GetSingle(namespace, name)
          if service and portName != "" and map_extract(toSlice(service.spec.ports), "name") not contains portName {
            message := "The Service " + name + " has no port named " + toJSON(portName)
            recordEvent(item, "TargetNotFound", message + ", so this policy does not apply to it. Check sectionName.")
            unresolved = fallback(unresolved, Problem("TargetNotFound", message))
            missingPorts++
            if missingPorts == len(policy.targets) {
              rejected = fallback(rejected, Problem("TargetNotFound", message))
            }
            // Every Gateway that uses the Service may have been meant.
            target = namespace + "/" + name + "/"
          } else if winner, _ := shared.Select("gateway-backend-tls", "targets", target); winner.key != policy.key {
            rejected = Problem("Conflicted", "The older " + winner.key + " has the same target")
          }
          for _, gateway := range shared.SelectValues("routes", "gateway-users/" + target) {
            gateways[gateway] = true
          }
        }

        controllerName := extraContext.gatewayClass.controllerName
        ancestors := []any{}
        for _, gateway := range keys(gateways)[:min(len(gateways), maxAncestors)] {
          parts := split(gateway, "/")
          ancestors = append(ancestors, map[string]any{
            "ancestorRef": map[string]any{"group": Group, "kind": parts[0], "namespace": parts[1], "name": parts[2]},
            "controllerName": controllerName,
            "conditions": []any{
              Condition(item, "Accepted", rejected),
              Condition(item, "ResolvedRefs", unresolved),
            },
          })
        }
        if ancestors {
          ReportUnknownFields(item, UnknownFields(item))
          if item | dig("spec", "options") {
            recordEvent(item, "UnsupportedField", "spec.options has no effect. Remove it.")
          }
          if policy.unresolved {
            recordEvent(item, policy.unresolved.reason, policy.unresolved.message)
          }
          if policy.names {
            message := "Besides one of the subjectAltNames, the pods' certificates must name the hostname " +
              toJSON(policy.hostname) + ", because HAProxy always verifies the SNI name. Otherwise requests get 502."
            recordEvent(item, "HostnameAlsoVerified", message)
          }
          PatchStatusEntries(item, "ancestors", ancestors)
        }
      -%%}
