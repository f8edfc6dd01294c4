apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: haproxytemplatelibraries.haproxy-haptic.org
spec:
  group: haproxy-haptic.org
  scope: Namespaced
  names:
    plural: haproxytemplatelibraries
    singular: haproxytemplatelibrary
    kind: HAProxyTemplateLibrary
    listKind: HAProxyTemplateLibraryList
    shortNames:
      - htpllib
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Revision
          type: string
          description: Revision that configurations refer to.
          jsonPath: .spec.revision
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            HAProxyTemplateLibrary holds reusable templates and tests that configurations include through libraryRefs.
          type: object
          required:
            - spec
          properties:
            apiVersion:
              description: Version of this representation of the object.
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: >-
                Shared templates and tests. A library cannot set watches, pod selectors or controller settings.
              type: object
              required:
                - revision
              properties:
                revision:
                  description: Identifies this content to the configurations that refer to it. The controller compares it and never
                    derives it.
                  type: string
                  minLength: 1
                  maxLength: 256
                requires:
                  description: Names of watchedResources entries that are added to the requires of each snippet and validation test of this
                    library. One whose own list is empty requires nothing.
                  type: array
                  maxItems: 64
                  items:
                    type: string
                    minLength: 1
                    maxLength: 253
                haproxyConfig:
                  description: The main HAProxy configuration. Exactly one object of a merged set supplies it.
                  type: object
                  required:
                    - template
                  properties:
                    template:
                      description: Text of haproxy.cfg.
                      type: string
                      minLength: 1
                      maxLength: 1048576
                    postProcessing:
                      description: Processors that transform the rendered text before it is used; they run one after another.
                      type: array
                      maxItems: 64
                      items:
                        description: One processor.
                        type: object
                        required:
                          - type
                          - params
                        properties:
                          type:
                            description: "What the processor does: regex_replace works line by line, template renders a template that sees the text
                              as `input`."
                            type: string
                            enum:
                              - regex_replace
                              - template
                          params:
                            description: "Parameters of the type: `pattern` and `replace` for regex_replace, `source` for template."
                            type: object
                            minProperties: 1
                            maxProperties: 8
                            additionalProperties:
                              type: string
                              maxLength: 1048576
                templateSnippets:
                  description: Reusable template fragments by name, included with {{ render "NAME" }} or {{ render_glob "PATTERN" }}.
                  type: object
                  maxProperties: 4096
                  additionalProperties:
                    description: One template fragment.
                    type: object
                    required:
                      - template
                    properties:
                      template:
                        description: Text of the fragment.
                        type: string
                        minLength: 1
                        maxLength: 1048576
                      requires:
                        description: Names of watchedResources entries. When an optional one of them is not served, the snippet is stripped from
                          the effective configuration.
                        type: array
                        maxItems: 64
                        items:
                          type: string
                          minLength: 1
                          maxLength: 253
                      incremental:
                        description: Renders the snippet once for each watched object and reuses its output until that object, or something else
                          it read, changes.
                        type: object
                        properties:
                          source:
                            description: Name of the watchedResources entry whose objects the snippet renders. Exactly one of source and
                              bindingsTemplate is required, except in a function.
                            type: string
                            minLength: 1
                            maxLength: 253
                          bindingsTemplate:
                            description: "Template of one JSON object: names of watched resources to immutable props."
                            type: string
                            minLength: 1
                            maxLength: 1048576
                          mode:
                            description: resourceProjection publishes one exactly indexed object without running the snippet's template. function runs
                              the template once for each distinct shared.Call. Absent or empty, it runs for each object.
                            type: string
                            enum:
                              - ""
                              - resourceProjection
                              - function
                          runsWhenRejected:
                            description: >-
                              Whether the snippet also runs for a quarantined object that has no accepted revision, with
                              renderSubject.rejected set. It should then publish only what the object claims, such as its paths.
                            type: boolean
                          whenAnyPathExists:
                            description: Field paths; the snippet is active for an object only when at least one of them exists in it.
                            type: array
                            maxItems: 256
                            items:
                              type: string
                              minLength: 1
                              maxLength: 1024
                          group:
                            description: Snippets of one group share keyed results. Without it the snippet's own name is its group.
                            type: string
                            minLength: 1
                            maxLength: 253
                          root:
                            description: Execution hint, accepted for compatibility. It has no effect.
                            type: string
                            minLength: 1
                            maxLength: 253
                          effects:
                            description: Side effects that the snippet may use.
                            type: array
                            maxItems: 6
                            x-kubernetes-list-type: set
                            items:
                              type: string
                              enum:
                                - deriveResource
                                - recordEvent
                                - backendPlan
                                - publishValue
                                - statusPatch
                                - registerFile
                          consumes:
                            description: Publication groups that must exist and that the snippet reads.
                            type: array
                            maxItems: 64
                            items:
                              type: string
                              minLength: 1
                              maxLength: 253
                          optionalConsumes:
                            description: Publication groups that may be absent when each of their producers was stripped.
                            type: array
                            maxItems: 64
                            items:
                              type: string
                              minLength: 1
                              maxLength: 253
                maps:
                  description: HAProxy map files by file name; templates reach a path with pathResolver.GetPath("NAME", "map").
                  type: object
                  maxProperties: 1024
                  additionalProperties:
                    description: One map file.
                    type: object
                    required:
                      - template
                    properties:
                      template:
                        description: Template of the map, with one key and value per line.
                        type: string
                        minLength: 1
                        maxLength: 1048576
                      ordered:
                        description: "Whether the order of the entries matters. Absent means true. Set false for maps read with map_str,
                          map_beg, map_ip or map_str_int, whose entries are then changed one by one at run time. (Not
                          defaulted by the schema: a configuration that overrides a library's map keeps the library's
                          value.)"
                        type: boolean
                      postProcessing:
                        description: Processors that transform the rendered text before it is used; they run one after another.
                        type: array
                        maxItems: 64
                        items:
                          description: One processor.
                          type: object
                          required:
                            - type
                            - params
                          properties:
                            type:
                              description: "What the processor does: regex_replace works line by line, template renders a template that sees the text
                                as `input`."
                              type: string
                              enum:
                                - regex_replace
                                - template
                            params:
                              description: "Parameters of the type: `pattern` and `replace` for regex_replace, `source` for template."
                              type: object
                              minProperties: 1
                              maxProperties: 8
                              additionalProperties:
                                type: string
                                maxLength: 1048576
                files:
                  description: General auxiliary files by file name, such as error pages; templates reach a path with
                    pathResolver.GetPath("NAME", "file").
                  type: object
                  maxProperties: 1024
                  additionalProperties:
                    description: One general file.
                    type: object
                    required:
                      - template
                    properties:
                      template:
                        description: Text of the file.
                        type: string
                        minLength: 1
                        maxLength: 1048576
                      reloadOnPush:
                        description: "Whether a change of the file reloads HAProxy. Absent means true. Set false for a file that a sidecar owns
                          and HAProxy never opens. (Not defaulted by the schema: a configuration that overrides a
                          library's file keeps the library's value.)"
                        type: boolean
                      postProcessing:
                        description: Processors that transform the rendered text before it is used; they run one after another.
                        type: array
                        maxItems: 64
                        items:
                          description: One processor.
                          type: object
                          required:
                            - type
                            - params
                          properties:
                            type:
                              description: "What the processor does: regex_replace works line by line, template renders a template that sees the text
                                as `input`."
                              type: string
                              enum:
                                - regex_replace
                                - template
                            params:
                              description: "Parameters of the type: `pattern` and `replace` for regex_replace, `source` for template."
                              type: object
                              minProperties: 1
                              maxProperties: 8
                              additionalProperties:
                                type: string
                                maxLength: 1048576
                sslCertificates:
                  description: Certificate files by name, typically assembled from watched Secrets; templates reach a path with
                    pathResolver.GetPath("NAME", "cert").
                  type: object
                  maxProperties: 4096
                  additionalProperties:
                    description: One certificate file.
                    type: object
                    required:
                      - template
                    properties:
                      template:
                        description: "Text of the file: certificate chain and private key in PEM form."
                        type: string
                        minLength: 1
                        maxLength: 1048576
                      postProcessing:
                        description: Processors that transform the rendered text before it is used; they run one after another.
                        type: array
                        maxItems: 64
                        items:
                          description: One processor.
                          type: object
                          required:
                            - type
                            - params
                          properties:
                            type:
                              description: "What the processor does: regex_replace works line by line, template renders a template that sees the text
                                as `input`."
                              type: string
                              enum:
                                - regex_replace
                                - template
                            params:
                              description: "Parameters of the type: `pattern` and `replace` for regex_replace, `source` for template."
                              type: object
                              minProperties: 1
                              maxProperties: 8
                              additionalProperties:
                                type: string
                                maxLength: 1048576
                k8sResources:
                  description: Templates of Kubernetes resources that the controller applies by server-side apply.
                  type: object
                  maxProperties: 512
                  additionalProperties:
                    description: One template of one or more YAML documents.
                    type: object
                    required:
                      - template
                    properties:
                      template:
                        description: YAML documents; each declares apiVersion, kind and metadata.name.
                        type: string
                        minLength: 1
                        maxLength: 1048576
                      postProcessing:
                        description: Processors that transform the rendered text before it is used; they run one after another.
                        type: array
                        maxItems: 64
                        items:
                          description: One processor.
                          type: object
                          required:
                            - type
                            - params
                          properties:
                            type:
                              description: "What the processor does: regex_replace works line by line, template renders a template that sees the text
                                as `input`."
                              type: string
                              enum:
                                - regex_replace
                                - template
                            params:
                              description: "Parameters of the type: `pattern` and `replace` for regex_replace, `source` for template."
                              type: object
                              minProperties: 1
                              maxProperties: 8
                              additionalProperties:
                                type: string
                                maxLength: 1048576
                      sensitive:
                        description: Not supported. It is stored for Go HAPTIC, which shares this CRD during a migration.
                        type: boolean
                      createOnlyFields:
                        description: Dotted field paths whose rendered value holds only when the object is created; later the live value is
                          kept.
                        type: array
                        maxItems: 128
                        items:
                          type: string
                          minLength: 1
                          maxLength: 1024
                templatingSettings:
                  description: Template engine settings and custom variables.
                  type: object
                  properties:
                    extraContext:
                      description: Values that templates read as extraContext.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    testExtraContext:
                      description: Replaces this configuration's extraContext in validation tests.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    engine:
                      description: The template engine; scriggo is the only one.
                      type: string
                      enum:
                        - scriggo
                      default: scriggo
                validationTests:
                  description: Tests that the configuration carries, by name. The name `_global` is the baseline shared by all tests.
                  type: object
                  maxProperties: 4096
                  additionalProperties:
                    description: One test.
                    type: object
                    properties:
                      description:
                        description: Description of the test.
                        type: string
                        maxLength: 4096
                      fixtures:
                        description: Objects that the stores hold, by watchedResources entry; `haproxy-pods` is reserved for the HAProxy pods.
                        type: object
                        maxProperties: 256
                        additionalProperties:
                          type: array
                          maxItems: 4096
                          items:
                            description: One Kubernetes object; apiVersion and kind may be left out.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                      assertions:
                        description: Assertions on the rendered output.
                        type: array
                        maxItems: 1024
                        items:
                          description: One assertion.
                          type: object
                          required:
                            - type
                          properties:
                            type:
                              description: Kind of assertion.
                              type: string
                              enum:
                                - haproxy_valid
                                - contains
                                - not_contains
                                - not_exists
                                - match_count
                                - equals
                                - jsonpath
                                - match_order
                                - deterministic
                                - request
                            description:
                              description: Description of the assertion.
                              type: string
                              maxLength: 4096
                            target:
                              description: >-
                                Output to check. One of haproxy.cfg (the default), map:NAME, file:NAME, cert:NAME,
                                crt-list:NAME, k8s:NAME, status:NAMESPACE/NAME:PHASE, events or rendering_error.
                              type: string
                              maxLength: 1024
                            pattern:
                              description: Regular expression (RE2).
                              type: string
                              maxLength: 65536
                            expected:
                              description: Expected value as a string; quote numbers.
                              type: string
                              maxLength: 1048576
                            jsonpath:
                              description: Path into the render context.
                              type: string
                              maxLength: 4096
                            patterns:
                              description: Regular expressions whose first matches must come in this order.
                              type: array
                              maxItems: 1024
                              items:
                                type: string
                                maxLength: 65536
                            request:
                              description: The request that an assertion of the type request sends.
                              type: object
                              required:
                                - url
                              properties:
                                url:
                                  description: URL as a client would request it.
                                  type: string
                                  maxLength: 16384
                                method:
                                  description: The default is GET.
                                  type: string
                                  maxLength: 64
                                headers:
                                  description: Header values by name.
                                  type: object
                                  maxProperties: 128
                                  additionalProperties:
                                    type: string
                                    maxLength: 65536
                                body:
                                  description: Request body.
                                  type: string
                                  maxLength: 1048576
                                client:
                                  description: IP address of the client. The default is 192.0.2.1.
                                  type: string
                                  maxLength: 64
                                gateway:
                                  description: The Gateway that gets the request, as NAME or NAMESPACE/NAME.
                                  type: string
                                  maxLength: 512
                            verdicts:
                              description: The verdict of each auth service and WAF that the request passes.
                              type: array
                              maxItems: 32
                              items:
                                description: One verdict.
                                type: object
                                required:
                                  - service
                                  - verdict
                                properties:
                                  service:
                                    description: A Service as NAME or NAMESPACE/NAME, the host of an auth URL, waf, or an SPOE engine.
                                    type: string
                                    maxLength: 512
                                  verdict:
                                    description: What the service decides.
                                    type: string
                                    enum:
                                      - allow
                                      - deny
                                      - unavailable
                                  status:
                                    description: Status of an auth service's response. The default is 200, 403 or 503.
                                    type: integer
                                  headers:
                                    description: Headers of an auth service's response.
                                    type: object
                                    maxProperties: 128
                                    additionalProperties:
                                      type: string
                                      maxLength: 65536
                                  variables:
                                    description: The variables that an SPOP agent sets, by full name.
                                    type: object
                                    maxProperties: 128
                                    additionalProperties:
                                      type: string
                                      maxLength: 65536
                            expect:
                              description: The expected result of the request.
                              type: object
                              properties:
                                status:
                                  description: Status of the response, or 0 if HAProxy closes the connection.
                                  type: integer
                                reason:
                                  description: Why HAProxy answers itself, as in the access log.
                                  type: string
                                  maxLength: 256
                                backend:
                                  description: The Service whose pod answers, as NAME or NAMESPACE/NAME, or the name of the backend.
                                  type: string
                                  maxLength: 512
                                path:
                                  description: The path and query that the pod gets.
                                  type: string
                                  maxLength: 16384
                                requestHeaders:
                                  description: Headers that the pod gets. An empty value means that the header is absent.
                                  type: object
                                  maxProperties: 128
                                  additionalProperties:
                                    type: string
                                    maxLength: 65536
                                responseHeaders:
                                  description: Headers that the client gets. An empty value means that the header is absent.
                                  type: object
                                  maxProperties: 128
                                  additionalProperties:
                                    type: string
                                    maxLength: 65536
                                body:
                                  description: Text that the body of the response contains.
                                  type: string
                                  maxLength: 65536
                      now:
                        description: The time that templates and requests see, as an RFC 3339 timestamp.
                        type: string
                        maxLength: 64
                      httpResources:
                        description: Mock responses for http.Fetch.
                        type: array
                        maxItems: 256
                        items:
                          description: One mock response.
                          type: object
                          required:
                            - url
                          properties:
                            url:
                              description: URL passed to http.Fetch, or * for every URL without an entry.
                              type: string
                              minLength: 1
                              maxLength: 4096
                            content:
                              description: Response body.
                              type: string
                              maxLength: 1048576
                            pending:
                              description: Whether newer content is awaiting validation.
                              type: boolean
                      currentServers:
                        description: "Servers of a previous deployment: backend, then server; templates see them as currentConfig.ServerIndex."
                        type: object
                        maxProperties: 4096
                        additionalProperties:
                          description: Servers of one backend by name.
                          type: object
                          maxProperties: 4096
                          additionalProperties:
                            description: One server.
                            type: object
                            properties:
                              address:
                                description: Address of the server.
                                type: string
                                maxLength: 253
                              port:
                                description: Port of the server.
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 65535
                      currentConfig:
                        description: "Deprecated: a raw haproxy.cfg whose servers are taken as currentServers."
                        type: string
                        maxLength: 1048576
                      currentFiles:
                        description: "General files of a previous deployment: file name to content."
                        type: object
                        maxProperties: 1024
                        additionalProperties:
                          type: string
                          maxLength: 1048576
                      currentSensitiveFiles:
                        description: "Secret files of a previous deployment: file name to content."
                        type: object
                        maxProperties: 1024
                        additionalProperties:
                          type: string
                          maxLength: 1048576
                      extraContext:
                        description: Values that override templatingSettings.extraContext in this test.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      useDeploymentWatchScopes:
                        description: Not supported. It is stored for Go HAPTIC, which shares this CRD during a migration.
                        type: boolean
                      minHAProxyVersion:
                        description: The test is skipped on an older HAProxy.
                        type: string
                        maxLength: 32
                        pattern: ^[0-9]+(\.[0-9]+){0,2}$
                      requires:
                        description: Names of watchedResources entries. When an optional one of them is not served, the test is stripped from
                          the effective configuration.
                        type: array
                        maxItems: 64
                        items:
                          type: string
                          minLength: 1
                          maxLength: 253
                      requiresFields:
                        description: Schema field paths, `NAME.path`; when one of them is absent the test is stripped.
                        type: array
                        maxItems: 64
                        items:
                          type: string
                          minLength: 1
                          maxLength: 1024
            status:
              description: Status of the library. Validation results appear on the configurations that reference it.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that the status reflects.
                  type: integer
                  format: int64
                  minimum: 0
                conditions:
                  description: Conditions by type.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    description: One condition, as metav1.Condition.
                    type: object
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                    properties:
                      type:
                        description: Type of the condition.
                        type: string
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      status:
                        description: Status of the condition.
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      observedGeneration:
                        description: The metadata.generation that the condition reflects.
                        type: integer
                        format: int64
                        minimum: 0
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: Reason in one CamelCase word.
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      message:
                        description: Human-readable details.
                        type: string
                        maxLength: 32768
