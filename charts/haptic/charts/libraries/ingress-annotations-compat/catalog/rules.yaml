# Declares the fields that dialects, settings and features may have, so that a misspelled one fails when the
# configuration loads. Each field has a sample of its type. docs/reference/configuration.md describes the format.
templatingSettings:
  extraContext:
    renamedSettings:
      migrationCoverage: {to: annotationDialects, alias: true}
    argumentRules:
      add: {prefix: annotation-backend-, call: add, values: [body, profile, flags]}
    settingRules:
      annotations.libraries: {open: true}
      annotations.urlHosts: {open: true}
      annotations.urlHosts.*: {fields: {ca: "", serverName: "", verify: true}}
      annotationTypes: {open: true}
      annotationTypes.*: {fields: {pattern: "", expected: "", separator: "", max: 0, members: "*"}}
      routeFeatures: {open: true}
      routeFeatures.*:
        fields:
          {title: "", doc: "", kinds: [], inherited: true, authenticates: false, identifiesConsumer: false,
           skipsStreams: false, enabledBy: [], enforcedBy: []}
      annotationDialects: {open: true}
      annotationDialects.*:
        fields:
          {source: "", detect: {}, annotations: {}, controllerDefaults: {}, readsServices: false, serviceRoutes: [],
           extraBurst: 0, trueWords: [], falseWords: []}
      annotationDialects.*.detect: {fields: {ingressClasses: [], annotationPrefixes: [], sharedPrefixes: []}}
      annotationDialects.*.annotations: {open: true}
      annotationDialects.*.annotations.*: &entry
        fields:
          {status: "", note: "", doc: "", setting: "", type: "", values: "*", replace: {}, reject: "", defaults: {},
           needs: "", security: false, optional: false, lenient: false, yields: false, accepts: [], service: false,
           defaultDoc: "", restricts: true, skipsVerification: false,
           feature: "", guard: false, kinds: [], native: true, field: "", fieldValue: "*", fieldPrefix: "", section: "",
           narrows: false, coversFilters: false, enabledBy: [], alternative: "", expands: "", expressions: ""}
      annotationDialects.*.annotations.*.status: {values: [supported, different, unsupported]}
      annotationDialects.*.annotations.*.type: &type {keyOf: annotationTypes}
      annotationDialects.*.annotations.*.setting: &setting {keyOf: annotationSettings, orOwn: true}
      annotationDialects.*.annotations.*.needs: *setting
      annotationDialects.*.annotations.*.feature: &feature {keyOf: routeFeatures}
      annotationSettings: {open: true}
      annotationSettings.*: *entry
      annotationSettings.*.type: *type
      annotationSettings.*.needs: *setting
      annotationSettings.*.alternative: *setting
      annotationSettings.*.feature: *feature
