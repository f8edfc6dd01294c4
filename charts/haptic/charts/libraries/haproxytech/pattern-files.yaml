# Pattern files: lists of addresses that the operator keeps, and that annotations name as patterns/NAME.
templatingSettings:
  extraContext:
    haproxytech:
      # The text of each pattern file by its name, as in the data of that controller's ConfigMap of pattern files.
      patternFiles: {}
    settingRules:
      haproxytech.patternFiles: {open: true}

templateSnippets:
  # Rejects a configuration with a file that is not text.
  features-040-check-haproxytech-pattern-files:
    template: |
      {%%-
        for name, text := range extraContext.haproxytech.patternFiles {
          if _, isText := text.(string); not isText {
            fail("extraContext.haproxytech.patternFiles." + name + " must be text, with one address on each line.")
          }
        }
      -%%}

  # Inherits: entry
  annotation-expand-500-haproxytech-pattern-files:
    template: |
      {%- import "util-haproxytech-pattern-files" for ExpandPatternFiles -%}
      {%%-
        if entry.expands == "pattern-files" and entry.text contains "patterns/" {
          ExpandPatternFiles(entry)
        }
      -%%}

  util-haproxytech-pattern-files:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-names" for IsCIDR -%}
      {%%
        // Returns the file's networks, or else its problem. A file may serve another purpose, so it is checked only
        // when an address list names it.
        var readNetworks = func(name string) ([]string, string) {
          const setting = "extraContext.haproxytech.patternFiles"
          file := extraContext.haproxytech.patternFiles[name]
          if isNil(file) {
            return nil, "there is no pattern file " + toJSON(abbreviate(name, 100)) + ". Add it to " + setting
          }
          networks := []string{}
          for position, line := range split(tostring(file), "\n") {
            line = strip(line)
            if line == "" or hasPrefix(line, "#") {
              continue
            }
            if not IsCIDR(line) {
              return nil, sprintf("line %d of %s.%s is no IP address or CIDR. Correct it", position + 1, setting, name)
            }
            networks = append(networks, line)
          }
          return networks, ""
        }

        // Replaces each patterns/NAME in entry.text with the lines of that file, or sets entry.problem.
        var ExpandPatternFiles = func(entry Origin) {
          networks := []string{}
          for word in regexp(`[^,\s]+`).FindAll(entry.text, -1) {
            if not hasPrefix(word, "patterns/") {
              networks = append(networks, word)
              continue
            }
            listed, problem := readNetworks(trimPrefix(word, "patterns/"))
            if problem != "" {
              entry.problem = problem
              return
            }
            networks = append(networks, listed...)
          }
          if not networks {
            // An empty file lists nobody, as does a list with only an exception.
            networks = []string{"!0.0.0.0/0"}
          }
          entry.text = join(networks, ",")
        }
      %%}
