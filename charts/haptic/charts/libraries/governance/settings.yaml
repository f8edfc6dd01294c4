# Enforces the operator's rules. A violation is denied at admission, and reported in an Event otherwise.
#
# A rule with `resource` checks a field of that watched resource (fields.yaml), or changes it (defaults.yaml).
# Any other rule checks the effect of a route, whichever annotation, policy or Middleware causes it. The files in
# routes/ describe each kind of route to hosts.yaml and setting-rules.yaml.
templatingSettings:
  extraContext:
    # docs/guides/governance.md describes the fields of a rule.
    governance:
      enabled: true
      exemptNamespaces: []
      rules: {}
    settingRules:
      governance.rules: {open: true}
      governance.rules.*: {open: true}
