templateSnippets:
  annotation-backend-500-affinity:
    template: |
      {%%-
        if s.affinity and serverOpts.mode != "tcp" {
          _ = render "annotation-affinity" inherit_context
        }
      -%%}

  # A separate snippet, so that other backends do not pay for its import.
  annotation-affinity:
    template: |
      {%- import "util-route-sessions" for Affinity, WithAffinity -%}
      {%%-
        affinity := Affinity{
          Cookie: s["session-cookie-name"],
          Strategy: s | dig_string("insert", "session-cookie-strategy"),
          ShowsPodName: not fallback(s["session-cookie-dynamic"], true),
          Keywords: toStringSlice(s["session-cookie-keywords"] | fallback([]string{"indirect", "nocache", "httponly"})),
          Path: s["session-cookie-path"],
          Domain: s["session-cookie-domain"],
          SameSite: s["session-cookie-samesite"],
          MaxAge: toint(s["session-cookie-max-age"]),
        }
        for keyword in []string{"preserve", "secure"} {
          if s["session-cookie-" + keyword] {
            affinity.Keywords = append(affinity.Keywords, keyword)
          }
        }
        if affinity.Path == "" and regex_search(tostring(path.path), `^/[-.~\w/]+$`) {
          affinity.Path = trimSuffix(path.path, "/")
        }
        for option, value := range WithAffinity(serverOpts, affinity) {
          serverOpts[option] = value
        }
      -%%}

  annotation-backend-600-bodies:
    template: |
      {%%-
        if serverOpts.mode == "tcp" {
          return
        }
        if s["request-buffering"] {
          serverOpts["buffersRequests"] = true
        }
        addFilter := func(line string) { add("body", line + " # haptic:no-guard") }
        if s["compress-enable"] {
          types := "text/html text/plain text/css text/javascript application/javascript" +
            " application/json application/xml image/svg+xml"
          if s["compress-types"] {
            types = join(s["compress-types"], " ")
          }
          if s["upload-bandwidth-limit"] or s["download-bandwidth-limit"] {
            addFilter("filter compression")
          }
          add("body", "compression algo " + dig_string(s, "gzip", "compress-algorithm"))
          add("body", "compression type " + types)
        }
        if limit := toint(s["upload-bandwidth-limit"]); limit > 0 {
          addFilter(sprintf("filter bwlim-in upload default-limit %d default-period 1s", min(limit, 1 << 30)))
          addFilter("http-request set-bandwidth-limit upload")
        }
        if limit := toint(s["download-bandwidth-limit"]); limit > 0 {
          addFilter(sprintf("filter bwlim-out download default-limit %d default-period 1s", min(limit, 1 << 30)))
          const throttle = "http-response set-bandwidth-limit download unless { res.hdr_val(content-length) le %d }"
          addFilter(sprintf(throttle, toint(s["download-bandwidth-threshold"])))
        }
      -%%}
