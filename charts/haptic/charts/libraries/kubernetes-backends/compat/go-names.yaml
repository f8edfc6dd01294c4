# Lets snippets that were written for Go HAPTIC keep their resource name and their call of BackendServers.
templatingSettings:
  extraContext:
    renamedResources:
      endpoints: {to: endpointSlices, indexBy: [metadata.labels.kubernetes\.io/service-name]}

templateSnippets:
  util-backend-servers-arguments:
    template: |
      {%- import "util-services" for ResolveService, ServicePort -%}
      {%%
        // BackendServers takes a resolved port and options, or Go HAPTIC's seven arguments.
        var ReadServerArguments = func(first any, rest []any) (ServicePort, map[string]any) {
          if len(rest) == 1 {
            return first.(ServicePort), rest[0]
          }
          if len(rest) != 6 {
            forms := "(resolvedPort, options) or (service, 0, port, options, portName, backendName, namespace)"
            fail("BackendServers takes " + forms + ".")
          }
          port := tostring(rest[3])
          if port == "" {
            port = tostring(rest[1])
          }
          return ResolveService(rest[5], first, port), rest[2]
        }
      %%}
