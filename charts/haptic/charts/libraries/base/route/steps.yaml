# A route's behavior is a chain of steps: "name,field,field!name,field!" with percent-encoded fields. A chain is a map
# value, so it changes without a reload and HAProxy never parses the text in it. route-codec.lua decodes it.
templateSnippets:
  # The stick tables that LimitStep has declared in this run. A step with another table would fail every request.
  util-declared-tables:
    template: '{% var DeclaredTables = map[string]bool{} %}'

  util-route-filters:
    template: |
      {%- import "util-declared-tables" for DeclaredTables -%}
      {%- import "util-route-records" for StepEntry -%}
      {%%
        // The step's entry in step-catalog.yaml. An unknown step fails the render.
        var StepDefinition = func(name string) StepEntry {
          definition := extraContext.routeSteps[name]
          if isNil(definition) {
            problem := "The route step " + toJSON(abbreviate(name, 60)) + " does not exist."
            fail(problem + " See base/route/step-catalog.yaml.")
          }
          return definition
        }

        type Step struct {
          // Text is the encoded step, with its "!".
          Name, Text string
          // The fields in the catalog's order, still percent-encoded.
          Values []string
        }

        // Splits a chain into its steps.
        var ReadSteps = func(chain string) []Step {
          steps := []Step{}
          // A regular expression would take much of an object's work budget.
          pieces := split(chain, "!")
          for i, piece := range pieces {
            if text := strip(piece); text != "" and i < len(pieces) - 1 {
              words := split(text, ",")
              steps = append(steps, Step{words[0], text + "!", words[1:]})
            }
          }
          return steps
        }

        // Undoes the percent-encoding of one field.
        var DecodeField = func(value string) string {
          // Most fields have no other escapes, and working on bytes is slow.
          pieces := split(value | replace("%20", " ") | replace("%2c", ","), "%")
          if len(pieces) == 1 {
            return pieces[0]
          }
          bytes := []byte(pieces[0])
          for piece in pieces[1:] {
            code, _ := parseInt(piece[:2], 16)
            bytes = append(append(bytes, byte(code)), []byte(piece[2:])...)
          }
          return string(bytes)
        }

        // Whether the step has a list of identity headers, which clients must not send. A lone "*" removes no header.
        var NamesIdentity = func(step Step) bool {
          for i, field := range split(StepDefinition(step.Name).fields, " ") {
            if field == "identity" and i < len(step.Values) {
              return step.Values[i] != "" and step.Values[i] != queryEscape("*")
            }
          }
          return false
        }

        // For join_tokens, around the output of snippets that print steps.
        const StepsPattern = `^[-\w.,%!]+!$`
        const StepsAdvice = "this snippet may print only route steps and white space; see docs/reference/route-steps.md"

        const headerName = "^[-!#$%&'*+.^`|~\\w]+$"

        var isStreamGuard = func(name string) bool {
          return StepDefinition(name).guard and not StepDefinition(name).skipsStreams
        }

        // The encoded guards of a chain that must also protect a connection that HAProxy does not read as HTTP.
        var GuardsOfStream = func(chain string) []string {
          return ReadSteps(chain) | filter(step => isStreamGuard(step.Name)) | map(step => step.Text)
        }

        // Changing the headers that frame a message would allow request smuggling.
        var IsModifiableHeader = func(name string) bool {
          return regex_search(name, headerName) and not regex_search(name, `^(?i)(content-length|transfer-encoding)$`)
        }

        // Every field of a step must pass this check.
        var IsHeaderValue = func(value string) bool {
          // A regular expression would take the work budget of a route with many long values.
          const controls = "\x00\x01\x02\x03\x04\x05\x06\x07\x08\x0a\x0b\x0c\x0d\x0e\x0f" +
            "\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1a\x1b\x1c\x1d\x1e\x1f\x7f"
          return indexAny(value, controls) < 0
        }

        // Returns what the type expects, or "" if the text is valid.
        var fieldError = func(kind string, text string) string {
          switch {
          case kind == "int" and not regex_search(text, `^-?\d+(\.\d+e\+\d+|e\+\d+)?$`):
            return "a whole number"
          case kind == "bool" and text != "true" and text != "false" and text != "":
            return "true or false"
          case kind == "token" and not regex_search(text, headerName):
            return "a header name"
          case kind == "line" and not IsHeaderValue(text):
            return "one line without control characters"
          case kind == "addresses" and not regex_search(text, `^([\da-f]{20}\.)?$`):
            return "an id from AddressList of util-address-lists"
          case kind == "credentials" and not regex_search(text, `^((users|keys)-[\da-f]{24})?$`):
            return "an id from PasswordList or APIKeyList of util-route-credentials"
          }
          return ""
        }

        // Encodes one step from its fields in the catalog's order. A chain is the concatenation of its steps.
        // The neighboring files have typed constructors for the steps with several fields.
        var Filter = func(name string, fields ...any) string {
          definition := StepDefinition(name).fields
          declared := split(definition, " ") | filter(field => field != "")
          if len(fields) > len(declared) and not hasSuffix(definition, ":rest") {
            fail(sprintf("The route step %s got %d fields. It has: %s.", name, len(fields), join(declared, " ")))
          }
          for i, field := range declared {
            if field not contains ":" {
              continue
            }
            nameAndType, text := split(field, ":"), ""
            if i < len(fields) {
              text = tostring(fields[i])
            }
            // The value may be a credential, so the message leaves it out.
            if expected := fieldError(nameAndType[1], text); expected != "" {
              fail(sprintf("Field %d of the route step %s, %s, must be %s.", i + 1, name, nameAndType[0], expected))
            }
          }
          isRateLimit := name == "rate_limit" or name == "shared_rate_limit"
          if isRateLimit and not DeclaredTables[tostring(fields[1])] {
            const advice = "Use the setting rate-limit-requests; see PublishCustomRoute in docs/reference/libraries.md."
            fail(sprintf("The route step %s names the unknown stick table %s. %s", name, toJSON(fields[1]), advice))
          }
          encoded := name
          for field in fields {
            encoded += "," + queryEscape(tostring(field))
          }
          // Not ";": the runtime API could change such a value only by replacing the whole map.
          return encoded + "!"
        }
      %%}
