# What a BackendTLSPolicy changes about a route's backend. ../policies/backend-tls.yaml publishes the policies.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-tls-backends:
    template: |
      {%- import "util-gateway" for Reference -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-tls-policy" -%}
      {%%
        // Whether a policy targets any port of the Service.
        var IsTLSTarget = func(target Reference) bool {
          _, found := shared.Select("gateway-backend-tls", "targeted-services", target.Namespace + "/" + target.Name)
          return found
        }

        // The policy for a port, or else for the whole Service, or nil. Adds the Gateway to the policies' ancestors.
        var UseTLSPolicy = func(attachment Attachment, target Reference, portName string) TLSPolicy {
          if not IsTLSTarget(target) or attachment.Listener.mode == "Passthrough" {
            return nil
          }
          var policy TLSPolicy
          for _, section := range []string{"", portName} {
            key := target.Namespace + "/" + target.Name + "/" + section
            shared.Publish("gateway-users/" + key, attachment.Gateway.key, attachment.Gateway.key)
            if candidate, found := shared.Select("gateway-backend-tls", "targets", key); found {
              policy = candidate
            }
          }
          return policy
        }

        // The keywords of the backend's server lines.
        var TLSFlags = func(policy TLSPolicy, gateway GatewayState, http2 bool) []string {
          flags := []string{"ssl verify required ca-file " + policy.caFile, "sni str(" + policy.hostname + ")"}
          if gateway.clientCertificate {
            flags = append(flags, "crt " + gateway.clientCertificate)
          }
          if http2 {
            flags = append(flags, "alpn h2")
          }
          return flags
        }

        // The rules of a TCP backend that sends nothing to a pod before it has checked the subjectAltNames.
        var VerifyNameRules = func(policy TLSPolicy) []string {
          return []string{
            "filter lua.gateway_withhold",
            "tcp-response content lua.gateway_verify_san " + policy.names,
            "tcp-response content reject unless { var(txn.gateway_verified) -m found }",
          }
        }
      %%}
