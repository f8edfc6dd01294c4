# What a user's dialects and hooks may contain. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    argumentRules:
      add: {prefix: annotation-backend-, call: add, values: [body, profile, flags]}
    settingRules:
      annotations.libraries: {open: true}
      annotationTypes: {open: true}
      annotationTypes.*: {fields: {pattern: "", expected: "", separator: "", max: 0, members: "*"}}
      routeFeatures: {open: true}
      routeFeatures.*:
        fields:
          {title: "", doc: "", kinds: [], inherited: true, authenticates: false, identifiesConsumer: false,
           skipsStreams: false, enabledBy: []}
      migrationCoverage: {open: true}
      migrationCoverage.*:
        fields: {source: "", detect: {}, annotations: {}, controllerDefaults: {}, readsServices: false}
      migrationCoverage.*.detect: {fields: {ingressClasses: [], annotationPrefixes: [], sharedPrefixes: []}}
      migrationCoverage.*.annotations: {open: true}
      migrationCoverage.*.annotations.*: &entry
        fields:
          {status: "", note: "", doc: "", setting: "", type: "", values: "*", replace: {}, reject: "", defaults: {},
           needs: "", security: false, optional: false, lenient: false, yields: false, accepts: [], service: false,
           feature: "", guard: false, kinds: [], native: true, field: "", fieldValue: "*", fieldPrefix: "", section: "",
           narrows: false, enabledBy: [], alternative: "", expands: "", expressions: ""}
      migrationCoverage.*.annotations.*.status: {values: [supported, different, unsupported]}
      migrationCoverage.*.annotations.*.type: &type {keyOf: annotationTypes}
      migrationCoverage.*.annotations.*.setting: &setting {keyOf: annotationSettings, orOwn: true}
      migrationCoverage.*.annotations.*.needs: *setting
      migrationCoverage.*.annotations.*.feature: &feature {keyOf: routeFeatures}
      annotationSettings: {open: true}
      annotationSettings.*: *entry
      annotationSettings.*.type: *type
      annotationSettings.*.needs: *setting
      annotationSettings.*.alternative: *setting
      annotationSettings.*.feature: *feature
