# Publishes the lists of client addresses that steps such as allow and deny use. address-lists.map holds them all in one
# prefix tree:
#   LIST ID, LENGTH-HEX PREFIX   1 if addresses with this prefix are listed, else 0
# LENGTH is the number of hex digits in an address, 8 or 32. The id alone is the entry for all other addresses.
templateSnippets:
  util-address-lists:
    template: |
      {%%
        // An address as 8 or 32 hex digits.
        var hexDigits = func(address string) string {
          digits := ""
          if address not contains ":" {
            for octet in split(address, ".") {
              digits += sprintf("%02X", toint(octet))
            }
            return digits
          }
          halves := []string{"", ""}
          for i, half := range split(address, "::") {
            for group in split(half, ":") {
              if group != "" {
                halves[i] += "000"[len(group) - 1:] + toUpper(group)
              }
            }
          }
          return halves[0] + "00000000000000000000000000000000"[len(halves[0]) + len(halves[1]):] + halves[1]
        }

        // A network whose length is not a multiple of four bits has up to eight keys.
        var keysOf = func(network string) []string {
          parts := split(network, "/")
          digits := hexDigits(parts[0])
          bits := 4 * len(digits)
          if len(parts) == 2 {
            bits = toint(parts[1])
          }
          start := len(digits) + "-" + digits[:bits / 4]
          if bits % 4 == 0 {
            return []string{start}
          }
          digit, _ := parseInt(digits[bits / 4:bits / 4 + 1], 16)
          count := 16 >> (bits % 4)
          firstDigit := digit / count * count
          result := []string{}
          for i := 0; i < count; i++ {
            result = append(result, sprintf("%s%X", start, firstDigit + i))
          }
          return result
        }

        // Publishes valid addresses or CIDRs, and returns the list's id, or "" if there are none. "!" marks an
        // exception, which always wins. The id comes from the name, so an edit changes only the entries that differ.
        var AddressList = func(name string, networks []string) string {
          if not networks {
            return ""
          }
          entries, hasExceptions := map[string]string{}, false
          for network in networks | filter(each => hasPrefix(each, "!")) {
            hasExceptions = true
            for key in keysOf(network[1:]) {
              entries[key] = "0"
            }
          }
          for network in networks | reject(each => hasPrefix(each, "!")) {
            for key in keysOf(network) {
              isExcepted := false
              for length := len(key); hasExceptions and length > 0; length-- {
                isExcepted = isExcepted or entries[key[:length]] == "0"
              }
              if not isExcepted {
                entries[key] = "1"
              }
            }
          }
          id := sha256(name)[:20] + "."
          lines := []string{id + " 0\n"}
          for key, value := range entries {
            lines = append(lines, id + key + " " + value + "\n")
          }
          shared.PublishRanked("address-lists.map", id, id, join(lines, ""))
          return id
        }
      %%}

  util-source-acl:
    template: |
      {%%
        // Adds a network to an ACL for the client's address. HAProxy also tries an IPv4 client in its IPv6 form, so
        // ::/0 would match everyone. The converter leaves no address of such a client.
        var SourceACL = func(name string, network string) string {
          if network contains ":" {
            return sprintf("acl %s src,regsub(.*[.],x) -m ip %s", name, network)
          }
          return sprintf("acl %s src %s", name, network)
        }

        // The same for the operator's proxies. Every request meets these lines, so only a range such as ::/0 gets the
        // converter.
        var ProxyACL = func(name string, network any) string {
          if regex_search(tostring(network), `^[0:]+/`) {
            return SourceACL(name, tostring(network))
          }
          return sprintf("acl %s src %v", name, network)
        }
      %%}
