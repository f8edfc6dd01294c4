# http-response-CODE. A status comes from a route's steps, from its backend, or from both.
templateSnippets:
  util-haproxy-ingress-pages:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%%
        type Page struct {
          Replaces, Status int
          HeaderLines, Body string
        }

        // The pages whose code matches `codes`. The status line, the headers and the body are each optional.
        var ReadPages = func(a map[string]any, codes string) []Page {
          const statusLine, headerLine = `(?:(\d{3})(?: [^\n]*)?\n)?`, `([-\w]+):[ \t]*([^\n]*)\n`
          pages := []Page{}
          for name in keys(a.settings) | filter(each => regex_search(each, "^http-response-" + codes)) {
            if a.sources[name].library != "haproxy-ingress" {
              continue
            }
            form := regexp(`(?s)^` + statusLine + `((?:` + headerLine + `)*)\n?(.*)`)
            parts, code := form.FindSubmatch(a.settings[name] + "\n"), toint(trimPrefix(name, "http-response-"))
            page := Page{Replaces: code, Status: code, Body: parts[5]}
            if parts[1] != "" {
              page.Status = toint(parts[1])
            }
            headers := regexp(headerLine).FindAllSubmatch(parts[2], -1)
            for header in headers | filter(each => IsModifiableHeader(each[1])) {
              page.HeaderLines += toLower(header[1]) + ": " + header[2] + "\n"
            }
            // A failure that looks like a success would let everyone past an auth service.
            if page.Status < 300 or page.Status == 304 or page.Status > 599 or len(headers) > 20 {
              Invalid(a, name, "the value is invalid. Use a redirect or error status, and at most 20 headers")
            } else {
              pages = append(pages, page)
            }
          }
          return pages
        }
      %%}

  # Inherits: a
  annotation-policy-565-haproxy-ingress-pages:
    template: |
      {%- import "util-haproxy-ingress-pages" for ReadPages -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        for page in ReadPages(a, "(40[01358]|413|42[19]|500)") {
          show Filter("fixed_page", page.Replaces, page.Status, page.HeaderLines, page.Body)
        }
      -%%}

  # Inherits: a, add, s, serverOpts
  annotation-backend-650-haproxy-ingress-pages:
    template: |
      {%- import "util-haproxy-ingress-pages" for ReadPages -%}
      {%%-
        // A new file reloads HAProxy, and only a snippet makes a backend send the other statuses.
        codes := "(40[08]|425|5)"
        if s["config-backend"] {
          codes = ""
        }
        for page in ReadPages(a, codes) | filter(each => serverOpts.mode != "tcp") {
          const form = "HTTP/1.1 %d Error\n%scontent-length: %d\n\n%s"
          text := sprintf(form, page.Status, page.HeaderLines, len(page.Body), page.Body)
          file := fileRegistry.Register("file", "page-" + sha256(text)[:32] + ".http", text)
          add("body", sprintf("errorfile %d %s # haptic:no-guard", page.Replaces, file))
        }
      -%%}
