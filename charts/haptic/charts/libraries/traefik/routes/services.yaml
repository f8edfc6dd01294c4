# Turns the `services` of a rule into backends, and into the step that splits requests among them.
# A TraefikService is resolved to the Services at its leaves.
templateSnippets:
  util-traefik-services:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for IsHeaderName -%}
      {%- import "util-object-records" -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-route-backends" for Choice, RespondStep, Response, SplitStep -%}
      {%- import "util-route-records" -%}
      {%- import "util-route-sessions" for Session, SessionChoice, SessionStep, WithSessions -%}
      {%- import "util-traefik-fields" for CheckFields, ReportClosed, ReportIgnored -%}
      {%- import "util-traefik-lookup" for CrossNamespaceAdvice, LookUp -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-types" for CheckObjectTypes, CheckReferenceTypes -%}
      {%%
        type RuleTarget struct {
          // Backend is "" if the rule must be closed. Steps choose among several, or prepare the request for it.
          Backend, Steps string
          // Of the first Service: the backend of an Ingress's path, and the options for UseService.
          Reference IngressBackend
          ServerOptions BackendSpec
        }

        type traefikService record { kind string; metadata ObjectMeta; spec any }

        // A Service, with its share of the rule's requests. `From` is the object that names it, and `Sticky` the
        // first TraefikService on the way that keeps a client on one Service.
        type leaf struct { From KubeObject; Spec ServiceSpec; Field string; Share float64; Sticky traefikService }

        const maxDepth, maxReferences = 8, 100
        const serviceFields = "kind name namespace nativeLB passHostHeader port scheme serversTransport sticky weight"
        const tuningFields = "healthCheck nodePortLB passiveHealthCheck responseForwarding strategy"

        // Whether the rule leads to a part of Traefik itself, and is skipped.
        var IsDashboard = func(object KubeObject, field string, services any) bool {
          names := toSlice(services) | map(each => tostring(each.name))
          if len(names) != 1 or not hasSuffix(names[0], "@internal") or names[0] == "noop@internal" {
            return false
          }
          ReportIgnored(object, field + ", the rule for " + names[0] + ",")
          return true
        }

        var weightOf = func(service ServiceSpec) float64 {
          return max(0.0, tofloat(fallback(service.weight, 1)))
        }

        // The entries that a TraefikService leads to, or false. Of a mirroring one, that is only its main Service.
        var childrenOf = func(object KubeObject, location string, service traefikService) ([]ServiceSpec, bool) {
          if not CheckObjectTypes(object, "InvalidBackend", service) {
            return nil, false
          } else if not service.spec.mirroring {
            isKnown := CheckFields(object, location, service.spec, "weighted", "") and
              CheckFields(object, location + ".weighted", service.spec.weighted, "services sticky", "")
            return service.spec.weighted.services, isKnown
          }
          main := merge(service.spec.mirroring, nil)
          if main.mirrors {
            ReportIgnored(object, location + ".mirroring.mirrors")
          }
          for field in []string{"maxBodySize", "mirrorBody", "mirrors", "weight"} {
            delete(main, field)
          }
          return []ServiceSpec{main}, CheckFields(object, location, service.spec, "mirroring", "")
        }

        // Resolves TraefikServices. Returns nil if one cannot be used.
        var listLeaves = func(object KubeObject, field string, services []ServiceSpec) []leaf {
          leaves, count := []leaf{}, 0
          // Adds the leaves below `parent`, and returns false after reporting a problem.
          var visit func(leaf, []ServiceSpec, int) bool
          visit = func(parent leaf, children []ServiceSpec, depth int) bool {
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
              child := parent
              child.Spec = spec
              child.Field += sprintf(".services[%d]", i)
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
          if not visit(leaf{From: object, Field: field, Share: 1}, services, 0) {
            return nil
          }
          return leaves
        }

        // The namespace of a Service that `from` names, or "" if it may not.
        var ServiceNamespace = func(object KubeObject, field string, from KubeObject, service ServiceSpec) string {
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
        var PathTo = func(service ServiceSpec) IngressPath {
          port := IngressPort{name: tostring(service.port)}
          if isdigit(port.name) {
            port = IngressPort{number: toint(service.port)}
          }
          return IngressPath{backend: {service: {name: service.name, port: port}}}
        }

        // The backend-directives-* snippets look for a Service in the namespace of their Ingress.
        var InNamespace = func(view IngressObject, namespace string) IngressObject {
          return merge(view, map[string]any{"metadata": merge(view.metadata, map[string]any{"namespace": namespace})})
        }

        // The session of the first sticky TraefikService. It has no name if there is none.
        var sessionOf = func(object KubeObject, leaves []leaf) Session {
          sticky := leaves | filter(each => not isNil(each.Sticky))
          if len(leaves) < 2 or not sticky {
            return Session{}
          }
          meta, cookie := sticky[0].Sticky.metadata, sticky[0].Sticky.spec.weighted.sticky.cookie
          id := meta.namespace + "/" + meta.name
          session := Session{Seed: meta.uid + id, CookiePath: fallback(cookie.path, "/")}
          session.Name = fallback(cookie.name, "_" + sha256(id)[:5])
          if not IsHeaderName(session.Name) or not regex_search(session.CookiePath, `^/[-.~\w/]*$`) {
            ReportIgnored(object, "TraefikService " + meta.name + ": its sticky cookie, which has special characters,")
            return Session{}
          }
          if regex_search(cookie.maxAge, `^[1-9]\d{0,8}$`) {
            session.Timeout, session.IsPermanent = toint(cookie.maxAge) * 1000, true
          }
          return session
        }

        // Requests the backend of one Service.
        var useLeaf = func(view IngressObject, service leaf, options IngressOptions, hasSession bool) RuleTarget {
          name, port := service.Spec.name, tostring(service.Spec.port)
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
          options = merge(options, IngressOptions{traefikService: use})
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
        var UseServices = func(view IngressObject, field string, services any, options IngressOptions) RuleTarget {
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
