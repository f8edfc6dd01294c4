# The `services` of a rule.
templateSnippets:
  util-traefik-services:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "util-names" for IsHeaderName -%}
      {%- import "util-route-backends" for Choice, RespondStep, Response, SplitStep -%}
      {%- import "util-route-sessions" for Session, SessionChoice, SessionStep, WithSessions -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-traefik-fields" for CheckFields, ReportClosed, ReportIgnored -%}
      {%- import "util-traefik-lookup" for CrossNamespaceAdvice, LookUp -%}
      {%- import "util-traefik-types" for CheckObjectTypes, CheckReferenceTypes -%}
      {%%
        type RuleTarget struct {
          // Backend is "" if the rule must be closed. Steps choose among several, or prepare the request for it.
          Backend, Steps string
          // Of the first Service: the backend of an Ingress's path, and the options for UseService.
          Reference, ServerOptions any
        }

        // A Service, with its share of the rule's requests. `From` is the object that names it, and `Sticky` the
        // first TraefikService on the way that keeps a client on one Service.
        type leaf struct { From, Spec any; Field string; Share float64; Sticky any }

        const maxDepth, maxReferences = 8, 100
        const serviceFields = "kind name namespace nativeLB passHostHeader port scheme serversTransport sticky weight"
        const tuningFields = "healthCheck nodePortLB passiveHealthCheck responseForwarding strategy"

        // Whether the rule leads to a part of Traefik itself, and is skipped.
        var IsDashboard = func(object any, field string, services any) bool {
          names := toSlice(services) | map(each => tostring(each.name))
          if len(names) != 1 or not hasSuffix(names[0], "@internal") or names[0] == "noop@internal" {
            return false
          }
          ReportIgnored(object, field + ", the rule for " + names[0] + ",")
          return true
        }

        var weightOf = func(service any) float64 {
          return max(0.0, tofloat(fallback(service.weight, 1)))
        }

        // The entries that a TraefikService leads to, or false. Of a mirroring one, that is only its main Service.
        var childrenOf = func(object any, location string, service any) ([]any, bool) {
          if not CheckObjectTypes(object, "InvalidBackend", service) {
            return nil, false
          } else if not service.spec.mirroring {
            isKnown := CheckFields(object, location, service.spec, "weighted", "") and
              CheckFields(object, location + ".weighted", service.spec.weighted, "services sticky", "")
            return toSlice(service.spec.weighted.services), isKnown
          }
          main := merge(service.spec.mirroring, nil)
          if main.mirrors {
            ReportIgnored(object, location + ".mirroring.mirrors")
          }
          for field in []string{"maxBodySize", "mirrorBody", "mirrors", "weight"} {
            delete(main, field)
          }
          return []any{main}, CheckFields(object, location, service.spec, "mirroring", "")
        }

        // Resolves TraefikServices. Returns nil if one cannot be used.
        var listLeaves = func(object any, field string, services any) []leaf {
          leaves, count := []leaf{}, 0
          var visit func(leaf, []any, int) bool
          visit = func(parent leaf, children []any, depth int) bool {
            count += len(children)
            if not children or depth > maxDepth or count > maxReferences {
              const format = ".services is empty, has a cycle or leads to more than %d Services. Correct the list"
              ReportClosed(object, "InvalidBackend", parent.Field + sprintf(format, maxReferences))
              return false
            }
            total := 0.0
            for i, child := range children {
              if not CheckReferenceTypes(object, parent.Field + sprintf(".services[%d]", i), child) {
                return false
              }
              total += weightOf(child)
            }
            for i, spec := range children {
              child := leaf{parent.From, spec, parent.Field + sprintf(".services[%d]", i), parent.Share, parent.Sticky}
              // Traefik ignores the weight of a rule's only Service.
              if len(children) > 1 or depth > 0 {
                child.Share *= weightOf(spec) / max(total, 1.0)
              }
              if not CheckFields(object, child.Field, spec, serviceFields, tuningFields) {
                return false
              } else if spec.kind != "TraefikService" or spec.name == "noop@internal" {
                leaves = append(leaves, child)
                continue
              }
              found, problem := LookUp(parent.From, "Services", spec)
              if problem != "" {
                ReportClosed(object, "InvalidBackend", child.Field + ": the TraefikService " + problem)
                return false
              }
              location := "TraefikService " + found.metadata.name + ": spec"
              child.From, child.Field = found, location + ".weighted"
              inner, isKnown := childrenOf(object, location, found)
              if isKnown and isNil(child.Sticky) and not isNil(found.spec.weighted.sticky.cookie) {
                child.Sticky = found
              }
              if not isKnown or not visit(child, inner, depth + 1) {
                return false
              }
            }
            return true
          }
          if not visit(leaf{object, nil, field, 1.0, nil}, toSlice(services), 0) {
            return nil
          }
          return leaves
        }

        // The namespace of a Service that `from` names, or "" if it may not.
        var ServiceNamespace = func(object any, field string, from any, service any) string {
          if not service.namespace or service.namespace == from.metadata.namespace {
            return from.metadata.namespace
          } else if extraContext.traefik.allowCrossNamespace {
            return service.namespace
          }
          problem := field + ": the Service is in another namespace. "
          ReportClosed(object, "InvalidBackend", problem + CrossNamespaceAdvice)
          return ""
        }

        // The path of an Ingress with this entry of `services` as its backend.
        var PathTo = func(service any) any {
          port := map[string]any{"name": tostring(service.port)}
          if isdigit(port.name) {
            port = map[string]any{"number": toint(service.port)}
          }
          reference := map[string]any{"name": service.name, "port": port}
          return map[string]any{"backend": map[string]any{"service": reference}}
        }

        // The backend-directives-* snippets look for a Service in the namespace of their Ingress.
        var InNamespace = func(view any, namespace string) any {
          return merge(view, map[string]any{"metadata": merge(view.metadata, map[string]any{"namespace": namespace})})
        }

        // The session of the first sticky TraefikService. It has no name if there is none.
        var sessionOf = func(object any, leaves []leaf) Session {
          sticky := leaves | filter(each => not isNil(each.Sticky))
          if len(leaves) < 2 or not sticky {
            return Session{}
          }
          meta, cookie := sticky[0].Sticky.metadata, sticky[0].Sticky.spec.weighted.sticky.cookie
          id := meta.namespace + "/" + meta.name
          session := Session{Seed: tostring(meta.uid) + id, CookiePath: tostring(fallback(cookie.path, "/"))}
          session.Name = tostring(fallback(cookie.name, "_" + sha256(id)[:5]))
          if not IsHeaderName(session.Name) or not regex_search(session.CookiePath, `^/[-.~\w/]*$`) {
            ReportIgnored(object, "TraefikService " + meta.name + ": its sticky cookie, which has special characters,")
            return Session{}
          }
          if regex_search(tostring(cookie.maxAge), `^[1-9]\d{0,8}$`) {
            session.Timeout, session.IsPermanent = toint(cookie.maxAge) * 1000, true
          }
          return session
        }

        var useLeaf = func(view any, service leaf, options map[string]any, hasSession bool) RuleTarget {
          name, port := tostring(service.Spec.name), tostring(service.Spec.port)
          if name == "noop@internal" {
            return RuleTarget{Backend: "default_backend", Steps: RespondStep(Response{Status: 418})}
          }
          namespace := ServiceNamespace(view, service.Field, service.From, service.Spec)
          if namespace == "" {
            return RuleTarget{}
          }
          if port == "" {
            ReportClosed(view, "ServicePortNotFound", service.Field + ".port is missing. Name a port of the Service")
            return RuleTarget{}
          }
          path := PathTo(service.Spec)
          use := map[string]any{"object": view, "from": service.From, "field": service.Field, "spec": service.Spec}
          if hasSession {
            // The session keeps the pod too.
            use["spec"] = merge(service.Spec, map[string]any{"sticky": nil})
          }
          options = merge(options, map[string]any{"traefikService": use})
          serverOptions := BackendOptions(InNamespace(view, namespace), options, path)
          if options.backendClosed {
            return RuleTarget{}
          }
          if hasSession and not serverOptions.serverCookies {
            serverOptions = WithSessions(serverOptions)
          }
          backend := UsePermittedService(view, namespace, name, port, serverOptions)
          if backend.Reason != "" {
            ReportClosed(view, backend.Reason, service.Field + ": " + backend.Message + ". Correct it or the reference")
            return RuleTarget{}
          }
          return RuleTarget{backend.Name, options.traefikSteps, path.backend, serverOptions}
        }

        // Requests the backends of a rule. `options` is for the backend-directives-* snippets.
        var UseServices = func(view any, field string, services any, options map[string]any) RuleTarget {
          var first RuleTarget
          choices, leaves := []Choice{}, listLeaves(view, field, services)
          session, sessionChoices := sessionOf(view, leaves), []SessionChoice{}
          for service in leaves {
            target := useLeaf(view, service, options, session.Name != "")
            if target.Backend == "" {
              return target
            } else if service.Share == 0 {
              continue
            } else if not choices {
              first = target
            }
            weight := max(1, int(service.Share * 10000 + 0.5))
            choices = append(choices, Choice{weight, target.Backend, target.Steps})
            if session.Name != "" {
              id := sha256(toJSON([]any{service.Spec.namespace, service.Spec.name, service.Spec.port}))[:8]
              choice := SessionChoice{weight, id, target.Backend, "", target.Steps}
              if target.ServerOptions.serverCookies == "name" {
                choice.PodBackend = target.Backend
              }
              sessionChoices = append(sessionChoices, choice)
            }
          }
          if sessionChoices {
            first.Steps = SessionStep(session, sessionChoices)
          } else if len(choices) > 1 {
            first.Steps = SplitStep(choices)
          }
          return first
        }
      %%}
