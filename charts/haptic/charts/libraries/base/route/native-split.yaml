# Chooses a weighted backend or a canary without Lua. The rules read the step itself from txn.policy, so they see the
# backends that the controller has replaced while a reload is pending. The native form has a mark instead of the letter
# of "filters": rules that do not know the mark leave the phase to Lua.
templateSnippets:
  util-native-split:
    template: |
      {%%
        const SplitMark, CanaryMark = "s", "c"
        // As many as a rule of an HTTPRoute can have.
        const MaxChoices = 16

        // The draw has 32 bits, so a larger total would distort the shares.
        var isWeight = func(text string) bool {
          return isdigit(text) and len(text) <= 8 and toint(text) <= 1 << 24
        }

        // Returns "" if the step needs Lua. `given` has the encoded `values` by name. Rules do not decode them.
        var MarkOfSplit = func(name string, values []string, given map[string]string) string {
          if not isWeight(given["total"]) or toint(given["total"]) == 0 {
            return ""
          }
          if name == "canary" and isWeight(given["weight"]) and given["backend"] + given["header"] not contains "%" {
            return CanaryMark
          }
          withoutSteps := sprintf(`^(,\d+,[-.\w]+,){1,%d}$`, MaxChoices)
          if name == "split_backends" and regex_search("," + join(values[1:], ","), withoutSteps) {
            return SplitMark
          }
          return ""
        }
      %%}

  # For route-native-filters. Both steps become TOTAL,HEADER, followed by ,WEIGHT,BACKEND, for each choice. A canary's
  # second choice has no backend, which keeps the route's own. A number is read up to the first other character.
  route-native-split:
    template: |
      {% import "util-native-split" for CanaryMark, SplitMark %}
      {%%
        const start, field = `regsub('^(?![0-9]+,)(?:[^!]*!)*?`, `,([^,!]*)`
        const weighted = start + `split_backends` + field + `','\\1,,')`
        const backendAndHeader, weightAndTotal = field + field, `(?:,[^,]*){3}` + field + field
        const canary = start + `canary` + backendAndHeader + weightAndTotal + `.*','\\4,\\2,,\\3,\\1,,\\4,,')`
        const choices = "txn.haptic_choices"
        const next = `field(4,\',\',0),set-var(` + choices + `)`
        namesHeader := `(?:^|,)(?<name>[^,;]++)[^;]*+;\d+,\k<name>,`
      %%}
          # Weights and canaries: draw a number. Each haptic_skips moves to the next backend and subtracts its weight.
          acl haptic_splits var(txn.native_head) -m sub {{ SplitMark }} {{ CanaryMark }}
          acl haptic_canary var(txn.native_head) -m sub {{ CanaryMark }}
          acl haptic_reads_choices "var(txn.policy),{{ weighted }},{{ canary }},set-var({{ choices }})" -m found
          acl haptic_canary_is_up var({{ choices }}),field(5,\',\'),nbsrv gt 0
          acl haptic_has_canary_header req.hdr_names,concat(;,{{ choices }}) -i -m reg '{{ namesHeader }}'
          acl haptic_draws rand,mod({{ choices }}),set-var(txn.haptic_draw) -m found
          acl haptic_skips var({{ choices }}),{{ next }},neg,add(txn.haptic_draw),set-var(txn.haptic_draw) -m int ge 0
