# Translates a chain to its native form (native-form.yaml), which lets HAProxy rules run it without Lua. For example:
#   allow LIST, body_size 1024   the phase "access", up to the last guard   fields access, allow=LIST, body_size=1024
#   set_path /new                the phase "filters", after it              fields filters, set_path, target=/new, …
# A phase runs natively if all its steps are `native` in the catalog, use only `nativeFields` and have a translation
# here. Rules only ever pass a request: whatever they cannot pass goes to Lua. `fields` are those of the form, in which
# a flag has the value "", and `given` those of a step. Each add… function returns false if its step needs Lua.
templateSnippets:
  util-route-native:
    template: |
      {%- import "util-native-fields" for HasOnlyNativeFields, NameValues -%}
      {%- import "util-native-form" for EncodeNativeForm -%}
      {%- import "util-native-headers" for AddHeaderEdit, HeaderEdits, WriteHeaderEdits -%}
      {%- import "util-native-paths" for AddRedirect, AddRewrite -%}
      {%- import "util-native-split" for MarkOfSplit -%}
      {%- import "util-route-filters" for DecodeField, NamesIdentity, ReadSteps, Step, StepDefinition -%}
      {%%
        // The form has room for one value of each field.
        var setOnce = func(fields map[string]string, name string, value string) bool {
          _, isTaken := fields[name]
          fields[name] = value
          return not isTaken
        }

        // The lowest limit wins.
        var addLimit = func(fields map[string]string, name string, limit string) bool {
          if not isdigit(limit) or len(limit) > 15 {
            return false
          }
          if fields[name] == "" or toint(limit) < toint(fields[name]) {
            fields[name] = limit
          }
          return true
        }

        // A cached verdict covers one check, which reads nothing but the Authorization header.
        var addCheck = func(fields map[string]string, step Step, given map[string]string) bool {
          if step.Name == "basic_auth" {
            fields["users"] = given["list"]
          }
          readsMore := step.Name == "extended_jwt" and given["header"] != "authorization"
          return not readsMore and setOnce(fields, "check", sha256(trimSuffix(step.Text, "!"))[:32])
        }

        var addGuard = func(fields map[string]string, step Step, given map[string]string) bool {
          switch step.Name {
          case "deny", "allow":
            return given["list"] != "" and setOnce(fields, step.Name, given["list"])
          case "body_size", "count_body":
            return addLimit(fields, step.Name, given["limit"])
          case "basic_auth", "jwt", "extended_jwt":
            return addCheck(fields, step, given)
          }
          return false
        }

        // Returns the fields of a phase, or nil if it needs Lua.
        var translate = func(phase string, steps []Step) map[string]string {
          fields, edits := map[string]string{phase: ""}, &HeaderEdits{}
          checks := 0
          for step in steps {
            definition := StepDefinition(step.Name)
            if not definition.native {
              return nil
            }
            given := NameValues(step.Name, step.Values)
            followsRedirect := fields["status"] != ""
            var isAdded bool
            switch {
            case not HasOnlyNativeFields(step.Name, given) or followsRedirect:
              return nil
            case (definition.dataOnly or definition.prepares) and not (definition.guard or definition.choice):
              continue
            case step.Name == "authorize":
              // With alternatives, the first check that passes decides who the consumer is.
              isAdded = given["satisfy"] != "any" or checks < 2
              checks = 0
            case definition.guard:
              isAdded = addGuard(fields, step, given)
              if definition.check {
                checks++
              }
            case definition.label == "headers" or definition.label == "CORS":
              isAdded = AddHeaderEdit(edits, step.Name, step.Values | map(value => DecodeField(value)))
            case phase == "access":
              return nil
            case definition.splitsTraffic:
              // A canary must see its header as the steps before it have left it.
              fields["mark"] = MarkOfSplit(step.Name, step.Values, given)
              isAdded = fields["mark"] != "" and not (edits.Request and given["header"] != "")
            case definition.redirects:
              isAdded = fields["target"] == "" and AddRedirect(fields, step.Name, step.Values)
            default:
              values := step.Values | map(value => DecodeField(value))
              isAdded = fields["target"] == "" and AddRewrite(fields, step.Name, values)
            }
            if not isAdded {
              return nil
            }
          }
          // Guards and CORS must see the request's headers as the steps before them have left them.
          if (edits.Request and phase == "access") or (edits.HasCORS and edits.ChangesOrigin) {
            return nil
          }
          WriteHeaderEdits(fields, edits)
          return fields
        }

        // Lua's checks also manage the identity headers, which the steps of a choice can name too.
        var mayNameIdentity = func(step Step) bool {
          return NamesIdentity(step) or StepDefinition(step.Name).choice and step.Text contains "%21"
        }

        // The phase "access" ends with the last guard.
        var countAccessSteps = func(steps []Step) int {
          count := 0
          for i, step := range steps {
            if StepDefinition(step.Name).guard {
              count = i + 1
            }
          }
          return count
        }

        // Returns the encoded native form of a chain, or "" if all phases need Lua.
        var NativeForm = func(chain string, phases string) string {
          steps := ReadSteps(chain)
          accessEnd := countAccessSteps(steps)
          var access, filters map[string]string
          if accessEnd > 0 and not (steps | filter(step => mayNameIdentity(step))) {
            access = translate("access", steps[:accessEnd])
          }
          if accessEnd < len(steps) {
            filters = translate("filters", steps[accessEnd:])
          }
          // The form has room for the response edits of one phase.
          if access["response_edits"] != "" {
            access["access_edits"] = ""
            if filters["response_edits"] != "" {
              filters = nil
            }
          } else if filters["response_edits"] != "" {
            filters["filter_edits"] = ""
          }
          // Lua adds a redirect's Location after all edits.
          if filters["status"] != "" and regex_search(chain, `(?i)_response_header,location[,!]`) {
            filters = nil
          }
          // A mark (native-split.yaml) stands for one split of the traffic.
          if filters["mark"] != "" and len(steps | filter(step => StepDefinition(step.Name).splitsTraffic)) > 1 {
            filters = nil
          }
          if not access and not filters {
            return ""
          }
          fields := to_str_map(merge(access, filters))
          isComplete := (access or accessEnd == 0) and (filters or accessEnd == len(steps))
          if isComplete and fields["deny"] + fields["allow"] == "" {
            fields["ignores_client"] = ""
          }
          if fields["mark"] != "" {
            delete(fields, "filters")
            phases += "." + fields["mark"]
          }
          return EncodeNativeForm(phases, fields)
        }
      %%}
