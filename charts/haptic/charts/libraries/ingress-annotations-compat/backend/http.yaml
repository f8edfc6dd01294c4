templateSnippets:
  annotation-backend-500-affinity:
    template: |
      {%%-
        if not s.affinity or serverOpts.mode == "tcp" {
          return
        }
        strategy := s | dig_string("insert", "session-cookie-strategy")
        words := []string{"cookie", tostring(s["session-cookie-name"]), strategy}
        // The other strategies keep the attributes of the application's cookie.
        if strategy == "insert" {
          keywords := s["session-cookie-keywords"] | fallback([]string{"indirect", "nocache", "httponly"})
          words = append(words, toStringSlice(keywords)...)
          if s["session-cookie-preserve"] {
            words = append(words, "preserve")
          }
          if s["session-cookie-secure"] or s["session-cookie-samesite"] == "None" {
            words = append(words, "secure")
          }
          // With one path for all, the Services of a host would overwrite each other's cookie.
          if not s["session-cookie-path"] and regex_search(tostring(path.path), `^/[-.~\w/]+$`) {
            s["session-cookie-path"] = trimSuffix(path.path, "/")
          }
          for name in []string{"Domain", "Path", "Max-Age", "SameSite"} {
            if value := s["session-cookie-" + toLower(name)]; value {
              words = append(words, "attr " + name + "=" + value)
            }
          }
        }
        add("body", join(words, " "))
        serverOpts["serverCookies"] = true
        if not fallback(s["session-cookie-dynamic"], true) {
          serverOpts["serverCookies"] = "name"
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
        if s["compress-enable"] {
          types := "text/html text/plain text/css text/javascript application/javascript" +
            " application/json application/xml image/svg+xml"
          if s["compress-types"] {
            types = join(s["compress-types"], " ")
          }
          if s["upload-bandwidth-limit"] or s["download-bandwidth-limit"] {
            add("body", "filter compression")
          }
          add("body", "compression algo " + dig_string(s, "gzip", "compress-algorithm"))
          add("body", "compression type " + types)
        }
        if limit := toint(s["upload-bandwidth-limit"]); limit > 0 {
          add("body", sprintf("filter bwlim-in upload default-limit %d default-period 1s", min(limit, 1 << 30)))
          add("body", "http-request set-bandwidth-limit upload")
        }
        if limit := toint(s["download-bandwidth-limit"]); limit > 0 {
          add("body", sprintf("filter bwlim-out download default-limit %d default-period 1s", min(limit, 1 << 30)))
          const throttle = "http-response set-bandwidth-limit download unless { res.hdr_val(content-length) le %d }"
          add("body", sprintf(throttle, toint(s["download-bandwidth-threshold"])))
        }
      -%%}
