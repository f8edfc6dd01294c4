# The records that the hooks of an Ingress share. A snippet must import them, or it sees each as an `any`.
templateSnippets:
  # Annotations  the annotations of one object, with those that it inherits. The annotation libraries fill it in:
  #   object         the Ingress, route or Service
  #   ingress        for a Service, the Ingress that uses it
  #   settings       parsed values by setting. Hooks see them as `s`
  #   sources        the annotation behind each setting
  #   closed         a security annotation cannot be enforced
  #   unresolved     the reason and message, if a missing or unusable object closed it
  #   limitScope     gives a custom route rate limits of its own
  #   reported       the settings that had a problem
  #   cache          what all paths of the object share
  #   unreadGuards   the guards of dialects that are off
  #   unreadCanary   the key of such a dialect's canary annotation
  #   skippedLogin   the host's settings that skip-host-login has left out
  # Origin       one annotation, with the fields of its entries in the dialect and the catalog
  util-annotation-records:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%%
        type Origin record {
          // `layer` is empty or absent for the object's own annotation.
          key, library, setting, status, layer, namespace, text, suggestion string
          isOnlyGuard, defersVariables bool
          problem, ca any
          // For nginx-ingress, the value is a regular expression.
          isExpression bool

          // Users declare these too.
          type, values, note, accepts, defaults, expands, replace, reject, lenient, optional, yields, service any
          feature, kinds, guard, security, restricts, needs, alternative, enabledBy, narrows, coversFilters any
          field, fieldValue, fieldPrefix, section any
          expressions, skipsVerification any

          // spoa-hub
          wafDigest, wafPolicy any
        }

        type Annotations record {
          object, ingress KubeObject
          kind, limitScope, unreadCanary string
          settings, cache map[string]any
          sources map[string]Origin
          closed, isService bool
          reported []string
          unresolved, unreadGuards, skippedLogin, routeValues any

          // nginx-ingress
          authProgram, emptyVariables []string
          authRequestHeaders, gzipMinLength, pinsClients any
          defersVariables, exemptsFromAuth, hasNoFallback, hasSnippetTarget, readsScope, usesSystemCAs bool

          // haproxytech
          routeShare any
        }
      %%}

  # Unlike resources.ingresses.T, IngressObject also fits the maps that stand in for an Ingress.
  # IngressOptions is the variable `options` of hooks, to which users add keys of their own.
  util-ingress-records:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-object-records" for ObjectMeta -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        type IngressObject record { kind string; metadata ObjectMeta; spec IngressSpec }
        type IngressSpec record {
          ingressClassName string
          rules []IngressRule
          tls []IngressTLS
          defaultBackend IngressBackend
        }
        type IngressTLS record { hosts []string; secretName string }
        type IngressRule record { host string; http IngressPaths }
        type IngressPaths record { paths []IngressPath }
        type IngressPath record { path, pathType string; backend IngressBackend; isImplicit bool }
        type IngressBackend record { service IngressService }
        type IngressService record { name string; port IngressPort }
        type IngressPort record { name string; number int }

        // The server-snippet of a host in nginx-ingress. `owner` is the name of its Ingress, if it has one.
        type ServerSnippet record { owner, text string }

        type IngressOptions record {
          // `annotations` adds the host's defaults to `ownAnnotations`.
          annotations, ownAnnotations Annotations
          serverOpts BackendSpec
          backendClosed, hasDetourSettings, isDetour, passesThrough bool
          hostHasTLS, isCanary, passthrough, routedService, serviceGuards, skipsBackends any

          // nginx-ingress
          implicitRootRank string
          hasAccessSnippet, hasImplicitRoot, isNginx bool
          nginxServer ServerSnippet
          usesExpressions any

          // haproxytech
          routeACLs any

          // traefik
          middlewareProblem, middlewareSteps, traefikSteps string
          isTraefik bool
          compressedTypes, traefikRouter, traefikService any

          // governance
          governedBackend any
        }
      %%}
