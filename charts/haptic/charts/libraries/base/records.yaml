# The records that all libraries share. A snippet must import them, or it sees each as an `any`.
# A field that users' hooks may fill in several ways is `any`, because a read fails if it cannot convert the value.
templateSnippets:
  util-object-records:
    template: |
      {%%
        type ObjectMeta record {
          name, namespace, uid, creationTimestamp string
          generation int
          labels, annotations map[string]any
        }
        type KubeObject record { kind string; metadata ObjectMeta }
      %%}

  # RouteView    the variable `route` of hooks. route/draft.yaml explains the fields that routing depends on
  # StepEntry    an entry of route/step-catalog.yaml
  # BackendSpec  the backend options of docs/reference/libraries.md, which hooks see as `serverOpts`
  util-route-records:
    template: |
      {%%
        type RouteView record {
          // `policy` has the steps. `backend` differs from `serviceBackend` if a hook has replaced it.
          id, backend, serviceBackend, policy string
          flags, skip, closed any

          // Ingresses
          host, hostPattern, path, match, pattern, prefixClaim, tieBreak string
          length int
          isBegin, passthrough bool

          // Gateway API rules
          firstSteps, filterGuards, lastSteps, policyName, invalid string
          documents, unresolved any
          backendSettings map[string]any
          isChallenge bool

          // Annotations and policies
          annotationSteps, addressCheck, headerSteps, detour string
          prefixes, inheritedPolicies []string
          canary any
          listenerAuthenticates bool

          // nginx-ingress
          nginxServerStep any
          hasGlobalReturn, hasNginxSnippet, hasSlashRedirect, programRewritesTarget bool

          // traefik
          conditions string
          isOutranked, isRule bool

          // governance
          governedAnnotations, governedPolicies any
        }

        type StepEntry record {
          fields, choice, credential, feature, looser, nativeFields, luaFields, corsHeaders string
          guard, check, limit, affectsGuards, callsService, skipsStreams, forPods, native any
          condition, dataOnly, editsResponse, enforcedByRules, prepares any
        }

        type BackendSpec record {
          mode, protocol, defaultProtocol, websocketProtocol, balance, hashType, guid, shape string
          body, flags, profile, owner, maxconn, serverCookies, buffersRequests, clusterIP, keepTerminating any
          retry RetrySpec
          settings map[string]any

          // Only the libraries set these.
          fallbackService, purpose, upstream string
          client, forwardsTo, isCanary, prefersLocal, serverLines any
        }
        type RetrySpec record { attempts, conditions, methods any }
      %%}
