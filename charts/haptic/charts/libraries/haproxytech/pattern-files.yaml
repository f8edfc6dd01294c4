templatingSettings:
  extraContext:
    haproxytech:
      # The text of each pattern file by its name, as in the data of that controller's ConfigMap of pattern files.
      patternFiles: {}
    settingRules:
      haproxytech.patternFiles: {open: true}

templateSnippets:
  features-040-check-haproxytech-pattern-files:
    template: |
      {%%-
        for name, text := range extraContext.haproxytech.patternFiles {
          if _, isText := text.(string); not isText {
            fail("extraContext.haproxytech.patternFiles." + name + " must be text, with one address on each line.")
          }
        }
      -%%}

  # Replaces patterns/NAME in an address list with the lines of that file. A file may serve another purpose, so its
  # lines are checked only here.
  # Inherits: entry
  annotation-expand-500-haproxytech-pattern-files:
    template: |
      {%- import "util-names" for IsCIDR -%}
      {%%-
        if entry.expands != "pattern-files" or entry.text not contains "patterns/" {
          return
        }
        const setting = "extraContext.haproxytech.patternFiles"
        networks := []string{}
        for word in regexp(`[^,\s]+`).FindAll(entry.text, -1) {
          name := trimPrefix(word, "patterns/")
          if name == word {
            networks = append(networks, word)
            continue
          }
          file := extraContext.haproxytech.patternFiles[name]
          if isNil(file) {
            entry["problem"] = "there is no pattern file " + toJSON(abbreviate(name, 100)) + ". Add it to " + setting
            return
          }
          for i, line := range split(tostring(file), "\n") {
            if line = strip(line); line == "" or hasPrefix(line, "#") {
              continue
            }
            if not IsCIDR(line) {
              entry["problem"] = sprintf("line %d of %s.%s is no IP address or CIDR. Correct it", i + 1, setting, name)
              return
            }
            networks = append(networks, line)
          }
        }
        if not networks {
          // An empty file lists nobody, as does a list with only an exception.
          networks = []string{"!0.0.0.0/0"}
        }
        entry["text"] = join(networks, ",")
      -%%}
