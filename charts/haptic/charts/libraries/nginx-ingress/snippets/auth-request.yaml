# Translates auth_request into the settings of the annotations that mean the same:
#
#   auth_request /outpost/auth;                         auth-url: http://sso.shop.svc:9000/api/auth
#   location /outpost {
#     proxy_pass http://sso.shop.svc:9000/api;
#     proxy_set_header Host $host;                      auth-snippet: proxy_set_header Host $host;
#   }
#   error_page 401 = @signin;                           auth-signin: $scheme://$host/start
#   location @signin { return 302 /start; }
#
# The translated directives are taken out of the snippets. compile.yaml closes the routes of those that remain.
templateSnippets:
  # Replaces the annotations and the server-snippet with their translations, if a snippet has such a directive.
  # Inherits: ingress, options
  ingress-host-625-nginx-auth-request:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-nginx-translate-auth-request" for TranslateAuthRequest -%}
      {%%-
        if not options.isNginx or not options.nginxServer.text or renderSubject.rejected {
          return
        }
        snippets := tostring(options.annotations.settings["configuration-snippet"]) + options.nginxServer.text
        if regex_search(snippets, `auth_request\s+["']?/|error_page\s+401`) {
          TranslateAuthRequest(options, ingress.metadata.namespace)
        }
      -%%}

  util-nginx-translate-auth-request:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-ingress-records" for IngressOptions, ServerSnippet -%}
      {%- import "util-nginx-auth-request" -%}
      {%- import "util-nginx-copy-annotations" for CopyAnnotations -%}
      {%- import "util-nginx-records" for NginxDirective -%}
      {%- import "util-nginx-snippet" for ParseSnippet -%}
      {%%
        // A location of the server-snippet runs none of the route's guards. One that would inherit the server's
        // auth_request gets that directive itself, which closes it. The internal location of the service answers 404.
        var protectLocations = func(server, inherited []NginxDirective, service AuthService) []NginxDirective {
          var protect func(directive NginxDirective) NginxDirective
          protect = func(directive NginxDirective) NginxDirective {
            block := directive.block
            hasOwnRequest, isInternal := Named(block, "auth_request"), Named(block, "internal")
            switch {
            case directive.name != "location", hasOwnRequest and not isInternal:
              return directive
            case isInternal and toJSON(directive) == toJSON(service.Location):
              block = []NginxDirective{NginxDirective{name: "return", args: []string{"404"}}}
            case inherited and Named(block, "proxy_pass") and not hasOwnRequest:
              var request NginxDirective = merge(inherited[0], NginxDirective{line: directive.line})
              block = append([]NginxDirective{request}, block...)
            default:
              block = block | map(each => protect(each))
            }
            return merge(directive, NginxDirective{block: block})
          }
          return server | map(each => protect(each))
        }

        // Sets these annotations as if the Ingress had them. Events about them name the annotation `snippet`.
        var setAuthSettings = func(annotations Annotations, values map[string]string, snippet string) {
          const prefix = "nginx.ingress.kubernetes.io/"
          s := annotations.settings
          // Without auth-url, ingress-nginx ignores the annotations that go with it.
          for name in keys(s) | filter(each => regex_search(each, `^auth-(sign|method|headers|request)`)) {
            delete(s, name)
          }
          for name in keys(values) | filter(each => values[each] != "") {
            s[name] = values[name]
            annotations.sources[name] = merge(AnnotationEntry(prefix + name, nil), Origin{
              key: prefix + snippet, text: values[name], security: true, defersVariables: name != "auth-snippet",
            })
          }
        }

        // Returns the options `annotations` and `nginxServer`, or nil if the snippets cannot be translated.
        var translate = func(own Annotations, serverSnippet ServerSnippet, namespace string) IngressOptions {
          server, serverProblem := ParseSnippet(serverSnippet.text)
          location, locationProblem := ParseSnippet(tostring(own.settings["configuration-snippet"]))
          serverRequests, locationRequests := Named(server, "auth_request"), Named(location, "auth_request")
          hasAuthURL := own.settings["auth-url"] or own.settings.oauth
          isDuplicate := len(serverRequests) > 1 or len(locationRequests) > 1 or
            (hasAuthURL and locationRequests and ArgumentsOf(locationRequests[0]) != "off")
          if serverProblem != "" or locationProblem != "" or isDuplicate {
            return nil
          }

          // A location inherits each of these directives unless it has its own.
          inherit := func(name string) []NginxDirective {
            if found := Named(location, name); found {
              return found
            }
            return Named(server, name)
          }
          path := ""
          if requests := inherit("auth_request"); requests {
            path = ArgumentsOf(requests[0])
          }
          declarations := inherit("auth_request_set")
          isGuarded := path != "" and path != "off" and not hasAuthURL
          annotations := CopyAnnotations(own)
          var service AuthService
          if isGuarded {
            service = FindAuthService(server, path, namespace)
            if service.URL == "" {
              return nil
            }
            values := map[string]string{"auth-url": service.URL, "auth-snippet": service.Snippet}
            urls := inherit("error_page") | map(each => SignInURL(each, server, declarations))
            values["auth-signin"] = append(urls | filter(url => url != ""), "")[0]
            snippet := "server-snippet"
            if locationRequests {
              snippet = "configuration-snippet"
            }
            setAuthSettings(annotations, values, snippet)
          }

          // An error_page would also redirect the 401 of another login.
          hasOtherLogin := not isGuarded and (hasAuthURL or own.settings["auth-secret"])
          isTranslated := func(directive NginxDirective) bool {
            if directive.name == "error_page" {
              return not hasOtherLogin and SignInURL(directive, server, declarations) != ""
            }
            return directive.name == "auth_request" or (isGuarded and CopiesAuthCookie(directive, declarations))
          }
          remaining := server | reject(each => isTranslated(each))
          serverText := FormatSnippet(protectLocations(remaining, serverRequests, service))
          s := annotations.settings
          if location {
            s["configuration-snippet"] = FormatSnippet(location | reject(each => isTranslated(each)))
          }
          if s["server-snippet"] == serverSnippet.text {
            s["server-snippet"] = serverText
          }
          translated := ServerSnippet{owner: serverSnippet.owner, text: serverText}
          return IngressOptions{annotations: annotations, nginxServer: translated}
        }

        // Changes the options. All hosts with the same server-snippet share the work.
        var TranslateAuthRequest = func(options IngressOptions, namespace string) {
          cache, server := options.annotations.cache, options.nginxServer
          key := "nginx-auth-request " + server.owner + " " + server.text
          if cache not contains key {
            cache[key] = translate(options.annotations, server, namespace)
          }
          var translated IngressOptions = cache[key]
          if translated {
            options.annotations, options.nginxServer = translated.annotations, translated.nginxServer
          }
        }
      %%}
