# The annotations http-response-CODE, which replace HAProxy's own error responses. A status comes from a route's steps,
# from its backend, or from both, so two hooks apply the pages.
templateSnippets:
  util-haproxy-ingress-pages:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%%
        // A response with `Status` that is sent in place of the status `Replaces`.
        type Page struct {
          Replaces, Status int
          HeaderLines, Body string
        }

        // A value is written like an HTTP response. The status line, the headers and the body are each optional.
        const statusLine = `(?:(\d{3})(?: [^\n]*)?\n)?`
        const headerLine = `([-\w]+):[ \t]*([^\n]*)\n`
        const response = `(?s)^` + statusLine + `((?:` + headerLine + `)*)\n?(.*)`

        // Returns the page, and whether it is valid.
        var parsePage = func(code int, text string) (Page, bool) {
          parts := regexp(response).FindSubmatch(text + "\n")
          status, headerBlock, body := parts[1], parts[2], parts[5]
          page := Page{Replaces: code, Status: code, Body: body}
          if status != "" {
            page.Status = toint(status)
          }
          headers := regexp(headerLine).FindAllSubmatch(headerBlock, -1)
          for header in headers | filter(each => IsModifiableHeader(each[1])) {
            page.HeaderLines += toLower(header[1]) + ": " + header[2] + "\n"
          }
          // A failure that looks like a success would let everyone past an auth service.
          isFailure := page.Status >= 300 and page.Status != 304 and page.Status <= 599
          return page, isFailure and len(headers) <= 20
        }

        // The valid pages whose code starts with a match of the expression `codes`. It reports the invalid ones.
        var ReadPages = func(annotations Annotations, codes string) []Page {
          pages := []Page{}
          for name in keys(annotations.settings) | filter(each => regex_search(each, "^http-response-" + codes)) {
            if annotations.sources[name].library != "haproxy-ingress" {
              continue
            }
            code := toint(trimPrefix(name, "http-response-"))
            if page, isValid := parsePage(code, annotations.settings[name]); isValid {
              pages = append(pages, page)
            } else {
              Invalid(annotations, name, "the value is invalid. Use a redirect or error status, and at most 20 headers")
            }
          }
          return pages
        }
      %%}

  # Prints a step for each status that the route's own steps can send.
  # Inherits: routeContext
  annotation-policy-565-haproxy-ingress-pages:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-haproxy-ingress-pages" for ReadPages -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        for page in ReadPages(routeContext.annotations, "(40[01358]|413|42[19]|500)") {
          show Filter("fixed_page", page.Replaces, page.Status, page.HeaderLines, page.Body)
        }
      -%%}

  # Gives an HTTP backend an errorfile for each status that it can send.
  # Inherits: backendContext, s
  annotation-backend-650-haproxy-ingress-pages:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-haproxy-ingress-pages" for ReadPages -%}
      {%%-
        // A new file reloads HAProxy, so there are files for all codes only if a snippet could send any.
        codes := "(40[08]|425|5)"
        if s["config-backend"] {
          codes = ""
        }
        pages := ReadPages(backendContext.annotations, codes)
        if backendContext.backend.mode == "tcp" {
          return
        }
        for page in pages {
          const format = "HTTP/1.1 %d Error\n%scontent-length: %d\n\n%s"
          text := sprintf(format, page.Status, page.HeaderLines, len(page.Body), page.Body)
          file := fileRegistry.Register("file", "page-" + sha256(text)[:32] + ".http", text)
          AddLine(backendContext.backend, "body", sprintf("errorfile %d %s # haptic:no-guard", page.Replaces, file))
        }
      -%%}
