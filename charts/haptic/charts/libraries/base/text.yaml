# Text from a watched object must pass one of these checks, or be escaped, before it reaches HAProxy.
templateSnippets:
  util-characters:
    template: |
      {%%
        const Digits = "0123456789"
        const Alphanumeric = Digits + "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

        // Whether the text has only these characters, and a length in this range. For long lists, it takes far less of
        // the work budget than a regular expression.
        var ConsistsOf = func(text string, characters string, shortest int, longest int) bool {
          return len(text) >= shortest and len(text) <= longest and trimLeft(text, characters) == ""
        }
      %%}

  util-names:
    template: |
      {%- import "util-characters" for ConsistsOf, Digits -%}
      {%%
        // Sorts objects oldest first. An object that is not stored yet is the newest.
        var AgeRank = func(object any) string {
          created := object | dig_string("9999", "metadata", "creationTimestamp")
          return created + " " + tostring(object.metadata.namespace) + " " + tostring(object.metadata.name)
        }

        // Shortens a name and keeps it unique.
        var BoundedName = func(name string, limit int) string {
          if len(name) <= limit {
            return name
          }
          return name[:limit-25] + "-" + sha256(name)[:24]
        }

        // A lower-case DNS name, optionally with a leading wildcard label.
        var IsHostname = func(text string) bool {
          const label = `[a-z0-9]([-a-z0-9]*[a-z0-9])?`
          return len(text) <= 253 and regex_search(text, `^(\*\.)?` + label + `(\.` + label + ")*$")
        }

        var IsPath = func(text string) bool {
          return len(text) <= 1024 and regex_search(text, `^/[!-~]*$`)
        }

        // The form that frontend-normalize-path gives a request's path. Spaces and non-ASCII text are percent-encoded.
        var NormalizePath = func(path string) string {
          if not regex_search(path, `%|//|[^!-~]`) {
            return path
          }
          path = regexp(`[^\x00-\x1f!-\x7f]+`).ReplaceAllFunc(path, func(text string) string {
            return replace(queryEscape(text), "+", "%20")
          })
          path = regexp(`%[0-9a-fA-F]{2}`).ReplaceAllFunc(path, func(escape string) string {
            code, _ := parseInt(escape[1:], 16)
            if character := string(rune(code)); regex_search(character, `^[-.~\w]$`) {
              return character
            }
            return toUpper(escape)
          })
          return regexp(`//+`).ReplaceAll(path, "/")
        }

        // Without a sign or a leading zero.
        var isNumberUpTo = func(text string, largest int) bool {
          return ConsistsOf(text, Digits, 1, 3) and toint(text) <= largest and tostring(toint(text)) == text
        }

        var IsIPv4 = func(text string) bool {
          octets := split(text, ".")
          for _, octet := range octets {
            if not isNumberUpTo(octet, 255) {
              return false
            }
          }
          return len(octets) == 4
        }

        var isIPv6 = func(text string) bool {
          halves, count := split(text, "::"), 0
          for _, half := range halves {
            if half == "" {
              continue
            }
            for _, group := range split(half, ":") {
              if not ConsistsOf(group, Digits + "abcdefABCDEF", 1, 4) {
                return false
              }
              count++
            }
          }
          return (len(halves) == 1 and count == 8) or (len(halves) == 2 and count < 8)
        }

        var IsIP = func(text string) bool {
          return IsIPv4(text) or isIPv6(text)
        }

        // An address with an optional prefix length.
        var IsCIDR = func(text string) bool {
          parts := splitN(text, "/", 2)
          if len(parts) < 2 {
            return IsIP(text)
          }
          if IsIPv4(parts[0]) {
            return isNumberUpTo(parts[1], 32)
          }
          return isIPv6(parts[0]) and isNumberUpTo(parts[1], 128)
        }

        var IsHeaderName = func(text string) bool {
          return regex_search(text, `^[-.\w]{1,255}$`)
        }

        // A positive duration with a unit, within HAProxy's limit of 24 days.
        var IsDuration = func(text string) bool {
          parts := regexp(`^([1-9]\d{0,9})(ms|s|m|h|d)$`).FindSubmatch(text)
          units := map[string]int{"ms": 1, "s": 1000, "m": 60000, "h": 3600000, "d": 86400000}
          return len(parts) == 3 and toint(parts[1]) * units[parts[2]] < 1 << 31
        }
      %%}

  util-milliseconds:
    template: |
      {%%
        // Converts a valid HAProxy duration.
        var Milliseconds = func(text string) int {
          units := map[string]int{"": 1, "ms": 1, "s": 1000, "m": 60000, "h": 3600000, "d": 86400000}
          return toint(trimRight(text, "dhms")) * units[trimLeft(text, "0123456789")]
        }
      %%}

  util-escape:
    template: |
      {%%
        // A map value. Read it with url_dec(1).
        var MapValue = func(text string) string {
          return queryEscape(text)
        }

        // One literal word of haproxy.cfg. Control characters become spaces.
        var Quote = func(text string) string {
          return "'" + replace(regexp(`[\x00-\x1f\x7f]`).ReplaceAll(text, " "), "'", `'\''`) + "'"
        }

        // The same for an argument that HAProxy reads as a log format.
        var QuoteFormat = func(text string) string {
          return Quote(replace(text, "%", "%%"))
        }
      %%}

  util-publish:
    template: |
      {%%
        // Adds a map entry from a routes-* snippet. The smallest rank wins a key, and lines are sorted by rank.
        var MapEntry = func(name string, key string, value string, rank string) {
          if key == "" or value == "" or indexAny(key, " \t\r\n") >= 0 or indexAny(value, "\r\n") >= 0 {
            advice := "A key is one word and a value one line: encode them with MapValue."
            fail("Invalid entry " + toJSON(key) + " for " + name + ". " + advice)
          }
          shared.PublishRanked(name, key, rank, key + " " + value + "\n")
        }
      %%}
