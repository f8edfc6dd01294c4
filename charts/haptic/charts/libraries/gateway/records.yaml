# The types of this library's values. A snippet must import them, or it sees each as an `any`.
templateSnippets:
  util-gateway-records:
    template: |
      {%- import objects "util-object-records" -%}
      {%%
        // The reason and message of a false condition. nil stands for no problem.
        type Fault record {
          reason, message string
          // isLost: a Gateway's parameters or class cannot be read. guardsHostname: the listener lacks a protection.
          isLost, guardsHostname bool
        }

        // A listener after validation. Stages 1 and 2 are listeners/validate.yaml and listeners/resolve.yaml.
        type Listener record {
          // `parent` is the key of its Gateway or ListenerSet.
          id, name, parent, hostname string
          // HTTP, HTTPS, TCP, or for TLS listeners Terminate or Passthrough. Absent for an unknown protocol.
          mode string
          port, podPort int
          namespaces NamespacePolicy
          kinds, certificateNames []string
          certificates []ObjectRef
          alpn, starttls, clientCA, requiredCAs string
          insecureFallback, skipsValidation, isOffloaded bool
          // For HTTPS, the id of the listener that the Gateway names for the port's default certificate.
          defaultListener string
          // The first three turn Accepted, ResolvedRefs and Programmed false.
          rejected, unresolved, unusable, conflict Fault
          // It is invalid, but no other listener gets its hostname.
          keepsClaim bool
        }

        // What the listeners and routes of a Gateway need of it. Only one on the shared address has `created`.
        type GatewayState record {
          key, created, clientCertificate string
          isShared bool
          rejected, unresolved Fault
        }

        // A Gateway or ListenerSet. Stage 2 adds `gateway`.
        type ListenerOwner record {
          key, rank, gatewayKey string
          gateway GatewayState
          listeners []Listener
          rejected Fault
        }

        // An owner that wants a port or a slot. The smallest rank wins.
        type Contender record { key, rank string }

        // The owner that has a port, with what is `taken` after it, or the owner of a slot, with its `listener`.
        type Holder record { rank string; taken map[string]Listener; listener Listener }

        // A valid listener, as other listeners look it up.
        type ServedListener record { id, mode, parent string }

        // What a Gateway's listeners of one mode need of a port.
        type Socket record {
          port, podPort int
          mode, clientCA, requiredCAs string
          isServed, insecureFallback, isOffloaded, namesDefault bool
        }

        // ---- Gateway API objects ----
        // Unlike resources.ALIAS.T, these fit several kinds and every version of the CRDs.

        type ObjectMeta objects.ObjectMeta
        type KubeObject objects.KubeObject
        type ObjectRef record { group, kind, namespace, name string }
        type ParentRef record { group, kind, namespace, name, sectionName string; port int }
        type NamespacePolicy record { from string; selector any }

        // A Gateway or a ListenerSet.
        type GatewayObject record { kind string; metadata ObjectMeta; spec GatewaySpec }
        type GatewaySpec record {
          gatewayClassName, defaultScope string
          listeners []ListenerSpec
          addresses, infrastructure, tls any
        }
        type ListenerSpec record {
          name, hostname, protocol string
          port int
          tls ListenerTLS
          allowedRoutes AllowedRoutes
        }
        type ListenerTLS record { mode string; certificateRefs []ObjectRef; options map[string]any }
        type AllowedRoutes record { namespaces NamespacePolicy; kinds []ObjectRef }

        // A route of any kind. routes/spec.yaml has the records for its `any` fields.
        type RouteObject record { kind string; metadata ObjectMeta; spec RouteSpec }
        type RouteSpec record {
          hostnames []string
          parentRefs []ParentRef
          rules []RouteRule
          useDefaultGateways string
        }
        type RouteRule record {
          name string
          filters []RouteFilter
          backendRefs []BackendRef
          matches, timeouts, retry, sessionPersistence any
          // The library adds these to its copy of a rule.
          session, backendSettings any
          isGRPC, isGRPCAuth bool
        }
        type BackendRef record { group, kind, namespace, name string; port, weight int; filters []RouteFilter }
        type RouteFilter record {
          type string
          requestHeaderModifier, responseHeaderModifier HeaderModifier
          extensionRef ObjectRef
          cors, externalAuth, requestMirror, requestRedirect, urlRewrite any
        }
        type HeaderModifier record { set, add []HeaderEntry; remove []string }
        type HeaderEntry record { name, value string }
      %%}

  # The variable `ruleBackend` of the gateway-rule-backend-* snippets, which change its `backend`. gateway-route-*
  # snippets have chosen the `settings`. `hop` is "" for a backend of its own, and "deadline" for the relay that limits
  # all attempts together. Checking subjectAltNames takes the relay "http" and the backend "tcp", which has the pods.
  util-gateway-rule-backend:
    template: |
      {%- import "util-gateway-records" for RouteObject, RouteRule -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        type RuleBackend record {
          object RouteObject
          rule RouteRule
          serviceName, hop string
          settings map[string]any
          backend BackendSpec
        }
      %%}

  # Reads the published form of a Gateway or ListenerSet.
  util-gateway-cells:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // A Gateway or ListenerSet after stage 1, and whether it is ours.
        var SelectOwner = func(key string) (ListenerOwner, bool) {
          return shared.Select("gateway-listeners", "owners", key)
        }

        // The same after stage 2.
        var SelectParent = func(key string) (ListenerOwner, bool) {
          return shared.Select("gateway-parents", "parents", key)
        }
      %%}
