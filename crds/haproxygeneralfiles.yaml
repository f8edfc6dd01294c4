apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: haproxygeneralfiles.haproxy-haptic.org
spec:
  group: haproxy-haptic.org
  scope: Namespaced
  names:
    plural: haproxygeneralfiles
    singular: haproxygeneralfile
    kind: HAProxyGeneralFile
    listKind: HAProxyGeneralFileList
    shortNames:
      - hpgf
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: File
          type: string
          description: Name of the file
          jsonPath: .spec.fileName
        - name: Path
          type: string
          description: Path relative to HAProxy's base directory.
          jsonPath: .spec.path
        - name: Size
          type: integer
          description: Size in bytes.
          jsonPath: .spec.size
        - name: Ready
          type: string
          description: Every HAProxy pod runs it.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Pods
          type: string
          description: How many HAProxy pods run it.
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
        - name: Checksum
          type: string
          description: Checksum of the content.
          priority: 1
          jsonPath: .spec.checksum
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            HAProxyGeneralFile is an immutable auxiliary file of a published HAProxyCfg, named by a hash of its
            content.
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
              description: The file.
              type: object
              # Go HAPTIC shares this CRD during a migration, and writes further fields.
              x-kubernetes-preserve-unknown-fields: true
              required:
                - fileName
                - path
                - checksum
              x-kubernetes-validations:
                # Go HAPTIC writes no size, and may update its files in place.
                - rule: >-
                    !has(oldSelf.size) || (has(self.size) &&
                    self.checksum == oldSelf.checksum && self.path == oldSelf.path && self.content == oldSelf.content)
                  message: a published file is immutable; change the template instead
                - rule: has(self.content) || (has(self.empty) && self.empty)
                  message: spec.content is required unless spec.empty is true
              properties:
                fileName:
                  description: Name of the file.
                  type: string
                  minLength: 1
                  maxLength: 253
                path:
                  description: Path relative to HAProxy's base directory.
                  type: string
                  minLength: 1
                  maxLength: 1024
                content:
                  description: The file content, base64-encoded if compressed.
                  type: string
                  maxLength: 1500000
                empty:
                  description: The file has no bytes. Go HAPTIC sets this in place of content.
                  type: boolean
                checksum:
                  description: SHA-256 of the uncompressed content, in hexadecimal with the prefix sha256.
                  type: string
                  minLength: 1
                  maxLength: 128
                  pattern: ^(sha256:)?[0-9a-f]{16,64}$
                compressed:
                  description: The content is compressed with zstd and written in base64.
                  type: boolean
                  default: false
                size:
                  description: Uncompressed size in bytes; at most 64 MiB.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 67108864
            status:
              description: Deployment status of the file. The HAProxyCfg has the plan IDs and reload reasons.
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                observedGeneration:
                  description: The metadata.generation that the status reflects.
                  type: integer
                  format: int64
                  minimum: 0
                deployedToPods:
                  description: Status of the file on each HAProxy pod.
                  type: array
                  maxItems: 1024
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - podName
                  items:
                    description: Status of the file on one pod.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    required:
                      - podName
                    properties:
                      podName:
                        description: Name of the HAProxy pod.
                        type: string
                        minLength: 1
                        maxLength: 253
                      checksum:
                        description: >-
                          Checksum of the pod's file at this path. Equals spec.checksum when it is up to date; absent
                          if missing or unknown.
                        type: string
                        maxLength: 128
                      lastError:
                        description: Error of the last apply. Cleared once the pod has the file.
                        type: string
                        maxLength: 1024
                      consecutiveErrors:
                        description: Failures in a row; 0 once the pod has the file.
                        type: integer
                        format: int32
                        minimum: 0
                conditions:
                  description: "Conditions by type. Ready: every HAProxy pod runs it."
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
