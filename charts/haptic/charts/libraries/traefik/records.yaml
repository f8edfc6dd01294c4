# The fields of Traefik's objects that the library reads. Their CRDs may lack a schema, so read a typed field only after
# routes/types.yaml has checked it. A field that it does not check is `any`.
# middlewares/known-fields.yaml has the fields of Middlewares.
templateSnippets:
  util-traefik-records:
    template: |
      {%- import "util-object-records" -%}
      {%%
        // An IngressRoute or IngressRouteTCP.
        type TraefikRoute record { apiVersion, kind string; metadata ObjectMeta; spec RouteSpec }
        type RouteSpec record { ingressClassName, entryPoints any; routes []RuleSpec; tls RouteTLS }
        type RouteTLS record { secretName string; passthrough bool; options Reference }
        type RuleSpec record { match, syntax, priority any; middlewares []Reference; services []ServiceSpec }

        // Names another of Traefik's objects.
        type Reference record { name string; namespace any }

        // An entry of `services`. A Service's annotations are read into this form too, with texts as their values.
        type ServiceSpec record {
          kind, name, namespace, scheme, serversTransport string
          port, weight, nativeLB, passHostHeader, proxyProtocol, sticky any
        }

        type ServersTransport record { kind string; metadata ObjectMeta; spec TransportSpec }
        type TransportSpec record {
          serverName string
          insecureSkipVerify, disableHTTP2 bool
          rootCAsSecrets, certificatesSecrets []string
          rootCAs, forwardingTimeouts any
        }
      %%}
